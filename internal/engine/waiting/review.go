package waiting

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// rowChange is what an event does to the existing rows of a card.
type rowChange struct {
	cardID string
	// step applies to waiting rows. Rows whose changes share the pointer are written together.
	step *trigger.Step
	// applies selects among those rows. It also gets the card's waiting rows, oldest first, and all
	// others too if history is set.
	applies func(row *trigger.Effect, ofCard []trigger.Effect) bool
	history bool
}

// Review applies a batch of a tenant's events to the waiting rows of their cards. subs are the tenant's
// subscriptions that have timers or wait_for_blockers. Without any, it reads nothing.
func (w *Waits) Review(ctx context.Context, tenantID string, events []trigger.Event, subs []*match.Matcher) error {
	if err := w.takeOverBackfilled(ctx, events, subs); err != nil {
		return err
	}
	unblocked, err := w.blockerChanges(ctx, tenantID, events, subs)
	if err != nil {
		return err
	}
	lostSince, err := w.lostSince(ctx, events)
	if err != nil {
		return err
	}
	// Of several changes for a row, the first applies.
	changes := slices.Concat(timerChanges(events, subs, w.Store.Now()), restartsByImports(events, subs, lostSince, w.Store.Now()), unblocked)
	if err := changeRows(ctx, w.Store, tenantID, changes); err != nil {
		return fmt.Errorf("review the rows of changed cards: %w", err)
	}
	if len(unblocked) > 0 {
		w.WakeAnnouncer()
	}
	return nil
}

// changeRows applies the changes. If a row was written concurrently, it reads the rows again.
func changeRows(ctx context.Context, outbox trigger.EffectOutbox, tenantID string, changes []rowChange) error {
	byCard := make(map[string][]rowChange)
	states := []trigger.State{trigger.StateWaiting}
	for _, c := range changes {
		byCard[c.cardID] = append(byCard[c.cardID], c)
		if c.history {
			states = nil
		}
	}
	for cardIDs := range slices.Chunk(slices.Sorted(maps.Keys(byCard)), rows.PageSize) {
		err := rows.UpdateEach(ctx, outbox, trigger.EffectQuery{TenantID: tenantID, CardIDs: cardIDs, States: states}, func(row *trigger.Effect, ofCard []trigger.Effect) *trigger.Step {
			for _, c := range byCard[row.CardID] {
				if c.step.Allows(row) && c.applies(row, ofCard) {
					return c.step
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// timerChanges ends the rows whose time a break has voided. It also ends a row that was started for
// an existing card if one of the card's own events has started the same timer before, or the card keeps
// its row from before an edit.
func timerChanges(events []trigger.Event, subs []*match.Matcher, now time.Time) (changes []rowChange) {
	broken := new(ended(trigger.OutcomeNoLongerMatches).Step(now))
	gone := new(ended(trigger.OutcomeCardGone).Step(now))
	for _, m := range subs {
		id := m.Subscription().ID
		if !m.Subscription().Timed() {
			continue
		}
		for i := range events {
			e := &events[i]
			change := rowChange{cardID: e.CardID, step: broken}
			switch {
			case e.Kind == trigger.KindTimerStarted && e.Fires == id:
				change.history = true
				byUndo := e.At.After(m.Subscription().Timer.Since) // it starts a discarded timer again
				change.applies = func(row *trigger.Effect, ofCard []trigger.Effect) bool {
					return row.EventSeq == e.Seq && slices.ContainsFunc(ofCard, func(o trigger.Effect) bool {
						kept := m.Subscription().Timer.Owns(&o) && !o.State.Over() && o.Unsent()
						if byUndo && o.Fate(m.Subscription()).State == trigger.StateDiscarded {
							kept = false // the discard has yet to reach the row
						}
						started := o.Timer == row.Timer && !byUndo
						return o.SubscriptionID == id && (started || kept) && o.EventSeq < e.Seq
					})
				}
			case m.Breaks(e), e.Swept() && e.Fires == id: // a run for all cards fires in place of the timer
				change.applies = func(row *trigger.Effect, _ []trigger.Effect) bool {
					return row.SubscriptionID == id && row.Timer != "" && row.EventSeq < e.Seq
				}
			default:
				continue
			}
			if e.Kind == tracker.KindDeleted {
				change.step = gone
			}
			changes = append(changes, change)
		}
	}
	return changes
}

// restartsByImports lets waiting timers count again after the latest import that takes the place of unknown changes.
func restartsByImports(events []trigger.Event, subs []*match.Matcher, lostSince, now time.Time) (changes []rowChange) {
	for i := range slices.Backward(events) {
		e := &events[i]
		from := restartAt(e, lostSince)
		if from.IsZero() {
			continue
		}
		for _, m := range subs {
			sub := m.Subscription()
			if !sub.Timed() {
				continue
			}
			delay, _ := sub.Delay() // it was validated when it was saved
			due := from.Add(delay)
			step := trigger.WaitResult{Fate: notDue, CheckAt: due, Postponed: true}.Step(now)
			changes = append(changes, rowChange{cardID: e.CardID, step: &step, applies: func(row *trigger.Effect, _ []trigger.Effect) bool {
				return row.SubscriptionID == sub.ID && row.Timer != "" && row.DueAt.Before(due)
			}})
		}
	}
	return changes
}

// dueLater reports whether the announcer can't be deciding about the row now, and will check it
// anyway. The margin covers differences between replicas' clocks.
func dueLater(row *trigger.Effect, now time.Time) bool { return row.DueAt.After(now.Add(time.Minute)) }

// blockerChanges has the announcer check the waiting rows of cards that the events may have unblocked.
func (w *Waits) blockerChanges(ctx context.Context, tenantID string, events []trigger.Event, subs []*match.Matcher) (changes []rowChange, err error) {
	if !slices.ContainsFunc(subs, func(m *match.Matcher) bool { return m.Subscription().WaitForBlockers }) {
		return nil, nil
	}
	var cardIDs, finished, boardIDs []string
	for i := range events {
		if e := &events[i]; e.Source == trigger.SourceBoard && e.MayFinish() {
			boardIDs = rows.AddBoardIDs(boardIDs, &e.BoardEvent)
		}
	}
	boards, err := declared.ReadBoards(ctx, w.Store.Boards(), tenantID, boardIDs...)
	if err != nil {
		return nil, err
	}
	for i := range events {
		e := &events[i]
		if e.Source != trigger.SourceBoard || e.After == nil {
			continue
		}
		if e.Kind == tracker.KindDeleted || e.Before != nil && !slices.Equal(e.Before.BlockedBy, e.After.BlockedBy) {
			cardIDs = append(cardIDs, e.CardID)
		}
		if e.Kind == tracker.KindDeleted || (e.MayFinish() && boards[e.After.BoardID].IsFinished(e.After.ColumnID, e.After.Labels)) {
			finished = append(finished, e.CardID)
		}
	}
	blocked, err := w.blockedBy(ctx, tenantID, finished)
	now := w.Store.Now()
	recheck := new(trigger.RecheckStep(now, uuid.NewString()))
	for _, id := range append(cardIDs, blocked...) {
		changes = append(changes, rowChange{cardID: id, step: recheck, applies: func(row *trigger.Effect, _ []trigger.Effect) bool { return !dueLater(row, now) }})
	}
	return changes, err
}

// blockedBy returns the ids of the cards that the given ones block.
func (w *Waits) blockedBy(ctx context.Context, tenantID string, cardIDs []string) ([]string, error) {
	if len(cardIDs) == 0 {
		return nil, nil
	}
	return w.Store.CardsBlockedBy(ctx, tenantID, cardIDs)
}
