package trigger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Transcript returns the conversation as plain text in order of time, for a prompt; "" if it is empty.
func (c *Conversation) Transcript() string {
	return (&LaunchEvent{Conversation: *c}).TranscriptSince(time.Time{})
}

// TranscriptSince is Transcript with only what arrived after a time, and what started the run. Of the
// pull requests' feedback, which may arrive long after it was written, it leaves out the FeedbackIDs in seen.
func (e *LaunchEvent) TranscriptSince(since time.Time, seen ...string) string {
	story := e.story()
	if feedback := e.feedbackEntries(seen); len(feedback) > 0 {
		story.Entries = inOrder(story.Entries, nil, feedback)
	}
	var parts []string
	if story.Omitted > 0 && since.IsZero() {
		parts = append(parts, fmt.Sprintf("Older comments and results that are left out: %d", story.Omitted))
	}
	command := e.commandIndex(story.Entries)
	for i, entry := range story.Entries {
		started := entry.ID != "" && entry.ID == story.StartedBy
		switch {
		case entry.Kind == storyFeedback:
			parts = append(parts, entry.Text)
		case !since.IsZero() && !started && !cmp.Or(entry.ReceivedAt, entry.At).After(since):
		case i == command:
			parts = append(parts, e.commandText(&entry))
		default:
			parts = append(parts, entry.text())
		}
	}
	return strings.Join(parts, "\n\n")
}

// story returns the launch's story, or what its other fields tell. It has an entry for the command.
func (e *LaunchEvent) story() Story {
	story := Story{StartedBy: e.CommentID}
	if e.Story != nil {
		story = *e.Story
	} else {
		var comments, answers []StoryEntry
		for _, c := range e.Comments {
			comments = append(comments, StoryEntry{Kind: StoryComment, ID: c.ID, By: c.By, At: c.At, Text: c.Text, URL: c.URL})
		}
		for _, a := range e.Answers {
			answers = append(answers, a.entry())
			story.StartedBy = a.ID
		}
		story.Entries = inOrder(comments, answers, nil)
	}
	if e.Command.Name != "" && e.commandIndex(story.Entries) < 0 {
		text := "/" + e.Command.Name + " " + e.Command.Text
		story.Entries = append(slices.Clone(story.Entries), StoryEntry{Kind: StoryComment, ID: e.CommentID, At: e.At, Text: text})
		if !e.At.IsZero() {
			story.Entries = inOrder(story.Entries, nil, nil)
		}
	}
	return story
}

// commandIndex returns the index of the comment that has the event's command, or -1.
func (e *LaunchEvent) commandIndex(entries []StoryEntry) int {
	for i, entry := range slices.Backward(entries) {
		fired := entry.ID == e.CommentID || e.CommentID == "" && tracker.TypedCommand(entry.Text) == e.Command
		if e.Command.Name != "" && entry.Kind == StoryComment && fired {
			return i
		}
	}
	return -1
}

// commandText returns the event's command, after what its comment quotes.
func (e *LaunchEvent) commandText(comment *StoryEntry) string {
	command := address.ResolveAttachments(comment.URL, "/"+e.Command.Name+" "+e.Command.Text)
	if e.CommandBy != nil {
		return PromptField(fmt.Sprintf("Command by %s:", e.CommandBy), e.CommandBy.Visible(command))
	}
	if comment.By == "" {
		return PromptField("Command:", command)
	}
	rest := *comment
	rest.Text = ""
	for line := range strings.Lines(tracker.WithoutMail(comment.Text)) {
		if strings.HasPrefix(line, ">") && !strings.Contains(e.Command.Text, strings.TrimSpace(line)) {
			rest.Text += line
		}
	}
	return rest.text() + "\n" + PromptField("Command:", command)
}

// Transcript returns the reply as plain text for a prompt, after its question if it has one.
func (r Reply) Transcript() string {
	entry := r.entry()
	if r.Title == "" {
		return entry.text()
	}
	heading := "The card was edited by " + Author{Name: r.By}.String() + ". This text replaces the earlier one."
	return heading + "\n" + PromptField("Title:", r.Title) + "\n" + PromptPost("Description:", r.Text, r.URL, entry.Attachments)
}

// text returns the entry as a prompt shows it.
func (e *StoryEntry) text() string {
	person, run := Author{Name: e.By}.String(), "A run of "+Author{Name: e.Bot}.String()
	switch {
	case e.Kind == StoryAnswer:
		asked := run + " asked:"
		if e.Bot == "" {
			asked = "You asked:"
		}
		return PromptField(asked, e.Question) + "\n" + PromptPost("Answer by "+person+":", e.Text, e.URL, e.Attachments)
	case e.Kind == StoryResult:
		return PromptSection(run+" succeeded:", e.Text)
	case e.Kind == StoryFailure:
		return PromptSection(run+" failed:", e.Text)
	case e.Bot != "":
		return PromptSection(run+" commented:", e.Text)
	}
	return PromptPost("Comment by "+person+":", tracker.WithoutMail(e.Text), e.URL, e.Attachments)
}
