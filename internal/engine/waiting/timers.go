package waiting

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/timers"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// backfillPages limits one refresh, so that the scheduler's other work is not held up.
const backfillPages = 20

// refresh does what an edit of a subscription or a board has left to the scheduler: it starts the
// subscription's timer for the existing cards, and has the announcer check its waiting rows. It can be
// repeated, and it clears the request last.
func (w *Waits) refresh(ctx context.Context, sub *trigger.Subscription) error {
	if sub.IdleTimed() && !sub.Disabled && sub.Timer.ID == "" { // an edit by a version without idle has removed it
		sub.Edited(w.Store.Now())
		return w.Store.Subscriptions().Save(ctx, sub)
	}
	if done, err := w.startTimers(ctx, sub); !done {
		return err
	}
	waiting := trigger.EffectFilter{State: trigger.StateWaiting, SubscriptionID: sub.ID}
	if err := w.takeOver(ctx, sub, trigger.EffectQuery{TenantID: sub.TenantID, EffectFilter: waiting}); err != nil {
		return err
	}
	if err := Recheck(ctx, w.Store, trigger.SubscriptionKey{TenantID: sub.TenantID, SubscriptionID: sub.ID}, sub); err != nil {
		return err
	}
	w.WakeAnnouncer()
	_, err := moveSchedule(ctx, w.Store, sub, trigger.ScheduleStatus{Backfill: sub.Schedule.Backfill, Sweep: sub.Schedule.Sweep})
	return err
}

// startTimers continues the backfill of the subscription's timer, and reports whether nothing is left of it.
func (w *Waits) startTimers(ctx context.Context, sub *trigger.Subscription) (bool, error) {
	for page := 0; sub.Timer.ID != "" && !sub.Schedule.Backfill.Done; page++ {
		if page == backfillPages {
			return false, nil
		}
		turn, err := w.takeTurn(ctx, sub, page > 0)
		if err != nil {
			return false, err
		}
		if turn.size == 0 {
			return false, w.awaitTurn(ctx, sub, sub.Schedule, turn)
		}
		if sub.Schedule.Backfill, err = w.backfill(ctx, sub, turn); err != nil {
			return false, fmt.Errorf("start the timer for existing cards: %w", err)
		}
		if moved, err := moveSchedule(ctx, w.Store, sub, sub.Schedule); !moved {
			return false, err
		}
	}
	return true, nil
}

// Recheck has the announcer check those waiting rows of a subscription that an edit may
// have affected. sub is nil if the subscription was deleted.
func Recheck(ctx context.Context, store trigger.Store, key trigger.SubscriptionKey, sub *trigger.Subscription) error {
	now := store.Now()
	recheck := trigger.RecheckStep(now, uuid.NewString())
	q := trigger.EffectQuery{TenantID: key.TenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateWaiting, SubscriptionID: key.SubscriptionID}}
	return rows.UpdateInPages(ctx, store, q, recheck, func(row *trigger.Effect) bool {
		return !dueLater(row, now) || row.WaitFate(sub).State.Over() || awaitsRetiming(row, sub)
	})
}

// backfill appends the timer's events for the next page of cards, and returns how far it has come.
func (w *Waits) backfill(ctx context.Context, sub *trigger.Subscription, turn pageTurn) (trigger.Backfill, error) {
	read := loop.WallTime()
	boards, err := rows.ReadBoardsOf(ctx, w.Store.Boards(), sub)
	if err != nil {
		return trigger.Backfill{}, err
	}
	m := w.Matchers.Of(sub).WithBoards(boards)
	had := HadTimer(sub, boards)
	cards, next, err := nextCards(ctx, w.Store, m, sub.Schedule.Backfill, turn.size)
	if err != nil {
		return next, err
	}
	if err := w.relayPending(ctx, sub.TenantID, cards); err != nil {
		return sub.Schedule.Backfill, err
	}
	var events []trigger.Event
	undecided := undecidedFunc(ctx, w.Store, m)
	for _, card := range cards {
		if had(card) {
			continue
		}
		e := m.TimerEvent(card)
		// If the evaluation fails, the tail reports that.
		if fires, err := m.Match(&e); fires || err != nil || undecided(&e) {
			fired, err := timers.FiredBeforeDrop(ctx, w.Store, m, card)
			if err != nil {
				return sub.Schedule.Backfill, err
			}
			if !fired {
				events = append(events, e)
			}
		}
	}
	w.endTurn(sub, turn, len(events))
	if _, err = w.Relay.Append(ctx, sub.TenantID, events, read); errors.Is(err, trigger.ErrEventExists) {
		err = nil // the card was on another board when its event was appended
	}
	return next, err
}

