package resilience

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// hookedStore calls a function before and after each write, and before the reads of the engine's tasks.
type hookedStore struct {
	*enginetest.Faults
	at func(point string)
}

func newHookedStore(store trigger.Store, at func(point string)) *hookedStore {
	s := &hookedStore{Faults: &enginetest.Faults{Store: store}, at: at}
	s.SetCut(func(point string) error {
		at(point)
		return nil
	})
	return s
}

func (s *hookedStore) table(kind string) intercept.Do {
	s.at(kind)
	return func(_ context.Context, call, _ string, do func() error) error {
		s.at(kind + call)
		return do()
	}
}

func (s *hookedStore) Subscriptions() trigger.Table[trigger.Subscription] {
	return intercept.Table(s.Store.Subscriptions(), s.table("Subscriptions"))
}

func (s *hookedStore) Bots() trigger.Table[trigger.Bot] {
	return intercept.Table(s.Store.Bots(), s.table("Bots"))
}

func (s *hookedStore) Tenants() trigger.Table[trigger.Tenant] {
	return intercept.Table(s.Store.Tenants(), s.table("Tenants"))
}

func (s *hookedStore) Pauses() trigger.Table[trigger.Pause] {
	return intercept.Table(s.Store.Pauses(), s.table("Pauses"))
}

func (s *hookedStore) Replicas() trigger.Table[trigger.Replica] {
	return intercept.Table(s.Store.Replicas(), s.table("Replicas"))
}

func (s *hookedStore) Fleet() trigger.Table[trigger.Fleet] {
	return intercept.Table(s.Store.Fleet(), s.table("Fleet"))
}

func (s *hookedStore) Receipts() trigger.Table[trigger.Receipt] {
	return intercept.Table(s.Store.Receipts(), s.table("Receipts"))
}

func (s *hookedStore) ClockSync(ctx context.Context) error {
	s.at("ClockSync")
	return s.Store.ClockSync(ctx)
}

func (s *hookedStore) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	s.at("LanesDue")
	return s.Store.LanesDue(ctx, now, limit)
}

func (s *hookedStore) LanesLate(ctx context.Context) ([]trigger.LaneMark, error) {
	s.at("LanesLate")
	return s.Store.LanesLate(ctx)
}

func (s *hookedStore) HeadsDirty(ctx context.Context, now time.Time, limit int) ([]trigger.Head, error) {
	s.at("HeadsDirty")
	return s.Store.HeadsDirty(ctx, now, limit)
}

func (s *hookedStore) HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error) {
	s.at("HeadGet")
	return s.Store.HeadGet(ctx, tenantID)
}

func (s *hookedStore) HeadList(ctx context.Context, after string, limit int) ([]trigger.Head, error) {
	s.at("HeadList")
	return s.Store.HeadList(ctx, after, limit)
}

func (s *hookedStore) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	s.at("EffectList")
	return s.Store.EffectList(ctx, q)
}

func (s *hookedStore) EffectGet(ctx context.Context, tenantID, id string) (*trigger.Effect, error) {
	s.at("EffectGet")
	return s.Store.EffectGet(ctx, tenantID, id)
}

func (s *hookedStore) EffectsHeld(ctx context.Context) ([]trigger.SubscriptionKey, error) {
	s.at("EffectsHeld")
	return s.Store.EffectsHeld(ctx)
}

func (s *hookedStore) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	s.at("EffectsUnannounced")
	return s.Store.EffectsUnannounced(ctx, due, limit)
}

func (s *hookedStore) SchedulesDue(ctx context.Context, now time.Time, limit int) ([]trigger.SubscriptionKey, error) {
	s.at("SchedulesDue")
	return s.Store.SchedulesDue(ctx, now, limit)
}

func (s *hookedStore) CardsPending(ctx context.Context, before time.Time, limit int) ([]tracker.PendingCard, error) {
	s.at("CardsPending")
	return s.Store.CardsPending(ctx, before, limit)
}

func (s *hookedStore) TenantsDeleting(ctx context.Context) ([]trigger.Tenant, error) {
	s.at("TenantsDeleting")
	return s.Store.TenantsDeleting(ctx)
}

func (s *hookedStore) SubscriptionRefs(ctx context.Context, tenantID string) ([]trigger.SubscriptionRef, error) {
	s.at("SubscriptionRefs")
	return s.Store.SubscriptionRefs(ctx, tenantID)
}

func (s *hookedStore) EffectNextDue(ctx context.Context, tenantID, lane string) (time.Time, bool, error) {
	s.at("EffectNextDue")
	return s.Store.EffectNextDue(ctx, tenantID, lane)
}
