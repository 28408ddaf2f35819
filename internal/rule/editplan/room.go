package editplan

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// restrictedListMax is the number of labels, and of assignees, up to which a members' trigger fills a keyed card. The
// rest of the card's room is the application's.
const restrictedListMax = 80

// WithinRoom returns the part of a trigger's evaluated action for which the card has room, and adds the rest to a copy
// of skipped, which may be nil. On a card that is fuller already, the action can still replace what it removes.
func WithinRoom(s *trigger.Subscription, card *tracker.Card, action *trigger.CardAction, skipped *trigger.Undeclared) (*trigger.CardAction, *trigger.Undeclared) {
	if !s.ByMember || card.AppKey == "" {
		return action, skipped
	}
	emptied := card.Clone()
	removal := actionfield.EditOf(&trigger.CardAction{RemoveLabels: action.RemoveLabels, Unassign: action.Unassign})
	_, _ = removal.Apply(emptied) // the whole edit reports an error
	out := action.Clone()
	left := *cmp.Or(skipped, new(trigger.Undeclared))
	out.AddLabels, left.ExcessLabels = splitExcess(emptied.Labels, action.AddLabels, max(restrictedListMax, len(card.Labels)))
	out.Assign, left.ExcessPeople = splitExcess(emptied.Assignees, action.Assign, max(restrictedListMax, len(card.Assignees)))
	if len(left.ExcessLabels)+len(left.ExcessPeople) == 0 {
		return action, skipped
	}
	return out, &left
}

// splitExcess keeps those added ids that a list has already, or has room for.
func splitExcess(have, added []string, most int) (kept, excess []string) {
	room := most - len(have)
	for _, id := range tracker.UniqueFold(added) {
		switch {
		case tracker.ContainsFold(have, id):
			kept = append(kept, id)
		case room > 0:
			kept = append(kept, id)
			room--
		case len(excess) < undeclaredMax:
			excess = append(excess, id)
		}
	}
	return kept, excess
}
