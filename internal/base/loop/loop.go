// Package loop runs the periodic work of a replica.
package loop

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/startstop"
	"github.com/triggerd/triggerd/internal/base/task"
)

// restShare is the least ratio of the wait after a round to the duration of the round,
// for loops with rests.
const restShare = 20

// Config describes a Loop. Interval and Failed are required.
type Config struct {
	Logger   zerolog.Logger
	Interval time.Duration // between two rounds, with jitter
	Failed   string        // the log message of a round that failed
	Delay    time.Duration // before the first round
	Rests    bool          // after long rounds, so that a large backlog is not read all the time
	// Task, if set, runs the rounds only while Prefers reports that this replica is preferred for it.
	Task    string
	Prefers func(task string) bool
	Last    func(ctx context.Context) // called at the end, if set
}

// Loop repeats the rounds of one part of the engine from Start to Stop. A round that fails or
// panics is logged, and the loop continues. A round may also be called without a loop.
type Loop struct {
	Interval time.Duration // between two rounds, with jitter

	config  Config
	rounds  []func(ctx context.Context) error
	service startstop.Service
	wake    Nudge
}

// New returns a loop that runs the rounds concurrently.
func New(c Config, rounds ...func(ctx context.Context) error) *Loop {
	return &Loop{Interval: c.Interval, config: c, rounds: rounds}
}

// Start starts the loop; it returns once it runs.
func (l *Loop) Start(ctx context.Context) error { return l.service.Start(ctx, l.run) }

// Stop ends the loop and waits for the rounds under way.
func (l *Loop) Stop() { l.service.Stop() }

// Wake makes the loop begin its next round immediately.
func (l *Loop) Wake() { l.wake.Nudge() }

func (l *Loop) run(ctx context.Context) {
	var rounds sync.WaitGroup
	for _, round := range l.rounds { // concurrently: none waits for another
		rounds.Go(func() {
			task.Restart(ctx, &l.config.Logger, func(ctx context.Context) { l.repeat(ctx, round) })
		})
	}
	rounds.Wait()
	if l.config.Last != nil {
		l.config.Last(context.WithoutCancel(ctx))
	}
}

func (l *Loop) repeat(ctx context.Context, round func(ctx context.Context) error) {
	if l.config.Delay > 0 {
		l.wake.Wait(ctx, l.config.Delay)
	} else {
		Lag(ctx)
	}
	var previous time.Duration // of the latest round that succeeded
	for ctx.Err() == nil {
		interval := l.Interval
		if l.config.Task == "" || l.config.Prefers(l.config.Task) {
			began := time.Now()
			err := task.Run(&l.config.Logger, func() error { return round(ctx) })
			if err != nil && ctx.Err() == nil {
				l.config.Logger.Warn().Err(err).Msg(l.config.Failed)
			}
			if l.config.Rests && err == nil {
				// A backlog makes every round long. A failed round, or a single long one, has waited for
				// the database, and a rest would delay the recovery by minutes.
				took := time.Since(began)
				interval = max(interval, restShare*min(took, previous))
				previous = took
			}
		}
		l.wake.Wait(ctx, Jitter(interval))
	}
}

// Jitter spreads a period over 75 % to 125 % of it, so that replicas that
// started together drift apart.
func Jitter(d time.Duration) time.Duration {
	return d*3/4 + rand.N(d/2+1) //nolint:gosec // jitter is no secret
}

// WallTime returns the time without the monotonic clock, which may stand still
// while a machine is suspended.
func WallTime() time.Time { return time.Now().Round(0) }

// Nudge wakes a loop that waits. Several nudges while the loop works count as one. The
// zero value is ready.
type Nudge struct {
	once sync.Once
	ch   chan struct{}
}

func (n *Nudge) c() chan struct{} {
	n.once.Do(func() { n.ch = make(chan struct{}, 1) })
	return n.ch
}

// Nudge wakes the waiter, now or at its next Wait.
func (n *Nudge) Nudge() {
	select {
	case n.c() <- struct{}{}:
	default:
	}
}

// Wait returns after a nudge, after d, or when ctx ends.
func (n *Nudge) Wait(ctx context.Context, d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
	case <-n.c():
	case <-t.C:
	}
	Lag(ctx)
}
