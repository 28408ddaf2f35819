package waiting

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/fair"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/engine/meter"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

const (
	// ScheduleEvery is the interval of the scheduler's rounds.
	ScheduleEvery = 2 * time.Second
	// scheduleStepIn is how long a schedule waits for the preferred replica.
	scheduleStepIn = 10 * time.Second
	// schedulesMax is the most schedules in one round. Those of many tenants are due at the
	// same minute.
	schedulesMax = 10_000
	// schedulesPerTenant is how many schedules of one tenant are served at once.
	schedulesPerTenant = 16
	// earlierLaunches is how many of a subscription's newest rows may still be in progress.
	earlierLaunches = 20
)

// Scheduler appends an event for each time that the schedule of a subscription names. It first
// appends the event, whose id is derived from the subscription and the time, and then moves the
// schedule from where it was read. So any number of schedulers may run, and each may die at any
// point (T10, schedules). One is preferred.
type Scheduler struct {
	*loop.Loop

	Store interface {
		trigger.Schedules
		trigger.Clock
		Subscriptions() trigger.Table[trigger.Subscription]
		HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error)
		EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error)
	}
	Relay  *board.Relay
	Logger zerolog.Logger
	// Prefers, if set, reports whether this replica is the preferred one.
	Prefers func(key string) bool

	waits  *Waits
	warned cache.Seen
	pool   fair.Pool
}

// NewScheduler returns the scheduler of a replica.
func NewScheduler(m *maintenance.Membership, waits *Waits) *Scheduler {
	s := &Scheduler{Store: waits.Store, Relay: waits.Relay, Logger: m.Logger, Prefers: m.Prefers, waits: waits}
	s.pool.PerTenant = schedulesPerTenant
	s.Loop = loop.New(loop.Config{
		Logger: m.Logger, Interval: ScheduleEvery, Failed: "scheduler: a round failed; will retry",
		Last: func(context.Context) { s.pool.Drain() },
	}, s.round)
	return s
}

// round begins to serve all schedules that are due. One that is slow or fails does not hold up the others.
func (s *Scheduler) round(ctx context.Context) error {
	now := s.Store.Now()
	due := now
	if s.Prefers != nil && !s.Prefers("schedules") {
		due = due.Add(-scheduleStepIn)
	}
	round := s.pool.Begin(ctx)
	keys, err := s.Store.SchedulesDue(ctx, due, schedulesMax)
	if err != nil {
		return err
	}
	for _, key := range keys {
		round.Go(key.TenantID, key.TenantID+"/"+key.SubscriptionID, func() error {
			err := task.Run(nil, func() error { return s.serve(ctx, key, now) })
			if err != nil && ctx.Err() == nil && s.warned.First(key.SubscriptionID+err.Error()) {
				s.Logger.Warn().Err(err).Str("tenant", key.TenantID).Str("subscription", key.SubscriptionID).Msg("scheduler: a schedule could not be processed; will retry")
			}
			return nil
		})
	}
	return round.Detach()
}

