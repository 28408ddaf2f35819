package undo

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// searchedMax is how many of the trigger's newest rows are searched for a change.
const searchedMax = 100_000

// DefaultSince returns the time of a schedule's latest sweep that changed a card, or else the time a day ago.
func (u *Undo) DefaultSince(ctx context.Context) (time.Time, error) {
	since := u.Store.Now().Add(-duration.Day)
	sub, err := u.subscription(ctx)
	if sub == nil || !sub.Sweeps() {
		return since, err
	}
	err = u.visitChanges(ctx, sub, func(row *trigger.Effect) bool {
		if row.Event.Swept() {
			since = row.Event.At
		}
		return !row.Event.Swept()
	})
	return since, err
}

// latestChange returns when the trigger began its latest change; zero if no row shows one.
func (u *Undo) latestChange(ctx context.Context) (latest time.Time, _ error) {
	sub, err := u.subscription(ctx)
	if sub == nil || sub.Do == nil {
		return latest, err
	}
	err = u.visitChanges(ctx, sub, func(row *trigger.Effect) bool {
		latest = duration.Later(latest, row.ClaimedAt)
		return sub.Timed() // timers don't fire in the order of their events
	})
	return latest, err
}

// visitChanges calls visit for the rows with which a trigger's `do` has changed a card, newest event first, until it returns false.
func (u *Undo) visitChanges(ctx context.Context, sub *trigger.Subscription, visit func(*trigger.Effect) bool) error {
	q := trigger.EffectQuery{TenantID: u.TenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: sub.ID}, Newest: true}.Select(trigger.ViewUndo)
	searched := 0
	return u.visitRows(ctx, q, func(row *trigger.Effect) bool {
		searched++
		unsettled := row.State == trigger.StateClaimed && row.Plan != nil
		if row.Job() == trigger.JobDo && (row.Outcome.Changed() || unsettled) && !visit(row) {
			return false
		}
		return searched < searchedMax
	})
}
