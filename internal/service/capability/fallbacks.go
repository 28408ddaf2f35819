package capability

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// EffectsInLine is that of trigger.QueueIndex. It fails without the index, because an empty line would let any row pass.
func (s Set) EffectsInLine(ctx context.Context, tenantID, orderKey string, limit int) ([]trigger.Effect, error) {
	if s.Queues == nil {
		return nil, errors.New("order needs a store that implements trigger.QueueIndex")
	}
	return s.Queues.EffectsInLine(ctx, tenantID, orderKey, limit)
}

// EffectsInLines is that of trigger.LineReader. Without the interface, it reads one line after the other.
func (s Set) EffectsInLines(ctx context.Context, tenantID string, orderKeys []string, limit int) (map[string][]trigger.Effect, error) {
	if s.Lines != nil {
		return s.Lines.EffectsInLines(ctx, tenantID, orderKeys, limit)
	}
	lines := make(map[string][]trigger.Effect, len(orderKeys))
	for _, key := range orderKeys {
		line, err := s.EffectsInLine(ctx, tenantID, key, limit)
		if err != nil {
			return nil, err
		}
		lines[key] = line
	}
	return lines, nil
}

// CardsBlockedBy is that of trigger.BlockerIndex. It fails without the index.
func (s Set) CardsBlockedBy(ctx context.Context, tenantID string, cardIDs []string) ([]string, error) {
	if s.Blockers == nil {
		return nil, errors.New("wait_for_blockers needs a store that implements trigger.BlockerIndex")
	}
	return s.Blockers.CardsBlockedBy(ctx, tenantID, cardIDs)
}

// CardsLinked is that of trigger.LinkIndex. It finds none without the index.
func (s Set) CardsLinked(ctx context.Context, tenantID, key string) ([]string, error) {
	if s.Links == nil {
		return nil, nil
	}
	return s.Links.CardsLinked(ctx, tenantID, key)
}

// CardsWithOpenPulls is that of trigger.OpenPullIndex. It finds none without the index.
func (s Set) CardsWithOpenPulls(ctx context.Context, tenantID string, limit int) ([]tracker.Card, error) {
	if s.OpenPulls == nil {
		return nil, nil
	}
	return s.OpenPulls.CardsWithOpenPulls(ctx, tenantID, limit)
}

// RunOutputGet is that of trigger.RunOutputs. It returns tracker.ErrNotFound if the store keeps no output.
func (s Set) RunOutputGet(ctx context.Context, tenantID, effectID string) (*trigger.RunOutput, error) {
	if s.Outputs == nil {
		return nil, tracker.ErrNotFound
	}
	return s.Outputs.RunOutputGet(ctx, tenantID, effectID)
}

// SharingDelay is that of batch.Timed. A store that doesn't measure its commands is never overloaded.
func (s Set) SharingDelay() time.Duration {
	if s.Timed == nil {
		return 0
	}
	return s.Timed.SharingDelay()
}

// Store is a Set with the fallbacks that read the store itself.
type Store struct {
	Set
	store trigger.Store
}

// Adapt is Of for a whole store.
func Adapt(store trigger.Store) *Store { return &Store{Set: Of(store), store: store} }

// TenantsAlerted is that of trigger.AlertIndex. Without the index, it returns all tenants.
func (s *Store) TenantsAlerted(ctx context.Context) (ids []string, err error) {
	if s.Alerts != nil {
		return s.Alerts.TenantsAlerted(ctx)
	}
	all, err := s.store.Tenants().List(ctx, "")
	for i := range all {
		ids = append(ids, all[i].ID)
	}
	return ids, err
}

// RunsList is that of trigger.RunIndex, for all bots. Without the index, it also returns rows that have no run.
func (s *Store) RunsList(ctx context.Context, tenantID, beforeID string, limit int) ([]trigger.Effect, error) {
	if s.Runs != nil {
		return s.Runs.RunsList(ctx, tenantID, "", beforeID, limit)
	}
	return s.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, Newest: true, AfterID: beforeID, Limit: limit}.Select(trigger.ViewRecord))
}

// CardLinksGet is that of trigger.RunIndex. Without the index, it returns whole cards.
func (s *Store) CardLinksGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	if s.Runs != nil {
		return s.Runs.CardLinksGet(ctx, tenantID, ids)
	}
	return s.store.CardsGet(ctx, tenantID, ids)
}
