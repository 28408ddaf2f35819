package access

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// patience is how long a request waits for its turn. After that, the caller shall try again later.
	patience = 3 * time.Second
	// stateAge is how old the knowledge of what other replicas were told may be.
	stateAge = time.Second
	// writeGap is between two requests that change something, as GitHub asks.
	writeGap = time.Second
	// GitHub takes 500 requests an hour that create something, and counts what the person does, too. So
	// createBurst may come at once, and then one each createGap.
	createBurst = 60
	createGap   = time.Hour / 400
	// pauseMax is more than GitHub's longest limit.
	pauseMax = time.Hour + time.Minute
	// Background work slows down below a lowShare of the hourly limit, and leaves a reservedShare to writes.
	lowShare      = 5
	reservedShare = 100
	// answerTimeout limits how long it takes to store what GitHub has said.
	answerTimeout = 5 * time.Second
)

// limits is what GitHub allows a token. The replicas share it in a trigger.HookState.
type limits struct {
	store trigger.Store
	log   zerolog.Logger
	// backoffUntil is when background work has made up for its requests under a low limit, in Unix milliseconds.
	backoffUntil atomic.Int64

	busy   chan struct{} // full while a request uses the fields below
	state  trigger.HookState
	quota  trigger.HookQuota // of state
	readAt time.Time
	// scarceUntil is when the hour ends of which only the reserve is left.
	scarceUntil time.Time
	// retryAt is when the latest request that had no turn was told to come again, by its use.
	retryAt [githubapi.Create + 1]time.Time
}

func newLimits(store trigger.Store, tenantID, id string, log zerolog.Logger) *limits {
	return &limits{store: store, log: log, busy: make(chan struct{}, 1), state: trigger.HookState{TenantID: tenantID, ID: id}}
}

// pacer implements githubapi.Pacer.
type pacer struct {
	*limits
	background bool
	ahead      *atomic.Int64 // of the signIn
}

// Wait implements githubapi.Pacer.
func (p *pacer) Wait(ctx context.Context, use githubapi.Use) error {
	var turn time.Time
	for {
		wait, err := p.next(ctx, use, p.background, &turn)
		if err != nil || wait <= 0 {
			return err
		}
		// Then look again: GitHub may have named another time meanwhile.
		if err := retry.Sleep(ctx, wait); err != nil {
			return notSent(err)
		}
	}
}

func notSent(err error) error {
	return &trigger.LaunchError{Message: "the request was not sent: " + err.Error(), Definite: true, Cause: err}
}

func notShared(err error) error {
	return &trigger.LaunchError{Message: "the rate limits could not be read from the database", Definite: true, Cause: err}
}

func busy(wait time.Duration, why string) error {
	return &trigger.LaunchError{Message: why, Busy: true, Definite: true, RetryAfter: wait}
}

// patienceOf returns how long a request may wait for its turn: then there is time left to send it.
func patienceOf(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(patience, time.Until(deadline)/2)
	}
	return patience
}

// next returns how long a request has to wait now. If it changes something, it first gets a turn.
func (l *limits) next(ctx context.Context, use githubapi.Use, background bool, turn *time.Time) (time.Duration, error) {
	select {
	case l.busy <- struct{}{}:
		defer func() { <-l.busy }()
	case <-ctx.Done():
		return 0, notSent(ctx.Err())
	}
	if time.Since(l.readAt) >= stateAge {
		if err := l.read(ctx); err != nil {
			return 0, notShared(err)
		}
	}
	now := l.store.Now()
	if wait := l.scarceUntil.Sub(now); background && wait > 0 {
		return 0, busy(wait, "the rest of this hour's requests is reserved for writes to GitHub")
	}
	if use != githubapi.Read && turn.IsZero() {
		var err error
		if *turn, err = l.reserve(ctx, use); err != nil {
			return 0, err
		}
	}
	if wait := l.quota.NotBefore.Sub(now); wait > patienceOf(ctx) {
		return 0, busy(wait, "this token is rate limited until "+l.quota.NotBefore.Format("15:04:05 MST"))
	}
	return duration.Later(*turn, l.quota.NotBefore).Sub(now), nil
}

// read reads what the replicas know.
func (l *limits) read(ctx context.Context) error {
	state, err := l.store.HookStates().Get(ctx, l.state.TenantID, l.state.ID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		l.state.Revision = 0
	case err != nil:
		return err
	default:
		own := l.quota.NotBefore // could not be stored, perhaps
		l.state, l.quota = *state, *state.Quota
		l.quota.NotBefore = duration.Later(l.quota.NotBefore, own)
	}
	l.readAt = time.Now()
	return nil
}

