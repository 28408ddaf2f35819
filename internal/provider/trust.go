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

type cachedTrust struct {
	trust tracker.Trust
	until time.Time
}

// TrustCache looks up people's access with a hook's token, and remembers it for a minute.
type TrustCache struct {
	Store  trigger.Store
	Logger zerolog.Logger
	LookUp func(context.Context, *trigger.Hook, tracker.Account) (tracker.Trust, error)

	trust cache.Map[trustKey, cachedTrust]
}

// Trust implements trigger.TrustChecker.
func (c *TrustCache) Trust(ctx context.Context, tenantID string, account tracker.Account) (tracker.Trust, error) {
	hook, err := c.Store.Hooks().Get(ctx, tenantID, account.HookID)
	if errors.Is(err, tracker.ErrNotFound) || err == nil && !hook.HasToken() {
		return account.Presumed, nil
	}
	if err != nil {
		return "", err
	}
	key := trustKey{tenantID, hook.Revision, account}
	if cached, _ := c.trust.Get(key); c.Store.Now().Before(cached.until) {
		return cached.trust, nil
	}
	trust, err := c.LookUp(ctx, hook, account)
	if denied, ok := errors.AsType[*trigger.LaunchError](err); ok && denied.Permanent {
		c.Logger.Warn().Err(fmt.Errorf("%s: %w", account.Repo, err)).Str("tenant", tenantID).Str("hook", hook.Name()).
			Msg("hook: the look-up of a person's access was denied; what the tracker reported with the change decides instead")
		trust = account.Presumed
	} else if err != nil {
		return "", err
	}
	c.trust.Put(key, cachedTrust{trust, c.Store.Now().Add(trustFor)}, trustMax)
	return trust, nil
}
