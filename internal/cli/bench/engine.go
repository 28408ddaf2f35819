package bench

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// stall is how long nothing may be settled before a run is given up.
const stall = time.Minute

// parts says what of a replica runs.
type parts struct{ tail, worker bool }

var (
	tailOnly      = parts{tail: true}
	workerOnly    = parts{worker: true}
	tailAndWorker = parts{true, true}
)

// replicas are those of a run, each with a connection of its own.
type replicas struct {
	run   *run
	stops []func()
	tails []*engine.Tail

	done    atomic.Int64
	changed chan struct{} // has a value when done grew
	wrong   atomic.Pointer[error]
}

// start starts the run's replicas.
func (r *run) start(ctx context.Context, what parts) (*replicas, error) {
	e := &replicas{run: r, changed: make(chan struct{}, 1)}
	for i := range r.Replicas {
		if err := e.replica(ctx, fmt.Sprint("bench-", i+1), what); err != nil {
			e.stop()
			return nil, err
		}
	}
	return e, nil
}

func (e *replicas) replica(ctx context.Context, name string, what parts) error {
	store, closeStore, err := e.run.open(ctx)
	if err != nil {
		return err
	}
	e.stops = append(e.stops, closeStore)
	replica := engine.New(engine.Params{
		Store: store, Launcher: e.run.launcher, Sealer: e.run.sealer, Logger: zerolog.Nop(), Name: name,
		Timing: engine.Timing{Slots: e.run.Slots}, Settled: e.settle,
	})
	e.tails = append(e.tails, replica.Tail)
	services := []interface {
		Start(ctx context.Context) error
		Stop()
	}{replica.Members}
	if what.tail {
		services = append(services, replica.Tail)
	}
	if what.worker {
		services = append(services, replica.Worker, replica.Lanes)
	}
	for _, s := range services {
		if err := s.Start(ctx); err != nil {
			return err
		}
		e.stops = append(e.stops, s.Stop)
	}
	return nil
}

func (e *replicas) stop() {
	for i := len(e.stops) - 1; i >= 0; i-- {
		e.stops[i]()
	}
	e.stops = nil
}

// settle counts a settle that stands and ends the row.
func (e *replicas) settle(row trigger.Effect, s trigger.Settle) {
	if s.HandBack { // claimed with its insert, and no slot was free in time
		return
	}
	if s.To != trigger.StateDone || s.Outcome != trigger.OutcomeLaunched {
		err := fmt.Errorf("effect %s was settled %s %s %s instead of launched", row.ID, s.To, s.Outcome, s.Reason)
		e.wrong.CompareAndSwap(nil, &err)
	}
	e.done.Add(1)
	select {
	case e.changed <- struct{}{}:
	default:
	}
}

// settled waits until as many effects are settled.
func (e *replicas) settled(ctx context.Context, owed int) error {
	timer := time.NewTimer(stall)
	defer timer.Stop()
	for {
		if err := e.wrong.Load(); err != nil {
			return *err
		}
		if int(e.done.Load()) >= owed {
			return nil
		}
		timer.Reset(stall)
		select {
		case <-e.changed:
		case <-ctx.Done():
			return ctx.Err()
		case <-timer.C:
			return fmt.Errorf("%d of %d effects are settled, and none for %s", e.done.Load(), owed, stall)
		}
	}
}

// drained waits until every tenant's cursor has reached its log's end.
func (e *replicas) drained(ctx context.Context) error {
	deadline := time.Now().Add(10 * stall)
	for time.Now().Before(deadline) {
		dirty, err := e.run.store.HeadsDirty(ctx, e.run.store.Now().Add(time.Hour), 1)
		if err != nil {
			return fmt.Errorf("look for tenants that are not drained: %w", err)
		}
		if len(dirty) == 0 {
			return nil
		}
		if err := retry.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
	return errors.New("the log was not drained in time")
}
