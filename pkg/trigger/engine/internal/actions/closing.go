package actions

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/service/closing"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// CheckClosing guards the action of a timer or a sweep that closes or locks an issue (W33, a mishap closes nothing).
func (c *Candidate) CheckClosing(ctx context.Context) (*Obstacle, error) {
	if !c.readsIssue() || c.Store == nil || !c.actsUnasked() {
		return nil, nil
	}
	hook, err := c.closingHook(ctx)
	if err != nil {
		return nil, err
	}
	if hook != nil {
		if obstacle, err := c.checkWarning(ctx, hook); obstacle != nil || err != nil {
			return obstacle, err
		}
	} else if hook, err = c.lockingHook(ctx); hook == nil {
		return nil, err
	}
	if c.Row.LaunchAnyway { // an approved action applies whatever its card has become
		return nil, nil
	}
	return c.confirmIssue(ctx, hook)
}

// actsUnasked reports whether the row is the action of a timer or a sweep that has yet to write, and that no person
// has started early or run again.
func (c *Candidate) actsUnasked() bool {
	row := c.Row
	timed := row.Job() == trigger.JobDo && (row.Timer != "" || row.Event.Swept())
	begun := row.ConsumeMarked || WrittenBy(row, c.Card) != ""
	requested := row.Generation > 0 || slices.ContainsFunc(row.History, func(h trigger.HistoryEntry) bool {
		return h.Action == trigger.ActionRelease && (h.Reason == trigger.ReasonNotDue || h.Reason == trigger.ReasonUnwarned)
	})
	return timed && !begun && !requested
}

// closingHook returns the connection through which the row's action closes its issue; nil if it closes none.
func (c *Candidate) closingHook(ctx context.Context) (*trigger.Hook, error) {
	if c.Sub.Do == nil || !closing.IsOpen(c.Card) {
		return nil, nil
	}
	action, err := c.render(c.Row, c.Sub, c.Sub.Do, c.Card)
	if err != nil {
		return nil, err
	}
	edit, _, err := c.editOf(ctx, c.Row, c.Sub, action, c.Card)
	if err != nil {
		return nil, failedPlan(err).Err
	}
	if edit.Column == "" {
		return nil, nil
	}
	board, err := c.board(ctx, c.Row.TenantID, c.Card.BoardID)
	if err != nil {
		return nil, failedPlan(err).Err
	}
	hooks, err := c.Store.Hooks().List(ctx, c.Row.TenantID)
	return closing.ByMove(hooks, c.Card, board, edit.Column, c.Sub.On.Cards.NamesPulls()), rows.Lookup(err)
}

// lockingHook is closingHook for a lock.
func (c *Candidate) lockingHook(ctx context.Context) (*trigger.Hook, error) {
	if c.Sub.Do == nil || !actionfield.Locks(c.Sub.Do) {
		return nil, nil
	}
	hooks, err := c.Store.Hooks().List(ctx, c.Row.TenantID)
	return closing.ByLock(hooks, c.Card), rows.Lookup(err)
}

// checkWarning lets the row wait until its issue has the warning, and a timer for its whole duration after that.
// A sweep has no such duration, so it closes the issue as much later as the warning was late.
func (c *Candidate) checkWarning(ctx context.Context, hook *trigger.Hook) (*Obstacle, error) {
	row := c.Row
	q := trigger.EffectQuery{TenantID: row.TenantID, CardIDs: []string{row.CardID}}
	byCard, err := rows.ByCard(ctx, c.Outbox, q.Select(trigger.ViewSummary))
	if err != nil {
		return nil, rows.Lookup(err)
	}
	issue := closing.Issue{Hook: hook, Card: c.Card, Rows: byCard[row.CardID]}
	warnedAt, warned := issue.WarnedAt(c.Matcher, row)
	if !warned {
		return suspend(trigger.StateWaiting, trigger.ReasonUnwarned), nil
	}
	delay, _ := c.Sub.Delay() // it was validated when it was saved
	due := warnedAt.Add(delay)
	if row.Event.Swept() {
		due = row.Event.At.Add(issue.Lateness(warnedAt))
	}
	if !due.After(c.Board.Clock.Now()) {
		return nil, nil
	}
	if err := c.Outbox.EffectUpdate(ctx, row.Fence(), trigger.PostponeTimerStep(due)); err != nil {
		return nil, rows.Lookup(err)
	}
	return suspend(trigger.StateWaiting, trigger.ReasonNotDue), nil
}
