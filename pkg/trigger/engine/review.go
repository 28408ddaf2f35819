package engine

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rounds"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/runs"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// review applies a batch's events to the rows of their cards, including the batch's own. It runs
// before the cursor moves, so it is repeated after a crash. It reads no rows unless a card is
// finished, or a subscription of the tenant needs it.
func (t *Tail) review(ctx context.Context, batch *tailBatch) error {
	if t.waits == nil {
		return nil
	}
	tenantID := batch.head.TenantID
	events := batch.events
	finishes := func(e trigger.Event) bool { return e.Source == trigger.SourceBoard && t.mayFinish(ctx, &e) }
	if len(batch.reviewed) == 0 && !slices.ContainsFunc(events, finishes) {
		return nil
	}
	if err := t.leave(ctx, tenantID, leaveEvents(events, &batch.matchedBatch), batch.reviewed); err != nil {
		return fmt.Errorf("apply on_leave: %w", err)
	}
	if err := t.closeQuestions(ctx, tenantID, events); err != nil {
		return fmt.Errorf("close the questions of finished cards: %w", err)
	}
	var waiting []*match.Matcher
	var withRounds []string
	for _, m := range batch.reviewed {
		s := m.Subscription()
		if s.Timed() || s.WaitForBlockers {
			waiting = append(waiting, m.WithBoards(batch.targets.boards))
		}
		if s.Rounds > 0 {
			withRounds = append(withRounds, s.ID)
		}
	}
	ended, err := rounds.EndNeedless(ctx, t.waits.Store, withRounds, events)
	for i := range ended {
		runs.AfterLeave(ctx, t.Runs, &ended[i])
	}
	if err != nil {
		return fmt.Errorf("end needless rounds: %w", err)
	}
	if err := t.waits.Review(ctx, tenantID, events, waiting); err != nil {
		return err
	}
	if err := t.endDueTimers(ctx, tenantID, events, waiting); err != nil {
		return fmt.Errorf("end the due timers of cards that have left: %w", err)
	}
	return nil
}

// leaveEvents returns the events to which on_leave must still be applied. If that was done for a comment, only
// the batch's own rows are new, and only later events of their cards concern them.
func leaveEvents(events []trigger.Event, batch *matchedBatch) []trigger.Event {
	if !batch.leaveApplied {
		return events
	}
	return slices.DeleteFunc(slices.Clone(events), func(e trigger.Event) bool {
		return !slices.ContainsFunc(batch.rows, func(row trigger.Effect) bool { return row.CardID == e.CardID && row.EventSeq < e.Seq })
	})
}

// deliverComments gives the batch's comments by trusted people to the runs of their cards. It runs
// before the cursor moves and may be repeated (W16, no answer is lost).
func (t *Tail) deliverComments(ctx context.Context, events []trigger.Event, batch *matchedBatch) error {
	for i := range events {
		e := &events[i]
		if t.Runs == nil || e.Comment == nil || e.Actor.Kind != tracker.ActorHuman || e.Account.Presumed == tracker.Outsider {
			continue
		}
		// A card that is finished with a comment must stop its run before the comment can continue it.
		if !batch.leaveApplied {
			if err := t.leave(ctx, e.TenantID, events, batch.reviewed); err != nil {
				return err
			}
			batch.leaveApplied = true
		}
		answered, err := runs.DeliverComment(ctx, t.Runs, e, batch.commandedBots(e), batch.launchedBots(e))
		if err != nil {
			return fmt.Errorf("deliver the comment of event %d: %w", e.Seq, err)
		}
		batch.endAnswered(e, answered)
	}
	return nil
}

// commandedBots returns the bots of the command triggers that the start of the event's comment has fired.
func (b *matchedBatch) commandedBots(e *trigger.Event) (bots []string) {
	for i := range b.rows {
		row := &b.rows[i]
		if row.EventSeq == e.Seq && b.commandOf(row) != "" && !b.byLaterCommand(row) {
			bots = append(bots, row.BotID)
		}
	}
	return bots
}

