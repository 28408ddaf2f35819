package match

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// A run for all cards has no event. It selects the cards that are as the subscription's event would have left them.

// ImpliesState reports whether a card shows that it has had the subscription's event. A card does not show an edit or
// a removal.
func (m *Matcher) ImpliesState() bool {
	return m.sub.Type() != ruletype.Event || slices.ContainsFunc(m.Kinds, m.leavesState)
}

func (m *Matcher) leavesState(kind tracker.Kind) bool {
	if kind == tracker.KindMoved {
		return m.sub.On.To != "" || len(m.sub.If.Columns) > 0
	}
	return slices.Contains([]tracker.Kind{tracker.KindCreated, tracker.KindLabeled, tracker.KindAssigned, tracker.KindPushed}, kind)
}

// inImpliedState reports whether the card is as one of the subscription's events leaves it, if any of them shows.
func (m *Matcher) inImpliedState(card *tracker.Card) bool {
	if m.sub.Type() != ruletype.Event || !m.ImpliesState() {
		return true
	}
	return slices.ContainsFunc(m.Kinds, func(kind tracker.Kind) bool {
		switch kind {
		case tracker.KindLabeled:
			return len(card.Labels) > 0
		case tracker.KindAssigned:
			return len(card.Assignees) > 0
		case tracker.KindPushed:
			return card.External.IsPullRequest()
		default:
			return m.leavesState(kind) // on.to and if.columns are tested anyway
		}
	})
}