// change lets f change the quota until no other replica does so at the same time. If f returns false,
// there is nothing to change.
func (l *limits) change(ctx context.Context, f func(q *trigger.HookQuota) bool) error {
	for range retry.Attempts(ctx) {
		next, quota := l.state, l.quota
		if !f(&quota) {
			return nil
		}
		next.Revision, next.At, next.Quota = l.state.Revision+1, l.store.Now(), &quota
		err := l.store.HookStates().Save(ctx, &next)
		if err == nil {
			l.state, l.quota, l.readAt = next, quota, time.Now()
			return nil
		}
		if !errors.Is(err, tracker.ErrConflict) {
			return err
		}
		if err := l.read(ctx); err != nil {
			return err
		}
	}
	return tracker.ErrConflict
}

// reserve returns the turn of a request that changes something.
func (l *limits) reserve(ctx context.Context, use githubapi.Use) (turn time.Time, err error) {
	var now time.Time
	patience := patienceOf(ctx)
	err = l.change(ctx, func(q *trigger.HookQuota) bool {
		now = l.store.Now()
		turn = duration.Later(now, duration.Later(q.WriteAt, q.NotBefore))
		if use == githubapi.Create {
			turn = duration.Later(turn, q.CreateAt.Add(-createBurst*createGap))
			q.CreateAt = duration.Later(turn, q.CreateAt).Add(createGap)
		}
		q.WriteAt = turn.Add(writeGap)
		return turn.Sub(now) <= patience
	})
	switch {
	case err != nil:
		return turn, notShared(err)
	case turn.Sub(now) <= patience:
		return turn, nil
	}
	// If all came again at the same time, most would have to wait again.
	gap := writeGap
	if use == githubapi.Create {
		gap = createGap
	}
	again := duration.Later(turn, l.retryAt[use].Add(gap))
	if again.Sub(turn) > pauseMax { // more wait than fit into an hour, so each hour others have a turn
		again = turn.Add(gap + rand.N(pauseMax-gap)) //nolint:gosec // not a secret
	} else {
		l.retryAt[use] = again
	}
	return turn, busy(again.Sub(now), "writes with this token are rate limited until "+turn.Format("15:04:05 MST"))
}

// Answered implements githubapi.Pacer.
func (p *pacer) Answered(ctx context.Context, said githubapi.Limits) {
	p.ahead.Store(int64(said.Now.Sub(p.store.Now())))
	low := said.Hourly > 0 && said.Left < said.Hourly/lowShare
	if !low && said.Wait == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), answerTimeout)
	defer cancel()
	p.busy <- struct{}{}
	defer func() { <-p.busy }()
	now := p.store.Now()
	if spare := said.Left - said.Hourly/reservedShare; low && spare > 0 {
		p.slowDown(now, spare, said.Reset)
	} else if low {
		p.scarceUntil = duration.Later(p.scarceUntil, now.Add(min(said.Reset, pauseMax)))
	}
	if said.Wait == 0 {
		return
	}
	pause := min(said.Wait, pauseMax)
	err := p.change(ctx, func(q *trigger.HookQuota) bool {
		if ended := now.Sub(q.NotBefore); said.Guessed && ended >= 0 && ended < q.Pause { // the last pause was too short
			pause = min(max(pause, 2*q.Pause), pauseMax)
		}
		if !now.Add(pause).After(q.NotBefore) {
			return false
		}
		q.NotBefore, q.Pause = now.Add(pause), pause
		return true
	})
	p.quota.NotBefore = duration.Later(p.quota.NotBefore, now.Add(pause))
	p.log.Warn().Err(err).Time("until", p.quota.NotBefore).Msg("GitHub: a rate limit is exhausted; requests wait")
}

// slowDown charges a background request, at a rate that would use half of the spare ones until the reset. The
// account's other connections and tools need the rest.
func (p *pacer) slowDown(now time.Time, spare int, reset time.Duration) {
	if !p.background {
		return
	}
	owed := max(0, time.UnixMilli(p.backoffUntil.Load()).Sub(now))
	gap := 2 * reset / time.Duration(spare)
	p.backoffUntil.Store(now.Add(max(owed, min(owed+gap, reset))).UnixMilli())
}
