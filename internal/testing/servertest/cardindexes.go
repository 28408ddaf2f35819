package servertest

import (
	"context"

	"github.com/triggerd/triggerd/internal/service/failures"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// CardsLinked implements trigger.LinkIndex.
func (s *Store) CardsLinked(ctx context.Context, tenantID, key string) ([]string, error) {
	return s.Store.(trigger.LinkIndex).CardsLinked(ctx, tenantID, key)
}

// CardsWithOpenPulls implements trigger.OpenPullIndex.
func (s *Store) CardsWithOpenPulls(ctx context.Context, tenantID string, limit int) ([]tracker.Card, error) {
	return s.Store.(trigger.OpenPullIndex).CardsWithOpenPulls(ctx, tenantID, limit)
}

// BoardLists implements trigger.BoardListStore.
func (s *Store) BoardLists() trigger.Table[trigger.BoardList] {
	return s.Store.(trigger.BoardListStore).BoardLists()
}

// BoardsDeclaredCount implements trigger.BoardListStore.
func (s *Store) BoardsDeclaredCount(ctx context.Context, tenantID string) (int, error) {
	return s.Store.(trigger.BoardListStore).BoardsDeclaredCount(ctx, tenantID)
}

// CardsBlockedBy implements trigger.BlockerIndex.
func (s *Store) CardsBlockedBy(ctx context.Context, tenantID string, cardIDs []string) ([]string, error) {
	return s.Store.(trigger.BlockerIndex).CardsBlockedBy(ctx, tenantID, cardIDs)
}

// EffectsInLine implements trigger.QueueIndex.
func (s *Store) EffectsInLine(ctx context.Context, tenantID, orderKey string, limit int) ([]trigger.Effect, error) {
	return s.Store.(trigger.QueueIndex).EffectsInLine(ctx, tenantID, orderKey, limit)
}

// TenantsAlerted implements trigger.AlertIndex.
func (s *Store) TenantsAlerted(ctx context.Context) ([]string, error) {
	return s.Store.(trigger.AlertIndex).TenantsAlerted(ctx)
}

// TenantsSuspect implements trigger.SuspectIndex.
func (s *Store) TenantsSuspect(ctx context.Context, q trigger.SuspectQuery) (trigger.Suspects, error) {
	return s.Store.(trigger.SuspectIndex).TenantsSuspect(ctx, q)
}

// TenantsSurvey implements trigger.FleetIndex.
func (s *Store) TenantsSurvey(ctx context.Context, q trigger.SuspectQuery) (trigger.Survey, error) {
	return s.Store.(trigger.FleetIndex).TenantsSurvey(ctx, q)
}

// OperatorSurvey implements failures.OperatorIndex.
func (s *Store) OperatorSurvey(ctx context.Context) (trigger.Survey, error) {
	return s.Store.(failures.OperatorIndex).OperatorSurvey(ctx)
}

// OperatorCount implements failures.OperatorIndex.
func (s *Store) OperatorCount(ctx context.Context, most int) (failures.Counts, error) {
	return s.Store.(failures.OperatorIndex).OperatorCount(ctx, most)
}

// EffectsOfFleet implements trigger.FleetIndex, and can be made to fail.
func (s *Store) EffectsOfFleet(ctx context.Context, filter trigger.EffectFilter, afterTenant string, limit int) ([]trigger.Effect, error) {
	return ask(ctx, s, "EffectsOfFleet", func() ([]trigger.Effect, error) {
		return s.Store.(trigger.FleetIndex).EffectsOfFleet(ctx, filter, afterTenant, limit)
	})
}

// HooksConnected implements trigger.ConnectedHooks.
func (s *Store) HooksConnected(ctx context.Context) ([]trigger.HookRef, error) {
	return s.Store.(trigger.ConnectedHooks).HooksConnected(ctx)
}

// EffectMaterialize can be made to fail.
func (s *Store) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	return ask(ctx, s, "EffectMaterialize", func() ([]trigger.EffectRef, error) { return s.Store.EffectMaterialize(ctx, tenantID, rows) })
}
