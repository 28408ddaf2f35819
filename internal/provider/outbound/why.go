package outbound

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// explainTime limits the evaluation of triggers for one reply.
const explainTime = 5 * time.Second

// why begins with the state of the work, and explains the card's other unfinished launches. Unless one of them is on
// its way, it also explains each other trigger of the card's board. It only reads.
func (c *command) why(ctx context.Context) error {
	subs, err := c.Store.Subscriptions().List(ctx, c.card.TenantID)
	if err != nil {
		return err
	}
	subs = slices.DeleteFunc(subs, func(s trigger.Subscription) bool { return !c.concerns(&s) })
	slices.SortStableFunc(subs, func(a, b trigger.Subscription) int { return cmp.Compare(ops.Stage(&a), ops.Stage(&b)) })
	if len(subs) == 0 && len(c.launches) == 0 {
		c.sayIfSilent(wording.NoTriggers)
		return nil
	}
	described, err := c.sayState(ctx, subs)
	if err != nil {
		return err
	}
	// Beside triggers that launch bots, actions only distract.
	if slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.BotID != "" }) {
		subs = slices.DeleteFunc(subs, func(s trigger.Subscription) bool { return s.BotID == "" })
	}
	for i := range c.launches {
		row := &c.launches[i]
		if row.State.Over() || row.MadeGoodBy != "" {
			continue
		}
		subs = slices.DeleteFunc(subs, func(s trigger.Subscription) bool { return isOnItsWay(row) || s.ID == row.SubscriptionID })
		if row == described {
			continue
		}
		if err := c.describe(ctx, row); err != nil {
			return err
		}
	}
	return c.explain(ctx, subs)
}

// explain says what each trigger has done last, or what it lacks.
func (c *command) explain(ctx context.Context, subs []trigger.Subscription) error {
	explainer := ops.NewExplainer(c.Store)
	explainer.Time = explainTime / paragraphsMax
	for i := range subs[:min(len(subs), paragraphsMax+1)] {
		x, err := explainer.Explain(ctx, c.card.TenantID, c.card.ID, subs[i].ID)
		if err != nil {
			return err
		}
		if at := slices.IndexFunc(c.launches, func(row trigger.Effect) bool { return x.Row != nil && row.ID == x.Row.ID }); at >= 0 {
			post, err := postOf(ctx, c.Store, &c.launches[at], false)
			if err != nil {
				return err
			}
			name := nameOf(&c.launches[at])
			if c.launches[at].BotID != "" {
				post.Says = "has fired, and " + bold(name) + " " + post.Says
			}
			c.say(subs[i].Name(), post.Says+post.Why+".")
		} else if x.Row == nil {
			c.say(subs[i].Name(), wording.NotFired(x.Short))
		}
	}
	return nil
}

// concerns reports whether a change of the card can fire a trigger that does more than notify.
func (c *command) concerns(s *trigger.Subscription) bool {
	return ops.Concerns(s, c.card.BoardID) && !onlyNotifies(c.bots[s.BotID])
}
