// Package rows has the operations on rows that all parts of the engine share: creating them, writing
// them conditionally, marking their lanes, and waking the rows that wait for them. It runs no loop, and
// knows none of the parts.
package rows

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Lane names the queue of one tenant's rows that go to the same target, for example a bot. Lanes keep a
// slow or broken bot from delaying the rows of others (W9, fair shares): the worker limits, pauses and
// measures each lane on its own.
//
// The store has a mark for each lane, with the time at which its next row is due, so that a worker finds
// work without reading rows. The mark is a hint, and the rows are the truth: it is set after its row was
// written, may be too early, and is repaired by the lane sweeper if it is too late.
type Lane struct{ TenantID, Name string }

// LaneOf returns the lane of a row.
func LaneOf(row *trigger.Effect) Lane { return Lane{row.TenantID, row.Lane} }

// LaneMarks are the earliest due times of some lanes.
type LaneMarks map[Lane]time.Time

// Due marks a lane as due at a time, unless its mark is earlier.
func (m LaneMarks) Due(tenantID, lane string, at time.Time) {
	key := Lane{tenantID, lane}
	if have, marked := m[key]; !marked || at.Before(have) {
		m[key] = at
	}
}

// Add marks the lane of a row that a person has decided about, if it is pending now, or if its run
// was discarded, so that its bot has a free slot.
func (m LaneMarks) Add(row *trigger.Effect) LaneMarks {
	n := len(row.History)
	switch {
	case row.State == trigger.StatePending:
		m.Due(row.TenantID, row.Lane, row.NotBefore)
	case n > 0 && row.History[n-1].From == trigger.StateRunning:
		m.Due(row.TenantID, row.Lane, row.UpdatedAt)
	}
	return m
}

// List returns the marks, in no order.
func (m LaneMarks) List() []trigger.LaneMark {
	list := make([]trigger.LaneMark, 0, len(m))
	for lane, due := range m {
		list = append(list, trigger.LaneMark{TenantID: lane.TenantID, Lane: lane.Name, Due: due})
	}
	return list
}

// MarkLanes stores marks after their rows were written. It retries once, because a lane without its mark
// waits for the lane sweeper.
func MarkLanes(ctx context.Context, lanes trigger.Lanes, marks ...trigger.LaneMark) error {
	if len(marks) == 0 {
		return nil
	}
	err := lanes.LaneMarkMany(ctx, marks)
	if err != nil && ctx.Err() == nil {
		err = lanes.LaneMarkMany(ctx, marks)
	}
	return err
}

// Signals wakes the requests of this process that wait for a change in a lane. The zero value is ready.
type Signals struct {
	mu    sync.Mutex
	lanes map[Lane]chan struct{}
}

// Wait returns a channel that the next Send closes.
func (s *Signals) Wait(lane Lane) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lanes == nil {
		s.lanes = make(map[Lane]chan struct{})
	}
	if s.lanes[lane] == nil {
		s.lanes[lane] = make(chan struct{})
	}
	return s.lanes[lane]
}

// Send wakes all who wait for the lane.
func (s *Signals) Send(lane Lane) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if ch := s.lanes[lane]; ch != nil {
		close(ch)
		delete(s.lanes, lane)
	}
}

// leasesRead bounds the read of MayHaveExpired.
const leasesRead = 100

// MayHaveExpired reports whether a lane may have a row whose lease has expired.
func MayHaveExpired(ctx context.Context, outbox trigger.EffectOutbox, lane Lane, now time.Time) (bool, error) {
	claimed, err := outbox.EffectList(ctx, trigger.EffectQuery{
		TenantID: lane.TenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateClaimed}, LanePrefix: lane.Name, Limit: leasesRead,
	}.Select(trigger.ViewClaim))
	expired := func(row trigger.Effect) bool { return row.Lane == lane.Name && !row.NotBefore.After(now) }
	return len(claimed) >= leasesRead || slices.ContainsFunc(claimed, expired), err
}

// freeAttempts is how often BotSlots tries to free a slot, whose row may change concurrently.
const freeAttempts = 3

// BotSlots returns the slots of a bot with max_running. It frees those that rows have kept for long
// enough. One that can't be freed stays taken, and the others are used.
func BotSlots(ctx context.Context, outbox trigger.EffectOutbox, log *zerolog.Logger, bot *trigger.Bot, now time.Time) (trigger.Slots, error) {
	for attempts := 0; ; attempts++ {
		holders, err := outbox.EffectList(ctx, trigger.EffectQuery{TenantID: bot.TenantID, SlotsOf: bot.ID}.Select(trigger.ViewStatus))
		if err != nil {
			return trigger.Slots{}, err
		}
		slots := bot.SlotsOf(holders, now)
		if len(slots.Over) == 0 {
			return slots, nil
		}
		if attempts == freeAttempts {
			log.Warn().Str("tenant", bot.TenantID).Str("bot", bot.ID).Str("effect", slots.Over[0].ID).Msg("worker: a launch's slot could not be freed; will retry")
			return slots, nil
		}
		if _, err := outbox.EffectUpdateMany(ctx, slots.Over, trigger.FreeSlotStep(now)); err != nil {
			return trigger.Slots{}, err
		}
	}
}
