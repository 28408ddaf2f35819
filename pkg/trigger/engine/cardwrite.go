package engine

import (
	"context"
	"errors"
	"time"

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
	// plan and skipped are saved on the row before the card is written.
	plan    trigger.LaunchPlan
	skipped *trigger.SkippedMove
}

// writeOnce makes the write of an action or a promotion. plan gets the card as it is now, or nil,
// and is called again after a conflict. It must put a record into the card from which it can tell
// that the write was made (A1, exactly once).
//
// The plan is saved on the row after the card was read and before it is written. So a worker that
// has lost its claim fails at the plan, or at the card, which its successor has changed (W2,
// fencing).
func (v *Evaluator) writeOnce(ctx context.Context, row *trigger.Effect, cardID string, plan func(card *tracker.Card) (cardWrite, error)) Evaluation {
	var w cardWrite
	_, err := v.Board.Edit(ctx, row.TenantID, cardID, func(card *tracker.Card, _ time.Time) (_ *tracker.Card, _ *tracker.BoardEvent, err error) {
		if w, err = plan(card); err != nil || w.card == nil {
			return nil, nil, err
		}
		if err := v.Outbox.EffectUpdate(ctx, row.Fence(), trigger.CardWriteStep(&w.plan, w.skipped)); err != nil {
			return nil, nil, err
		}
		row.Plan = &w.plan
		return w.card, w.event, nil
	})
	if le, ok := errors.AsType[*trigger.LaunchError](err); ok {
		return Evaluation{Err: le}
	}
	if invalid, ok := errors.AsType[*tracker.FieldError](err); ok {
		return permanent("%v", invalid)
	}
	if err != nil {
		return Evaluation{Err: lookup(err)}
	}
	return Evaluation{Outcome: w.outcome}
}

// writtenBy returns the row's outcome if the card records the row's write; otherwise "". card may
// be nil.
func writtenBy(row *trigger.Effect, card *tracker.Card) trigger.Outcome {
	if card == nil {
		return ""
	}
	switch mark := card.ActionMark(row.ID, row.Generation); {
	case mark != nil && mark.MoveSkipped:
		return trigger.OutcomeMoveSkipped
	case mark != nil:
		return trigger.OutcomeApplied
	case card.PromotedBy == row.IdempotencyKey():
		return trigger.OutcomePromoted
	}
	return ""
}

// attribute makes an event the consequence of a row: it continues the row's chain of causes, and
// has the trust of the row's actor.
func attribute(e *tracker.BoardEvent, row *trigger.Effect, actor tracker.Actor) {
	e.Actor = actor
	e.Cause = row.Event.Cause.Then(row.SubscriptionID, row.CardID)
	inheritAccount(e, row)
}

// board returns a board, or a permanent error if it was deleted.
func (v *Evaluator) board(ctx context.Context, tenantID, boardID string) (*tracker.Board, error) {
	board, err := v.Config.Boards().Get(ctx, tenantID, boardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, permanentError("the board %s does not exist", tracker.NameOf(boardID))
	}
	return board, err
}
