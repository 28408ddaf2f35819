package boardmongo

import (
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// pace makes shared commands wait for more calls while the writes are busy (ADR 31).
func (s *Store) pace() {
	delay := func(p batch.Pace) func() time.Duration {
		return func() time.Duration { return s.delayAt(p) }
	}
	// Without chains, five writes precede a launch, one after the other.
	s.writes.Delay = delay(batch.Pace{PerCall: 0.6, Share: 0.5, Max: 2 * time.Millisecond})
	// The callers that one write has served read at almost the same time.
	s.reads.Delay = delay(batch.Pace{PerCall: 0.4, Spare: 2, Share: 0.5, Max: 1200 * time.Microsecond})
	// Requests arrive one by one. Those that share the read of their tokens share their next reads too.
	s.tokenReads.Delay = delay(batch.Pace{PerCall: 3, Share: 2, Max: 50 * time.Millisecond, Gather: 750 * time.Millisecond})
	// These groups use sharded collections.
	s.writes.MinStall = s.minStall
	s.reads.MinStall = s.minStall
	s.cardRows.MinStall = s.minStall
	s.headChecks.MinStall = s.minStall
	s.outboxCalls.logged.MinStall = s.minStall
}

// minStall gives a shared command more time behind a router, where it waits for the slowest of its shards, and for
// moves of chunks. Resending its calls would only add to that load.
func (s *Store) minStall() time.Duration {
	if s.router.Load() {
		return 2 * time.Second
	}
	return 0
}

func (s *Store) delayAt(p batch.Pace) time.Duration {
	p.Quick = 5 * time.Millisecond // a delay makes more calls share a command, and would sustain itself under a light load
	p.Enough = batch.MaxCalls / 2
	if !s.seqs.contended() {
		p.Share = 0 // the commands of the only active replica are full anyway, and longer delays would lower its rate
	}
	return s.writes.Load.Delay(p)
}

var _ batch.Timed = (*Store)(nil)

// CommandDuration returns how long a write usually takes now, or 0 if none has ended lately. The engine
// extends some of its time limits while the database is slow.
func (s *Store) CommandDuration() time.Duration { return s.writes.Load.Recent() }

// SharingDelay returns how long the engine should collect events before it matches them, so that more of
// them share each command. It is 0 unless several active replicas overload the database.
func (s *Store) SharingDelay() time.Duration {
	return s.delayAt(batch.Pace{PerCall: 3, Spare: 6, Share: 16}) // about half of a replica's turn with a tenant
}
