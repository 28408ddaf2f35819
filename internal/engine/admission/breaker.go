package admission

import (
	"cmp"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// breakerAfter is how many consecutive failures open a lane's circuit breaker.
const breakerAfter = 10

// breaker is the circuit breaker of a lane. It exists from the first failure of the lane's bot. While it is
// open, no row of the lane begins, apart from probes. After that one row
// is tried. If it fails, the breaker opens for longer. If it succeeds, two rows may begin, then four
// and so on, until the lane has its full share again.
type breaker struct {
	failures  int // consecutive ones
	openFor   time.Duration
	openUntil time.Time
	heldUntil time.Time // until when the pool itself stops the lane: see Failure.HoldMax
	limit     int       // of rows in flight; 0 if the breaker has not opened yet
	latest    Failure   // that has opened it
}

// Failure is a request that a lane's bot has not accepted.
type Failure struct {
	// Busy says that the bot can take no more launches for now, which opens the breaker at once.
	Busy bool
	// RetryAfter is the delay that the bot has asked for.
	RetryAfter time.Duration
	// HoldMax, if positive, limits how long the pool stops the lane. The caller then stores a pause for
	// the rest of the time, which other replicas see and people can end.
	HoldMax time.Duration
	// Probes says that the failure may be due to its row, so that untried rows may probe while the breaker is open.
	Probes bool
	// BusySince is set for a response that the bot is busy. It is when the bot's present run of such responses began.
	BusySince time.Time
	// Spread lengthens the time for which the breaker opens by that share.
	Spread float64
}

// busyShare divides the time for which a bot has been busy, which gives the time for which its breaker opens. With a
// faster growth, the last of many tenants that share a host would leave the host idle for long.
const busyShare = 6

// nextOpenFor returns for how long a failure opens a breaker that was open for previous, without the limit and the spread.
func (p *Pool) nextOpenFor(f Failure, previous time.Duration, now time.Time) time.Duration {
	switch {
	case f.BusySince.IsZero():
		return max(2*previous, p.openMin)
	case f.RetryAfter > 0:
		return max(now.Sub(f.BusySince)/busyShare, f.RetryAfter)
	}
	return max(now.Sub(f.BusySince)/busyShare, p.openMin)
}

// RecordSuccess records that a lane's bot has accepted a request.
func (p *Pool) RecordSuccess(lane rows.Lane) {
	p.mu.Lock()
	defer p.mu.Unlock()
	b := p.breakers[lane]
	if b == nil {
		return
	}
	b.failures = 0
	b.openFor = 0
	if b.latest.Probes {
		b.openUntil = time.Time{}
		b.heldUntil = time.Time{}
	}
	if b.limit *= 2; b.limit == 0 || b.limit >= p.laneLimit() {
		delete(p.breakers, lane)
	}
}

// RecordFailure records a failure. If that opens the lane's breaker, it returns for how long, and
// whether the breaker had opened before.
func (p *Pool) RecordFailure(lane rows.Lane, f Failure) (openFor time.Duration, again bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	b := p.breakers[lane]
	if b == nil {
		b = &breaker{}
		p.breakers[lane] = b
	}
	if !f.Busy {
		if b.failures++; b.failures < breakerAfter {
			return 0, false
		}
	}
	now := time.Now()
	if now.Before(b.heldUntil) { // the attempt began before the breaker opened
		return 0, false
	}
	again = b.limit > 0
	b.limit = 1
	b.latest = f
	b.openFor = min(p.nextOpenFor(f, b.openFor, now), p.openMax)
	openFor = max(b.openFor, f.RetryAfter)
	openFor = min(openFor+time.Duration(f.Spread*float64(openFor)), p.openMax)
	b.openUntil = now.Add(openFor)
	b.heldUntil = now.Add(min(openFor, cmp.Or(f.HoldMax, openFor)))
	return openFor, again
}

// HasOpened reports whether a lane's breaker has opened, and has not closed fully since.
func (p *Pool) HasOpened(lane rows.Lane) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	b := p.breakers[lane]
	return b != nil && b.limit > 0
}

// AdoptBreaker continues a breaker that a bot's error responses have kept open on other replicas for some time.
// One row may begin, and its failure opens the breaker again.
func (p *Pool) AdoptBreaker(lane rows.Lane, failingFor time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if b := p.breakers[lane]; b != nil && b.limit > 0 {
		return
	}
	p.breakers[lane] = &breaker{failures: breakerAfter, openFor: min(failingFor/2, p.openMax), limit: 1, latest: Failure{Probes: true}}
}

// RecordRun records that a run of the lane has reached a state, and reports whether its latest runs
// have all failed.
func (p *Pool) RecordRun(lane rows.Lane, state trigger.RunState) (failing bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch state {
	case trigger.RunFailed:
		p.failedRuns[lane]++
	case trigger.RunSucceeded:
		if p.failedRuns[lane] >= breakerAfter {
			delete(p.breakers, lane)
		}
		delete(p.failedRuns, lane)
	}
	return p.failedRuns[lane] >= breakerAfter
}

// Holds reports whether the pool stops a lane, because its breaker has just opened.
func (p *Pool) Holds(lane rows.Lane) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	b := p.breakers[lane]
	return b != nil && time.Now().Before(b.heldUntil)
}

// UntriedFirst reports whether a lane's untried rows go before its retries, which may be what has opened the breaker.
// After a success they always do, and before it every other time, unless they have their probes. For a busy bot, they
// go first until a success.
func (p *Pool) UntriedFirst(lane rows.Lane) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	b := p.breakers[lane]
	if b == nil || b.limit == 0 {
		return false
	}
	if b.latest.Busy {
		return b.limit == 1 && !b.latest.BusySince.IsZero()
	}
	if b.limit > 1 {
		return true
	}
	return !b.latest.Probes && b.failures%2 == 0
}

// allowsOnlyProbes reports whether a breaker that lets probes pass keeps a lane's other rows from beginning.
func (p *Pool) allowsOnlyProbes(lane rows.Lane) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	b := p.breakers[lane]
	if b == nil || !b.latest.Probes {
		return false
	}
	return time.Now().Before(b.heldUntil) || p.lanes[lane] >= b.limit
}

// reserveProbe reserves a slot whatever the lane's breaker says.
func (p *Pool) reserveProbe(lane rows.Lane) Reservation {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := Reservation{Lane: lane, Probe: true}
	if room, _ := p.shareLocked(lane, p.laneLimit(), time.Now()); room > 0 || p.mayBeginOneLocked(lane) {
		r.Slots = 1
	}
	p.takeLocked(lane, r.Slots)
	return r
}
