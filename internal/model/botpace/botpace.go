// Package botpace decides when the next request to a bot may be sent. It does no I/O.
//
// Three limits share one State, which all replicas change by compare-and-swap: the bot's `rate`, the pace that is
// learned from a busy bot, and the interval of the probes while its circuit breaker is open. A request needs a Permit.
package botpace

import (
	"time"

	"github.com/triggerd/triggerd/internal/text/rate"
)

const (
	// ProbeEvery is the least time between two probes, unless the first one succeeds.
	ProbeEvery = 4 * time.Second
	// ProbeSearch is among how many of a lane's newest due rows a probe is chosen.
	ProbeSearch = 1000
	// Remembered is how long a learned pace lasts after the latest rest.
	Remembered = time.Minute
	// longIdle is the hour after which a launch's card has to match again (W6, conditions).
	longIdle = time.Hour
	// ResumeLead is how long before the end of a short rest its first permits are given out, so that the write does not
	// lengthen the rest. Until then, responses that are under way still change the pace.
	ResumeLead = 300 * time.Millisecond
)

// instant is a time in microseconds since 1970. The stores round a time.Time to milliseconds, which would raise a
// high rate.
type instant int64

func instantOf(t time.Time) instant { return instant(t.UnixMicro()) }

func (i instant) time() time.Time { return time.UnixMicro(int64(i)).UTC() }

func (i instant) add(d time.Duration) instant { return i + instant(d.Microseconds()) }

// State is what the replicas share about the requests to one bot.
type State struct {
	// LastAt is the time of the latest permit, and Holder is the worker that got it.
	LastAt instant `json:"last_at,omitempty"`
	Holder string  `json:"holder,omitempty"`
	// RefilledAt is when the whole burst of `rate` is available again.
	RefilledAt instant `json:"refilled_at,omitempty"`
	// IdleUntil is the end of the latest span of longIdle in which the permits went unused.
	IdleUntil instant `json:"idle_until,omitempty"`
	// ProbeAt is the earliest time for the next probe.
	ProbeAt instant `json:"probe_at,omitempty"`
	// RestUntil is the end of the latest rest, and ForgetAt that of the learned pace.
	RestUntil instant `json:"rest_until,omitempty"`
	ForgetAt  instant `json:"forget_at,omitempty"`
	// ResumedAt is the time of the first permit after the latest rest; zero until then.
	ResumedAt instant  `json:"resumed_at,omitempty"`
	Learned   estimate `json:"learned"`
}

// Request describes a request that needs a permit.
type Request struct {
	Worker string
	Rate   rate.Rate
	// Probe is set for an untried launch that passes an open circuit breaker.
	Probe bool
	// PerDay is the launches_per_day of a probe's tenant, or 0.
	PerDay int
}

// probeGap returns the time after a probe that fails. Such a probe may count toward the daily limit, so a low limit
// makes probes as rare as the breaker's other requests.
func (r Request) probeGap() time.Duration {
	if r.PerDay == 0 {
		return ProbeEvery
	}
	usesHalf := 2 * 24 * time.Hour / time.Duration(r.PerDay)
	return min(max(ProbeEvery, usesHalf), time.Minute)
}

// Permit allows one request. The zero value stands for a request that needed none.
type Permit struct {
	At time.Time
	// AfterRest is set for the first request after a rest.
	AfterRest bool
}

// Learns reports whether a learned pace applies.
func (s *State) Learns(now time.Time) bool { return instantOf(now) < s.ForgetAt }

// RestEnd returns when the latest rest ends.
func (s *State) RestEnd() time.Time { return s.RestUntil.time() }

// Next returns the earliest time for the next permit. That time is past if permits are going unused.
func (s *State) Next(r Request, now time.Time) time.Time {
	next := s.RestUntil
	if r.Probe {
		next = max(next, s.ProbeAt)
	}
	if !r.Rate.IsZero() {
		next = max(next, s.refilledAt(r.Rate).add(r.Rate.Gap()-refillTime(r.Rate)))
	}
	if s.Learns(now) && s.ResumedAt != 0 {
		next = max(next, s.LastAt.add(s.Learned.gap()))
	}
	return next.time()
}

// ActiveSince returns since when the bot has had requests without a long break.
func (s *State) ActiveSince(r rate.Rate, now time.Time) time.Time {
	if now.Sub(s.LastAt.time()) > r.Gap()+longIdle {
		return now
	}
	return s.IdleUntil.time()
}

// resumesAt returns when the first permit after the latest rest may be given out.
func (s *State) resumesAt() instant {
	if pauseFollows := s.ForgetAt.add(-Remembered) > s.RestUntil; pauseFollows {
		return s.RestUntil
	}
	return s.RestUntil.add(-ResumeLead)
}

func refillTime(r rate.Rate) time.Duration { return time.Duration(r.Burst()) * r.Gap() }

// refilledAt returns RefilledAt within the bounds of the current rate, so that an edit of the rate applies at once.
func (s *State) refilledAt(r rate.Rate) instant {
	return min(max(s.RefilledAt, s.LastAt.add(r.Gap())), s.LastAt.add(refillTime(r)))
}

// Take returns the next permit, unless that is more than patience away.
func (s *State) Take(r Request, now time.Time, patience time.Duration) (p Permit, ok bool) {
	at := max(instantOf(now), instantOf(s.Next(r, now)))
	if at > instantOf(now.Add(patience)) || instantOf(now) < s.resumesAt() {
		return Permit{}, false
	}
	p.At = at.time()
	s.IdleUntil = instantOf(s.ActiveSince(r.Rate, now))
	if s.Learns(now) && s.ResumedAt == 0 {
		p.AfterRest = true
		s.ResumedAt = at
		s.Learned.resume()
	}
	if r.Probe {
		s.ProbeAt = at.add(r.probeGap())
	}
	s.RefilledAt = max(s.refilledAt(r.Rate), at).add(r.Rate.Gap())
	s.LastAt = at
	s.Holder = r.Worker
	return p, true
}

// Served records that the bot was not too busy for n more requests.
func (s *State) Served(n int, now time.Time) {
	s.Learned.Served += n
	if s.ResumedAt != 0 {
		s.Learned.speedUp(max(0, s.LastAt.time().Sub(now)))
	}
}

// ProbeSucceeded allows the next probe at once.
func (s *State) ProbeSucceeded() { s.ProbeAt = 0 }

// Rejection is a bot's response that it is busy.
type Rejection struct {
	Permit Permit
	// RestUntil is how long the State stops requests. PausedUntil is later if a pause stops them for longer.
	RestUntil, PausedUntil time.Time
}

// Reject begins or extends a rest. Only the first rejection after the previous rest lowers the pace.
func (s *State) Reject(r Rejection, now time.Time) {
	switch {
	case !s.Learns(now), r.Permit.AfterRest:
		s.Learned = estimate{}
		s.ResumedAt = 0
	case instantOf(r.Permit.At) >= s.ResumedAt:
		s.ResumedAt = 0
	}
	s.RestUntil = max(s.RestUntil, instantOf(r.RestUntil))
	s.ForgetAt = max(s.ForgetAt, instantOf(r.PausedUntil.Add(Remembered)))
}

// PauseCause says what else an automatic pause of a bot means. Without one, the pause stops all launches until it ends.
type PauseCause string

const (
	// Errors says that the bot returns errors, perhaps only for some launches. Probes pass the pause.
	Errors PauseCause = "errors"
	// Busy says that the pause is a rest. A learned pace follows it.
	Busy PauseCause = "busy"
	// Recovered replaces Busy once the bot has accepted a launch after the rest.
	Recovered PauseCause = "recovered"
)
