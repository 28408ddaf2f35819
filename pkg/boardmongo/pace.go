package boardmongo

import (
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// pace makes shared commands wait for more calls while the writes are busy (ADR 31).
func (s *Store) pace() {
	delay := func(perCall float64, limit time.Duration) func() time.Duration {
		return func() time.Duration {
			return s.writes.Load.Delay(batch.Pace{PerCall: perCall, Max: limit, Enough: batch.MaxCalls / 2})
		}
	}
	// Five writes precede a launch, one after the other.
	s.writes.Delay = delay(0.25, 6*time.Millisecond)
	// The callers that one write has served read at almost the same time.
	s.reads.Delay = delay(0.05, 1200*time.Microsecond)
	// Requests arrive one by one. Those that share the read of their tokens share their next reads too.
	s.tokenReads.Delay = delay(1, 30*time.Millisecond)
}
