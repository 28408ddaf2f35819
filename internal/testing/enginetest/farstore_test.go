package enginetest

import (
	"context"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const farRoundTrip = 20 * time.Millisecond

// farStore delays and counts the calls that the engine's loops make.
type farStore struct {
	*boardmem.Store
	mu    sync.Mutex
	calls map[string]int
}

// stalledTenant's calls take a minute, if they name their tenant.
const stalledTenant = "stalled"

func (s *farStore) call(name, tenantID string) {
	s.mu.Lock()
	s.calls[name]++
	s.mu.Unlock()
	time.Sleep(farRoundTrip)
	if tenantID == stalledTenant {
		time.Sleep(time.Minute)
	}
}

func (s *farStore) count(name string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls[name]
}

func (s *farStore) CommandDuration() time.Duration { return farRoundTrip }
func (s *farStore) SharingDelay() time.Duration    { return 0 }

func (s *farStore) Subscriptions() trigger.Table[trigger.Subscription] {
	return intercept.Table(s.Store.Subscriptions(), func(_ context.Context, call, _ string, do func() error) error {
		s.call(call, "")
		return do()
	})
}

func (s *farStore) CardsGet(ctx context.Context, tenantID string, cardIDs []string) ([]*tracker.Card, error) {
	s.call("CardsGet", tenantID)
	return s.Store.CardsGet(ctx, tenantID, cardIDs)
}

func (s *farStore) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	s.call("EffectClaim", "")
	return s.Store.EffectClaim(ctx, p)
}

func (s *farStore) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	s.call("EffectList", "")
	return s.Store.EffectList(ctx, q)
}

func (s *farStore) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	s.call("EffectMaterialize", tenantID)
	return s.Store.EffectMaterialize(ctx, tenantID, rows)
}

func (s *farStore) EffectSettleMany(ctx context.Context, settles []trigger.Settle) ([]bool, error) {
	s.call("EffectSettleMany", "")
	return s.Store.EffectSettleMany(ctx, settles)
}

func (s *farStore) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	s.call("EffectUpdateMany", "")
	return s.Store.EffectUpdateMany(ctx, rows, step)
}

func (s *farStore) EffectsDue(ctx context.Context, due time.Time, exceptTenants []string, limit int) ([]trigger.Effect, error) {
	s.call("EffectsDue", "")
	return s.Store.EffectsDue(ctx, due, exceptTenants, limit)
}

func (s *farStore) EffectsInLines(ctx context.Context, tenantID string, orderKeys []string, limit int) (map[string][]trigger.Effect, error) {
	s.call("EffectsInLines", tenantID)
	return s.Store.EffectsInLines(ctx, tenantID, orderKeys, limit)
}

func (s *farStore) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	s.call("EffectsUnannounced", "")
	return s.Store.EffectsUnannounced(ctx, due, limit)
}

func (s *farStore) EventInsertMany(ctx context.Context, tenantID string, events []trigger.Event) error {
	s.call("EventInsertMany", tenantID)
	return s.Store.EventInsertMany(ctx, tenantID, events)
}

func (s *farStore) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	s.call("EventList", tenantID)
	return s.Store.EventList(ctx, tenantID, after, upTo)
}

func (s *farStore) EventSeqsByEID(ctx context.Context, tenantID string, eids []string) (map[string]int64, error) {
	s.call("EventSeqsByEID", tenantID)
	return s.Store.EventSeqsByEID(ctx, tenantID, eids)
}

func (s *farStore) HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error) {
	s.call("HeadGet", tenantID)
	return s.Store.HeadGet(ctx, tenantID)
}

func (s *farStore) HeadUpdate(ctx context.Context, have, next *trigger.Head, wait time.Duration) (bool, error) {
	s.call("HeadUpdate", "")
	return s.Store.HeadUpdate(ctx, have, next, wait)
}

func (s *farStore) LaneMarkMany(ctx context.Context, marks []trigger.LaneMark) error {
	s.call("LaneMarkMany", "")
	return s.Store.LaneMarkMany(ctx, marks)
}

func (s *farStore) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	s.call("LanesDue", "")
	return s.Store.LanesDue(ctx, now, limit)
}

func (s *farStore) ScheduleMove(ctx context.Context, sub *trigger.Subscription, to trigger.ScheduleStatus) (bool, error) {
	s.call("ScheduleMove", "")
	return s.Store.ScheduleMove(ctx, sub, to)
}

func (s *farStore) SeqAllocate(ctx context.Context, tenantID string, n int, lost bool) (int64, error) {
	s.call("SeqAllocate", tenantID)
	return s.Store.SeqAllocate(ctx, tenantID, n, lost)
}
