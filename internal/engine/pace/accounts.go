package pace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A tracker limits an account, whichever token it uses. So if a tenant has several connections to one server, their
// quotas refer to those of their accounts (trigger.HookQuota.SharedAs). A single connection keeps its own quotas.

const (
	// referenceAge is how long a replica follows such a reference before it reads it again.
	referenceAge = time.Minute
	// renewAfter is when a reference is stored again, because states that nobody writes expire.
	renewAfter = 24 * time.Hour
)

// Identify returns the tracker's id of the account that has a connection's token.
type Identify func(context.Context, *trigger.Hook) (string, error)

// ShareByAccount gives the tenant's connections to a hook's server one pace for each account or installation.
func ShareByAccount(ctx context.Context, store trigger.Store, hook *trigger.Hook, identify Identify) error {
	if !Metered(hook) {
		return nil
	}
	hooks, err := store.Hooks().List(ctx, hook.TenantID)
	hooks = slices.DeleteFunc(hooks, func(h trigger.Hook) bool {
		return !h.HasToken() || h.Title() != hook.Title() || !strings.EqualFold(h.ServerURL(), hook.ServerURL())
	})
	if err != nil || len(hooks) < 2 {
		return err
	}
	for i := range hooks {
		if failed := referToAccount(ctx, store, &hooks[i], identify); failed != nil {
			err = errors.Join(err, fmt.Errorf("find the account of connection %s: %w", hooks[i].Name(), failed))
		}
	}
	return err
}

// referToAccount lets a hook's quotas refer to those of its account. The bulk quota is written last, so it shows
// whether that is done.
func referToAccount(ctx context.Context, store trigger.Store, hook *trigger.Hook, identify Identify) error {
	bulk, err := trigger.HookStateOf(ctx, store, hook.TenantID, bulkQuotaID(hook.ID))
	if err != nil {
		return err
	}
	if bulk.Quota != nil && bulk.Quota.SharedRevision == hook.Revision && store.Now().Sub(bulk.At) < renewAfter {
		return nil
	}
	account := fmt.Sprint("app-", hook.AppID)
	owners := hook.Owners()
	if hook.AppID == 0 {
		owners = []string{""}
		if account, err = identify(ctx, hook); err != nil {
			return err
		}
	}
	account = "account:" + trigger.HostOf(hook.ServerURL()) + ":" + account
	for _, owner := range owners {
		if err := refer(ctx, store, hook, trigger.HookQuotaID(hook.ID, owner), trigger.HookQuotaID(account, owner)); err != nil {
			return err
		}
	}
	// A connection has one lane for bulk writes, so that follows its first installation.
	return refer(ctx, store, hook, bulk.ID, bulkQuotaID(trigger.HookQuotaID(account, cmp.Or(owners...))))
}

func refer(ctx context.Context, store Store, hook *trigger.Hook, from, to string) error {
	own := &shared{store: store, tenantID: hook.TenantID, id: from, ownOnly: true}
	return own.change(ctx, func(q *trigger.HookQuota, _ time.Time) bool {
		q.SharedAs = to
		q.SharedRevision = hook.Revision
		return true
	})
}

// LimitedUntil returns when the latest rate limit of a connection's account ends. owner is as for trigger.HookQuotaID.
func LimitedUntil(ctx context.Context, store Store, hook *trigger.Hook, owner string) (time.Time, error) {
	s := &shared{store: store, tenantID: hook.TenantID, id: trigger.HookQuotaID(hook.ID, owner)}
	err := s.read(ctx)
	return s.quota.NotBefore, err
}
