package editplan

import (
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// EvaluateDo evaluates a trigger's `do` for a new row and its card. It returns the whole action, and the part that the
// card and its board accept.
func (d Declared) EvaluateDo(m *match.Matcher, row *trigger.Effect, card *tracker.Card) (*trigger.CardAction, Allowed, error) {
	s := m.Subscription()
	action, err := m.Action(s.Do, &row.Event, card, nil)
	if err == nil {
		err = s.ResolveDue(action, row, card)
	}
	if err != nil {
		return nil, Allowed{}, err
	}
	allowed := d.Allow(card, s.Do, action, row.Event.Actor)
	fitting, skipped := WithinRoom(s, card, allowed.CardAction, allowed.Undeclared)
	allowed.CardAction = d.WithoutSplitGroups(allowed.CardAction, fitting)
	allowed.Undeclared = skipped
	return action, allowed, nil
}
