package engine

import (
	"cmp"
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/service/closing"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// checkClosing guards the action of a timer or a sweep that closes or locks an issue (W33, a mishap closes nothing).
func (c *candidate) checkClosing(ctx context.Context) (*Obstacle, error) {
	reader, reads := c.issueReader()
	store, ok := c.v.root().Config.(trigger.Store)
	if !reads || !ok || !c.actsUnasked() {
		return nil, nil
	}
	hook, err := c.closingHook(ctx, store)
	if err != nil {
		return nil, err
	}
	if hook != nil {
		if obstacle, err := c.checkWarning(ctx, hook); obstacle != nil || err != nil {
			return obstacle, err
		}
	} else if hook, err = c.lockingHook(ctx, store); hook == nil {
		return nil, err
	}
	if c.row.LaunchAnyway { // an approved action applies whatever its card has become
		return nil, nil
	}
	return c.confirmIssue(ctx, reader, store, hook)
}

// actsUnasked reports whether the row is the action of a timer or a sweep that has yet to write, and that no person
// has started early or run again.
func (c *candidate) actsUnasked() bool {
	row := c.row
	timed := row.Job() == trigger.JobDo && (row.Timer != "" || row.Event.Swept())
	begun := row.ConsumeMarked || writtenBy(row, c.card) != ""
	requested := row.Generation > 0 || slices.ContainsFunc(row.History, func(h trigger.HistoryEntry) bool {
		return h.Action == trigger.ActionRelease && (h.Reason == trigger.ReasonNotDue || h.Reason == trigger.ReasonUnwarned)
	})
	return timed && !begun && !requested
}

// closingHook returns the connection through which the row's action closes its issue; nil if it closes none.
func (c *candidate) closingHook(ctx context.Context, tables trigger.Tables) (*trigger.Hook, error) {
	if c.sub.Do == nil || !closing.IsOpen(c.card) {
		return nil, nil
	}
	action, err := c.v.render(c.row, c.sub, c.sub.Do, c.card)
	if err != nil {
		return nil, err
	}
	edit, err := LabelsAsMove(ctx, tables, c.card, actionfield.EditOf(action))
	to := cmp.Or(action.Move, edit.Column)
	if err == nil && to != "" {
		to, _, err = c.v.planMove(ctx, c.row, c.sub, to, c.card)
	}
	if err != nil {
		return nil, failedPlan(err).Err
	}
	if to == "" {
		return nil, nil
	}
	board, err := c.v.board(ctx, c.row.TenantID, c.card.BoardID)
	if err != nil {
		return nil, failedPlan(err).Err
	}
	hooks, err := tables.Hooks().List(ctx, c.row.TenantID)
	return closing.ByMove(hooks, c.card, board.Column(to), c.sub.On.Cards.NamesPulls()), rows.Lookup(err)
}

// lockingHook is closingHook for a lock.
func (c *candidate) lockingHook(ctx context.Context, tables trigger.Tables) (*trigger.Hook, error) {
	if c.sub.Do == nil || !actionfield.Locks(c.sub.Do) {
		return nil, nil
	}
	hooks, err := tables.Hooks().List(ctx, c.row.TenantID)
	return closing.ByLock(hooks, c.card), rows.Lookup(err)
}

// checkWarning lets the row wait until its issue has the warning, and a timer for its whole duration after that.
// A sweep has no such duration, so it closes the issue as much later as the warning was late.
func (c *candidate) checkWarning(ctx context.Context, hook *trigger.Hook) (*Obstacle, error) {
	row := c.row
	q := trigger.EffectQuery{TenantID: row.TenantID, CardIDs: []string{row.CardID}}
	byCard, err := rows.ByCard(ctx, c.v.Outbox, q.Select(trigger.ViewSummary))
	if err != nil {
		return nil, rows.Lookup(err)
	}
	issue := closing.Issue{Hook: hook, Card: c.card, Rows: byCard[row.CardID]}
	warnedAt, warned := issue.WarnedAt(c.m, row)
	if !warned {
		return suspend(trigger.StateWaiting, trigger.ReasonUnwarned), nil
	}
	delay, _ := c.sub.Delay() // it was validated when it was saved
	due := warnedAt.Add(delay)
	if row.Event.Swept() {
		due = row.Event.At.Add(issue.Lateness(warnedAt))
	}
	if !due.After(c.v.Board.Clock.Now()) {
		return nil, nil
	}
	if err := c.v.Outbox.EffectUpdate(ctx, row.Fence(), trigger.PostponeTimerStep(due)); err != nil {
		return nil, rows.Lookup(err)
	}
	return suspend(trigger.StateWaiting, trigger.ReasonNotDue), nil
}
