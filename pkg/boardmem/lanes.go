package boardmem

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// LaneMarkMany implements trigger.Lanes.
func (s *store) LaneMarkMany(_ context.Context, marks []trigger.LaneMark) error {
	defer s.lockLazily()()
	for _, mark := range marks {
		s.mark(mark)
	}
	return nil
}

func (s *store) mark(mark trigger.LaneMark) {
	k := key{mark.TenantID, mark.Lane}
	s.marks++
	next := trigger.Lane{TenantID: mark.TenantID, Lane: mark.Lane, DueAt: mark.Due, Version: s.marks}
	if have := s.lanes.get(k); have != nil && have.DueAt.Before(mark.Due) {
		next.DueAt = have.DueAt
	}
	s.lanes.put(k, next)
}

// LanesDue implements trigger.Lanes.
func (s *store) LanesDue(_ context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	defer s.lock()()
	return copies(s.dueLanes.list(upTo(now), limit)), nil
}

// LaneReschedule implements trigger.Lanes.
func (s *store) LaneReschedule(_ context.Context, lane trigger.Lane, due time.Time) (bool, error) {
	defer s.lockLazily()()
	k := key{lane.TenantID, lane.Lane}
	have := s.lanes.get(k)
	if have == nil || have.Version != lane.Version {
		return false, nil
	}
	if due.IsZero() {
		s.lanes.delete(k)
		return true, nil
	}
	lane.DueAt = due
	s.lanes.put(k, lane)
	return true, nil
}

// LanesLate implements trigger.Lanes.
func (s *store) LanesLate(context.Context) ([]trigger.LaneMark, error) {
	defer s.lock()()
	var out []trigger.LaneMark
	for row := range s.effects.live.firsts(func(row *trigger.Effect) span { return prefixed(row.TenantID, row.Lane) }) {
		due, ok := s.nextDue(row.TenantID, row.Lane)
		if lane := s.lanes.get(key{row.TenantID, row.Lane}); ok && (lane == nil || lane.DueAt.After(due)) {
			out = append(out, trigger.LaneMark{TenantID: row.TenantID, Lane: row.Lane, Due: due})
		}
	}
	return out, nil
}
