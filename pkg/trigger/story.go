package trigger

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Limits of a story. They apply to what people wrote, and separately to what runs wrote.
const (
	storyEntriesMax = 100
	storyMaxBytes   = 96 << 10
)

// Story is what has happened on a launch's card.
type Story struct {
	// EditedAt is when the card's title, body or attachments last changed, if they have.
	EditedAt time.Time `json:"edited_at,omitzero"`
	// Attachments are those of the issue.
	Attachments []tracker.Attachment `json:"attachments,omitempty"`
	// PullRequests are the open, linked pull requests that a run reported or a trusted person opened.
	PullRequests []string `json:"pull_requests,omitempty"`
	// OtherPulls are those of them that no run has reported.
	OtherPulls []string `json:"other_pull_requests,omitempty"`
	// OnOtherPull is set if the launch's comment was written on a pull request that no run has reported.
	OnOtherPull bool `json:"on_other_pull_request,omitempty"`
	// Entries are in order of time. Omitted counts the older ones that did not fit.
	Entries []StoryEntry `json:"entries,omitempty"`
	Omitted int          `json:"omitted,omitempty"`
	// StartedBy is the id of the comment or answer that started this run, if one did.
	StartedBy string `json:"started_by,omitempty"`
	// Stopped has the launches of this bot whose last run was stopped, oldest first.
	Stopped []StoppedLaunch `json:"stopped,omitempty"`
}

// StoppedLaunch is a launch whose last run was stopped.
type StoppedLaunch struct {
	EffectID string `json:"effect_id"`
	// StartedBy is the id of the comment that started the launch, if one did.
	StartedBy string `json:"started_by,omitempty"`
}

// StoryKind is the kind of a StoryEntry.
type StoryKind string

// The kinds of entries.
const (
	StoryComment StoryKind = "comment"
	StoryAnswer  StoryKind = "answer"
	StoryResult  StoryKind = "result"
	StoryFailure StoryKind = "failure"
)

// StoryEntry is a comment, a question with its answer, or the end of a run.
type StoryEntry struct {
	Kind StoryKind `json:"kind"`
	// ID is that of the comment or answer.
	ID string `json:"id,omitempty"`
	// By is the trusted person who wrote Text. It is empty if a run of Bot did. In an answer, Bot is who
	// asked, unless that is the launch's own bot.
	By  string `json:"by,omitempty"`
	Bot string `json:"bot,omitempty"`
	// At is when it was written, and ReceivedAt when it arrived from a tracker.
	At          time.Time            `json:"at"`
	ReceivedAt  time.Time            `json:"received_at,omitzero"`
	Question    string               `json:"question,omitempty"`
	Text        string               `json:"text"`
	URL         string               `json:"url,omitempty"`
	Attachments []tracker.Attachment `json:"attachments,omitempty"`
}

// NewStory returns the story for a row's launch, from its card's comments and the launches that it may know of.
func NewStory(row *Effect, card *tracker.Card, comments []tracker.Comment, launches []Effect) *Story {
	s := &Story{EditedAt: card.EditedAt, Attachments: card.AttachmentsOf(""), StartedBy: row.Event.CommentID}
	if n := len(row.History); n > 0 && row.Reply(row.History[n-1].ID) != nil {
		s.StartedBy = row.History[n-1].ID
	}
	for _, link := range card.Links {
		if link.State == tracker.PullOpen && trustsPull(card, link.Value) {
			s.PullRequests = append(s.PullRequests, link.Value)
		}
	}
	s.OtherPulls = card.OtherPulls()
	s.OnOtherPull = row.Event.Comment != nil && card.IsOtherPull(row.Event.Comment.URL)
	var written, answers, ends []StoryEntry
	for _, c := range comments {
		e := StoryEntry{Kind: StoryComment, ID: c.ID, At: c.At, ReceivedAt: c.ReceivedAt, Text: c.Body, URL: c.URL, Attachments: card.AttachmentsOf(c.ID)}
		fired := c.ID == row.Event.CommentID && row.Event.Comment != nil
		if fired { // the card keeps only its beginning
			e.Text = row.Event.Comment.Text
		}
		switch {
		case c.ByTrustedPerson() && (fired || trustsPull(card, c.URL)):
			e.By = AuthorName(c.Actor)
		case c.Actor.Kind == tracker.ActorBot && c.Actor.Via == "":
			e.Bot = tracker.NameOf(c.Actor.ID)
		default:
			continue
		}
		written = append(written, e)
	}
	for i := range launches {
		launch := &launches[i]
		for _, answer := range launch.Answers() {
			e := answer.entry()
			if launch.ID != row.ID && !e.followComment(card, comments) {
				continue
			}
			if launch.BotID != row.BotID {
				e.Bot = tracker.NameOf(launch.BotID)
			}
			answers = append(answers, e)
		}
		ends = append(ends, launch.ends()...)
		if launch.BotID == row.BotID && launch.wasStopped() {
			s.Stopped = append(s.Stopped, StoppedLaunch{EffectID: launch.ID, StartedBy: launch.Event.CommentID})
		}
	}
	s.keepLatest(inOrder(written, answers, ends))
	return s
}

