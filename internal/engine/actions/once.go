package actions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// cardWrite is the result of planning a row's write to a card.
type cardWrite struct {
	// outcome is the row's outcome.
	outcome trigger.Outcome
	// card is the card to write, or nil if there is nothing to write. event may be nil.
	card  *tracker.Card
	event *tracker.BoardEvent
	// plan, skipped and undeclared are saved on the row before the card is written.
	plan       trigger.LaunchPlan
	skipped    *trigger.SkippedMove
	undeclared *trigger.Undeclared
}

// writeOnce makes the write of an action or a promotion. plan gets the card as it is now, or nil,
// and is called again after a conflict. It must put a record into the card from which it can
// recognize its write (A1, exactly once).
//
// The plan is saved on the row after the card was read and before it is written. So a worker that
// has lost its claim fails at the plan, or at the card, which its successor has changed (W2,
// fencing).
func (x *Executor) writeOnce(ctx context.Context, row *trigger.Effect, cardID string, plan func(card *tracker.Card) (cardWrite, error)) Result {
	var w cardWrite
	_, err := x.Board.Edit(ctx, row.TenantID, cardID, func(card *tracker.Card, _ time.Time) (_ *tracker.Card, _ *tracker.BoardEvent, err error) {
		if w, err = plan(card); err != nil || w.card == nil {
			return nil, nil, err
		}
		step := trigger.CardWriteStep(&w.plan, w.skipped)
		if w.undeclared != nil || row.Undeclared != nil {
			step = step.WithUndeclared(w.undeclared)
		}
		if err := x.Outbox.EffectUpdate(ctx, row.Fence(), step); err != nil {
			return nil, nil, err
		}
		row.Plan = &w.plan
		row.Undeclared = w.undeclared
		return w.card, w.event, nil
	})
	if err != nil {
		return failedPlan(err)
	}
	return Result{Outcome: w.outcome}
}

// failedPlan returns the result of an attempt whose write could not be planned or made.
func failedPlan(err error) Result {
	if le, ok := errors.AsType[*trigger.LaunchError](err); ok {
		return Result{Err: le}
	}
	if invalid, ok := errors.AsType[*tracker.FieldError](err); ok {
		return Result{Err: rows.Permanent("%v", invalid)}
	}
	return Result{Err: rows.Lookup(err)}
}

// WrittenBy returns the row's outcome if the card records the row's write; otherwise "". card may
// be nil.
func WrittenBy(row *trigger.Effect, card *tracker.Card) trigger.Outcome {
	if card == nil {
		return ""
	}
	switch mark := card.ActionMark(row.ID, row.Generation); {
	case mark != nil && mark.MoveSkipped:
		return trigger.OutcomeMoveSkipped
	case mark != nil && mark.Unchanged:
		return trigger.OutcomeUnchanged
	case mark != nil:
		return trigger.OutcomeApplied
	case card.PromotedBy == row.IdempotencyKey():
		return trigger.OutcomePromoted
	}
	return ""
}

// ReadCreated sets Candidate.Created. The row's own card does not record a creation.
func (c *Checks) ReadCreated(ctx context.Context) (_ *rows.Obstacle, err error) {
	if c.Sub.Do == nil || c.Sub.Do.Create == nil {
		return nil, nil
	}
	if c.Created = beganIssue(c.Row); !c.Created {
		c.Created, err = c.createdBefore(ctx, c.Row)
	}
	return nil, rows.Lookup(err)
}

// createdBefore reports whether an earlier attempt has created the action's card, which may have been deleted since.
func (x *Executor) createdBefore(ctx context.Context, row *trigger.Effect) (bool, error) {
	if row.Plan == nil {
		return false, nil
	}
	id := row.CreatedID()
	// A deleted card stays until its events are in the log, so the order of these reads matters.
	if cards, err := x.Board.Cards.CardsGet(ctx, row.TenantID, []string{id}); len(cards) > 0 || err != nil {
		return len(cards) > 0, err
	}
	events, err := x.Board.Log.EventListByCard(ctx, row.TenantID, id, rows.LaterSeq, 1)
	return len(events) > 0, err
}

// AppliedBeforeDeletion is WrittenBy for a row whose card was deleted, and its marks with it. It looks for
// the event of the row's action instead (A1, exactly once).
func (x *Executor) AppliedBeforeDeletion(ctx context.Context, row *trigger.Effect) (trigger.Outcome, error) {
	if row.Plan == nil || !row.Job().IsAction() {
		return "", nil
	}
	sub, err := rows.Subscription(ctx, x.Config.Subscriptions(), row)
	if err != nil {
		return "", err
	}
	cardID := row.CardID
	if sub != nil && sub.ActionOf(row) != nil && !sub.ActionOf(row).EditsCard() {
		cardID = row.CreatedID()
	}
	// A deleted card stays until its events are in the log, so the order of these reads matters.
	cards, err := x.Board.Cards.CardsGet(ctx, row.TenantID, []string{cardID})
	if err != nil {
		return "", err
	}
	logged, err := x.Board.Log.EventListByCard(bytelimit.Bare(ctx), row.TenantID, cardID, rows.LaterSeq, rows.HistoryMax)
	byAction := func(e tracker.BoardEvent) bool {
		consumption := e.Kind == tracker.KindUnlabeled && e.CommentID == "" && slices.ContainsFunc(e.Removed, tracker.InFold(row.Consume))
		rerunSince := slices.ContainsFunc(row.History, func(h trigger.HistoryEntry) bool { return h.Action == trigger.ActionRerun && h.At.After(e.At) })
		return e.Action != nil && e.Action.Effect == row.ID && !consumption && !rerunSince
	}
	unrelayed := len(cards) > 0 && slices.ContainsFunc(cards[0].Pending, byAction)
	applied := unrelayed || slices.ContainsFunc(logged, func(e trigger.Event) bool { return byAction(e.BoardEvent) })
	switch {
	case !applied:
		return "", err
	case row.Skipped != nil:
		return trigger.OutcomeMoveSkipped, nil
	}
	return trigger.OutcomeApplied, nil
}

// pruneMarks removes the marks of rows that have ended, as part of the next action's write. Such a row
// is only attempted again in a new generation.
func (x *Executor) pruneMarks(ctx context.Context, row *trigger.Effect, card *tracker.Card) error {
	if len(card.ActionMarks) == 0 {
		return nil
	}
	ids := make([]string, len(card.ActionMarks))
	for i, m := range card.ActionMarks {
		ids[i] = m.Effect
	}
	rows, err := x.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: row.TenantID, IDs: ids}.Select(trigger.ViewStatus))
	if err != nil {
		return err
	}
	card.ActionMarks = slices.DeleteFunc(card.ActionMarks, func(m tracker.ActionMark) bool {
		return !slices.ContainsFunc(rows, func(o trigger.Effect) bool {
			return o.ID == m.Effect && o.Generation <= m.Generation && !o.State.Over()
		})
	})
	if len(card.ActionMarks) >= tracker.ActionMarksMax {
		return fmt.Errorf("card %s has %d actions whose result is not saved yet", card.ID, len(card.ActionMarks))
	}
	return nil
}
