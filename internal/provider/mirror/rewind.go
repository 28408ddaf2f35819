package mirror

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/triggerd/triggerd/internal/model/order"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A poll has no event for a change that was undone, and a comment's webhook may arrive after that of a later
// change. This file finds the card as it was when the comment was written (T12, comments in order).

// entry returns the place of the change in its issue's history.
func (d *Change) entry() tracker.Entry {
	entry := tracker.Entry{At: cmp.Or(d.movedAt, d.changedAt()), Seq: d.Seq, Polled: d.Polled}
	if d.Partial && d.Status != nil && !d.Status.SetAt.IsZero() {
		entry.At = d.Status.SetAt
	}
	entry.Seq = cmp.Or(entry.Seq, DeliveryOrder(d.ID))
	return entry
}

// Follows reports whether the change is known to be later than an entry of its issue's history.
func (d *Change) Follows(other tracker.Entry) bool {
	return order.OfEntries(other, d.entry()) == order.Before
}

// Moment is when a comment was written. Reviews, pushes and minor activity are treated like comments.
type Moment struct {
	tracker.Entry
	// Sender is the id of the comment's author, if Seq is only a DeliveryOrder.
	Sender string
	// History is that of the card's issue, oldest first, if the tracker was asked. Mapping gives its columns.
	History []provider.Action
	Mapping Mapping
}

// precedes reports whether the comment came before a change. In a tie without an order, it did.
func (m *Moment) precedes(change tracker.Entry) bool {
	known := order.OfEntries(m.Entry, change)
	return known == order.Before || known == order.Unknown
}

// isSameClick reports whether a change may be the other half of "Close with comment" or "Reopen with comment", whose
// webhooks are sent in any order. An edit or a label of that person may only have revealed an earlier close.
func (m *Moment) isSameClick(e *trigger.Event) bool {
	isClosed := func(s *tracker.Snapshot) bool {
		return s.ColumnID == m.Mapping.ClosedColumn || m.Mapping.isNotPlanned(s.ColumnID)
	}
	movedBySender := m.Sender != "" && e.Actor.ID == m.Sender && e.Kind == tracker.KindMoved
	return movedBySender && e.Entry.At.Equal(m.At) && isClosed(e.Before) != isClosed(e.After)
}

// MayBeOvertaken reports whether the card or the history may have a change that was made after the comment.
func (m *Moment) MayBeOvertaken(card *tracker.Card) bool {
	for _, f := range card.Upstream.Facts {
		if !f.At.Before(m.At) {
			return true
		}
	}
	return !card.Upstream.Seen.Before(m.At) || slices.ContainsFunc(m.History, func(a provider.Action) bool { return !a.At.Before(m.At) })
}

// Rewind returns the card without the changes that were made on the tracker after the comment, and their revisions.
// The snapshot is nil if they make no difference. Changes that began in triggerd stay.
func (m *Moment) Rewind(card *tracker.Card, changes history.Changes) (*tracker.Snapshot, []int64) {
	now := card.Snapshot()
	now.LabelRevs = nil
	isLater := func(e *trigger.Event) bool {
		// A change that only a snapshot shows has that snapshot's time, which the comment itself may have set.
		// A snapshot with an order is from the webhook of another change.
		revealedByComment := e.Actor.ID == "" && e.Entry.Seq == 0 && e.Entry.At.Equal(m.At)
		return e.Kind != tracker.KindImported && !revealedByComment && (m.isSameClick(e) || m.precedes(e.Entry))
	}
	earlier, revs := changes.Rewind(now, isLater)
	// A poll makes no event of a change that was undone before the poll, so only the history has it.
	later := slices.DeleteFunc(slices.Clone(m.History), func(a provider.Action) bool {
		if e := m.deliveredAs(&a, changes); e != nil {
			return !isLater(e)
		}
		return wasOpenedWith(card, &a) || !m.precedes(tracker.Entry{At: a.At, Seq: a.Seq})
	})
	own := m.writtenLater(card)
	for _, a := range slices.Backward(later) {
		if key, w := writeOfAction(card, &a); !own[key] {
			m.revert(earlier, card, &a, w)
		}
	}
	if reflect.DeepEqual(earlier, now) {
		return nil, revs
	}
	return earlier, revs
}

// deliveredAs returns the event of an entry with the time of a comment's webhook, or nil. Within a second, webhooks
// have an order that the history lacks.
func (m *Moment) deliveredAs(a *provider.Action, changes history.Changes) *trigger.Event {
	if m.Sender == "" || !a.At.Equal(m.At) {
		return nil
	}
	for i := range changes {
		if e := &changes[i]; e.Entry.At.Equal(a.At) && e.Actor.ID == a.By.Login && e.Kind == kinds[a.Kind] {
			return e
		}
	}
	return nil
}