// followComment gives an earlier answer the current text of its comment. It returns false if the card has dropped the
// comment, or if an outsider has edited it.
func (e *StoryEntry) followComment(card *tracker.Card, comments []tracker.Comment) bool {
	if i := slices.IndexFunc(comments, func(c tracker.Comment) bool { return c.ID == e.ID && !c.EditedAt.IsZero() }); i >= 0 {
		e.Text = comments[i].Body
		return !comments[i].ByOutsider()
	}
	return !slices.ContainsFunc(card.Dropped.Trusted.Latest, func(c tracker.DroppedComment) bool { return c.ID == e.ID })
}

// trustsPull reports whether a URL is on no pull request, or on one that a run reported, that a trusted person
// opened, or that is the card's own (W15, outsiders).
func trustsPull(card *tracker.Card, url string) bool {
	_, pull := tracker.ParsePullURL(url)
	if pull == "" || card.External != nil && tracker.LinkKey(card.External.URL) == tracker.LinkKey(pull) {
		return true
	}
	link := card.Link(pull)
	return link != nil && card.Counts(link)
}

// ends returns the results and failures of the row's runs. Only the latest is known in full.
func (e *Effect) ends() (entries []StoryEntry) {
	kinds := map[RunState]StoryKind{RunSucceeded: StoryResult, RunFailed: StoryFailure, RunRetried: StoryFailure}
	run := e.LatestRun()
	for i, step := range run.Steps {
		if i == len(run.Steps)-1 && step.Generation == e.Generation {
			step.Text = run.FullText()
		}
		if kind := kinds[step.State]; kind != "" && step.Text != "" {
			entries = append(entries, StoryEntry{Kind: kind, Bot: tracker.NameOf(e.BotID), At: step.At, Text: step.Text})
		}
	}
	return entries
}

// wasStopped reports whether the row's last run ended with a stop.
func (e *Effect) wasStopped() bool {
	for _, step := range slices.Backward(e.LatestRun().Steps) {
		if step.State != RunGoing && step.State != RunNeedsInput {
			return step.State == RunStopped
		}
	}
	return false
}

// keepLatest sets the entries to the latest that fit. A question is a run's text: if it does not fit, its answer
// stays with its summary.
func (s *Story) keepLatest(all []StoryEntry) {
	count, size := make(map[bool]int), make(map[bool]int)
	for _, e := range slices.Backward(all) {
		byPerson := e.By != ""
		count[byPerson]++
		size[byPerson] += len(e.Text)
		size[false] += len(e.Question)
		if size[false] > storyMaxBytes {
			e.Question = Summary(e.Question)
		}
		if count[byPerson] > storyEntriesMax || size[byPerson] > storyMaxBytes {
			s.Omitted++
			continue
		}
		s.Entries = append(s.Entries, e)
	}
	slices.Reverse(s.Entries)
}

// inOrder merges entries by time. An answer takes the place of its comment, because its own time is that of its
// arrival, which may follow a correction.
func inOrder(comments, answers, others []StoryEntry) (all []StoryEntry) {
	for _, c := range comments {
		n := len(all)
		for _, a := range answers {
			if a.ID == c.ID {
				a.At = c.At
				a.ReceivedAt = c.ReceivedAt
				a.Attachments = c.Attachments
				all = append(all, a)
			}
		}
		if len(all) == n {
			all = append(all, c)
		}
		answers = slices.DeleteFunc(answers, func(a StoryEntry) bool { return a.ID == c.ID })
	}
	all = slices.Concat(all, answers, others)
	slices.SortStableFunc(all, func(a, b StoryEntry) int { return a.latest().Compare(b.latest()) })
	return all
}

// latest returns the latest time at which the entry may have been written. Some trackers tell only the second.
func (e *StoryEntry) latest() time.Time {
	at := e.At
	if !e.ReceivedAt.IsZero() && at.Nanosecond() == 0 {
		at = at.Add(time.Second - time.Millisecond)
	}
	return slices.MinFunc([]time.Time{at, cmp.Or(e.ReceivedAt, at)}, time.Time.Compare)
}

// entry returns the reply as part of a story.
func (r Reply) entry() StoryEntry {
	e := StoryEntry{Kind: StoryComment, ID: r.ID, By: r.By, At: r.At, Question: r.Question, Text: r.Text, URL: r.URL}
	if r.answers() {
		e.Kind = StoryAnswer
	}
	if r.Attachments != nil {
		e.Attachments = *r.Attachments
	}
	return e
}
