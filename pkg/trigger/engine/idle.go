package engine

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/model/retired"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// restartTimers adds a row for each activity on a card that matches a subscription with idle and has no waiting
// timer. A timer that waits is not written: the announcer postpones it when it is due (W17, waits).
func (t *Tail) restartTimers(ctx context.Context, events []trigger.Event, batch *matchedBatch) error {
	if batch.targets.subs == nil {
		return nil
	}
	for _, sub := range batch.targets.subs.idle {
		m := sub.WithBoards(batch.targets.boards)
		s := m.Subscription()
		started := make(map[int64]bool) // by the event's seq
		for i := range batch.rows {
			if row := &batch.rows[i]; row.SubscriptionID == s.ID && row.Reason == trigger.ReasonNotDue {
				started[row.EventSeq] = true
			}
		}
		waits := make(map[string]bool) // by card
		for i := range events {
			if e := &events[i]; !started[e.Seq] && m.Restarts(e) {
				waits[e.CardID] = false
			}
		}
		if err := waiting.FindTimers(ctx, t.Outbox, s, waits); err != nil {
			return err
		}
		for i := range events {
			e := &events[i]
			waiting, active := waits[e.CardID]
			if !active {
				continue
			}
			waits[e.CardID] = started[e.Seq] || (waiting && !m.Breaks(e))
			if !waits[e.CardID] && e.Seq > s.ActiveFromSeq && m.Restarts(e) {
				// It replaces a row that was cut as a loop, which has the same id.
				batch.rows = slices.DeleteFunc(batch.rows, func(row trigger.Effect) bool { return row.EventSeq == e.Seq && row.SubscriptionID == s.ID })
				t.matchEvent(batch, new(trigger.RestartEvent(s, e)), batch.targets)
				waits[e.CardID] = true
			}
		}
	}
	return nil
}

// checkTimer lets a due timer wait again if an edit has replaced it since, as during a pause. The announcer then
// computes its time again. A timer also waits if its card's repository was archived or deleted since.
func (c *candidate) checkTimer(context.Context) (*rows.Obstacle, error) {
	replaced := c.Sub != nil && c.Sub.Timed() && c.Row.Timer != "" && c.Row.Timer != c.Sub.Timer.ID
	skipped := c.Row.Timer != "" && c.Card != nil && retired.Is(c.Card)
	waitsAgain := replaced || skipped
	if !waitsAgain || c.skipsTimeChecks() {
		return nil, nil
	}
	return rows.Suspend(trigger.ReasonNotDue), nil
}

// checkSwitch applies a retirement or a return of the card's board that the announcer has not seen, as during a pause.
func (c *candidate) checkSwitch(ctx context.Context) (*rows.Obstacle, error) {
	if c.Row.Timer == "" || c.Card == nil || c.skipsTimeChecks() {
		return nil, nil
	}
	boards, err := c.v.boards(ctx, c.Row.TenantID, c.Card.BoardID)
	return waiting.CheckSwitch(c.Row, c.Sub, boards[c.Card.BoardID]), rows.Lookup(err)
}

// checkConnection also moves the timers that an earlier version has released, whichever lane they are in.
func (c *candidate) checkConnection(ctx context.Context) (*rows.Obstacle, error) {
	ofIssue := c.Card != nil && c.Card.External != nil
	concerned := ofIssue && (rows.IsTimedDo(c.Row) || waiting.NeedsConnection(c.Row))
	if !concerned || c.Foreseen {
		return nil, nil
	}
	hooks, err := c.v.Store.Hooks().List(ctx, c.Row.TenantID)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	if !c.skipsTimeChecks() && waiting.NeedsConnection(c.Row) && editplan.LostConnection(hooks, c.Card) {
		return rows.Suspend(trigger.ReasonUnconnected), nil
	}
	if lane := rows.PacedLane(c.Row, c.Card, hooks); lane != "" && lane != c.Row.Lane {
		obstacle := rows.Requeue()
		obstacle.Lane = lane
		return obstacle, nil
	}
	return nil, nil
}

// checkIdle lets an idle timer wait again if its card has had activity since the timer was due, as during a pause. It
// ends any timer of a card that was finished meanwhile.
func (c *candidate) checkIdle(ctx context.Context) (*rows.Obstacle, error) {
	if c.Row.Timer == "" || c.Card == nil || c.skipsTimeChecks() {
		return nil, nil
	}
	boards, err := c.v.boards(ctx, c.Row.TenantID, c.Card.BoardID)
	switch {
	case err != nil:
		return nil, rows.Lookup(err)
	case c.Matcher.WithBoards(boards).Finished(c.Card.Snapshot()):
		return rows.EndAs(trigger.OutcomeNoLongerMatches), nil
	case c.Row.Idle != "" && !c.Matcher.WithBoards(boards).MayHold(c.Card):
		return rows.EndAs(trigger.OutcomeNoLongerMatches), nil
	case trigger.IdleAt(c.Card, c.Row.Idle).After(c.Row.DueAt):
		return rows.Suspend(trigger.ReasonNotDue), nil
	}
	return nil, nil
}
