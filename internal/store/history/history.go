// Package history reads a card's latest changes, and shows the card without some of them.
package history

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// eventsMax is how many of a card's newest events Read looks at.
const eventsMax = 200

// Changes are events that have changed one card, oldest first. Each shows the card before and after.
type Changes []trigger.Event

// Read returns the latest changes that have led to a card. Those that are still pending on the card have no Seq.
func Read(ctx context.Context, log trigger.EventLog, card *tracker.Card) (Changes, error) {
	recent, err := ReadRecent(ctx, log, card, eventsMax)
	return recent.Changes, err
}

// changesOf returns the changes among a card's pending events and its logged ones, which are newest first and were
// read after the card.
func changesOf(card *tracker.Card, logged []trigger.Event) Changes {
	events := slices.Clone(logged)
	slices.Reverse(events)
	for _, pending := range card.Pending {
		if !slices.ContainsFunc(events, func(e trigger.Event) bool { return e.EID == pending.EID }) {
			events = append(events, trigger.Event{TenantID: card.TenantID, Source: trigger.SourceOf(pending.Kind), BoardEvent: pending})
		}
	}
	return slices.DeleteFunc(events, func(e trigger.Event) bool {
		isChange := e.Source == trigger.SourceBoard && e.Before != nil && e.After != nil
		return !isChange || e.After.Incarnation != card.Incarnation || e.CardRev > card.Rev
	})
}

// Split returns the changes up to a revision of the card, and those after that revision.
func (c Changes) Split(rev int64) (upTo, after Changes) {
	i := slices.IndexFunc(c, func(e trigger.Event) bool { return e.CardRev > rev })
	if i < 0 {
		return c, nil
	}
	return c[:i], c[i:]
}

// Rewind returns a copy of the card without the selected changes, and the revisions of those that made a difference.
// A value stays if another change has set the value since.
func (c Changes) Rewind(card *tracker.Snapshot, selected func(*trigger.Event) bool) (earlier *tracker.Snapshot, revs []int64) {
	earlier = new(*card)
	earlier.LabelRevs = nil
	kept := make(map[Key]bool)
	for i := range slices.Backward(c) {
		e := &c[i]
		changed := Differences(e.Before, e.After)
		reverts := len(changed) > 0 && selected(e)
		if reverts {
			revs = append(revs, e.CardRev)
		}
		for _, d := range changed {
			kept[d.Key] = kept[d.Key] || !reverts
			if !kept[d.Key] {
				d.revert(earlier)
			}
		}
	}
	return earlier, revs
}
