package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of the fleet's numbers.
const (
	FleetEveryDefault = 15 * time.Second
	// fleetMax is where counting stops, for each of the fleet's numbers. It bounds the
	// cost.
	fleetMax = 50_000
	// fleetStepIn is how many periods the preferred replica may be late before
	// another one counts.
	fleetStepIn = 3
)

// FleetWatch knows the numbers of the whole fleet. In each period one replica
// counts and the others read the result, so that the cost grows neither with
// scrapes nor with replicas. A conditional write decides which one counts.
type FleetWatch struct {
	*loop.Loop

	Store interface {
		trigger.DueIndex
		trigger.OperatorIndex
		Fleet() trigger.Table[trigger.Fleet]
		Pauses() trigger.Table[trigger.Pause]
		FleetCount(ctx context.Context, now time.Time, pauses []trigger.Pause, most int) (trigger.FleetNumbers, error)
	}
	Clock trigger.Clock
	Name  string
	Every time.Duration // FleetEveryDefault if 0
	// Prefers, if set, reports whether this replica is the preferred one.
	Prefers func(key string) bool
	// Health, if set, is the health check whose latest result each count includes.
	Health func(ctx context.Context) (trigger.FleetHealth, error)

	checks  healthChecks
	latest  atomic.Pointer[trigger.Fleet]
	counted atomic.Int64
}

// NewFleetWatch returns a watch with the period every; FleetEveryDefault if 0.
func NewFleetWatch(s trigger.Store, m *Membership, every time.Duration) *FleetWatch {
	w := &FleetWatch{Store: s, Clock: s, Name: m.Name, Every: every, Prefers: m.Prefers}
	w.Loop = loop.New(loop.Config{
		Logger: m.Logger, Interval: cmp.Or(every, FleetEveryDefault), Failed: "fleet: a round failed; will retry",
		Last: func(context.Context) { w.checks.running.Wait() },
	}, func(ctx context.Context) error { return w.look(ctx, w.checkInBackground) })
	return w
}

// Latest returns the numbers as this replica last saw them, and their age; nil
// before there are any.
func (w *FleetWatch) Latest() (*trigger.FleetNumbers, time.Duration) {
	f := w.latest.Load()
	if f == nil || f.CountedAt.IsZero() {
		return nil, 0
	}
	return &f.Numbers, max(0, w.Clock.Now().Sub(f.CountedAt))
}

// Counted is how often this replica has counted for the fleet.
func (w *FleetWatch) Counted() int64 { return w.counted.Load() }

// Look reads the numbers, and counts them if it is this replica's turn. It may be
// called at any time. Unlike the loop, it waits for the health check.
func (w *FleetWatch) Look(ctx context.Context) error { return w.look(ctx, w.check) }

func (w *FleetWatch) look(ctx context.Context, check func(context.Context) error) error {
	now := w.Clock.Now()
	have, err := w.Store.Fleet().Get(ctx, "", trigger.FleetID)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return fmt.Errorf("fleet statistics: %w", err)
	}
	every := cmp.Or(w.Every, FleetEveryDefault)
	before := now.Add(-every * 3 / 4) // the shortest period, with jitter
	if w.Prefers != nil && !w.Prefers("fleet") {
		before = now.Add(-fleetStepIn * every)
	}
	next := &trigger.Fleet{}
	if have != nil {
		// Numbers of a replica that does not check health would silence the alerts, and those without the members'
		// shares would raise some: count again.
		if w.Health == nil || have.CountedAt.IsZero() || have.Numbers.Members != nil {
			w.latest.Store(have)
			if have.TakenAt.After(before) {
				return nil
			}
		}
		*next = *have
	}
	next.Revision, next.TakenAt, next.TakenBy = next.Revision+1, now, w.Name
	switch err := w.Store.Fleet().Save(ctx, next); {
	case errors.Is(err, tracker.ErrConflict):
		return nil // another replica counts: the next look reads its result
	case err != nil:
		return fmt.Errorf("take the turn to collect fleet statistics: %w", err)
	}
	var checkErr error // it must not withhold the counts (W30, alerts)
	if w.Health != nil {
		checkErr = check(ctx)
	}
	counted := &trigger.Fleet{Revision: next.Revision + 1, TakenAt: now, TakenBy: w.Name, CountedAt: now}
	if counted.Numbers, err = w.count(ctx, now, next); err != nil {
		return err
	}
	w.counted.Add(1)
	if err := w.Store.Fleet().Save(ctx, counted); err != nil && !errors.Is(err, tracker.ErrConflict) { // a conflict: the next turn has begun
		return fmt.Errorf("save fleet statistics: %w", err)
	}
	w.latest.Store(counted)
	return checkErr
}