// writtenLater returns the keys of the values that triggerd wrote after the comment. A write explains only one entry of
// the history, so a person who repeats the change at once does not count as triggerd.
func (m *Moment) writtenLater(card *tracker.Card) map[string]bool {
	keys := make(map[string]bool)
	unexplained := &tracker.Upstream{Sent: slices.Clone(card.Upstream.Sent)}
	for _, a := range m.History {
		key, w := writeOfAction(card, &a)
		sent := sentAs(unexplained, w, a.At)
		if sent == nil {
			continue
		}
		*sent = tracker.Sent{}
		if m.precedes(tracker.Entry{At: a.At, Seq: a.Seq}) {
			keys[key] = true
		}
	}
	return keys
}

// wasOpenedWith reports whether an entry without an order is about a label or an assignee of the form.
// No comment precedes the form, even if the entry is dated later.
func wasOpenedWith(card *tracker.Card, a *provider.Action) bool {
	adds := a.Kind == provider.Labeled || a.Kind == provider.Assigned
	return adds && a.Seq == 0 && opening{author: card.OpenedBy, at: card.OpenedAt}.includes(a.By, a.At)
}

// writeOfAction returns a key for the value of the card that an entry has changed, and the write with that effect.
func writeOfAction(card *tracker.Card, a *provider.Action) (key string, w provider.Write) {
	switch a.Kind {
	case provider.Labeled, provider.Unlabeled:
		name := cmp.Or(a.Value.Name, card.Upstream.Facts[fieldLabel+a.Value.ID].Value)
		return fieldLabel + tracker.Fold(name), provider.Write{Field: provider.WriteLabel, Value: Clean(name), Off: a.Kind == provider.Unlabeled}
	case provider.Assigned, provider.Unassigned:
		name := cmp.Or(a.Value.Name, card.Upstream.Facts[fieldAssignee+a.Value.ID].Value)
		return fieldAssignee + tracker.Fold(name), provider.Write{Field: provider.WriteAssignee, Value: Clean(name), Off: a.Kind == provider.Unassigned}
	case provider.Closed:
		return fieldState, writeOf(fieldState, "", stateClosed)
	case provider.Reopened:
		return fieldState, writeOf(fieldState, stateClosed, "")
	case provider.Locked, provider.Unlocked:
		return fieldLock, provider.Write{Field: provider.WriteLock, Off: a.Kind == provider.Unlocked}
	case provider.Moved:
		return fieldState, writeOf(fieldStatus, a.From, a.Value.ID)
	default:
		return "", w
	}
}

// revert takes an entry of the history out of a snapshot of the card.
func (m *Moment) revert(s *tracker.Snapshot, card *tracker.Card, a *provider.Action, w provider.Write) {
	columns := &m.Mapping
	status := card.Upstream.Facts[columns.statusKey()].Value
	closed := s.ColumnID == columns.ClosedColumn || columns.isNotPlanned(s.ColumnID)
	stateDecides := columns.StatusIsLabel || columns.statusColumn(status) == ""
	switch {
	case w.Field == provider.WriteLabel:
		s.Labels = history.With(s.Labels, w.Value, w.Off)
	case w.Field == provider.WriteAssignee:
		s.Assignees = history.With(s.Assignees, w.Value, w.Off)
	case w.Field == provider.WriteLock:
		s.Locked = w.Off
	case card.BoardID != columns.BoardID:
	case a.Kind == provider.Moved && m.revertsMove(s, card, a):
		s.ColumnID = columns.column(a.From, "")
	case a.Kind == provider.Closed && stateDecides && closed:
		s.ColumnID = columns.column(status, "")
	case a.Kind == provider.Reopened && stateDecides && !closed:
		s.ColumnID = columns.ClosedColumn
	}
}

// revertsMove reports whether the column that a move has left replaces the column of a snapshot. The snapshot has
// either the move's result, or an older status, because a poll applies several moves as one, after the comment.
func (m *Moment) revertsMove(s *tracker.Snapshot, card *tracker.Card, move *provider.Action) bool {
	columns := &m.Mapping
	if columns.lacksColumn(move.From) {
		return false
	}
	status := card.Upstream.Facts[columns.statusKey()]
	hasResult := s.ColumnID == columns.column(move.Value.ID, "")
	hasOlderStatus := status.At.Before(move.At) && s.ColumnID == columns.column(status.Value, "")
	return hasResult || (hasOlderStatus && move.From != "")
}
