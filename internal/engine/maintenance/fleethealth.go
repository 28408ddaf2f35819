package maintenance

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// healthWait is how long a count waits for the health check. A later result goes into a later count.
	healthWait = 5 * time.Second
	// healthRestShare is the least ratio of the rest after a health check to its duration, so that a large backlog
	// is not read all the time.
	healthRestShare = 20
)

// healthChecks is the state of a replica's health checks, which can take much longer than its counts.
type healthChecks struct {
	latest  atomic.Pointer[trigger.FleetHealth]
	running sync.WaitGroup

	// Only the loop uses the remaining fields. ended is nil unless it awaits a check.
	ended     chan checkEnd
	took      time.Duration
	restUntil time.Time
}

// checkEnd is how a health check in the background has ended.
type checkEnd struct {
	at   time.Time
	took time.Duration
	err  error
}

// check runs the health check, and keeps its result.
func (w *FleetWatch) check(ctx context.Context) error {
	began := w.Clock.Now()
	health, err := w.Health(ctx)
	if err != nil {
		return err
	}
	health.Check.At = began
	w.checks.latest.Store(&health)
	return nil
}

// checkInBackground starts a health check, unless one is running or has to rest, and waits for it briefly.
func (w *FleetWatch) checkInBackground(ctx context.Context) error {
	c := &w.checks
	if time.Now().Before(c.restUntil) {
		return nil
	}
	if c.ended == nil {
		ended := make(chan checkEnd, 1)
		c.ended = ended
		c.running.Go(func() {
			began := time.Now()
			err := task.Run(nil, func() error { return w.check(ctx) })
			ended <- checkEnd{time.Now(), time.Since(began), err}
		})
	}
	select {
	case <-time.After(healthWait):
		return nil
	case end := <-c.ended:
		c.ended = nil
		if end.err == nil { // a failed check, or a single long one, has only waited for the database
			c.restUntil = end.at.Add(healthRestShare * min(end.took, c.took))
			c.took = end.took
		}
		return end.err
	}
}

// latestHealth returns the result of this replica's latest check, unless the stored numbers have a newer one that
// tells the members' problems apart.
func (w *FleetWatch) latestHealth(stored *trigger.Fleet) *trigger.FleetHealth {
	n := &stored.Numbers
	var check trigger.FleetCheck
	if n.Problems != nil {
		check = *cmp.Or(n.Check, &trigger.FleetCheck{At: stored.CountedAt})
	}
	if own := w.checks.latest.Load(); own != nil && (n.Members == nil || !own.Check.At.Before(check.At)) {
		return own
	}
	health := &trigger.FleetHealth{Problems: n.Problems, UnloggedEvents: n.UnloggedEvents, Partial: slices.Contains(n.Capped, trigger.FleetProblems), Check: check}
	if n.Members != nil {
		health.MemberProblems = n.Members.Problems
	}
	return health
}

// withCounted returns the problems of a health check, corrected by the counts, which are newer and cover all tenants.
// otherPauses is the number of subscriptions that are paused, but not by the storm guard.
func withCounted(problems map[string]map[string]int64, counted trigger.FailureCounts, otherPauses int64) map[string]map[string]int64 {
	if problems == nil {
		return nil
	}
	out := make(map[string]map[string]int64)
	for kind, counts := range problems {
		out[kind] = maps.Clone(counts)
	}
	correct := func(kind, severity string, least, most int64) {
		if out[kind] == nil {
			out[kind] = make(map[string]int64)
		}
		out[kind][severity] = min(max(out[kind][severity], least), most)
	}
	// One problem stands for any number of rows with the same cause.
	correct("failed", "warning", min(counted.Failed, 1), counted.Failed)
	correct("reconcile", "critical", min(counted.Unconfirmed, 1), counted.Unconfirmed)
	correct("subscription_paused", "warning", counted.Storms, counted.Storms+otherPauses)
	return out
}