func (w *FleetWatch) count(ctx context.Context, now time.Time, previous *trigger.Fleet) (trigger.FleetNumbers, error) {
	pauses, err := trigger.ReadPauses(ctx, w.Store.Pauses(), now)
	if err != nil {
		return trigger.FleetNumbers{}, err
	}
	n, err := w.Store.FleetCount(ctx, now, pauses, fleetMax)
	n.Pauses = map[string]int64{trigger.PauseOfFleet: 0, trigger.PauseOfTenant: 0, trigger.PauseOfBot: 0}
	for _, p := range pauses {
		switch {
		case p.TenantID == "":
			n.Pauses[trigger.PauseOfFleet]++
		case p.BotID == "":
			n.Pauses[trigger.PauseOfTenant]++
		default:
			n.Pauses[trigger.PauseOfBot]++
		}
	}
	if err == nil && w.Health != nil {
		err = w.addHealth(ctx, &n, w.latestHealth(previous), now, pauses)
	}
	if err == nil {
		err = w.addOverdue(ctx, &n, now)
	}
	return n, err
}

// addOverdue adds the lag of timers, schedules and run events, and a problem for each tenant whose lag is long. The
// health check would be too late for that, because it rests for minutes on a slow database.
func (w *FleetWatch) addOverdue(ctx context.Context, n *trigger.FleetNumbers, now time.Time) error {
	tenants, err := w.Store.TenantsOverdue(ctx, "", now, fleetMax)
	var problems int64
	for _, t := range tenants {
		lag := now.Sub(t.Since)
		n.OverdueSeconds = max(n.OverdueSeconds, lag.Seconds())
		if lag >= trigger.OverdueAfter {
			problems++
		}
	}
	if n.Problems != nil {
		n.Problems["overdue"] = map[string]int64{"critical": problems}
		n.Members.Problems["overdue"] = map[string]int64{"critical": 0}
	}
	return err
}

// addHealth adds the result of the health check, and moves the rows that wait for a limit out of the ready ones.
func (w *FleetWatch) addHealth(ctx context.Context, n *trigger.FleetNumbers, health *trigger.FleetHealth, now time.Time, pauses []trigger.Pause) error {
	if err := w.addProblems(ctx, n, health); err != nil {
		return err
	}
	n.Check = &health.Check
	n.UnloggedEvents = health.UnloggedEvents
	if health.Partial {
		n.Capped = append(n.Capped, trigger.FleetProblems)
	}
	n.Effects[trigger.FleetLimited] = 0
	if len(health.Limited) == 0 {
		return nil
	}
	rest, err := w.Store.FleetCount(ctx, now, append(pauses, health.Limited...), fleetMax)
	if err != nil {
		return err
	}
	n.Effects[trigger.FleetLimited] = max(0, rest.Effects[trigger.FleetPaused]-n.Effects[trigger.FleetPaused])
	n.Effects[trigger.FleetReady] = rest.Effects[trigger.FleetReady]
	n.OldestReadySeconds = rest.OldestReadySeconds
	if i := slices.Index(n.Capped, trigger.FleetReady); i >= 0 && !slices.Contains(rest.Capped, trigger.FleetReady) {
		n.Capped[i] = trigger.FleetLimited
	}
	return nil
}
