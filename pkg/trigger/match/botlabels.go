package match

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// activeOrRelabeled returns the card's latest activity, or the later time at which another bot's change of a label
// made the conditions true. It reverts those changes, the latest first, until the conditions fail.
func (m *Matcher) activeOrRelabeled(card *tracker.Card) time.Time {
	if len(card.BotLabels) == 0 {
		return card.LastActive()
	}
	then := card.Snapshot()
	event := m.SweepEvent(&trigger.Sweep{}, card)
	holds := func() bool {
		ok, _ := m.WithFiles(card).HoldsFor(&event, then) // a failed evaluation counts as false
		return ok
	}
	for _, change := range slices.Backward(card.BotLabels) {
		if !change.At.After(card.LastActive()) {
			break
		}
		event.At = change.At.Add(trigger.Duration(m.sub.Idle, 0))
		listed := m.holds(&cardFacts{s: then})
		held := holds()
		then.Labels = slices.DeleteFunc(slices.Clone(then.Labels), tracker.InFold([]string{change.Label}))
		if change.Removed {
			then.Labels = append(then.Labels, change.Label)
		}
		// `when` may depend on the sweep's time, so the other conditions also count alone.
		if (held && !holds()) || (listed && !m.holds(&cardFacts{s: then})) {
			return change.At
		}
	}
	return card.LastActive()
}
