package batch

import (
	"sync"
	"time"
)

const (
	// loadMaxAge is how long after the latest command a Load is forgotten.
	loadMaxAge = 250 * time.Millisecond
	// minDelay is the shortest delay. A timer for less would take longer than that.
	minDelay = 500 * time.Microsecond
)

// Pace says how long commands are delayed under load, so that more calls share each. The delay is measured
// in the duration of a command. So it begins where the database gets busy, whatever the machine's speed.
type Pace struct {
	// PerCall is the delay, in commands, for each call beyond the first that an average command serves.
	PerCall float64
	Max     time.Duration
	// Enough is the number of calls from which a larger command saves little, and a delay only limits the rate.
	Enough int
}

// Load describes the latest successful commands of a kind. The zero value is ready to use.
type Load struct {
	mu     sync.Mutex
	took   time.Duration // the moving average of their durations
	extra  float64       // the moving average of their calls beyond the first
	latest int           // the calls of the latest one
	at     time.Time     // when that ended
}

// Record adds a command that has just ended.
func (l *Load) Record(calls int, took time.Duration) {
	const weight = 8
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.at) > loadMaxAge {
		l.extra = 0
	}
	l.took += (took - l.took) / weight
	l.extra += (float64(calls-1) - l.extra) / weight
	l.latest = calls
	l.at = time.Now()
}

// Delay returns how long the next command should wait for more calls. It is 0 while calls rarely share one.
func (l *Load) Delay(p Pace) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	delay := min(time.Duration(p.PerCall*l.extra*float64(l.took)), p.Max)
	if delay < minDelay || l.latest >= p.Enough || time.Since(l.at) > loadMaxAge {
		return 0
	}
	return delay
}

func (l *Load) usual() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.took
}
