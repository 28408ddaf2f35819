package actions

import (
	"context"
	"math"
	"slices"
	"time"
	"unique"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// One poll can find a question and its reply. Workers execute rows concurrently, so the action that adds a label could
// follow the action that removes it. This file orders such actions by their events (A2, in order).

const (
	// opposedStep is about how long an action takes. An action waits that long for each one ahead of it, so that a card's
	// actions become due one after the other. With equal waits, only the first would proceed each time.
	opposedStep = 50 * time.Millisecond
	// slowStepMax limits what a slow queue adds to opposedStep.
	slowStepMax = time.Second
	// queuedWaitMax is the longest wait for earlier actions. It is well below window.Opposed, so that all replicas count
	// the waiting action as about to be applied.
	queuedWaitMax = time.Minute
	// betweenMax is the number of actions ahead that makes a row wait for queuedWaitMax.
	betweenMax = int(queuedWaitMax / opposedStep)
	// policyResumeMax is how long ending all pauses of a policy may take.
	policyResumeMax = 10 * time.Second
)

// CheckOpposed lets a `do` wait for its earlier siblings, and for the opposing actions of the card's earlier events.
func (c *Checks) CheckOpposed(ctx context.Context) (*rows.Obstacle, error) {
	ordered := isOrdinaryDo(c.Row) || rows.IsTimedDo(c.Row)
	if c.Foreseen || c.Card == nil || !ordered {
		return nil, nil
	}
	if !c.Row.Preceded && !c.mayBeOpposed(c.Sub, c.Card) {
		return nil, nil
	}
	if c.Row.Preceded && c.Heads != nil {
		// The rows of an event are inserted in any order, so they are complete only up to the cursor.
		head, err := c.Heads.HeadGet(ctx, c.Row.TenantID)
		if err != nil {
			return nil, rows.Lookup(err)
		}
		if head.Cursor < c.Row.EventSeq {
			return rows.AwaitEarlier(c.Row, c.Board.Clock.Now()), nil
		}
	}
	q, err := c.Queues.lock(ctx, c.Row)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	defer c.Queues.unlock(q)
	now := c.Board.Clock.Now()
	other, err := c.awaitedAction(ctx, q, now)
	if other == nil || err != nil {
		return nil, err
	}
	return rows.Postpone(waitcause.EarlierWork, q.waitBehind(other, c.Row, now)), nil
}

// awaitedAction returns an action that the candidate has to wait for, or nil.
func (c *Checks) awaitedAction(ctx context.Context, q *queue, now time.Time) (*trigger.Effect, error) {
	if q.isOutdatedFor(c.Candidate, now) {
		q.listing = listing{began: now, actions: make(map[string]*trigger.CardAction)}
	}
	q.checked = now
	upTo := c.Row.EventSeq - 1
	if c.Row.Preceded {
		upTo++
	}
	if err := q.list(ctx, c.Outbox, upTo); err != nil {
		return nil, err
	}
	earlier, _ := q.find(entry{seq: c.Row.EventSeq, rank: math.MinInt, subID: unique.Make("")})
	if c.Row.Preceded {
		ahead, _ := q.find(entryOf(c.Row))
		siblings, err := c.awaitedSiblings(ctx, q, q.entries[earlier:ahead])
		if err != nil {
			return nil, err
		}
		if sibling, err := c.firstToAct(ctx, q, siblings, now); sibling != nil || err != nil {
			return sibling, err
		}
	}
	opposing, err := c.opposing(ctx, q, q.entries[:earlier])
	if err != nil {
		return nil, err
	}
	return c.firstToAct(ctx, q, opposing, now)
}

// awaitedSiblings returns those of the candidate's earlier siblings that it must follow.
func (c *Checks) awaitedSiblings(ctx context.Context, q *queue, earlier []entry) ([]entry, error) {
	var passable []entry
	for _, e := range earlier {
		if e.mayBePassedBy(c.Row) {
			passable = append(passable, e)
		}
	}
	if len(passable) == 0 {
		return earlier, nil
	}
	awaited, err := c.opposing(ctx, q, passable)
	if err != nil {
		return nil, err
	}
	for _, e := range earlier {
		if !e.mayBePassedBy(c.Row) {
			awaited = append(awaited, e)
		}
	}
	slices.SortFunc(awaited, entry.compare)
	return awaited, nil
}

// firstToAct returns the first row of some entries that is about to be applied, or nil. It drops the entries before
// that row from the queue.
func (c *Checks) firstToAct(ctx context.Context, q *queue, entries []entry, now time.Time) (*trigger.Effect, error) {
	first, passed, err := q.first(ctx, c.Outbox, entries, func(row *trigger.Effect) (bool, error) {
		if isHeldByPause(row) {
			return c.awaitsRelease(ctx, q, row, now)
		}
		return isAboutToAct(row, now), nil
	})
	if err != nil {
		return nil, err
	}
	q.drop(passed...)
	return first, nil
}

func isHeldByPause(row *trigger.Effect) bool {
	return row.State == trigger.StateHeld && slices.Contains(trigger.PauseReasons(), row.Reason)
}

// awaitsRelease reports whether the pause that holds a row has ended. A resume releases the rows of one trigger after
// the other.
func (c *Checks) awaitsRelease(ctx context.Context, q *queue, row *trigger.Effect, now time.Time) (bool, error) {
	sub, err := rows.Subscription(ctx, c.Config.Subscriptions(), row)
	if sub == nil || err != nil {
		return false, err
	}
	if !pausedby.IsPolicy(sub.PausedBy) {
		return !sub.Paused && row.Fate(sub).State == trigger.StatePending, nil
	}
	if sub.Policy == c.Sub.Policy && mayBeResuming(c.Sub, now) {
		return true, nil
	}
	if !slices.Contains(q.pausedPolicies, sub.Policy) {
		q.pausedPolicies = append(q.pausedPolicies, sub.Policy)
	}
	return false, nil
}

// mayBeResuming reports whether a resume of a running trigger's policy may be about to reach its other triggers.
func mayBeResuming(running *trigger.Subscription, now time.Time) bool {
	return now.Sub(running.UpdatedAt) < policyResumeMax
}

// opposing returns those entries of earlier events that the candidate must follow.
func (c *Checks) opposing(ctx context.Context, q *queue, earlier []entry) (found []entry, err error) {
	if len(earlier) == 0 || !c.mayBeOpposed(c.Sub, c.Card) {
		return nil, nil
	}
	reader := writestate.NewReader(c.Store, c.Row.TenantID)
	bySub := make(map[unique.Handle[string]]bool)
	for _, e := range earlier {
		opposes, known := bySub[e.subID]
		if !known {
			if opposes, err = c.isOpposedBy(ctx, q, reader, e.subID.Value()); err != nil {
				return nil, err
			}
			bySub[e.subID] = opposes
		}
		if opposes {
			found = append(found, e)
		}
	}
	return found, nil
}

// isOpposedBy reports whether a trigger's action opposes the candidate's, as written or through status labels.
func (c *Checks) isOpposedBy(ctx context.Context, q *queue, reader *writestate.Reader, subID string) (bool, error) {
	if subID == c.Sub.ID && guardsCreation(c.Sub) {
		return true, nil
	}
	sub := &trigger.Subscription{TenantID: c.Row.TenantID, ID: subID}
	var known bool
	if sub.Do, known = q.actions[subID]; !known {
		stored, err := rows.Subscription(ctx, c.Config.Subscriptions(), &trigger.Effect{TenantID: c.Row.TenantID, SubscriptionID: subID})
		if err != nil {
			return false, err
		}
		if stored != nil {
			sub.Do = stored.Do
		}
		q.actions[subID] = sub.Do
	}
	switch {
	case oppose(sub.Do, c.Sub.Do):
		return true, nil
	case mayOpposeByGroup(c.Card, sub.Do, c.Sub.Do):
		return c.opposeByGroup(ctx, c.Card, sub.Do, c.Sub.Do)
	case !c.mayOpposeByLabel(c.Card, c.Sub, sub):
		return false, nil
	}
	n, err := reader.LabelConnection(ctx, c.Card)
	return oppose(n.Rewrite(sub.Do).CardAction, n.Rewrite(c.Sub.Do).CardAction), rows.Lookup(err)
}

// waitBehind returns when a row checks again whether it is its turn, unless the action before it wakes it earlier.
// The wait follows the queue's pace, so that a busy replica makes no more checks than an idle one.
func (q *queue) waitBehind(awaited, row *trigger.Effect, now time.Time) time.Duration {
	from, _ := q.find(entryOf(awaited))
	to, _ := q.find(entryOf(row))
	between := 0
	for i := from + 1; i < to && between < betweenMax; i++ {
		if !q.entries[i].mayBePassedBy(row) {
			between++
		}
	}
	pace := now.Sub(q.began) / time.Duration(q.dropped+1)
	step := opposedStep + min(2*pace, slowStepMax)
	return min(waitFor(awaited, now)+opposedStep+time.Duration(between)*step, queuedWaitMax)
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

// IsOfLimitedMembers reports whether the row is an ordinary `do` of a members' trigger under runs_per_month. Those are paced.
func IsOfLimitedMembers(row *trigger.Effect) bool {
	return row.Metered == trigger.MeteredLimited && isOrdinaryDo(row)
}

// isAboutToAct reports whether a row is being executed or soon will be, and has not failed. A paced row keeps its place,
// however long it waits.
func isAboutToAct(row *trigger.Effect, now time.Time) bool {
	dueSoon := row.NotBefore.Sub(now) <= window.Opposed
	keepsPlace := row.State == trigger.StatePending && (dueSoon || IsOfLimitedMembers(row))
	return row.FailingSince.IsZero() && (keepsPlace || row.State == trigger.StateClaimed)
}

// mayBeOpposed reports whether any of the tenant's actions opposes that of sub, which may be nil. It asks the tail's
// cache, so that other actions cost no read.
func (x *Executor) mayBeOpposed(sub *trigger.Subscription, card *tracker.Card) bool {
	if sub == nil || !sub.Do.EditsCard() {
		return false
	}
	setsValue := slices.ContainsFunc(actionfield.Of(sub.Do), func(f actionfield.Field) bool { return f.Sets != "" && len(f.Values()) > 0 })
	opposes := func(other *trigger.Subscription) bool {
		return oppose(sub.Do, other.Do) || mayOpposeByGroup(card, sub.Do, other.Do) || x.mayOpposeByLabel(card, sub, other)
	}
	return guardsCreation(sub) || (setsValue && x.Evaluator.MayHaveTrigger(sub, opposes))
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
