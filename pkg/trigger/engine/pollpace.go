package engine

import (
	"cmp"
	"time"

	"github.com/triggerd/triggerd/internal/loop"
)

// After restAfter without work, the interval of a loop's polls grows by restFactor, but not beyond restPollMax.
const (
	restAfter   = 10 * time.Second
	restFactor  = 5
	restPollMax = time.Second
)

// pollPace lets the polls of an idle loop back off. A wake-up does not wait for a poll.
type pollPace struct {
	interval time.Duration
	workedAt time.Time
}

func newPollPace(poll time.Duration) *pollPace {
	return &pollPace{interval: cmp.Or(poll, PollDefault), workedAt: time.Now()}
}

// worked ends the back-off.
func (p *pollPace) worked() { p.workedAt = time.Now() }

// next returns the time until the next poll. At rest there is no jitter, so that a worker still reads the pauses
// each second.
func (p *pollPace) next() time.Duration {
	if time.Since(p.workedAt) < restAfter || p.interval >= restPollMax {
		return loop.Jitter(p.interval)
	}
	return min(restFactor*p.interval, restPollMax)
}
