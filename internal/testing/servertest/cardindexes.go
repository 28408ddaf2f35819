package servertest

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// EffectsOfFleet implements trigger.FleetIndex, and can be made to fail.
func (s *Store) EffectsOfFleet(ctx context.Context, filter trigger.EffectFilter, afterTenant string, limit int) ([]trigger.Effect, error) {
	return ask(ctx, s, "EffectsOfFleet", func() ([]trigger.Effect, error) {
		return s.Store.EffectsOfFleet(ctx, filter, afterTenant, limit)
	})
}

// EffectMaterialize can be made to fail.
func (s *Store) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	return ask(ctx, s, "EffectMaterialize", func() ([]trigger.EffectRef, error) { return s.Store.EffectMaterialize(ctx, tenantID, rows) })
}
