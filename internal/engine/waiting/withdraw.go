package waiting

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	withdrawPage = 200
	// withdrawTries is how often a page is read, if its rows change before they are written.
	withdrawTries = 3
	// withdrawWait is how long the caller waits for a long queue, and withdrawFor how long the rest may take.
	withdrawWait = 2 * time.Second
	withdrawFor  = 30 * time.Minute
	// withdrawalsMax is how many long queues a process continues in the background.
	withdrawalsMax = 8
)

var withdrawals atomic.Int32

// FatesFunc returns for each whole row what an edit does to it, beyond Effect.Fate. sub is nil if it was deleted.
type FatesFunc func(ctx context.Context, sub *trigger.Subscription, page []trigger.Effect) ([]trigger.Fate, error)

// Withdraw ends or holds the queued rows that their subscription no longer allows, because a limit can keep them from
// a worker for hours (W6, conditions). Call it after the subscription was saved or deleted. It reads the rows of the
// filters, and then the pending ones. fates may be nil.
//
// It continues a long queue in the background, and only logs errors: a worker decides alike about each row that is left.
func (r *Releaser) Withdraw(ctx context.Context, key trigger.SubscriptionKey, fates FatesFunc, filters ...trigger.EffectFilter) {
	ctx = context.WithoutCancel(ctx)
	// Pending rows come last, because ending a row releases the next one in its line.
	filters = append(slices.Clone(filters), trigger.EffectFilter{State: trigger.StatePending})
	w := &withdrawal{Releaser: r, key: key, fates: fates, filters: filters}
	if !w.run(ctx, withdrawWait) {
		return
	}
	if withdrawals.Add(1) > withdrawalsMax {
		withdrawals.Add(-1)
		w.warn(errors.New("too many other long queues are being updated"))
		return
	}
	go task.Guard(&r.Logger, func() {
		defer withdrawals.Add(-1)
		w.run(ctx, withdrawFor)
	})()
}

// WithdrawLimited is Withdraw after a pause or a discard. It does nothing and returns false unless a limit is known to
// apply to the subscription's launches. Without one, workers soon hold or discard the rows.
func (r *Releaser) WithdrawLimited(ctx context.Context, s *trigger.Subscription) bool {
	if !s.Launches() || !isLimited(ctx, r.Config, s) {
		return false
	}
	r.Withdraw(ctx, trigger.SubscriptionKey{TenantID: s.TenantID, SubscriptionID: s.ID}, nil)
	return true
}

func isLimited(ctx context.Context, tables trigger.Tables, s *trigger.Subscription) bool {
	if bot, err := tables.Bots().Get(ctx, s.TenantID, s.BotID); err == nil && (bot.Rate != "" || bot.RunningMax > 0) {
		return true
	}
	tenant, err := tables.Tenants().Get(ctx, "", s.TenantID)
	return err == nil && tenant.LaunchesPerDay > 0
}

// withdrawal is the progress of one call of Withdraw.
type withdrawal struct {
	*Releaser
	key   trigger.SubscriptionKey
	fates FatesFunc
	// filters select the rows that are left. Those of the first begin after afterID.
	filters []trigger.EffectFilter
	afterID string
}

// run continues for about the given time, and reports whether that has run out.
func (w *withdrawal) run(ctx context.Context, budget time.Duration) (more bool) {
	began := time.Now()
	for len(w.filters) > 0 {
		if err := task.Run(&w.Logger, func() error { return w.nextPage(ctx) }); err != nil {
			w.warn(err)
			return false
		}
		if w.afterID != "" && time.Since(began) > budget {
			return true
		}
	}
	return false
}

func (w *withdrawal) warn(err error) {
	w.Logger.Warn().Err(err).Str("tenant", w.key.TenantID).Str("subscription", w.key.SubscriptionID).
		Msg("edit: some queued launches end or are held only when they are next claimed")
}

func (w *withdrawal) nextPage(ctx context.Context) error {
	q := trigger.EffectQuery{TenantID: w.key.TenantID, EffectFilter: w.filters[0], AfterID: w.afterID, Limit: withdrawPage}
	q.SubscriptionID = w.key.SubscriptionID
	view := trigger.ViewUndo // it shows whether a row has a plan
	if w.fates != nil {
		view = trigger.ViewRepair
	}
	var page []trigger.Effect
	for range withdrawTries {
		var err error
		if page, err = w.Outbox.EffectList(ctx, q.Select(view)); err != nil {
			return err
		}
		skipped, err := w.update(ctx, slices.DeleteFunc(slices.Clone(page), needsWorker))
		if err != nil {
			return err
		}
		if skipped == 0 {
			break
		}
	}
	if len(page) == withdrawPage {
		w.afterID = page[withdrawPage-1].ID
		return nil
	}
	w.filters = w.filters[1:]
	w.afterID = ""
	return nil
}

// needsWorker reports whether only a worker may decide about a row, because an earlier attempt has an unknown result.
// It also holds for the rows that no trigger stops.
func needsWorker(row trigger.Effect) bool {
	stoppable := row.Job().ForBot() || row.Job() == trigger.JobDo
	return !stoppable || row.MayWriteCard() || !row.DeliveryStartedAt.IsZero() || row.Damaged != ""
}

// update writes the rows of a page, and returns how many have changed since they were read.
func (w *withdrawal) update(ctx context.Context, page []trigger.Effect) (skipped int, _ error) {
	if len(page) == 0 {
		return 0, nil
	}
	// The subscription is read after the rows, so a later edit or decision is never overruled.
	sub, err := w.Config.Subscriptions().Get(ctx, w.key.TenantID, w.key.SubscriptionID)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return 0, err
	}
	byEdit := make([]trigger.Fate, len(page))
	if w.fates != nil {
		if byEdit, err = w.fates(ctx, sub, page); err != nil {
			return 0, err
		}
	}
	now := w.Clock.Now()
	var groups rows.Groups[trigger.Fate]
	for i := range page {
		if fate, changes := withdrawnFate(&page[i], sub, byEdit[i], now); changes {
			groups.Add(fate, &page[i])
		}
	}
	waker := rows.Waker{Outbox: w.Outbox, Lanes: w.Lanes, Config: w.Config, Clock: w.Clock, Logger: &w.Logger, WakeWorker: w.Wake}
	for fate, alike := range groups.All() {
		n, err := w.Outbox.EffectUpdateMany(ctx, alike, trigger.WithdrawStep(alike[0].State, fate, now))
		if err != nil {
			return 0, err
		}
		skipped += len(alike) - n
		waker.Next(ctx, alike...)
		for i := range alike {
			waker.Outranked(ctx, &alike[i])
			waker.Progress(ctx, &alike[i])
		}
	}
	return skipped, nil
}

// withdrawnFate returns the new state of a queued row, if that changes. byEdit may be zero.
func withdrawnFate(row *trigger.Effect, sub *trigger.Subscription, byEdit trigger.Fate, now time.Time) (_ trigger.Fate, changes bool) {
	fate := row.Fate(sub)
	temporary := fate.Reason.AsksPerson() || slices.Contains(trigger.PauseReasons(), fate.Reason)
	switch {
	case fate.State != trigger.StatePending && !temporary:
		return fate, true
	case byEdit.State.Over(), byEdit.State == trigger.StateHeld:
		return byEdit, true
	}
	// A release makes a row due at once, so a hold would shorten a back-off or the pace of a bulk decision.
	due := row.State == trigger.StatePending && !row.NotBefore.After(now)
	return fate, temporary && due && row.Lane == trigger.LaneBot(row.BotID)
}
