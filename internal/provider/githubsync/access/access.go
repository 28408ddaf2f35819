// Package access gives hooks their clients of GitHub's API. All replicas together keep a hook's token
// within GitHub's limits (ADR 21).
package access

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ErrNone says that a hook only listens.
var ErrNone = errors.New("the connection has no token for GitHub")

// unusedMax is how long a hook's client is kept after its latest use.
const unusedMax = time.Hour

// Access gives hooks their clients. It is safe for concurrent use.
type Access struct {
	store     trigger.Store
	sealer    trigger.Sealer
	transport http.RoundTripper
	log       zerolog.Logger
	trust     *provider.TrustCache

	mu    sync.Mutex
	hooks map[string]*signIn // by the id of the tenant and the hook
}

// signIn is how a revision of a hook signs in: with a token, or as an App.
type signIn struct {
	revision int64
	usedAt   time.Time
	client   *githubapi.Client
	app      *githubapi.App
	clock    *provider.Clock
	limits   map[string]*limits // by owner, because each installation of an App has its own; "" for a token
}

// New returns an Access. The transport is a launch.HTTP.
func New(store trigger.Store, sealer trigger.Sealer, transport http.RoundTripper, log zerolog.Logger) *Access {
	a := &Access{store: store, sealer: sealer, transport: transport, log: log, hooks: map[string]*signIn{}}
	a.trust = &provider.TrustCache{Store: store, Logger: log, LookUp: a.LookUp}
	return a
}

// Client returns the hook's client for what belongs to an owner. Only an App needs to know the owner.
// Without a token, the error is ErrNone.
//
// A request that can't be sent within a few seconds gets a *trigger.LaunchError that is Busy.
func (a *Access) Client(ctx context.Context, hook *trigger.Hook, owner string) (*githubapi.Client, error) {
	return a.client(ctx, hook, owner, false)
}

// Background returns a client for work that can wait. It leaves the last hundredth of the hourly limit to
// others. Work that observes Backoff does not get that far.
func (a *Access) Background(ctx context.Context, hook *trigger.Hook, owner string) (*githubapi.Client, error) {
	return a.client(ctx, hook, owner, true)
}

// Backoff returns how long a hook's background work should pause, so that a low hourly limit lasts until its reset.
// It is 0 while a fifth of the limit is left.
func (a *Access) Backoff(hook *trigger.Hook) (wait time.Duration) {
	return a.longest(hook, func(l *limits) time.Duration {
		should, _ := l.backgroundWaits()
		return should
	})
}

// BacklogWait returns how long a hook's reads that nobody awaits should pause, so that they use only what polls and
// people leave of the hourly limits.
func (a *Access) BacklogWait(hook *trigger.Hook) time.Duration {
	return a.longest(hook, (*limits).backlogWait)
}

// longest returns the longest wait among the limits of a hook.
func (a *Access) longest(hook *trigger.Hook, waitOf func(*limits) time.Duration) (wait time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.hooks[hook.TenantID+"/"+hook.ID]; s != nil {
		for _, l := range s.limits {
			wait = max(wait, waitOf(l))
		}
	}
	return wait
}

// App returns the hook's GitHub App, or ErrNone if it has none.
func (a *Access) App(hook *trigger.Hook) (*githubapi.App, error) {
	s, err := a.signIn(hook)
	if err == nil && s.app == nil {
		err = ErrNone
	}
	if err != nil {
		return nil, err
	}
	return s.app, nil
}

func (a *Access) client(ctx context.Context, hook *trigger.Hook, owner string, background bool) (*githubapi.Client, error) {
	s, err := a.signIn(hook)
	if err != nil {
		return nil, err
	}
	c := s.client
	if s.app == nil {
		owner = ""
	} else if c, err = s.app.Client(ctx, owner); err != nil {
		return nil, err
	}
	return c.Paced(&pacer{a.limits(hook, s, strings.ToLower(owner)), background, s.clock}), nil
}

// Now returns the time on GitHub's clock. Until GitHub has answered the hook, it is the database's.
func (a *Access) Now(hook *trigger.Hook) time.Time { return a.Clock(hook).TrackerNow() }

// Clock returns the estimate behind Now, which polls improve.
func (a *Access) Clock(hook *trigger.Hook) *provider.Clock {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.hooks[hook.TenantID+"/"+hook.ID]; s != nil {
		return s.clock
	}
	return &provider.Clock{Database: a.store}
}

// signIn returns how the hook signs in.
func (a *Access) signIn(hook *trigger.Hook) (*signIn, error) {
	if hook.Token == "" {
		return nil, ErrNone
	}
	key, now := hook.TenantID+"/"+hook.ID, time.Now()
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.hooks[key]; s != nil && s.revision == hook.Revision {
		s.usedAt = now
		return s, nil
	}
	token, err := a.sealer.Open(trigger.HookOwner(hook.TenantID, hook.ID), hook.Token)
	if err != nil {
		return nil, &trigger.LaunchError{Message: fmt.Sprintf("open the token of connection %s: %s", hook.Name(), err), Definite: true}
	}
	s := &signIn{revision: hook.Revision, usedAt: now, clock: &provider.Clock{Database: a.store}, limits: map[string]*limits{}}
	if hook.AppID == 0 {
		s.client = githubapi.New(a.transport, hook.Server, string(token))
	} else if s.app, err = githubapi.NewApp(a.transport, hook.Server, hook.AppID, token); err != nil {
		return nil, err
	}
	maps.DeleteFunc(a.hooks, func(_ string, s *signIn) bool { return now.Sub(s.usedAt) > unusedMax })
	a.hooks[key] = s
	return s, nil
}

func (a *Access) limits(hook *trigger.Hook, s *signIn, owner string) *limits {
	a.mu.Lock()
	defer a.mu.Unlock()
	l := s.limits[owner]
	if l == nil {
		l = &limits{clock: a.store, shared: pace.New(a.store, hook, owner, a.log)}
		s.limits[owner] = l
	}
	return l
}

// Trust implements trigger.TrustChecker.
func (a *Access) Trust(ctx context.Context, tenantID string, account tracker.Account) (tracker.Trust, error) {
	return a.trust.Trust(ctx, tenantID, account)
}

// LookUp asks GitHub for a person's access.
func (a *Access) LookUp(ctx context.Context, hook *trigger.Hook, account tracker.Account) (tracker.Trust, error) {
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
