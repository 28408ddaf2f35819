package servertest

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// RunsList implements trigger.RunIndex.
func (f *Store) RunsList(ctx context.Context, tenantID, botID, beforeID string, limit int) ([]trigger.Effect, error) {
	return f.Store.(trigger.RunIndex).RunsList(ctx, tenantID, botID, beforeID, limit)
}

// RunsWithUsage implements trigger.RunIndex.
func (f *Store) RunsWithUsage(ctx context.Context, tenantID, botID string, since time.Time) ([]trigger.Effect, error) {
	return f.Store.(trigger.RunIndex).RunsWithUsage(ctx, tenantID, botID, since)
}

// CardLinksGet implements trigger.RunIndex.
func (f *Store) CardLinksGet(ctx context.Context, tenantID string, cardIDs []string) ([]*tracker.Card, error) {
	return f.Store.(trigger.RunIndex).CardLinksGet(ctx, tenantID, cardIDs)
}

// BotUsageSince implements trigger.BudgetSummer.
func (f *Store) BotUsageSince(ctx context.Context, tenantID, botID string, midnight time.Time) (*trigger.RunUsage, error) {
	return f.Store.(trigger.BudgetSummer).BotUsageSince(ctx, tenantID, botID, midnight)
}
