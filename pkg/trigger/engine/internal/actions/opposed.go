package actions

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/pausedby"
	"github.com/triggerd/triggerd/internal/base/waitcause"
	"github.com/triggerd/triggerd/internal/base/window"
	"github.com/triggerd/triggerd/internal/editplan"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/service/writestate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// One poll can find a question and its reply. Workers execute rows concurrently, so the action that adds a label could
// follow the action that removes it. This file orders such actions by their events (A2, in order).

// opposedStep is about how long an action takes. An action waits that long for each one ahead of it, so that a card's
// actions become due one after the other. With equal waits, only the first would proceed each time.
const opposedStep = 50 * time.Millisecond

// policyResumeMax is how long ending all pauses of a policy may take.
const policyResumeMax = 10 * time.Second

// CheckOpposed lets a `do` wait for its earlier siblings, and for the opposing actions of the card's earlier events.
func (c *Checks) CheckOpposed(ctx context.Context) (*rows.Obstacle, error) {
	ordered := isOrdinaryDo(c.Row) || rows.IsTimedDo(c.Row)
	if c.Foreseen || c.Card == nil || !ordered {
		return nil, nil
	}
	if !c.Row.Preceded && !c.mayBeOpposed(c.Sub, c.Card) {
		return nil, nil
	}
	now := c.Board.Clock.Now()
	if c.Row.Preceded && c.Heads != nil {
		// The rows of an event are inserted in any order, so they are complete only up to the cursor.
		head, err := c.Heads.HeadGet(ctx, c.Row.TenantID)
		if err != nil {
			return nil, rows.Lookup(err)
		}
		if head.Cursor < c.Row.EventSeq {
			return rows.AwaitEarlier(c.Row, now), nil
		}
	}
	ahead, err := c.actionsAhead(ctx, now)
	if err != nil {
		return nil, err
	}
	queued := min(time.Duration(len(ahead))*opposedStep, rows.TurnWaitMax)
	reader := writestate.NewReader(c.Tables, c.Row.TenantID)
	for _, other := range ahead {
		switch follows, err := c.follows(ctx, reader, other); {
		case err != nil:
			return nil, err
		case follows:
			return rows.Postpone(waitcause.EarlierWork, min(waitFor(other, now)+queued, window.Opposed)), nil
		}
	}
	return nil, nil
}

// actionsAhead returns the card's actions that come before the candidate's, and are about to be applied.
func (c *Checks) actionsAhead(ctx context.Context, now time.Time) (ahead []*trigger.Effect, _ error) {
	states := []trigger.State{trigger.StateHeld, trigger.StatePending, trigger.StateClaimed}
	q := trigger.EffectQuery{TenantID: c.Row.TenantID, CardIDs: []string{c.Row.CardID}, States: states}
	for other, err := range rows.Each(ctx, c.Outbox, q.Select(trigger.ViewSummary)) {
		if err != nil {
			return nil, rows.Lookup(err)
		}
		if compareActions(other, c.Row) >= 0 || !isOrdinaryDo(other) {
			continue
		}
		resumed, err := c.awaitsRelease(ctx, other, now)
		if err != nil {
			return nil, err
		}
		if resumed || isAboutToAct(other, now) {
			ahead = append(ahead, new(*other))
		}
	}
	return ahead, nil
}

// awaitsRelease reports whether a row is still held although its pause has ended. A resume releases the rows of one
// trigger after the other.
func (c *Checks) awaitsRelease(ctx context.Context, row *trigger.Effect, now time.Time) (bool, error) {
	if row.State != trigger.StateHeld || !slices.Contains(trigger.PauseReasons(), row.Reason) {
		return false, nil
	}
	sub, err := rows.Subscription(ctx, c.Config.Subscriptions(), row)
	if sub == nil || err != nil {
		return false, err
	}
	if pausedby.IsPolicy(sub.PausedBy) && sub.Policy == c.Sub.Policy {
		// The candidate's trigger is running, so a resume of the policy may be about to reach this one.
		return now.Sub(c.Sub.UpdatedAt) < policyResumeMax, nil
	}
	return !sub.Paused && row.Fate(sub).State == trigger.StatePending, nil
}

// follows reports whether the candidate has to wait for an action that is ahead of it.
func (c *Checks) follows(ctx context.Context, reader *writestate.Reader, other *trigger.Effect) (bool, error) {
	switch {
	case other.EventSeq == c.Row.EventSeq:
		return c.Row.Preceded, nil
	case other.SubscriptionID == c.Sub.ID && guardsCreation(c.Sub):
		return true, nil
	}
	return c.isOpposedBy(ctx, reader, other)
}

