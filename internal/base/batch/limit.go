package batch

import (
	"context"
	"time"
)

// Timed is a store that measures its commands.
type Timed interface {
	// CommandDuration returns how long a write usually takes now, or 0 if none has ended lately.
	CommandDuration() time.Duration
	// SharingDelay returns how long background work should wait for more work. It is 0 unless the store is overloaded.
	SharingDelay() time.Duration
}

// Limit is a time limit that grows while the database is slow. If a fixed limit expires under overload, the
// work that is then repeated adds to the overload.
type Limit struct {
	// Commands is the limit, as a multiple of the usual duration of a command.
	Commands int
	Min, Max time.Duration
}

// On returns the present limit for a store. It is Min for nil.
func (l Limit) On(store Timed) time.Duration {
	if store != nil {
		return l.at(store.CommandDuration())
	}
	return l.Min
}

// For is On, but returns Max for a member of a cohort. Its commands take longer than the usual ones, nobody waits for its
// response, and a timeout would leave the work of the whole cohort to be repeated.
func (l Limit) For(ctx context.Context, store Timed) time.Duration {
	if InCohort(ctx) {
		return l.Max
	}
	return l.On(store)
}

func (l Limit) at(command time.Duration) time.Duration {
	return min(max(l.Min, time.Duration(l.Commands)*command), l.Max)
}