// relayPending logs the cards' pending events. If such an event followed the backfill's, both would start a timer.
func (w *Waits) relayPending(ctx context.Context, tenantID string, cards []*tracker.Card) error {
	var ids []string
	for _, card := range cards {
		if len(card.Pending) > 0 {
			ids = append(ids, card.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	_, err := w.Relay.CardMany(ctx, tenantID, ids)
	return err
}

// onlyColumn returns the column that has all cards which the trigger can match; "" if there are several.
func onlyColumn(sub *trigger.Subscription) string {
	switch {
	case sub.Feed || sub.On.BoardID == "":
		return ""
	case sub.On.To == "" && len(sub.If.Columns) == 1:
		return sub.If.Columns[0]
	}
	return sub.On.To
}

// nextCards returns the cards of the next page that may match. It adds the cards that were moved since the
// previous page, because they may have left the part of the list that was still to come.
func nextCards(ctx context.Context, store trigger.Store, m *match.Matcher, at trigger.Backfill, size int) (cards []*tracker.Card, next trigger.Backfill, err error) {
	sub := m.Subscription()
	p := tracker.CardListParams{TenantID: sub.TenantID, BoardID: sub.On.BoardID, Limit: size}
	// After an edit, or after an older replica's page, the list may be in another column.
	if column := onlyColumn(sub); at.After == (tracker.CardKey{}) || at.After.ColumnID == column {
		p.ColumnID = column
	}
	if at.After != (tracker.CardKey{}) {
		p.After = &at.After
	} else if at.Seq, err = logEnd(ctx, store, sub.TenantID); err != nil {
		return nil, next, err
	}
	page, err := store.CardList(ctx, p)
	if err != nil {
		return nil, next, err
	}
	if next.Done = page.Next == nil; !next.Done {
		next.After = *page.Next
	}
	if next.Seq, err = logEnd(ctx, store, sub.TenantID); err != nil {
		return nil, next, err
	}
	// A list has no labelings, which one-shot labels need, and no bodies.
	cards, last, err := readListed(ctx, store, m, page.Cards)
	if err != nil {
		return nil, next, err
	}
	if last != nil {
		next.Done = false
		next.After = *last.Key()
	}
	var ids []string
	for from := at.Seq; from < next.Seq; from += rows.PageSize {
		events, err := store.EventList(bytelimit.Bare(ctx), sub.TenantID, from, min(from+rows.PageSize, next.Seq))
		if err != nil {
			return nil, next, err
		}
		for i := range events {
			if e := &events[i]; e.Kind == tracker.KindMoved || e.Kind == tracker.KindReordered {
				ids = append(ids, e.CardID)
			}
		}
	}
	slices.Sort(ids)
	ids = slices.DeleteFunc(slices.Compact(ids), func(id string) bool {
		return slices.ContainsFunc(cards, func(c *tracker.Card) bool { return c.ID == id })
	})
	moved, err := board.ReadCards(ctx, store, sub.TenantID, ids)
	cards = append(cards, moved...)
	slices.SortFunc(cards, func(a, b *tracker.Card) int { return cmp.Compare(a.ID, b.ID) })
	return cards, next, err
}

// readListed reads the listed cards that may match. If they are too large for one page, last is the one at which it ends.
func readListed(ctx context.Context, store trigger.Store, m *match.Matcher, listed []tracker.Card) (cards []*tracker.Card, last *tracker.Card, err error) {
	listed = slices.DeleteFunc(slices.Clone(listed), func(c tracker.Card) bool { return !m.MayHold(&c) })
	if len(listed) == 0 {
		return nil, nil, nil
	}
	ids := make([]string, len(listed))
	for i := range listed {
		ids[i] = listed[i].ID
	}
	cards, n, err := bytelimit.FirstCards(ctx, store, m.Subscription().TenantID, ids)
	if n < len(ids) {
		last = &listed[n-1]
	}
	return slices.DeleteFunc(cards, func(c *tracker.Card) bool { return c.Deleted }), last, err
}

// logEnd returns the newest seq of the tenant's log, 0 if it has none.
func logEnd(ctx context.Context, store trigger.Store, tenantID string) (int64, error) {
	head, err := store.HeadGet(ctx, tenantID)
	if errors.Is(err, tracker.ErrNotFound) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	return head.Seq, nil
}
