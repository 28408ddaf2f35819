package provider

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of the cache of people's access.
const (
	trustFor = time.Minute
	trustMax = 10_000
)

// trustKey includes the hook's revision, because another token may get another response.
type trustKey struct {
	tenantID string
	revision int64
	account  tracker.Account
}

// TrustCache looks up people's access with a hook's token, and remembers it for a minute.
type TrustCache struct {
	Store  trigger.Store
	Logger zerolog.Logger
	LookUp func(context.Context, *trigger.Hook, tracker.Account) (tracker.Trust, error)

	trust cache.Expiring[trustKey, tracker.Trust]
}

// Trust implements trigger.TrustChecker.
func (c *TrustCache) Trust(ctx context.Context, tenantID string, account tracker.Account) (tracker.Trust, error) {
	return c.trustBy(ctx, tenantID, account, c.LookUp)
}

// Through returns a view of the cache that asks an open client about the people of its hook. Like the client, the view
// is not safe for concurrent use.
func (c *TrustCache) Through(hook *trigger.Hook, client Client) trigger.TrustChecker {
	return clientTrust{c, trigger.KeyOf(hook), client}
}

type clientTrust struct {
	cache  *TrustCache
	hook   trigger.Key
	client Client
}

func (c clientTrust) Trust(ctx context.Context, tenantID string, account tracker.Account) (tracker.Trust, error) {
	return c.cache.trustBy(ctx, tenantID, account, c.lookUp)
}

func (c clientTrust) lookUp(ctx context.Context, hook *trigger.Hook, account tracker.Account) (tracker.Trust, error) {
	if trigger.KeyOf(hook) != c.hook {
		return c.cache.LookUp(ctx, hook, account)
	}
	return c.client.Trust(ctx, account)
}

type trustLookUp = func(context.Context, *trigger.Hook, tracker.Account) (tracker.Trust, error)

func (c *TrustCache) trustBy(ctx context.Context, tenantID string, account tracker.Account, lookUp trustLookUp) (tracker.Trust, error) {
	hook, err := c.Store.Hooks().Get(ctx, tenantID, account.HookID)
	if errors.Is(err, tracker.ErrNotFound) || err == nil && !hook.HasToken() {
		return account.Presumed, nil
	}
	if err != nil {
		return "", err
	}
	key := trustKey{tenantID, hook.Revision, account}
	if cached, valid := c.trust.Get(key, c.Store.Now()); valid {
		return cached, nil
	}
	trust, err := lookUp(ctx, hook, account)
	if denied, ok := errors.AsType[*trigger.LaunchError](err); ok && denied.Permanent {
		c.Logger.Warn().Err(fmt.Errorf("%s: %w", account.Repo, err)).Str("tenant", tenantID).Str("hook", hook.Name()).
			Msg("hook: the look-up of a person's access was denied; what the tracker reported with the change decides instead")
		trust = account.Presumed
	} else if err != nil {
		return "", err
	}
	c.trust.Put(key, trust, c.Store.Now().Add(trustFor), trustMax)
	return trust, nil
}
