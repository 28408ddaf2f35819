package pace

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// patience is how long a request waits for its turn. After that, the caller retries later.
	patience = 3 * time.Second
	// stateAge is how old the knowledge of what other replicas were told may be.
	stateAge = time.Second
	// probeWait is how long the first request after a rate limit is alone, unless it is accepted earlier.
	probeWait = 2 * time.Second
	// recheckEvery is how often a request looks at another one that it waits for.
	recheckEvery = 100 * time.Millisecond
	// saveTimeout limits how long it takes to store what a tracker has said.
	saveTimeout = 5 * time.Second

	// PauseMax is more than any tracker's longest limit.
	PauseMax = time.Hour + time.Minute
)

// Pacer paces the requests with one token. It is safe for concurrent use. A nil Pacer allows everything.
type Pacer struct {
	hookID    string
	isGitHub  bool
	allowance allowance
	log       zerolog.Logger
	scarce    atomic.Bool
	// probing is set while the quota has a ProbeAt.
	probing atomic.Bool

	busy chan struct{} // full while a request uses the fields below
	shared
	// limitedUntil is what the tracker has told this replica, in case that could not be stored.
	limitedUntil time.Time
	// retryAt is when the latest request that had no turn was told to come again, by its use.
	retryAt [Create + 1]time.Time
}

// New returns a replica's pacer for a connection. owner is as for trigger.HookQuotaID.
func New(store Store, hook *trigger.Hook, owner string, log zerolog.Logger) *Pacer {
	return &Pacer{
		hookID: hook.ID, isGitHub: hook.IsGitHub(), allowance: allowanceOf(hook), busy: make(chan struct{}, 1),
		log:    log.With().Str("tenant", hook.TenantID).Str("hook", hook.Name()).Logger(),
		shared: shared{store: store, tenantID: hook.TenantID, id: trigger.HookQuotaID(hook.ID, owner)},
	}
}

// request is a request that waits.
type request struct {
	use   Use
	began time.Time
	// turn is set once a write has one, and charged once bulk work has paid.
	turn    time.Time
	charged bool
}

