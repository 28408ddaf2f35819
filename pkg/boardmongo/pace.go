package boardmongo

import (
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// pace makes shared commands wait for more calls while the writes are busy (ADR 31).
func (s *Store) pace() {
	delay := func(p batch.Pace) func() time.Duration {
		p.Quick = 5 * time.Millisecond // a delay makes more calls share a command, and would sustain itself under a light load
		p.Enough = batch.MaxCalls / 2
		return func() time.Duration { return s.writes.Load.Delay(p) }
	}
	// Five writes precede a launch, one after the other.
	s.writes.Delay = delay(batch.Pace{PerCall: 0.6, Max: 2 * time.Millisecond})
	// The callers that one write has served read at almost the same time.
	s.reads.Delay = delay(batch.Pace{PerCall: 0.12, Max: 1200 * time.Microsecond})
	// Requests arrive one by one. Those that share the read of their tokens share their next reads too.
	s.tokenReads.Delay = delay(batch.Pace{PerCall: 3, Max: 50 * time.Millisecond, Gather: 750 * time.Millisecond})
}
