package boardmem

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// FleetCount implements trigger.Store.
func (s *store) FleetCount(_ context.Context, now time.Time, pauses []trigger.Pause, most int) (trigger.FleetNumbers, error) {
	defer s.lock()()
	out := s.effectTotals(now, pauses, most)
	for _, h := range s.dirtyHeads.list(everything, most) {
		lag := h.Seq - h.Cursor
		out.TenantsBehind++
		out.Lag += lag
		out.LagWorst = max(out.LagWorst, lag)
	}
	out.Cap(trigger.FleetTenantsBehind, out.TenantsBehind, most)
	out.PausedSubscriptions = map[string]int64{trigger.PausedByGuard: 0, trigger.PausedByPerson: 0}
	paused := s.pausedSubscriptions.list(everything, most)
	for _, sub := range paused {
		by := trigger.PausedByPerson
		if sub.PausedBy == trigger.StormGuard {
			by = trigger.PausedByGuard
		}
		out.PausedSubscriptions[by]++
	}
	out.Cap(trigger.FleetPausedSubscriptions, int64(len(paused)), most)
	return out, nil
}

// effectTotals counts the rows for FleetCount, each number up to most.
func (s *store) effectTotals(now time.Time, pauses []trigger.Pause, most int) (out trigger.FleetNumbers) {
	counts := map[string]int{
		trigger.FleetRunning:   s.effects.byState.count(inState(trigger.StateRunning)),
		trigger.FleetFailed:    s.effects.byState.count(prefixed(unresolved...)),
		trigger.FleetReconcile: s.effects.byState.count(inState(trigger.StateReconcile)),
		trigger.FleetHeld:      s.effects.byState.count(inState(trigger.StateHeld)),
		trigger.FleetOrdered:   s.effects.byState.count(prefixed(string(trigger.StateWaiting), "r", string(trigger.ReasonOrder))),
	}
	paused := trigger.CoveredBy(pauses)
	for first := range s.effects.live.firsts(queueSpan) {
		due := s.effects.live.count(upTo(now, queueOf(first)...))
		dueState, laterState := trigger.FleetReady, trigger.FleetRetrying
		switch {
		case first.State == trigger.StateClaimed:
			dueState, laterState = trigger.FleetExpired, trigger.FleetInFlight
		case paused(first.TenantID, first.Lane), bulkwork.IsLane(first.Lane):
			dueState = trigger.FleetPaused
		default:
			out.OldestReadySeconds = max(out.OldestReadySeconds, now.Sub(first.NotBefore).Seconds())
		}
		counts[dueState] += due
		counts[laterState] += s.effects.live.count(queueSpan(first)) - due
	}
	out.Effects = make(map[string]int64)
	for _, state := range trigger.FleetStates() {
		out.Cap(state, int64(counts[state]), most)
		out.Effects[state] = int64(min(counts[state], most))
	}
	return out
}
