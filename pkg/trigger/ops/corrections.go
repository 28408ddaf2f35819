package ops

import (
	"context"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// corrections evaluates Effect.Corrected for many rows. It keeps the bots and subscriptions of the latest row's tenant.
type corrections struct {
	tables trigger.Tables
	// behindView is the store behind a member's view, which lacks others' templates and errors.
	behindView trigger.Store
	tenantID   string
	bots       map[string]*trigger.Bot
	subs       map[string]*trigger.Subscription
}

func newCorrections(tables trigger.Tables) *corrections {
	if view, ok := tables.(member.View); ok {
		return &corrections{tables: view.Store, behindView: view.Store}
	}
	return &corrections{tables: tables}
}

func (c *corrections) has(ctx context.Context, row *trigger.Effect) (bool, error) {
	if c.behindView != nil && row.NeedsRetry() && !member.SeesAll(row) {
		stored, err := c.behindView.EffectGet(ctx, row.TenantID, row.ID)
		if err != nil {
			return false, ignoreNotFound(err)
		}
		row = stored
	}
	if row.Job() != trigger.JobLaunch || wording.LastError(row.Errors).Status == 0 { // it saves the reads
		return false, nil
	}
	if row.TenantID != c.tenantID {
		bots, err := listByID(ctx, c.tables.Bots(), row.TenantID)
		if err != nil {
			return false, err
		}
		subs, err := listByID(ctx, c.tables.Subscriptions(), row.TenantID)
		if err != nil {
			return false, err
		}
		*c = corrections{tables: c.tables, behindView: c.behindView, tenantID: row.TenantID, bots: bots, subs: subs}
	}
	return row.Corrected(c.subs[row.SubscriptionID], c.bots[row.BotID]), nil
}

func listByID[T any](ctx context.Context, table trigger.Table[T], tenantID string) (map[string]*T, error) {
	list, err := table.List(ctx, tenantID)
	byID := make(map[string]*T, len(list))
	for i := range list {
		byID[trigger.KeyOf(&list[i]).ID] = &list[i]
	}
	return byID, err
}
