package servertest

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// SkipSaveGrace lets a tenant's timers that a save makes due fire at once, until the test ends. It is for tests in real
// time, which can't wait for trigger.SaveGrace.
func SkipSaveGrace(t *testing.T, store trigger.Store, tenantID string) {
	t.Helper()
	var skipping sync.WaitGroup
	t.Cleanup(skipping.Wait)
	ctx := t.Context()
	skipping.Go(func() {
		for tick := time.Tick(200 * time.Millisecond); ; {
			select {
			case <-ctx.Done():
				return
			case <-tick:
				_ = endSaveGrace(ctx, store, tenantID) // the next tick tries again
			}
		}
	})
}

func endSaveGrace(ctx context.Context, store trigger.Store, tenantID string) error {
	waiting := trigger.EffectFilter{State: trigger.StateWaiting, Reason: trigger.ReasonNotDue}
	rows, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: waiting, Limit: 500})
	if err != nil {
		return err
	}
	for _, row := range rows {
		sub, err := store.Subscriptions().Get(ctx, tenantID, row.SubscriptionID)
		if err != nil || !row.DueAt.Equal(sub.Timer.Since.Add(trigger.SaveGrace)) {
			continue
		}
		now := store.Now()
		due := trigger.WaitResult{Fate: trigger.Fate{State: row.State, Reason: row.Reason}, CheckAt: now, Postponed: true}
		if _, err := store.EffectUpdateMany(ctx, []trigger.Effect{row}, due.Step(now)); err != nil {
			return err
		}
	}
	return nil
}