// Wait returns when a request may be sent. If that takes more than some seconds, it returns a *trigger.LaunchError
// that is Busy.
func (p *Pacer) Wait(ctx context.Context, use Use) error {
	if p == nil {
		return nil
	}
	r := &request{use: use, began: time.Now()}
	for {
		wait, err := p.next(ctx, r)
		if err != nil || wait <= 0 {
			return err
		}
		// Then look again: the tracker may have named another time meanwhile.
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

// Busy returns the error of a request that was not sent, and should be retried after a wait.
func Busy(wait time.Duration, why string) error {
	return &trigger.LaunchError{Message: why, Busy: true, Definite: true, RetryAfter: wait}
}

// patienceOf returns how long a request may wait for its turn: then there is time left to send it.
func patienceOf(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(patience, time.Until(deadline)/2)
	}
	return patience
}

func (p *Pacer) notBefore() time.Time { return duration.Later(p.quota.NotBefore, p.limitedUntil) }

// release ends a request's use of the fields that busy guards.
func (p *Pacer) release() {
	p.probing.Store(!p.quota.ProbeAt.IsZero())
	<-p.busy
}

// next returns how long a request has to wait now. If it changes something, it first gets a turn.
func (p *Pacer) next(ctx context.Context, r *request) (_ time.Duration, err error) {
	select {
	case p.busy <- struct{}{}:
		defer p.release()
	case <-ctx.Done():
		return 0, notSent(ctx.Err())
	}
	// Only GitHub punishes requests during a limit. Elsewhere, requests cost no read while no limit is near.
	watchful := p.isGitHub || isBulk(ctx) || p.scarce.Load() || !p.quota.ProbeAt.IsZero()
	if watchful && time.Since(p.readAt) >= stateAge {
		if err := p.read(ctx); err != nil {
			return 0, notShared(err)
		}
	}
	if isBulk(ctx) && !r.charged { // even if it gets no turn, which the next row would not get either
		r.charged = true
		if err := p.charge(ctx, r.use); err != nil {
			return 0, notShared(err)
		}
	}
	if r.use != Read && r.turn.IsZero() {
		if r.turn, err = p.reserve(ctx, r.use); err != nil {
			return 0, err
		}
	}
	now := p.store.Now()
	if wait := p.notBefore().Sub(now); wait > patienceOf(ctx) {
		return 0, Busy(wait, "this token is rate limited until "+p.notBefore().Format("15:04:05 MST"))
	}
	if wait := duration.Later(r.turn, p.notBefore()).Sub(now); wait > 0 || p.quota.ProbeAt.IsZero() {
		return wait, nil
	}
	return p.probe(ctx, r)
}

// probe lets one request at a time pass after a rate limit, until one is accepted.
func (p *Pacer) probe(ctx context.Context, r *request) (time.Duration, error) {
	first := false
	err := p.change(ctx, func(q *trigger.HookQuota, now time.Time) bool {
		first = !q.ProbeAt.IsZero() && !q.ProbeAt.After(now)
		q.ProbeAt = now.Add(probeWait)
		return first
	})
	switch {
	case err != nil:
		return 0, notShared(err)
	case first:
		return 0, nil
	case time.Since(r.began) > 2*patience:
		return 0, Busy(probeWait, "this token was rate limited, and no request has been accepted since")
	}
	return recheckEvery, nil
}

// reserve returns the turn of a request that changes something.
func (p *Pacer) reserve(ctx context.Context, use Use) (turn time.Time, err error) {
	var now time.Time
	patience := patienceOf(ctx)
	err = p.change(ctx, func(q *trigger.HookQuota, at time.Time) bool {
		now = at
		turn = duration.Later(now, duration.Later(q.WriteAt, p.notBefore()))
		if use == Create {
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
	again := turn
	if !isBulk(ctx) { // bulk rows come back one at a time anyway, and must not lengthen people's queue
		again = p.spread(use, turn)
	}
	return turn, Busy(again.Sub(now), "writes with this token are rate limited until "+turn.Format("15:04:05 MST"))
}

// spread returns when a request without a turn should come again. If all came at the same time, most would have to
// wait again.
func (p *Pacer) spread(use Use, turn time.Time) time.Time {
	gap := writeGap
	if use == Create && !p.fitsInBurst(turn) {
		gap = createGap
	}
	again := duration.Later(turn, p.retryAt[use].Add(gap))
	if again.Sub(turn) > PauseMax { // more wait than fit into an hour, so each hour others have a turn
		return turn.Add(gap + rand.N(PauseMax-gap)) //nolint:gosec // not a secret
	}
	p.retryAt[use] = again
	return again
}

// fitsInBurst reports whether createBurst has room for one more request, after those that were told to come again.
func (p *Pacer) fitsInBurst(turn time.Time) bool {
	used := max(0, p.quota.CreateAt.Sub(turn)/createGap)
	queued := max(0, p.retryAt[Create].Sub(turn)/writeGap)
	return used+queued+1 < createBurst
}

// Accepted records that no rate limit has rejected a request, and whether so little of a limit is left that
// bulk work should slow down.
func (p *Pacer) Accepted(ctx context.Context, scarce bool) {
	if p == nil {
		return
	}
	p.scarce.Store(scarce)
	if !p.probing.Load() { // a response must not wait for another request's database command
		return
	}
	p.busy <- struct{}{}
	defer p.release()
	if p.quota.ProbeAt.IsZero() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveTimeout)
	defer cancel()
	// After an error, the next request is another probe.
	_ = p.change(ctx, func(q *trigger.HookQuota, now time.Time) bool {
		resumed := !q.ProbeAt.IsZero() && !q.NotBefore.After(now) // otherwise the request was sent before the limit
		q.ProbeAt = time.Time{}
		return resumed
	})
}

// Limited lets all requests wait after a rate limit. guessed is set if the tracker has named no delay.
func (p *Pacer) Limited(ctx context.Context, wait time.Duration, guessed bool) {
	if p == nil {
		return
	}
	p.busy <- struct{}{}
	defer p.release()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveTimeout)
	defer cancel()
	now := p.store.Now()
	pause := min(wait, PauseMax)
	err := p.change(ctx, func(q *trigger.HookQuota, _ time.Time) bool {
		ended := now.Sub(q.NotBefore)
		wasTooShort := guessed && ended >= 0 && ended < q.Pause
		if wasTooShort && p.isGitHub { // it asks for that, and may ban a client that does not comply
			pause = min(max(pause, 2*q.Pause), PauseMax)
		}
		if !now.Add(pause).After(q.NotBefore) {
			return false
		}
		q.NotBefore = now.Add(pause)
		q.ProbeAt = q.NotBefore
		q.Pause = pause
		return true
	})
	p.limitedUntil = duration.Later(p.limitedUntil, now.Add(pause))
	bulkAt := p.notBefore()
	if guessed && !p.isGitHub {
		bulkAt = bulkAt.Add(headStart)
	}
	err = errors.Join(err, p.holdBulk(ctx, bulkAt))
	if p.isGitHub {
		p.log.Warn().Err(err).Time("until", p.notBefore()).Msg("GitHub: a rate limit is exhausted; requests wait")
	} else {
		p.log.Warn().Err(err).Time("until", p.notBefore()).Msg("tracker: a rate limit is exhausted; requests wait")
	}
}
