package server

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// delayedClosing is a write that would close or lock an issue some time after its action has passed closingChecks, in
// the engine's package actions. It repeats those checks for the time in between.
type delayedClosing struct {
	*outward
	row    *trigger.Effect
	on     *tracker.Board
	hooks  []trigger.Hook
	review closing.Review
}

// withdrawClosing undoes the action of a timer or a sweep on the card, if its delayed write may no longer close or lock
// the issue.
func (o *outward) withdrawClosing(ctx context.Context, row *trigger.Effect) (withdrawn bool, _ error) {
	store := o.p.Store
	e := &row.Event
	mayEnd := (e.Moved() || locks(e)) && e.Action.Launch == ""
	delayed := isRetried(row) || store.Now().Sub(e.At) > window.Pieces
	if !mayEnd || !delayed {
		return false, nil
	}
	sub, err := store.Subscriptions().Get(ctx, row.TenantID, e.Actor.ID)
	if err != nil || (!sub.Timed() && !sub.Sweeps()) {
		return false, err
	}
	d := &delayedClosing{outward: o, row: row}
	if d.on, err = store.Boards().Get(ctx, row.TenantID, e.After.BoardID); err != nil {
		return false, err
	}
	if d.hooks, err = store.Hooks().List(ctx, row.TenantID); err != nil {
		return false, err
	}
	d.review = closing.Review{Closer: d.compile(sub), Trust: o.webhooks.Trust, Excused: e.At.Add(-window.Skew)}
	card, found, err := d.read(ctx)
	if card == nil {
		return false, err
	}
	answers, due, err := d.check(ctx, card, found)
	if due || err != nil {
		return false, err
	}
	return true, d.withdraw(ctx, answers)
}

func (d *delayedClosing) compile(sub *trigger.Subscription) *match.Matcher {
	return match.Stored(sub).WithBoards(map[string]*tracker.Board{d.on.ID: d.on})
}

// read returns the card and the history since the action. The card is nil unless the row has yet to close or
// lock the issue.
func (d *delayedClosing) read(ctx context.Context) (*tracker.Card, *closing.History, error) {
	row := d.row
	card, err := d.board.CardGet(ctx, row.TenantID, row.CardID)
	if err != nil {
		return nil, nil, err
	}
	q := closing.Query{Hook: endingHook(d.hooks, &row.Event, card, d.on), Card: card, Since: d.review.Excused}
	if q.Hook == nil {
		return nil, nil, nil
	}
	found, err := d.ReadHistory(ctx, q)
	if err != nil {
		return nil, nil, retryable(err)
	}
	activity := d.review.Activity(card, found, q.Since)
	changed, err := d.board.Change(ctx, row.TenantID, row.CardID, activity)
	if err != nil || endingHook(d.hooks, &row.Event, changed.Card, d.on) == nil {
		return nil, nil, err
	}
	return changed.Card, found, nil
}

// check tests the trigger, and looks for answers, on the card as it would be without the action. It returns the
// answers that their triggers have missed, for example because the card was finished.
func (d *delayedClosing) check(ctx context.Context, card *tracker.Card, found *closing.History) (_ []closing.Answer, due bool, _ error) {
	event := d.row.Event
	changes, err := history.Read(ctx, d.p.Store, card)
	if err != nil {
		return nil, false, err
	}
	applied := closing.Applied{Action: &d.row.Event, Card: card}
	_, applied.Later = changes.Split(event.CardRev)
	without := applied.Without()
	due = applied.StillDue(d.review.Closer)
	if !event.Moved() || !closing.IsOpen(card) { // it only locks
		reopened := closing.StateChangedAt(card).After(event.At) && closing.FinishedOnlyOnBoard(d.review.Closer, d.row, without, d.on)
		return nil, due && !reopened, nil
	}
	subs, err := d.p.Store.Subscriptions().List(ctx, card.TenantID)
	if err != nil {
		return nil, false, err
	}
	d.review.FindWarnings(event, without, subs, d.compile)
	answers, err := d.review.Answers(ctx, without, found, changes)
	if err != nil {
		return nil, false, retryable(err)
	}
	due = due && len(answers) == 0
	if len(d.review.MissingWarnings(event, without, found)) > 0 {
		return nil, false, nil
	}
	return slices.DeleteFunc(answers, func(answer closing.Answer) bool {
		return answer.Held || slices.ContainsFunc(applied.Later, func(e trigger.Event) bool { return answer.FiresClearer(&e) })
	}), due, nil
}

// withdraw returns the card, and removes the labels of the missed answers.
func (d *delayedClosing) withdraw(ctx context.Context, answers []closing.Answer) error {
	row := d.row
	restored, err := d.board.Edit(ctx, row.TenantID, row.CardID, undo.Action(ctx, d.p.Store, d.on, &row.Event))
	if err != nil || restored.Card == nil {
		return err
	}
	for _, answer := range answers {
		answer.LabelRev = restored.Card.Snapshot().LabelRev(answer.Label) // the action may have removed the label
		if _, err := d.board.Edit(ctx, row.TenantID, row.CardID, answer.Clear(row.ID)); err != nil {
			return err
		}
	}
	return nil
}

func locks(e *trigger.Event) bool { return e.ChangesLock() && e.After.Locked }

// endingHook returns the connection that has yet to write an action's close or lock, or nil. If an action has both, its
// lock follows once the issue is closed: withdrawing it would reopen what a person may have closed.
func endingHook(hooks []trigger.Hook, e *trigger.Event, card *tracker.Card, board *tracker.Board) *trigger.Hook {
	if e.Moved() {
		if hook := closing.ByMove(hooks, card, board, e.After.ColumnID, e.NamesPulls); hook != nil {
			return hook
		}
	}
	hook := closing.ByLock(hooks, card)
	if hook == nil || !locks(e) {
		return nil
	}
	if e.Moved() && editplan.IsClosingColumn(hook, e.After.ColumnID) {
		return nil
	}
	return hook
}

// retryable returns an error of a read as one after which the write is retried.
func retryable(err error) error {
	failure := trigger.LaunchError{Message: err.Error()}
	if fromTracker, ok := errors.AsType[*trigger.LaunchError](err); ok {
		failure = *fromTracker
	}
	failure.Permanent = false
	return &failure
}
