package boardmongo

import (
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// pace makes shared commands wait for more calls while the writes are busy (ADR 31).
func (s *Store) pace() {
	delay := func(p batch.Pace) func() time.Duration {
		p.Enough = batch.MaxCalls / 2
		return func() time.Duration { return s.writes.Load.Delay(p) }
	}
	// Five writes precede a launch, one after the other.
	s.writes.Delay = delay(batch.Pace{PerCall: 0.25, Max: 6 * time.Millisecond})
	// The callers that one write has served read at almost the same time.
	s.reads.Delay = delay(batch.Pace{PerCall: 0.05, Max: 1200 * time.Microsecond})
	// Requests arrive one by one. Those that share the read of their tokens share their next reads too. A delay
	// makes more calls share a command, so with a steeper growth it would sustain itself under a light load.
	s.tokenReads.Delay = delay(batch.Pace{PerCall: 0.5, Growth: 0.35, Max: 30 * time.Millisecond, Gather: 750 * time.Millisecond})
}
