package rows

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Two parts apply on_leave, with the same rule (W6, conditions). The tail sees every change: it
// ends the unsent rows of a card that leaves, and records the departure on the others. A worker may
// be ahead of the tail, so before it sends it reads what has happened to the card since the row's event.

// departureEvents is how many of a card's newest events ReadDeparture reads.
const departureEvents = 200

// CardRecreated reports whether the row's card was deleted, and card was created under its id (E4,
// deleted cards).
func CardRecreated(row *trigger.Effect, card *tracker.Card) bool {
	s := row.Event.After
	return s != nil && s.Incarnation != "" && s.Incarnation != card.Incarnation
}

// Departure returns the departure that the events add to a row of the matcher's subscription, or
// nil. Of several, it returns the first that stops a run, or else the first.
func Departure(m *match.Matcher, row *trigger.Effect, events []*tracker.BoardEvent, boards map[string]*tracker.Board) (first *trigger.Departure) {
	if row.Job() == trigger.JobThen || row.State.Over() || row.Run.Ended() || row.Stopping() {
		return nil
	}
	for _, e := range events {
		var board *tracker.Board
		if e.After != nil {
			board = boards[e.After.BoardID]
		}
		switch left := m.Departure(row, e, board); {
		case left == nil:
		case left.Stops:
			return left
		case first == nil && row.Left == nil:
			first = left
		}
	}
	return first
}

// Cancellable reports whether a departure ends the row at once.
func Cancellable(row *trigger.Effect) bool {
	return row.Unsent() && (row.State == trigger.StatePending || row.State == trigger.StateHeld || row.State == trigger.StateWaiting)
}

// LeaveStep returns the step for a row whose card has left.
func LeaveStep(ctx context.Context, outbox trigger.EffectOutbox, row *trigger.Effect, left trigger.Departure, now time.Time) trigger.Step {
	cancel := Cancellable(row)
	if cancel && row.State == trigger.StatePending && !row.ClaimedAt.IsZero() && !row.ConsumeMarked {
		// With a plan, a write to the card may be in flight, and only a worker can end the row
		// (Evaluator.close). Lists have no plans.
		whole, err := outbox.EffectGet(ctx, row.TenantID, row.ID)
		cancel = err == nil && whole.Plan == nil
	}
	if cancel {
		return row.CancelStep(left, now)
	}
	return row.LeaveStep(left, now)
}

// ReadDeparture returns how the row's card has left, or nil. It does not wait for the tail.
func ReadDeparture(ctx context.Context, cards *board.Board, boards trigger.Table[tracker.Board], m *match.Matcher, row *trigger.Effect) (*trigger.Departure, error) {
	if row.Left != nil || row.CardID == "" {
		return row.Left, nil
	}
	// The card is read first, so that each of its events is either pending on it or in the log.
	card, err := cards.CardGet(ctx, row.TenantID, row.CardID)
	switch {
	case errors.Is(err, tracker.ErrNotFound) && row.Event.Kind == tracker.KindDeleted:
		return nil, nil
	case errors.Is(err, tracker.ErrNotFound):
		return &trigger.Departure{How: trigger.LeftByDeletion, At: cards.Clock.Now()}, nil
	case err != nil, card.Rev <= row.CardRev && len(row.Event.OvertakenBy) == 0:
		return nil, err
	}
	logged, err := cards.Log.EventListByCard(ctx, row.TenantID, row.CardID, LaterSeq, departureEvents)
	if err != nil {
		return nil, err
	}
	var events []*tracker.BoardEvent
	for i := range slices.Backward(logged) {
		e := &logged[i]
		later := e.Seq > row.EventSeq || slices.Contains(row.Event.OvertakenBy, e.CardRev)
		if later && e.Source == trigger.SourceBoard {
			events = append(events, &e.BoardEvent)
		}
	}
	for i := range card.Pending {
		events = append(events, &card.Pending[i])
	}
	if !slices.ContainsFunc(events, m.MayLeave) {
		return nil, nil
	}
	var boardIDs []string
	for _, e := range events {
		boardIDs = AddBoardIDs(boardIDs, e)
	}
	byID, err := declared.ReadBoards(ctx, boards, row.TenantID, boardIDs...)
	return Departure(m, row, events, byID), err
}
