package closing

import (
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Issue is what triggerd knows about an issue that a rule is about to close.
type Issue struct {
	Hook *trigger.Hook
	Card *tracker.Card
	// Rows are all rows of the card, in trigger.ViewSummary.
	Rows []trigger.Effect
}

// WarnedAt returns since when the issue has had the labels that a trigger requires, each with the comment of the
// action that added it. The time is zero if the trigger requires none. warned is false if one is still missing.
func (i Issue) WarnedAt(m *match.Matcher, row *trigger.Effect) (at time.Time, warned bool) {
	arrived := make(map[string]time.Time)
	times := []time.Time{{}}
	for _, label := range i.Card.Labels {
		if at, ok := i.arrival(label); ok {
			arrived[label] = at
			times = append(times, at)
		}
	}
	slices.SortFunc(times, time.Time.Compare)
	for _, at := range times {
		then := *i.Card
		then.Labels = slices.DeleteFunc(slices.Clone(then.Labels), func(label string) bool {
			since, ok := arrived[label]
			return !ok || since.After(at)
		})
		if holds, _, _ := m.StillHolds(row, &then); holds { // a failed evaluation counts as false
			return at, true
		}
	}
	holds, _, _ := m.StillHolds(row, i.Card)
	return time.Time{}, !holds // then no label is the reason
}

// Lateness returns how long the warning took from the card to the issue, given the result of WarnedAt. A prompt
// write is not late.
func (i Issue) Lateness(warnedAt time.Time) time.Duration {
	for _, label := range i.Card.Labels {
		labeledAt := i.labeling(label).At
		if at, _ := i.arrival(label); at.Equal(warnedAt) && !labeledAt.IsZero() && at.Sub(labeledAt) > window.Pieces {
			return at.Sub(labeledAt)
		}
	}
	return 0
}

func (i Issue) labeling(label string) tracker.Labeling {
	return i.Card.Labeling(label, i.Card.Snapshot().LabelRev(label))
}

// arrival returns when a label and its action's comment had reached the issue, as far as the connection writes them.
func (i Issue) arrival(label string) (at time.Time, arrived bool) {
	writtenAt, onIssue := i.labelWrittenAt(label)
	if !onIssue && i.Hook.Writes.Labels != trigger.Off {
		return at, false
	}
	labeling := i.labeling(label)
	postedAt, missing := i.comment(labeling)
	if missing && i.Hook.Writes.Comments != trigger.Off {
		return at, false
	}
	return duration.Later(labeling.At, duration.Later(writtenAt, postedAt)), true
}

// labelWrittenAt reports whether the issue has a label, and when triggerd last wrote it; zero if it did not.
func (i Issue) labelWrittenAt(label string) (at time.Time, onIssue bool) {
	isLabel := tracker.InFold([]string{label})
	for key, fact := range i.Card.Upstream.Facts {
		if strings.HasPrefix(key, labelField+"/") && isLabel(fact.Value) {
			onIssue = true
		}
	}
	for _, sent := range i.Card.Upstream.Sent {
		if sent.Field == labelField && !sent.Off && isLabel(sent.Value) {
			at = sent.At
		}
	}
	return at, onIssue
}

// comment returns what has become of the comment that came with a labeling. Once its row has expired, the card says.
func (i Issue) comment(labeling tracker.Labeling) (postedAt time.Time, missing bool) {
	for n := range slices.Backward(i.Rows) {
		row := &i.Rows[n]
		ofLabeling := row.CardRev == labeling.Rev && !row.CreatedAt.Before(i.Card.CreatedAt)
		if ofLabeling && writesComment(row) {
			return duration.Later(row.Posted.At, i.lastWarningOf(row.Event.Actor)), row.Posted.Comment.Digest == ""
		}
	}
	return labeling.CommentAt, labeling.CommentMissing
}

// lastWarningOf returns when a trigger last posted a comment with a label. The retry of an earlier warning can follow the
// current one, and looks as new to people.
func (i Issue) lastWarningOf(actor tracker.Actor) (at time.Time) {
	for n := range i.Rows {
		row := &i.Rows[n]
		if writesComment(row) && row.Event.Actor.ID == actor.ID && len(row.Event.Added) > 0 {
			at = duration.Later(at, row.Posted.At)
		}
	}
	return at
}

func writesComment(row *trigger.Effect) bool {
	return row.Job() == trigger.JobWriteBack && row.Event.Action != nil && row.Event.CommentID != ""
}