// isOpposedBy reports whether the action of another row opposes the candidate's, as written or through status labels.
func (c *Checks) isOpposedBy(ctx context.Context, reader *writestate.Reader, other *trigger.Effect) (bool, error) {
	sub, err := rows.Subscription(ctx, c.Config.Subscriptions(), other)
	switch {
	case sub == nil || err != nil:
		return false, err
	case oppose(sub.Do, c.Sub.Do):
		return true, nil
	case c.Tables == nil || !c.mayOpposeByLabel(c.Card, c.Sub, sub):
		return false, nil
	}
	n, err := reader.LabelConnection(ctx, c.Card)
	return oppose(n.Rewrite(sub.Do).CardAction, n.Rewrite(c.Sub.Do).CardAction), rows.Lookup(err)
}

// mayOpposeByLabel reports whether two triggers may both move a card, at least one of them with a status label.
func (x *Executor) mayOpposeByLabel(card *tracker.Card, a, b *trigger.Subscription) bool {
	if a.Do == nil || b.Do == nil {
		return false
	}
	if a.ID == b.ID && !slices.ContainsFunc(a.Do.AddLabels, match.HasExpression) {
		return false
	}
	byLabel := func(s *trigger.Subscription) bool {
		return editplan.MayMoveByLabel(card, s.Do) && x.Evaluator.StatusScopes(s.TenantID).MayApplyTo(s.Do)
	}
	if byLabel(a) {
		return byLabel(b) || b.Do.Move != ""
	}
	return a.Do.Move != "" && byLabel(b)
}

// waitFor returns how long to wait for a row: until it is due, or else a share of the time for which it has been
// due or claimed.
func waitFor(row *trigger.Effect, now time.Time) time.Duration {
	if row.State == trigger.StateHeld { // its release is under way
		return time.Second
	}
	since := row.NotBefore
	if row.State == trigger.StateClaimed {
		since = row.ClaimedAt
	}
	if since.After(now) {
		return since.Sub(now)
	}
	return min(now.Sub(since)/4, rows.TurnWaitMax)
}

// isOrdinaryDo reports whether the row applies a `do` that is no bulk work.
func isOrdinaryDo(row *trigger.Effect) bool {
	return row.Job() == trigger.JobDo && row.Lane == trigger.LaneActions && !rows.IsBulk(&row.Event)
}

// isAboutToAct reports whether a row is being executed or soon will be, and has not failed.
func isAboutToAct(row *trigger.Effect, now time.Time) bool {
	dueSoon := row.State == trigger.StatePending && row.NotBefore.Sub(now) <= window.Opposed
	return row.FailingSince.IsZero() && (dueSoon || row.State == trigger.StateClaimed)
}

// mayBeOpposed reports whether any of the tenant's actions opposes that of sub, which may be nil. It asks the tail's
// cache, so that other actions cost no read.
func (x *Executor) mayBeOpposed(sub *trigger.Subscription, card *tracker.Card) bool {
	if sub == nil || !sub.Do.EditsCard() {
		return false
	}
	opposes := func(other *trigger.Subscription) bool {
		return oppose(sub.Do, other.Do) || x.mayOpposeByLabel(card, sub, other)
	}
	return guardsCreation(sub) || x.Evaluator.MayHaveTrigger(sub, opposes)
}

// oppose reports whether the result of two actions on one card can depend on their order. Either may be nil.
func oppose(a, b *trigger.CardAction) bool {
	if a == nil || b == nil {
		return false
	}
	others := actionfield.Of(b)
	return slices.ContainsFunc(actionfield.Of(a), func(f actionfield.Field) bool {
		return f.Sets != "" && slices.ContainsFunc(others, func(g actionfield.Field) bool { return f.Sets == g.Sets && mayDiffer(f, g) })
	})
}

// mayDiffer reports whether two fields can give one value of a card different states.
func mayDiffer(f, g actionfield.Field) bool {
	a := f.Values()
	b := g.Values()
	if len(a) == 0 || len(b) == 0 {
		return false
	}
	computed := slices.ContainsFunc(a, match.HasExpression) || slices.ContainsFunc(b, match.HasExpression)
	if f.List == nil {
		return computed || a[0] != b[0]
	}
	return f.Removes != g.Removes && (computed || slices.ContainsFunc(a, tracker.InFold(b)))
}
