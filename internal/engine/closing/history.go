package closing

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Query asks for the history of a card's issue: all since a time, and since the latest addition of each of some labels.
type Query struct {
	Hook   *trigger.Hook
	Card   *tracker.Card
	Since  time.Time
	Labels []string
	// IdleFrom, if set, begins the period in which activity prevents the closing. Earlier minor activity gets no event,
	// which would start a second timer that is already due.
	IdleFrom time.Time
}

// History is the response to a Query. All its times are the tracker's.
type History struct {
	// Entries are those of people and of the author, and reopenings, in any order. They lack triggerd's own writes and comments.
	Entries []Entry
	// Additions has each label of the issue, under tracker.Fold. The value is zero if no entry has added the label.
	Additions map[string]Addition
	// UpdatedAt is the issue's last update. Times has all that can explain one, including bots' edits and own writes.
	UpdatedAt time.Time
	Times     []time.Time
}

// Entry is something that may answer a warning.
type Entry struct {
	tracker.Entry
	Actor   tracker.Actor
	Account tracker.Account
	// GuessedPush is set for an update of a pull request that no entry explains.
	GuessedPush bool
	// Events are those that the card would have got, without their actor and their card.
	Events []tracker.BoardEvent
}

// editTime returns how far from another entry of the same person the entry can be, and still belong to the same edit.
func (e *Entry) editTime() time.Duration {
	if slices.ContainsFunc(e.Events, func(change tracker.BoardEvent) bool { return len(change.Added)+len(change.Removed) > 0 }) {
		return window.ByHand
	}
	return window.Skew
}

// Addition is the latest addition of a label.
type Addition struct {
	tracker.Entry
	By string
	// Comment is the last automated comment by the same account before it, or zero.
	Comment tracker.Entry
}

// Explains reports whether anything is known to have updated the issue at a time. Either can be dated late.
func (h *History) Explains(update time.Time) bool {
	return slices.ContainsFunc(h.Times, func(at time.Time) bool { return at.Sub(update).Abs() <= window.Late })
}

// PushEvents returns Entry.Events for a push, with a result such as tracker.PushNewHead.
func PushEvents(result string) []tracker.BoardEvent {
	return []tracker.BoardEvent{
		{Kind: tracker.KindPlanningChanged, Notice: &tracker.Notice{Result: tracker.PullUpdated}},
		{Kind: tracker.KindPushed, OwnPull: true, Notice: &tracker.Notice{Result: result}},
	}
}

// loggedEntries returns the activity for which a tracker's history may have no entry: pushes, edits, and what has
// happened on the board or on a linked pull request.
func loggedEntries(changes history.Changes) (entries []Entry) {
	for i := range changes {
		e := &changes[i]
		mayBeUnlisted := e.Actor.Via == "" || e.Notice != nil || e.Kind == tracker.KindEdited
		if !e.IsActivity() || !mayBeUnlisted {
			continue
		}
		entry := Entry{Entry: e.Entry, Actor: e.Actor, Account: e.Account, Events: []tracker.BoardEvent{e.BoardEvent}}
		entry.At = occurredAt(e)
		if reportsNewHead(e) {
			entry.Events = PushEvents(tracker.PushNewHead)
		}
		entries = append(entries, entry)
	}
	return entries
}

// rulesOutPush reports whether a card's log shows that an update of its pull request was no push. The log must reach
// back to the warning, which the card has got with the revision rev.
func rulesOutPush(card *tracker.Card, changes history.Changes, rev int64, update time.Time) bool {
	from := update.Add(-window.Skew)
	followsHead := card.CreatedAt.Before(from) && !card.OwnPull.UpdatedAt.Before(update)
	logsWarning := len(changes) > 0 && changes[0].CardRev <= rev
	mayHaveNewHead := slices.ContainsFunc(changes, func(e trigger.Event) bool {
		return !e.At.Before(from) && (e.Kind == tracker.KindImported || reportsNewHead(&e))
	})
	return followsHead && logsWarning && !mayHaveNewHead
}

func reportsNewHead(e *trigger.Event) bool {
	return e.Kind == tracker.KindPlanningChanged && e.Notice != nil && e.Notice.Commit != ""
}

// warning is the moment from which answers count for one label. Its zero value lets all history count.
type warning struct {
	Addition
	// from is the addition, or the comment that came with it.
	from tracker.Entry
	// knownUntil, if set, is the card's last activity, after which triggerd has added the label.
	knownUntil time.Time
	// beforeLabel is set if the warning is the event whose action has added the label.
	beforeLabel bool
}

// warningOf finds the warning of one of a card's labels. The card itself knows of an addition that the tracker has
// never got, or does not list.
func (h *History) warningOf(card *tracker.Card, label string, changes history.Changes) warning {
	issue := Issue{Card: card}
	labeling := issue.labeling(label)
	if !labeling.CausedAt.IsZero() {
		return h.warningAtCause(labeling)
	}
	writtenAt, onIssue := issue.labelWrittenAt(label)
	addedHere := !onIssue || writtenAt.After(labeling.At.Add(-window.Skew))
	w := warning{Addition: h.Additions[tracker.Fold(label)]}
	if i := slices.IndexFunc(changes, func(e trigger.Event) bool { return e.CardRev == labeling.Rev }); i >= 0 {
		switch e := &changes[i]; {
		case e.Kind == tracker.KindImported, e.IsUndo():
		case e.Actor.Via == "":
			addedHere = true
		case w.At.IsZero() && e.Actor.ID != "":
			w.Addition = Addition{Entry: e.Entry, By: e.Actor.ID}
		}
	}
	earliestComment := w.At.Add(-window.Late)
	if addedHere {
		earliestComment = labeling.At.Add(-window.Skew) // a retry can delay the label for longer
		if w.At.Before(earliestComment) {
			w.Addition = Addition{Entry: tracker.Entry{At: labeling.At}}
		}
		w.knownUntil = lastActiveBefore(card, labeling, changes)
	}
	w.from = w.Entry
	if !w.Comment.At.IsZero() && !w.Comment.At.Before(earliestComment) {
		w.from = w.Comment
	}
	return w
}

// lastActiveBefore returns the time of a card's last activity before it got a label; zero if that is unknown.
func lastActiveBefore(card *tracker.Card, labeling tracker.Labeling, changes history.Changes) time.Time {
	if !card.LastActive().After(labeling.At) {
		return card.LastActive()
	}
	earlier, _ := changes.Split(labeling.Rev)
	for i := range slices.Backward(earlier) {
		if earlier[i].IsActivity() {
			return earlier[i].At
		}
	}
	return time.Time{}
}

// precedes reports whether an entry came after the warning, and is no part of the warning's own edit. In doubt, it did.
func (w *warning) precedes(e *Entry) bool {
	switch {
	case e.Actor.ID == w.By && e.At.Sub(w.At).Abs() <= e.editTime():
		return false
	case e.Actor.ID == w.By && e.Entry == w.Comment: // the warning bot is also the author
		return false
	case !e.At.Equal(w.from.At):
		return e.At.After(w.from.At)
	case e.Seq != 0 && w.from.Seq != 0:
		return e.Seq > w.from.Seq
	}
	return e.At.After(w.knownUntil)
}
