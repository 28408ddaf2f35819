package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// lookupsPerSecond is the rate limit for failed look-ups of tokens.
	lookupsPerSecond = 20
	// lookupWait is the longest time that the response to a failed look-up waits.
	lookupWait = time.Second
	// knownMax is the maximum number of known tokens.
	knownMax = 10_000
)

// lookups limits the rate of failed look-ups of tokens, so that
// an attacker who guesses tokens can't overload the store. The limit is not by address,
// because behind a proxy all callers have the same one. Safe for concurrent use.
type lookups struct {
	// known has the tokens that were valid, by hash. The next look-up of an evicted token adds it again.
	known cache.Map[string, knownToken]
	mu    sync.Mutex
	// next is when the rate allows the next failure.
	next time.Time
}

// exhausted reports whether so many look-ups have failed that no unknown token may be looked up now.
func (l *lookups) exhausted() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Until(l.next) > lookupWait
}

// countFailure counts a failed look-up, and waits until the rate allows it. It returns false if that would take too
// long. Such a failure still counts, so concurrent look-ups don't raise the average rate.
func (l *lookups) countFailure(ctx context.Context) bool {
	l.mu.Lock()
	now := time.Now()
	allowedAt := duration.Later(l.next, now.Add(-time.Second)) // allows a burst of one second
	l.next = allowedAt.Add(time.Second / lookupsPerSecond)
	l.mu.Unlock()
	wait := allowedAt.Sub(now)
	return wait <= lookupWait && retry.Sleep(ctx, wait) == nil
}

// unknownShare admits the look-ups of all unknown tokens.
const unknownShare = "unknown"

// knownToken says whose share of the replica a token's calls use.
type knownToken struct {
	tenantID string // empty for an admin
	bot      bool
}

// share returns the key under which a call with the token is admitted. Bots have a share apart from
// their tenant's other callers. Unknown tokens have one together, so they can't use up a tenant's.
func (l *lookups) share(hash, tenantInPath string) string {
	switch token, ok := l.known.Get(hash); {
	case !ok:
		return unknownShare
	case token.bot:
		return "bot/" + token.tenantID
	default:
		return "tenant/" + cmp.Or(token.tenantID, tenantInPath)
	}
}

// note records a valid token, or with nil that the token is not valid.
func (l *lookups) note(hash string, token *trigger.Token) {
	if token == nil {
		l.known.Delete(hash)
		return
	}
	l.known.Put(hash, knownToken{token.TenantID, token.Role == trigger.RoleBot}, knownMax)
}

// longLived marks an operation that mostly waits. It holds a place at the gate only during authentication,
// so it needs a callLimit.
func longLived(o *huma.Operation) { mark(o, "long_lived", true) }

// enter waits until the replica has capacity for a call, which must then call leave. Otherwise it rejects
// the call, which has read and written nothing.
func (a *API) enter(ctx huma.Context, share string) (leave func(), ok bool) {
	if leave, ok = a.gate.Enter(ctx.Context(), share); !ok {
		a.rejectOverloaded(ctx)
	}
	return leave, ok
}

func (a *API) rejectOverloaded(ctx huma.Context) {
	a.overloaded.Warn().Str("address", httpcall.Host(ctx.RemoteAddr())).Msg("API: the replica is overloaded and rejects calls")
	_, w := humago.Unwrap(ctx)
	httpcall.WriteOverloaded(w)
}

// callLimit limits the concurrent calls of some operations, for each tenant on this
// replica. It is for operations that may keep a processor busy.
type callLimit struct {
	max int
	// bodies includes the time in which a call's body is read. That saves memory if bodies
	// are large, but a caller who sends slowly blocks the tenant's other calls.
	bodies bool
	// wait is how long a call waits for others to end before it is refused. At most waiting
	// calls wait.
	wait    time.Duration
	waiting int
	// pause, if set, returns how long a call that has ended still counts.
	pause func(ctx context.Context, tenant string, began time.Time) time.Duration

	mu    sync.Mutex
	calls map[string]*tenantCalls
}

