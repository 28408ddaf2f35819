package actions

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// closingChecks lists all that must hold before a timer or a sweep closes or locks an issue (W33, a mishap closes
// nothing). The first check that fails decides. If the write is delayed, pkg/server/delayedclosing.go repeats the checks
// from readHistory on. docs/adr/0044-closing.md has the reasons.
var closingChecks = []func(*closer, context.Context) (*rows.Obstacle, error){
	// For a lock that requires a finished card: the issue is closed.
	(*closer).checkClosed,
	// For a close: the issue has had its warning for the trigger's whole duration.
	(*closer).checkWarning,
	// The issue and its history can be read. The card gets the news, and the activity that it has missed.
	(*closer).paceRereading,
	(*closer).readHistory,
	(*closer).noteActivity,
	// The trigger was neither edited nor paused meanwhile.
	(*closer).checkUnedited,
	// For a close: the issue still has the warning's label, and nobody has answered.
	(*closer).checkListed,
	(*closer).checkAnswers,
	// The card still meets the trigger's conditions, and has done so without a break.
	(*closer).checkConditions,
	(*closer).checkClosed,
	// Other triggers have had time to react to the news.
	(*closer).checkNews,
}

// closer is an action that closes or locks an issue, with what its checks have read.
type closer struct {
	Checks
	hook *trigger.Hook
	// closes is false if the action only locks.
	closes bool
	boards map[string]*tracker.Board

	review  closing.Review
	query   closing.Query
	history *closing.History
	changes history.Changes
}

// CheckClosing runs closingChecks, if the row is the action of a timer or a sweep that closes or locks an issue.
func (c *Checks) CheckClosing(ctx context.Context) (*rows.Obstacle, error) {
	if c.Card == nil || c.Card.External == nil {
		return nil, nil
	}
	if !c.actsUnasked() {
		return nil, nil
	}
	if c.readsIssue() && closing.MayBeReopening(c.Card, c.Board.Clock.Now()) { // a closed issue would skip the checks
		return rows.Postpone(waitcause.TrackerEdit, window.Pieces), nil
	}
	action, err := c.asCloser(ctx)
	if action == nil {
		return nil, err
	}
	if !c.readsIssue() { // a preview or a plan
		return action.checkStored(ctx)
	}
	for _, check := range closingChecks {
		if obstacle, err := check(action, ctx); obstacle != nil || err != nil {
			return obstacle, err
		}
	}
	return nil, nil
}

// asCloser returns nil if the action neither closes nor locks an issue.
func (c *Checks) asCloser(ctx context.Context) (*closer, error) {
	hook, err := c.closingHook(ctx)
	own := *c.Candidate // the action keeps the card that has passed the earlier checks
	action := &closer{Checks: Checks{c.Executor, &own}, hook: hook, closes: hook != nil}
	if err == nil && !action.closes {
		action.hook, err = c.lockingHook(ctx)
	}
	if err != nil || action.hook == nil {
		return nil, err
	}
	if action.boards, err = declared.ReadBoards(ctx, c.Config.Boards(), c.Row.TenantID, rows.BoardIDs(c.Row, c.Card)...); err != nil {
		return nil, rows.Lookup(err)
	}
	action.review = closing.Review{Closer: c.Matcher.WithBoards(action.boards), Trust: c.Screen.Trust, Excused: excusedUntil(c.Row)}
	return action, nil
}

// actsUnasked reports whether the row is the action of a timer or a sweep that has yet to write, and that no person
// has started early or run again.
func (c *Checks) actsUnasked() bool {
	row := c.Row
	timed := row.Job() == trigger.JobDo && (row.Timer != "" || row.Event.Swept())
	begun := row.ConsumeMarked || WrittenBy(row, c.Card) != ""
	waits := []trigger.Reason{trigger.ReasonNotDue, trigger.ReasonUnwarned, trigger.ReasonIssueOpen}
	requested := row.Generation > 0 || slices.ContainsFunc(row.History, func(h trigger.HistoryEntry) bool {
		return h.Action == trigger.ActionRelease && slices.Contains(waits, h.Reason)
	})
	return timed && !begun && !requested
}

