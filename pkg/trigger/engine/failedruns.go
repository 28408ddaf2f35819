package engine

import (
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// recordRun counts the start or the end of a run towards the breaker of its bot, and reports whether
// the bot's last breakerAfter runs have failed. Each failure and each start then opens the breaker,
// so that one launch is tried at a time until a run succeeds.
func (w *EffectWorker) recordRun(lane laneKey, report trigger.Report) (failing bool) {
	run := w.running.Load()
	if run == nil || !run.enter() {
		return false
	}
	defer run.leave()
	if w.slots.countRun(lane, report.State) < breakerAfter {
		return false
	}
	why := "its runs keep failing"
	if report.State == trigger.RunFailed && report.Text != "" {
		why += ": " + report.Text
	}
	if pauses := run.pauses.Load(); report.State != trigger.RunFailed && (pauses == nil || pauses.own(lane) == nil) {
		return true // a person resumed the bot, or another replica saw a run succeed
	}
	now := time.Now()
	if until, _ := w.slots.recordAnswer(lane, busy, true, 0, now); !until.IsZero() {
		botID, _ := trigger.BotOf(lane.lane)
		endPutOff(run.attempts, w.Pauses, lane.tenant, botID) // the bot accepts launches, so awayMax does not apply
		w.putOff(run.attempts, lane, why, until.Sub(now), w.Logger)
	}
	return true
}

// countRun returns how many runs of a lane have failed in a row, after one has reached a state.
func (s *slots) countRun(lane laneKey, state trigger.RunState) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch state {
	case trigger.RunFailed:
		s.failedRuns[lane]++
	case trigger.RunSucceeded:
		if s.failedRuns[lane] >= breakerAfter {
			delete(s.breakers, lane)
		}
		delete(s.failedRuns, lane)
	}
	return s.failedRuns[lane]
}

// isHeld reports whether this replica holds a lane back, because its breaker has just opened.
func (s *slots) isHeld(lane laneKey, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.breakers[lane]
	return b != nil && now.Before(b.heldUntil)
}

// runStart returns how far the run of an accepted launch is. Without reports, acceptance is success.
func (ev *Evaluation) runStart() trigger.Report {
	if ev.Said == nil || ev.Said.State == "" && !ev.Bot.KnowsRuns() {
		return trigger.Report{State: trigger.RunSucceeded}
	}
	if ev.Bot.Reports && ev.Said.State == trigger.RunFailed { // it counts when hearEnd reports it
		return trigger.Report{State: trigger.RunGoing}
	}
	return *ev.Said
}