// waitingMax limits the memory that waiting calls hold with their bodies.
const waitingMax = 50

// tenantCalls are the calls of a tenant under a callLimit.
type tenantCalls struct {
	n       int           // with those that wait
	running chan struct{} // has an element for each that runs
}

func newCallLimit(limit int, bodies bool) *callLimit {
	return &callLimit{max: limit, bodies: bodies, waiting: waitingMax, calls: make(map[string]*tenantCalls)}
}

// apply puts an operation under the limit. Operations can share one.
func (l *callLimit) apply(o *huma.Operation) { mark(o, "call_limit", l) }

// enter reports whether a call may run. If so, leave has to follow.
func (l *callLimit) enter(ctx context.Context, tenant string) bool {
	l.mu.Lock()
	of := l.calls[tenant]
	if of == nil {
		of = &tenantCalls{running: make(chan struct{}, l.max)}
		l.calls[tenant] = of
	}
	of.n++
	wait := l.wait
	if of.n > l.max+l.waiting {
		wait = 0
	}
	l.mu.Unlock()
	select {
	case of.running <- struct{}{}:
		return true
	default:
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	select {
	case of.running <- struct{}{}:
		return true
	case <-ctx.Done():
		l.end(tenant)
		return false
	}
}

func (l *callLimit) leave(tenant string) { <-l.end(tenant).running }

// leaveAfterPause is leave, delayed by the limit's pause. It doesn't block.
func (l *callLimit) leaveAfterPause(ctx context.Context, tenant string, began time.Time) {
	var pause time.Duration
	if l.pause != nil {
		pause = l.pause(ctx, tenant, began)
	}
	if pause <= 0 {
		l.leave(tenant)
		return
	}
	time.AfterFunc(pause, task.Guard(nil, func() { l.leave(tenant) }))
}

// end forgets a call, and returns the others of its tenant.
func (l *callLimit) end(tenant string) *tenantCalls {
	l.mu.Lock()
	defer l.mu.Unlock()
	of := l.calls[tenant]
	if of.n--; of.n == 0 {
		delete(l.calls, tenant)
	}
	return of
}

// limitCalls returns the middleware that refuses calls beyond a callLimit. It is used
// twice: before the body is read, for limits that include this time, and after it.
func (a *API) limitCalls(api huma.API, bodies bool) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		l := a.callLimitOf(ctx)
		if l == nil || l.bodies != bodies {
			next(ctx)
			return
		}
		turn := &callTurn{limit: l, tenant: ctx.Param("tenant")}
		if turn.held = l.enter(ctx.Context(), turn.tenant); !turn.held {
			ctx.SetHeader("Retry-After", "1")
			_ = huma.WriteErr(api, ctx, http.StatusTooManyRequests, l.refusal())
			return
		}
		began := time.Now()
		defer func() {
			if turn.held {
				l.leaveAfterPause(ctx.Context(), turn.tenant, began)
			}
		}()
		next(huma.WithValue(ctx, callTurnKey{}, turn))
	}
}

func (l *callLimit) refusal() string {
	return fmt.Sprintf("too many concurrent calls of this kind for the tenant: at most %d on a replica; retry", l.max)
}

// callTurn is a running call's place under its callLimit.
type callTurn struct {
	limit  *callLimit
	tenant string
	held   bool
}

type callTurnKey struct{}

// outsideTurn lets other calls run while a call waits. The call then queues again, and may be refused.
func outsideTurn(ctx context.Context, wait func()) error {
	turn, ok := ctx.Value(callTurnKey{}).(*callTurn)
	if !ok || !turn.held {
		wait()
		return nil
	}
	turn.held = false
	turn.limit.leave(turn.tenant)
	wait()
	if turn.held = turn.limit.enter(ctx, turn.tenant); !turn.held {
		return huma.ErrorWithHeaders(huma.Error429TooManyRequests(turn.limit.refusal()), http.Header{"Retry-After": {"1"}})
	}
	return nil
}