// commandOf returns the command of a row's trigger, or "".
func (b *matchedBatch) commandOf(row *trigger.Effect) string {
	if sub := b.subs[row.SubscriptionID]; sub != nil {
		return tracker.CommandName(sub.Subscription().On.Command)
	}
	return ""
}

// byLaterCommand reports whether the row of a comment is for a command with which that does not start. In an answer,
// such a line is only text.
func (b *matchedBatch) byLaterCommand(row *trigger.Effect) bool {
	command := b.commandOf(row)
	return command != "" && command != tracker.TypedCommand(row.Event.Comment.Text).Name
}

// launchedBots returns the bots that the event will launch without a person's approval.
func (b *matchedBatch) launchedBots(e *trigger.Event) (bots []string) {
	for i := range b.rows {
		row := &b.rows[i]
		sub := b.subs[row.SubscriptionID]
		if row.EventSeq == e.Seq && row.Job().ForBot() && sub != nil && sub.Subscription().Launches() && !row.State.Over() && !row.Reason.AsksPerson() {
			bots = append(bots, row.BotID)
		}
	}
	return bots
}

// endAnswered ends the event's launches of bots whose question it has answered, and the rows of an answer's later
// commands. It drops their progress rows.
func (b *matchedBatch) endAnswered(e *trigger.Event, bots []string) {
	var progress []string
	for i := range b.rows {
		row := &b.rows[i]
		if row.EventSeq != e.Seq || len(bots) == 0 {
			continue
		}
		if (row.Job().ForBot() && slices.Contains(bots, row.BotID)) || b.byLaterCommand(row) {
			row.State = trigger.StateDone
			row.Outcome = trigger.OutcomeAnswered
			row.Reason = ""
			row.DoneAt = row.CreatedAt
			row.AnnounceAt = time.Time{}
			progress = append(progress, row.ProgressID())
		}
	}
	b.rows = slices.DeleteFunc(b.rows, func(row trigger.Effect) bool { return slices.Contains(progress, row.ID) })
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
	var boardIDs []string
	for i := range events {
		for _, m := range leaving {
			if e := &events[i]; e.Source == trigger.SourceBoard && m.MayLeave(&e.BoardEvent) {
				byCard[e.CardID] = append(byCard[e.CardID], e)
				boardIDs = rows.AddBoardIDs(boardIDs, &e.BoardEvent)
				break
			}
		}
	}
	if len(byCard) == 0 || t.waits == nil {
		return nil
	}
	boards, err := declared.ReadBoards(ctx, t.waits.Store.Boards(), tenantID, boardIDs...)
	if err != nil {
		return err
	}
	changed := make(map[string]trigger.Effect)
	for cardIDs := range slices.Chunk(slices.Sorted(maps.Keys(byCard)), rows.PageSize) {
		err := rows.UpdateEach(ctx, t.Outbox, trigger.EffectQuery{TenantID: tenantID, CardIDs: cardIDs, States: rows.Unfinished}, func(row *trigger.Effect, _ []trigger.Effect) *trigger.Step {
			var later []*tracker.BoardEvent
			for _, e := range byCard[row.CardID] {
				if e.Seq > row.EventSeq && leaving[row.SubscriptionID] != nil {
					later = append(later, &e.BoardEvent)
				}
			}
			left := rows.Departure(leaving[row.SubscriptionID], row, later, boards)
			if left == nil || !left.Stops && !rows.Cancellable(row) && !row.State.Live() {
				return nil
			}
			step := rows.LeaveStep(ctx, t.Outbox, row, *left, t.Clock.Now())
			changed[row.ID] = step.Apply(*row)
			return &step
		})
		if err != nil {
			return err
		}
	}
	for _, id := range slices.Sorted(maps.Keys(changed)) {
		row := changed[id]
		runs.AfterLeave(ctx, t.Runs, &row)
	}
	return nil
}
