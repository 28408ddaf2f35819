package job

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Given is what a conversation has received of its card's story, as digests. The zero value is nothing.
type Given struct {
	Issue   string   `json:"issue,omitempty"`
	Entries []string `json:"entries,omitempty"`
	// Feedback has the launch's FeedbackIDs.
	Feedback []string `json:"feedback,omitempty"`
}

// IsZero reports whether the conversation needs the whole story.
func (g Given) IsZero() bool { return g.Issue == "" }

// Given returns what a conversation has after the job's prompt, and the replies that it has heard.
func (j *Job) Given() Given {
	g := Given{Issue: j.issueDigest(), Feedback: j.Run.Event.FeedbackIDs()}
	for _, entry := range j.story().Entries {
		g.Entries = append(g.Entries, entryDigest(entry))
	}
	for _, reply := range j.Heard {
		entry := trigger.StoryEntry{ID: reply.ID, Text: reply.Text}
		if reply.Attachments != nil {
			entry.Attachments = *reply.Attachments
		}
		g.Entries = append(g.Entries, entryDigest(entry))
	}
	return g
}

// GivenByOldRunner returns what is certain of a conversation that has completed a run under version 0.4.0. That
// stored only a time, so any edit of the issue may be new to it.
func (j *Job) GivenByOldRunner(feedback []string) Given {
	if j.Run.Event.Story == nil || !j.story().EditedAt.IsZero() {
		return Given{}
	}
	return Given{Issue: j.issueDigest(), Feedback: feedback}
}

func (j *Job) story() *trigger.Story { return cmp.Or(j.Run.Event.Story, &trigger.Story{}) }

// issueDigest identifies a version of the card's text. An edit that restores an earlier text gives a new version,
// because the conversation may have heard the one in between.
func (j *Job) issueDigest() string {
	card := cmp.Or(j.Run.Card, &trigger.LaunchCard{})
	return digest(fmt.Sprintln(card.Title, card.Body, j.story().Attachments, j.story().EditedAt.UnixMilli()))
}

func entryDigest(e trigger.StoryEntry) string {
	return digest(fmt.Sprintln(cmp.Or(e.ID, e.At.UTC().String()), e.Text, e.Attachments))
}

func digest(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// eventWithout returns the launch's event without the entries that a conversation has, unless they started the run.
func (j *Job) eventWithout(given Given) *trigger.LaunchEvent {
	event := j.Run.Event
	if given.IsZero() || event.Story == nil {
		return &event
	}
	story := *event.Story
	story.Omitted = 0
	story.Entries = slices.DeleteFunc(slices.Clone(story.Entries), func(e trigger.StoryEntry) bool {
		started := e.ID != "" && (e.ID == story.StartedBy || e.ID == event.CommentID)
		return !started && slices.Contains(given.Entries, entryDigest(e))
	})
	event.Story = &story
	return &event
}