// serve launches for a schedule if it is due, and moves it.
func (s *Scheduler) serve(ctx context.Context, key trigger.SubscriptionKey, now time.Time) error {
	read := loop.WallTime()
	sub, err := s.Store.Subscriptions().Get(ctx, key.TenantID, key.SubscriptionID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := trigger.CheckFeatures("trigger "+sub.ID, sub.Requires); err != nil {
		return err // newer replicas serve it
	}
	if sub.Schedule.Sweep.Active() {
		return s.waits.sweep(ctx, sub)
	}
	if sub.Schedule.Refresh {
		return s.waits.refresh(ctx, sub)
	}
	step, err := sub.ScheduleStep(now)
	if err != nil {
		return err
	}
	to := step.To
	switch {
	case step.At.IsZero():
	case sub.ScheduledOnce():
		if to, err = s.fire(ctx, sub, &step, read); err != nil {
			return err
		}
	default:
		// The rows of the previous sweep say which cards are busy.
		if behind, err := s.tailBehind(ctx, sub); behind || err != nil {
			return err
		}
		to.Sweep = sub.ScheduledSweep(step.At)
		to.DueAt = now
	}
	moved, err := moveSchedule(ctx, s.Store, sub, to)
	beginsToSkip := to.Skipped.From != sub.Schedule.Skipped.From // the times that follow are not logged again
	if moved && beginsToSkip && to.Skipped.Why != trigger.SkipRunLimit {
		s.Logger.Warn().Str("tenant", sub.TenantID).Str("subscription", sub.ID).Time("from", to.Skipped.From).Time("to", to.Skipped.To).
			Str("why", string(to.Skipped.Why)).Msg("scheduler: scheduled times were skipped")
	}
	if moved && to.Sweep.Active() {
		sub.Schedule = to
		return s.waits.sweep(ctx, sub)
	}
	return err
}

// fire appends the one event of a scheduled time, unless an earlier launch is in progress, a digest has no cards, or
// the members have no runs left. It returns how far the schedule is then.
func (s *Scheduler) fire(ctx context.Context, sub *trigger.Subscription, step *trigger.ScheduleStep, read time.Time) (trigger.ScheduleStatus, error) {
	to := step.To
	event := trigger.ScheduleEvent(sub, step.At)
	busy, err := s.busy(ctx, sub, event.EID)
	switch {
	case err != nil:
		return to, fmt.Errorf("look for earlier launches: %w", err)
	case busy:
		return step.Busy, nil
	case sub.Type() == ruletype.Digest:
		var total int
		if event, total, err = DigestEvent(ctx, s.waits.Store, s.waits.Matchers.Of(sub), new(sub.ScheduledSweep(step.At))); err != nil || total == 0 {
			return to, err
		}
	}
	if stopped, err := s.waits.Meter.Stops(ctx, sub); stopped || err != nil { // the tail would drop the event's row
		to.Skipped = meter.Skipping(sub, to.Skipped, step.At)
		return to, err
	}
	to.LastSeq, _, err = s.Relay.AppendNew(ctx, event, read)
	return to, err
}

// tailBehind reports whether the tail has yet to write the rows of the schedule's latest events.
func (s *Scheduler) tailBehind(ctx context.Context, sub *trigger.Subscription) (bool, error) {
	if sub.Schedule.LastSeq == 0 {
		return false, nil
	}
	head, err := s.Store.HeadGet(ctx, sub.TenantID)
	if errors.Is(err, tracker.ErrNotFound) {
		return false, nil
	}
	return err == nil && head.Cursor < sub.Schedule.LastSeq, err
}

// busy reports whether an earlier launch of the subscription is still in progress. The event with
// the eid may be in the log already: its own launch does not count.
func (s *Scheduler) busy(ctx context.Context, sub *trigger.Subscription, eid string) (bool, error) {
	if behind, err := s.tailBehind(ctx, sub); behind || err != nil {
		return behind, err
	}
	latest, err := s.Store.EffectList(ctx, trigger.EffectQuery{
		TenantID: sub.TenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: sub.ID}, Newest: true, Limit: earlierLaunches,
	}.Select(trigger.ViewSummary))
	return slices.ContainsFunc(latest, func(row trigger.Effect) bool {
		return row.InProgress() && row.Event.EID != eid
	}), err
}

// scheduleStore is the part of a store that moveSchedule uses.
type scheduleStore interface {
	trigger.Schedules
	Subscriptions() trigger.Table[trigger.Subscription]
}

// moveSchedule is ScheduleMove, but returns an error if it has skipped a subscription that has not changed.
func moveSchedule(ctx context.Context, store scheduleStore, sub *trigger.Subscription, to trigger.ScheduleStatus) (bool, error) {
	moved, err := store.ScheduleMove(ctx, sub, to)
	if moved || err != nil {
		return moved, err
	}
	is, err := store.Subscriptions().Get(ctx, sub.TenantID, sub.ID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return false, nil
	case err == nil && is.Revision == sub.Revision && is.Schedule.NextAt.Equal(sub.Schedule.NextAt):
		return false, rows.NotWritten("the schedule of " + sub.ID)
	}
	return false, err
}
