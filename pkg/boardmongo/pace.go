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
	s.writes.Delay = delay(batch.Pace{PerCall: 0.25, Growth: 0.15, Max: 8 * time.Millisecond})
	// The callers that one write has served read at almost the same time.
	s.reads.Delay = delay(batch.Pace{PerCall: 0.05, Max: 1200 * time.Microsecond})
	// Requests arrive one by one. Those that share the read of their tokens share their next reads too.
	s.tokenReads.Delay = delay(batch.Pace{PerCall: 0.5, Growth: 3.5, Max: batch.MaxWait})
}
