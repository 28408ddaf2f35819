package engine

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// checkFormerConditions ends a row that earlier conditions of its trigger have excluded while it was queued (W6,
// conditions). It passes a row if only the card or a tracker could tell.
func (c *candidate) checkFormerConditions(ctx context.Context) (*rows.Obstacle, error) {
	row := c.Row
	anyConditionsMatch := row.Timer != "" || row.Event.Fires != ""
	if c.Sub == nil || row.LaunchAnyway || anyConditionsMatch {
		return nil, nil
	}
	for i, former := range c.Sub.Ended.Conditions {
		// A tail may match a later event with an outdated revision.
		if !former.Cutoff.Covers(row) || !row.Event.At.Before(former.Cutoff.At) {
			continue
		}
		sub := *c.Sub
		sub.ID += "/" + strconv.Itoa(i) // matchers are cached by id
		sub.On = former.On
		sub.If = former.If
		sub.When = former.When
		m, err := c.v.conditions(ctx, &sub, row, nil)
		if err != nil {
			return nil, err
		}
		if rows.TrustDecides(&sub, &row.Event) || m.Undecided(&row.Event) {
			continue
		}
		switch matches, err := rows.EventMatches(m, row); {
		case matches, err != nil:
		case row.Owed():
			return rows.Suspend(trigger.ReasonChanged), nil
		default:
			return rows.EndAs(trigger.OutcomeNoLongerMatches), nil
		}
	}
	return nil, nil
}

// checkBot reads the row's bot, and applies Effect.Destination (W37, a repair loses nothing).
func (c *candidate) checkBot(ctx context.Context) (_ *rows.Obstacle, err error) {
	c.Bot, err = rows.Bot(ctx, c.v.Config.Bots(), c.Row)
	if errors.Is(err, tracker.ErrNotFound) {
		c.Bot = nil
	} else if err != nil {
		return nil, rows.Lookup(err)
	}
	fate, follows := c.Row.Destination(c.Sub, c.Bot)
	if follows {
		obstacle := rows.Requeue()
		obstacle.Redirects = true
		return obstacle, nil
	}
	if c.Sub == nil {
		c.Sub = standIn(c.Row)
		c.Matcher = match.Stored(c.Sub)
	}
	return rows.UnlessPending(fate), nil
}

// retriesUnderOtherConditions reports whether a person has retried the launch of a timer or a sweep, whose trigger
// was edited since. The event of such a row matches any conditions, so its card has to.
func (c *candidate) retriesUnderOtherConditions() bool {
	row := c.Row
	if c.Card == nil || !row.Job().ForBot() || !rows.ByPerson(row) {
		return false
	}
	if row.Event.Swept() {
		return c.Sub.ChangedAt.After(row.CreatedAt)
	}
	return row.Timer != "" && c.Sub.Timed() && row.Timer != c.Sub.Timer.ID
}

// standIn takes the place of the deleted subscription of a released row. Nobody knows whether that allowed outsiders.
func standIn(row *trigger.Effect) *trigger.Subscription {
	s := &trigger.Subscription{TenantID: row.TenantID, ID: row.SubscriptionID, ByMember: row.Members != ""}
	s.BotID = row.BotID
	s.Outsiders = trigger.OutsidersHold
	s.Feed = row.Feed
	if row.OrderKey != "" {
		s.Order = trigger.OrderTrigger // the row's key names its line
	}
	if row.Plan != nil && row.Plan.Promote != nil {
		s.Mode = trigger.ModePromote
	}
	return s
}

// redirect hands a claimed row back into the lane of its subscription's present bot.
func (v *Evaluator) redirect(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) Evaluation {
	consumed := row.ConsumeMarked
	ev := v.close(ctx, row, Evaluation{Wait: time.Millisecond})
	if decidedByCard := ev.Wait == 0 || row.ConsumeMarked != consumed; decidedByCard {
		return ev
	}
	step := row.RedirectStep(sub, v.Board.Clock.Now())
	if err := v.Store.EffectUpdate(ctx, row.Fence(), step); err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	*row = step.Apply(*row)
	return ev
}

// replan stores a new plan for a row that has consumed its label, after a repair has removed the first one.
func (v *Evaluator) replan(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, bot *trigger.Bot, card *tracker.Card) Evaluation {
	plan, err := v.newPlan(ctx, row, sub, bot, card)
	if err != nil {
		return Evaluation{Err: err}
	}
	if err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.PlanStep(&plan).WithDigests(row)); err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	row.Plan = &plan
	return v.followPlan(ctx, row, sub, bot, &plan)
}

// Fates predicts which of a subscription's rows a worker would end or hold because of the subscription or the bot,
// once they are neither paused nor unapproved. The others are pending. sub is nil if it was deleted, and need not be
// stored. The rows must be whole. Fates writes nothing, and needs only Board, Outbox and Config.
func (v *Evaluator) Fates(ctx context.Context, sub *trigger.Subscription, list []trigger.Effect) ([]trigger.Fate, error) {
	v = v.forClaim(list)
	if sub != nil {
		sub = new(*sub)
		sub.Paused = false
		sub.Approve = false
	}
	fates := make([]trigger.Fate, len(list))
	for i := range list {
		m, err := v.conditions(ctx, sub, &list[i], nil)
		if err != nil {
			return nil, err
		}
		c := &candidate{v: v, Candidate: rows.Candidate{Row: &list[i], Sub: sub, Matcher: m}}
		if fates[i], err = c.fateByConfiguration(ctx); err != nil {
			return nil, err
		}
	}
	return fates, nil
}

func (c *candidate) fateByConfiguration(ctx context.Context) (trigger.Fate, error) {
	steps := []func(context.Context) (*rows.Obstacle, error){c.checkTrigger, c.checkFormerConditions, c.checkBot}
	needsTracker := c.Sub != nil && (rows.TrustDecides(c.Sub, &c.Row.Event) || c.Matcher.Undecided(&c.Row.Event))
	if hasEvent := c.Row.Event.Source != ""; hasEvent && !needsTracker {
		steps = append(steps, c.checkCard, c.checkConditions)
	}
	for _, check := range steps {
		obstacle, err := check(ctx)
		if _, ofStore := errors.AsType[*rows.LookupError](err); ofStore { // the attempt shows any other error
			return trigger.Fate{}, err
		}
		if obstacle != nil && !obstacle.Redirects {
			return obstacle.Fate, nil
		}
	}
	return trigger.Fate{State: trigger.StatePending}, nil
}