// closingHook returns the connection through which the row's action closes its issue; nil if it closes none.
func (c *Checks) closingHook(ctx context.Context) (*trigger.Hook, error) {
	if c.Sub.Do == nil || !closing.IsOpen(c.Card) {
		return nil, nil
	}
	action, err := c.allowed(ctx, c.Row, c.Sub, c.Sub.Do, c.Card)
	if err != nil {
		return nil, err
	}
	edit, skipped, err := c.editOf(ctx, c.Row, c.Sub, action.CardAction, c.Card, action.board)
	if err != nil {
		return nil, failedPlan(err).Err
	}
	if edit.Column == "" && skipped == nil {
		return nil, nil
	}
	board, err := c.board(ctx, c.Row.TenantID, c.Card.BoardID)
	if err != nil {
		return nil, failedPlan(err).Err
	}
	for _, column := range board.Columns {
		if skipped != nil && column.Title() == skipped.To { // the rest of the closing would still apply
			edit.Column = column.ID
		}
	}
	hooks, err := c.Store.Hooks().List(ctx, c.Row.TenantID)
	return closing.ByMove(hooks, c.Card, board, edit.Column, c.Sub.On.Cards.NamesPulls()), rows.Lookup(err)
}

// lockingHook is closingHook for a lock.
func (c *Checks) lockingHook(ctx context.Context) (*trigger.Hook, error) {
	if c.Sub.Do == nil || !actionfield.Locks(c.Sub.Do) {
		return nil, nil
	}
	hooks, err := c.Store.Hooks().List(ctx, c.Row.TenantID)
	return closing.ByLock(hooks, c.Card), rows.Lookup(err)
}

// checkClosed lets a timer wait for the issue's close. A sweep leaves the card to its next time.
func (c *closer) checkClosed(context.Context) (*rows.Obstacle, error) {
	if c.closes || !closing.FinishedOnlyOnBoard(c.review.Closer, c.Row, c.Card, c.boards[c.Card.BoardID]) {
		return nil, nil
	}
	if c.Row.Event.Swept() {
		return rows.EndAs(trigger.OutcomeNoLongerMatches), nil
	}
	return rows.Suspend(trigger.ReasonIssueOpen), nil
}

// rowsOfCard returns all rows of the card, in trigger.ViewSummary.
func (c *closer) rowsOfCard(ctx context.Context) ([]trigger.Effect, error) {
	q := trigger.EffectQuery{TenantID: c.Row.TenantID, CardIDs: []string{c.Row.CardID}}
	byCard, err := rows.ByCard(ctx, c.Outbox, q.Select(trigger.ViewSummary))
	return byCard[c.Row.CardID], rows.Lookup(err)
}

// checkWarning lets the row wait until its issue has the warning, and a timer for its whole duration after that.
// A sweep has no such duration, so it closes the issue as much later as the warning was late.
func (c *closer) checkWarning(ctx context.Context) (*rows.Obstacle, error) {
	if !c.closes {
		return nil, nil
	}
	row := c.Row
	ofCard, err := c.rowsOfCard(ctx)
	if err != nil {
		return nil, err
	}
	issue := closing.Issue{Hook: c.hook, Card: c.Card, Rows: ofCard}
	warnedAt, warned := issue.WarnedAt(c.Matcher, row)
	if !warned {
		return rows.Suspend(trigger.ReasonUnwarned), nil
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
	return rows.Suspend(trigger.ReasonNotDue), nil
}

// checkListed lets the row wait if the issue that was read lacks its warning. The card records that, so that the wait
// needs no request.
func (c *closer) checkListed(ctx context.Context) (*rows.Obstacle, error) {
	missing := c.review.MissingWarnings(c.Row.Event, c.Card, c.history)
	if !c.closes || len(missing) == 0 {
		return nil, nil
	}
	if _, err := c.Board.Change(ctx, c.Row.TenantID, c.Row.CardID, closing.NoteMissing(missing, c.Card.Rev)); err != nil {
		return nil, rows.Lookup(err)
	}
	return rows.Suspend(trigger.ReasonUnwarned), nil
}
