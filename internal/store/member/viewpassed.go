package member

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file has the methods that a View passes on. They return no rows and no events, and of cards only what members
// see. The operations that the API lists for members decide what is shown of these tables.

// Now implements trigger.Clock.
func (v View) Now() time.Time { return v.Store.Now() }

// CardsNamed implements tracker.CardStore.
func (v View) CardsNamed(ctx context.Context, tenantID string, names []tracker.CardName) ([]tracker.Card, error) {
	return v.Store.CardsNamed(ctx, tenantID, names)
}

// CardCount implements tracker.CardStore.
func (v View) CardCount(ctx context.Context, tenantID, boardID, columnID string) (int, error) {
	return v.Store.CardCount(ctx, tenantID, boardID, columnID)
}

// CardComments implements tracker.CardStore.
func (v View) CardComments(ctx context.Context, tenantID, cardID string) ([]tracker.Comment, error) {
	return v.Store.CardComments(ctx, tenantID, cardID)
}

// EventRefs implements trigger.EventLog.
func (v View) EventRefs(ctx context.Context, tenantID string, after, upTo int64, limit int) ([]trigger.EventRef, error) {
	return v.Store.EventRefs(ctx, tenantID, after, upTo, limit)
}

// EventSeqsByEID implements trigger.EventLog.
func (v View) EventSeqsByEID(ctx context.Context, tenantID string, eids []string) (map[string]int64, error) {
	return v.Store.EventSeqsByEID(ctx, tenantID, eids)
}

// HeadGet implements trigger.Heads.
func (v View) HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error) {
	return v.Store.HeadGet(ctx, tenantID)
}

// BotUsageSince implements trigger.BudgetSummer.
func (v View) BotUsageSince(ctx context.Context, tenantID, botID string, midnight time.Time) (*trigger.RunUsage, error) {
	return v.Store.BotUsageSince(ctx, tenantID, botID, midnight)
}

// CardLinksGet implements trigger.RunIndex.
func (v View) CardLinksGet(ctx context.Context, tenantID string, cardIDs []string) ([]*tracker.Card, error) {
	return v.Store.CardLinksGet(ctx, tenantID, cardIDs)
}

// EffectNextDue implements trigger.EffectOutbox.
func (v View) EffectNextDue(ctx context.Context, tenantID, lane string) (due time.Time, ok bool, err error) {
	return v.Store.EffectNextDue(ctx, tenantID, lane)
}

// Boards implements trigger.Tables.
func (v View) Boards() trigger.Table[tracker.Board] { return v.Store.Boards() }

// Hooks implements trigger.Tables.
func (v View) Hooks() trigger.Table[trigger.Hook] { return v.Store.Hooks() }

// Projections implements trigger.Tables.
func (v View) Projections() trigger.Table[trigger.Projection] { return v.Store.Projections() }

// Audit implements trigger.Tables.
func (v View) Audit() trigger.Table[trigger.AuditEntry] { return v.Store.Audit() }

// Bulks implements trigger.Tables.
func (v View) Bulks() trigger.Table[trigger.Bulk] { return v.Store.Bulks() }

// BulkRows implements trigger.Tables.
func (v View) BulkRows() trigger.Table[trigger.BulkRows] { return v.Store.BulkRows() }

// Receipts implements trigger.Tables.
func (v View) Receipts() trigger.Table[trigger.Receipt] { return v.Store.Receipts() }

// Usage implements trigger.Tables.
func (v View) Usage() trigger.Table[trigger.Usage] { return v.Store.Usage() }

// Instances implements trigger.Tables.
func (v View) Instances() trigger.Table[trigger.Instance] { return v.Store.Instances() }

// HookStates implements trigger.Tables.
func (v View) HookStates() trigger.Table[trigger.HookState] { return v.Store.HookStates() }

// Tenants implements trigger.Tables.
func (v View) Tenants() trigger.Table[trigger.Tenant] { return v.Store.Tenants() }

// Tokens implements trigger.Tables.
func (v View) Tokens() trigger.Table[trigger.Token] { return v.Store.Tokens() }

// Replicas implements trigger.Tables.
func (v View) Replicas() trigger.Table[trigger.Replica] { return v.Store.Replicas() }

// Fleet implements trigger.Tables.
func (v View) Fleet() trigger.Table[trigger.Fleet] { return v.Store.Fleet() }

// SubscriptionRefs implements trigger.Tables.
func (v View) SubscriptionRefs(ctx context.Context, tenantID string) ([]trigger.SubscriptionRef, error) {
	return v.Store.SubscriptionRefs(ctx, tenantID)
}

// Epoch implements trigger.Epochs.
func (v View) Epoch() int64 { return v.Store.Epoch() }

// CardsBlockedBy implements trigger.BlockerIndex.
func (v View) CardsBlockedBy(ctx context.Context, tenantID string, cardIDs []string) ([]string, error) {
	return v.Store.CardsBlockedBy(ctx, tenantID, cardIDs)
}

// CardsLinked implements trigger.LinkIndex.
func (v View) CardsLinked(ctx context.Context, tenantID, key string) ([]string, error) {
	return v.Store.CardsLinked(ctx, tenantID, key)
}

// BoardLists implements trigger.BoardListStore.
func (v View) BoardLists() trigger.Table[trigger.BoardList] { return v.Store.BoardLists() }

// BoardsDeclaredCount implements trigger.BoardListStore.
func (v View) BoardsDeclaredCount(ctx context.Context, tenantID string) (int, error) {
	return v.Store.BoardsDeclaredCount(ctx, tenantID)
}
