package access

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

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

// Trust implements trigger.TrustChecker.
func (a *Access) Trust(ctx context.Context, tenantID string, account tracker.Account) (tracker.Trust, error) {
	hook, err := a.store.Hooks().Get(ctx, tenantID, account.HookID)
	if errors.Is(err, tracker.ErrNotFound) || err == nil && hook.Token == "" {
		return account.Presumed, nil
	}
	if err != nil {
		return "", err
	}
	key := trustKey{tenantID, hook.Revision, account}
	a.mu.Lock()
	cached := a.trust[key]
	a.mu.Unlock()
	if a.store.Now().Before(cached.until) {
		return cached.trust, nil
	}
	trust, err := a.lookUp(ctx, hook, account)
	if denied, ok := errors.AsType[*trigger.LaunchError](err); ok && denied.Permanent {
		a.log.Warn().Err(fmt.Errorf("%s: %w", account.Repo, err)).Str("tenant", tenantID).Str("hook", hook.Name()).
			Msg("github: the look-up of a person's access was denied; author_association decides instead")
		trust = account.Presumed
	} else if err != nil {
		return "", err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.trust == nil || len(a.trust) >= trustMax {
		a.trust = make(map[trustKey]cachedTrust)
	}
	a.trust[key] = cachedTrust{trust, a.store.Now().Add(trustFor)}
	return trust, nil
}

func (a *Access) lookUp(ctx context.Context, hook *trigger.Hook, account tracker.Account) (tracker.Trust, error) {
	owner, _, _ := strings.Cut(account.Repo, "/")
	client, err := a.Client(ctx, hook, owner)
	if err != nil {
		return "", err
	}
	may, err := client.MayTriage(ctx, account.Repo, account.Login)
	if may {
		return tracker.Trusted, err
	}
	return tracker.Outsider, err
}
