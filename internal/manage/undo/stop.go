package undo

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// note explains the pause and the discards.
	note = "undo"
	// claimedEvery is how often awaitClaimed reads the rows.
	claimedEvery = 100 * time.Millisecond
	// pageEvery is how often a page is read while the engine works on its cards.
	pageEvery = 500 * time.Millisecond
	// inFlightMax limits a read of claimed rows, or of cards with pending events.
	inFlightMax = 10_000
)

// pause stops the trigger. From that write on, the engine discards the trigger's due rows wherever it meets them.
// If the undo is restricted to some cards, the engine holds those rows instead.
func (u *Undo) pause(ctx context.Context, out *Summary) error {
	for range retry.Attempts(ctx) {
		sub, err := u.subscription(ctx)
		if err != nil {
			return err
		}
		u.Known = sub != nil
		out.Paused = sub != nil && sub.Do != nil
		out.OnlySends = sub != nil && sub.Do == nil
		if u.DryRun || !out.Paused {
			u.Phase = awaitingClaimed
			return nil
		}
		switch err := u.saveStopped(ctx, sub); {
		case err == nil:
			u.Phase++
			return nil
		case !errors.Is(err, tracker.ErrConflict):
			return err
		}
	}
	return &trigger.RefusedError{Op: "undo", ID: u.Trigger, Why: "too many concurrent edits; retry"}
}

func (u *Undo) saveStopped(ctx context.Context, sub *trigger.Subscription) error {
	if err := u.relayPending(ctx); err != nil {
		return err
	}
	head, err := u.Store.HeadLift(ctx, u.TenantID)
	if err != nil {
		return err
	}
	u.PausedAt = head.To
	by := u.By.ID
	if u.ByMember {
		by = pausedby.Member(by)
	}
	if member.ReplacesPause(sub, by) {
		sub.Paused = true
		sub.PausedBy = by
		sub.PausedWhy = note
	}
	if !u.isRestricted() {
		sub.Guard.DiscardTo = head.To
		sub.Guard.DiscardedAt = u.Store.Now()
		if sweep := &sub.Schedule.Sweep; sweep.ID != "" {
			sweep.Progress.Done = true
			sub.Guard.DiscardSweep = sweep.ID
		}
	}
	sub.Edited(u.Store.Now())
	return u.Store.Subscriptions().Save(ctx, sub)
}

// discard discards the due actions in the next page of the trigger's rows in a state.
func (u *Undo) discard(ctx context.Context, state trigger.State, out *Summary) error {
	if u.isRestricted() && u.PausedAt > 0 { // the tail would not discard the rows that it has yet to insert
		if waited, err := u.awaitCursor(ctx, u.PausedAt); waited || err != nil {
			return err
		}
	}
	sub, err := u.subscription(ctx)
	if err != nil {
		return err
	}
	var rows []trigger.Effect
	if sub != nil {
		if rows, err = u.nextRows(ctx, sub, state); err != nil {
			return err
		}
	}
	selected, err := u.selectedRows(ctx, rows)
	if err != nil {
		return err
	}
	for i := range selected {
		row := &selected[i]
		if !u.discards(sub, row) {
			continue
		}
		decision := trigger.Decision{TenantID: u.TenantID, EffectID: row.ID, Action: trigger.ActionDiscard, By: u.By.ID, Note: note}
		switch _, err := u.Dead.Decide(ctx, decision); {
		case err == nil:
			out.Discarded++
		case !errors.Is(err, tracker.ErrConflict): // after a conflict, the engine has the row, and discards or holds it
			return err
		}
	}
	u.passRows(rows)
	return nil
}

// reviewDiscarded reads the next page of the trigger's discarded rows. It counts those that the engine has discarded for
// this undo, and restarts the timers.
func (u *Undo) reviewDiscarded(ctx context.Context, out *Summary) error {
	sub, err := u.subscription(ctx)
	if err != nil {
		return err
	}
	if sub == nil || sub.Do == nil {
		u.passRows(nil)
		return nil
	}
	if waited, err := u.awaitCursor(ctx, sub.Guard.DiscardTo); waited || err != nil {
		return err
	}
	rows, err := u.nextRows(ctx, sub, trigger.StateDiscarded)
	if err != nil {
		return err
	}
	for i := range rows {
		decided := slices.ContainsFunc(rows[i].History, func(h trigger.HistoryEntry) bool { return h.Action == trigger.ActionDiscard })
		if !decided && !u.isRestricted() && !rows[i].UpdatedAt.Before(sub.Guard.DiscardedAt) {
			out.Discarded++
		}
	}
	selected, err := u.selectedRows(ctx, rows)
	if err != nil {
		return err
	}
	if err := u.restartTimers(ctx, sub, selected); err != nil {
		return err
	}
	u.passRows(rows)
	return nil
}

// awaitCursor waits a moment if the tail has yet to reach a seq, and reports whether it did.
func (u *Undo) awaitCursor(ctx context.Context, seq int64) (bool, error) {
	head, err := u.Store.HeadGet(ctx, u.TenantID)
	if err != nil {
		return false, err
	}
	if waits, err := u.waitsForTail(ctx, head.Cursor >= seq); !waits || err != nil {
		return false, err
	}
	return true, retry.Sleep(ctx, claimedEvery)
}

// nextRows returns the next page of the trigger's rows in a state.
func (u *Undo) nextRows(ctx context.Context, sub *trigger.Subscription, state trigger.State) ([]trigger.Effect, error) {
	filter := trigger.EffectFilter{State: state, SubscriptionID: sub.ID}
	q := trigger.EffectQuery{TenantID: u.TenantID, EffectFilter: filter, AfterID: u.AfterRow, Limit: pageSize}
	return u.Store.EffectList(ctx, q.Select(trigger.ViewTile))
}

// passRows continues after such a page, or with the next phase.
func (u *Undo) passRows(rows []trigger.Effect) {
	if len(rows) == pageSize {
		u.AfterRow = rows[pageSize-1].ID
		return
	}
	u.AfterRow = ""
	u.Phase++
}

// awaitClaimed waits for the actions that workers are applying, because they may not have seen the pause.
func (u *Undo) awaitClaimed(ctx context.Context) error {
	q := trigger.EffectQuery{TenantID: u.TenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateClaimed}, Limit: inFlightMax}
	rows, err := u.Store.EffectList(ctx, q.Select(trigger.ViewStatus))
	if err != nil {
		return err
	}
	inFlight := func(row trigger.Effect) bool {
		return u.inFlight(&row) && row.Job() == trigger.JobDo && tracker.NameOf(row.SubscriptionID) == u.Trigger
	}
	if !slices.ContainsFunc(rows, inFlight) {
		u.Phase++
		return nil
	}
	return retry.Sleep(ctx, claimedEvery)
}

// inFlight reports whether a worker has the row, and its lease has not ended.
func (u *Undo) inFlight(row *trigger.Effect) bool {
	return row.State == trigger.StateClaimed && row.NotBefore.After(u.Store.Now())
}

// relayPending logs the tenant's events that a crash has left on their cards.
func (u *Undo) relayPending(ctx context.Context) error {
	cards, err := u.Store.CardsPending(ctx, u.Store.Now().Add(clockMargin), inFlightMax)
	if err != nil {
		return err
	}
	var ids []string
	for _, card := range cards {
		if card.TenantID == u.TenantID {
			ids = append(ids, card.CardID)
		}
	}
	for some := range slices.Chunk(ids, pageSize) {
		if _, err := u.Dead.Board.Relay.CardMany(ctx, u.TenantID, some); err != nil {
			return err
		}
	}
	return nil
}
