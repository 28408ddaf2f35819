package mirror

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// A tracker dates some webhooks and history entries later than their change, and omits some entries. So
// neither two different times prove two changes, nor does a missing entry prove that there was none.

// isLateWebhook reports whether an action that the mirror already has is the webhook of that same change.
// That webhook is still to come if the value came with the new issue, or if triggerd wrote it.
func (g *merge) isLateWebhook(key string, f tracker.Fact, at time.Time) bool {
	opened := f.Delivery == "" && !f.At.After(g.d.Issue.CreatedAt.Add(window.Skew))
	awaited := opened || f.Delivery == tracker.OwnWrite
	return g.d.ID != "" && awaited && isInHistory(key) && !at.After(f.At.Add(window.Late))
}

// mayRepeatOwnWrite reports whether a webhook that counts as a late echo can also be a person's change, which has
// overtaken its opposite. The mirror then needs the webhook's id, because only that orders two changes of one second.
func (g *merge) mayRepeatOwnWrite(key string, f tracker.Fact, at time.Time) bool {
	return f.Delivery == tracker.OwnWrite && isInHistory(key) && at.After(f.At) && DeliveryOrder(g.d.ID) != 0
}

// isRemovedSince reports whether a `labeled` webhook is about a label that triggerd has just removed, and
// that the webhook's own snapshot no longer has.
func (g *merge) isRemovedSince(key, value string, at time.Time) bool {
	if !isLabel(key) || value == "" || !g.snapshotLists(key) || g.snapshotFields()[key] != "" {
		return false
	}
	removal := provider.Write{Field: provider.WriteLabel, Value: value, Off: true}
	return slices.ContainsFunc(g.card.Upstream.Sent, func(s tracker.Sent) bool {
		return !s.Waits && isWrite(removal, &s) && !at.After(s.At.Add(window.Late))
	})
}

// undoneBy has the action that must come between two equal ones.
var undoneBy = map[provider.Kind]provider.Kind{
	provider.Labeled: provider.Unlabeled, provider.Assigned: provider.Unassigned, provider.Closed: provider.Reopened, provider.Reopened: provider.Closed,
	provider.Locked: provider.Unlocked,
}

// isLateEntry reports whether a history entry is about a change that an event has already reported: it is
// not much later, and the history does not show that the change was undone in between.
func (f *Found) isLateEntry(m *Mapping, card *tracker.Card, key string, p *provider.Action) bool {
	if card == nil || undoneBy[p.Kind] == "" {
		return false
	}
	fact := card.Upstream.Facts[key]
	known := cmp.Or(fact.At, card.Upstream.Seen).Truncate(time.Second)
	mirrored := (fact.Value == "") == (p.Kind == provider.Reopened)
	if p.Kind == provider.Closed { // an issue can be closed again, for another reason
		mirrored = m.stateOf(card) == m.closedState(card, f.Now)
	}
	if !mirrored || fact.Quiet || p.At.After(known.Add(window.Late)) {
		return false
	}
	told := known
	if fact.Delivery == "" && !fact.ToldAt.IsZero() { // known is a later snapshot's time, and an undo can be dated before it
		told = fact.ToldAt.Truncate(time.Second)
	}
	return !slices.ContainsFunc(f.History, func(q provider.Action) bool {
		return q.Kind == undoneBy[p.Kind] && isSame(q.Value, p.Value) && !q.At.Before(told)
	})
}

// hasNewStatus reports whether the item has a status that no event of the card has reported, and that
// was set since Since. card may be nil.
func (f *Found) hasNewStatus(m *Mapping, card *tracker.Card) bool {
	status := f.Now.Status
	if status == nil || status.ID == "" || !status.SetAt.After(f.Since) {
		return false
	}
	if card == nil {
		return true
	}
	fact := card.Upstream.Facts[m.statusKey()]
	return m.follows(card) && (fact.Value != status.ID || fact.Quiet)
}

// history returns the issue's history. If InferMove allows it, it begins with a move by an unknown person,
// which the entry of the real move replaces if there is one.
func (f *Found) history(m *Mapping, card *tracker.Card) []provider.Action {
	if !f.InferMove || !f.hasNewStatus(m, card) {
		return f.History
	}
	status := f.Now.Status
	if m.statusColumn(status.ID) == "" {
		return f.History
	}
	history := append([]provider.Action{{Kind: provider.Moved, Value: provider.Named{ID: status.ID}, At: status.SetAt}}, f.History...)
	if card == nil {
		return history
	}
	if was := card.Upstream.Facts[m.statusKey()].Told; was != status.ID && m.statusColumn(was) != "" {
		history[0].From = was
	}
	// An entry from before the last reported move is about an earlier move to the same status.
	told := card.Upstream.Facts[m.statusKey()].ToldAt
	return slices.DeleteFunc(history, func(p provider.Action) bool { return p.Kind == provider.Moved && p.At.Before(told) })
}
