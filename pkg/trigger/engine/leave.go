package engine

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Two parts apply on_leave, with the same rule (W6, conditions). The tail sees every change: it
// ends the unsent rows of a card that leaves, and records the departure on the others. A worker may
// be ahead of the tail, so before it sends it reads what has happened to the card since the row's event.

// departureEvents is how many of a card's newest events a worker reads.
const departureEvents = 200

// Departure returns the departure that the events add to a row of the matcher's subscription, or
// nil. Of several, it returns the first that stops a run, or else the first.
func Departure(m *match.Matcher, row *trigger.Effect, events []*tracker.BoardEvent, boards []tracker.Board) (first *trigger.Departure) {
	if row.Job() == trigger.JobThen || row.State.Over() || row.Run.Ended() || row.Stopping() {
		return nil
	}
	for _, e := range events {
		var board *tracker.Board
		if i := slices.IndexFunc(boards, func(b tracker.Board) bool { return e.After != nil && b.ID == e.After.BoardID }); i >= 0 {
			board = &boards[i]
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

// leave applies on_leave to the rows of the cards that the events have changed.
func (t *Tail) leave(ctx context.Context, tenantID string, events []trigger.Event, subs map[string]*activeSubscription) error {
	leaving := make(map[string]*match.Matcher)
	for id, m := range subs {
		if m.Subscription().LeavePolicy() != trigger.LeaveKeep {
			leaving[id] = m.Matcher
		}
	}
	byCard := make(map[string][]*trigger.Event)
	for i := range events {
		for _, m := range leaving {
			if e := &events[i]; e.Source == trigger.SourceBoard && m.MayLeave(&e.BoardEvent) {
				byCard[e.CardID] = append(byCard[e.CardID], e)
				break
			}
		}
	}
	if len(byCard) == 0 || t.waits == nil {
		return nil
	}
	boards, err := t.waits.store.Boards().List(ctx, tenantID)
	if err != nil {
		return err
	}
	changed := make(map[string]trigger.Effect)
	for cardIDs := range slices.Chunk(slices.Sorted(maps.Keys(byCard)), rowsPage) {
		err := updateRows(ctx, t.Outbox, trigger.EffectQuery{TenantID: tenantID, CardIDs: cardIDs, States: unfinishedStates}, func(row *trigger.Effect, _ []trigger.Effect) *trigger.Step {
			var later []*tracker.BoardEvent
			for _, e := range byCard[row.CardID] {
				if e.Seq > row.EventSeq && leaving[row.SubscriptionID] != nil {
					later = append(later, &e.BoardEvent)
				}
			}
			left := Departure(leaving[row.SubscriptionID], row, later, boards)
			if left == nil || !left.Stops && !Cancellable(row) && !row.State.Live() {
				return nil
			}
			step := t.leaveStep(ctx, row, *left)
			changed[row.ID] = step.Apply(*row)
			return &step
		})
		if err != nil {
			return err
		}
	}
	for _, id := range slices.Sorted(maps.Keys(changed)) {
		row := changed[id]
		t.Runs.afterLeave(ctx, &row)
	}
	return nil
}

// leaveStep returns the step for a row whose card has left.
func (t *Tail) leaveStep(ctx context.Context, row *trigger.Effect, left trigger.Departure) trigger.Step {
	cancel := Cancellable(row)
	if cancel && row.State == trigger.StatePending && !row.ClaimedAt.IsZero() && !row.ConsumeMarked {
		// With a plan, a write to the card may be in flight, and only a worker can end the row
		// (Evaluator.close). Lists have no plans.
		whole, err := t.Outbox.EffectGet(ctx, row.TenantID, row.ID)
		cancel = err == nil && whole.Plan == nil
	}
	if cancel {
		return row.CancelStep(left, t.Clock.Now())
	}
	return row.LeaveStep(left, t.Clock.Now())
}

// afterLeave wakes what waits for a row whose card has left. It would be noticed later without that.
func (r *Runs) afterLeave(ctx context.Context, row *trigger.Effect) {
	if row.State.Over() {
		r.after(ctx, &trigger.Effect{State: trigger.StatePending}, row)
	}
	if row.OwesStop() && r.Announce != nil {
		r.Announce()
	}
}

// departure returns how the row's card has left, or nil. It does not wait for the tail.
func (v *Evaluator) departure(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) (*trigger.Departure, error) {
	if row.Left != nil || row.CardID == "" {
		return row.Left, nil
	}
	// The card is read first, so that each of its events is either pending on it or in the log.
	card, err := v.Board.CardGet(ctx, row.TenantID, row.CardID)
	switch {
	case errors.Is(err, tracker.ErrNotFound) && row.Event.Kind == tracker.KindDeleted:
		return nil, nil
	case errors.Is(err, tracker.ErrNotFound):
		return &trigger.Departure{How: trigger.LeftByDeletion, At: v.Board.Clock.Now()}, nil
	case err != nil || card.Rev <= row.CardRev:
		return nil, err
	}
	logged, err := v.Board.Log.EventListByCard(ctx, row.TenantID, row.CardID, laterSeq, departureEvents)
	if err != nil {
		return nil, err
	}
	var events []*tracker.BoardEvent
	for i := range slices.Backward(logged) {
		if e := &logged[i]; e.Seq > row.EventSeq && e.Source == trigger.SourceBoard {
			events = append(events, &e.BoardEvent)
		}
	}
	for i := range card.Pending {
		events = append(events, &card.Pending[i])
	}
	m := v.matcher(sub)
	if !slices.ContainsFunc(events, m.MayLeave) {
		return nil, nil
	}
	boards, err := v.Config.Boards().List(ctx, row.TenantID)
	return Departure(m, row, events, boards), err
}

// stopLeft tells the bot to stop a run whose card has left, and then records that. After a crash in
// between, the bot is told again.
func (r *Runs) stopLeft(ctx context.Context, row *trigger.Effect) error {
	if !row.LatestRun().Exited {
		r.tellStop(ctx, row)
	}
	for range retry.Attempts(ctx) {
		row, err := r.Outbox.EffectGet(ctx, row.TenantID, row.ID)
		if err != nil || !row.OwesStop() {
			return err
		}
		stop := row.StopStep(trigger.AuthorName(row.Left.By), r.Clock.Now())
		if next, err := r.deliverStep(ctx, row, stop); next != nil || err != nil {
			return err
		}
	}
	return tracker.ErrConflict
}
