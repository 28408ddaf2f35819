package trigger

import (
	"slices"
	"time"
)

// runnerAbsentAfter is how long an unattended runner may be silent before people are told. Its run is lost
// only after the bot's silent_after.
const runnerAbsentAfter = 30 * time.Second

// ShutDownText is the reason of a deferral with Report.ShutDown.
const ShutDownText = "the runner was shut down"

// EndedProcess is an earlier process of a runner that is certainly gone.
type EndedProcess struct {
	ID       string `json:"id" pattern:"^[A-Za-z0-9]{8,27}$" doc:"what the ids of its fetches began with, before a hyphen"`
	ShutDown bool   `json:"shut_down,omitempty" doc:"it was shut down, so its runs are deferred; otherwise they are lost"`
}

// Unattended reports whether the run's runner sends Report.Unattended. r may be nil.
func (r *Run) Unattended() bool { return r != nil && !r.RunnerAt.IsZero() }

func (r *Run) absentAt() time.Time { return r.RunnerAt.Add(runnerAbsentAfter) }

// RunnerAbsent reports whether the unattended runner of a run in progress has stopped reporting.
func (e *Effect) RunnerAbsent(now time.Time) bool {
	if e.State != StateRunning || !e.Run.Unattended() || e.Run.Exited {
		return false
	}
	return !now.Before(e.Run.absentAt())
}

// OrphanStep returns the step for a claimed or running row whose process has ended without a report. A launch that
// had not begun is due again, and an open question stays open (W14, runs).
func (e *Effect) OrphanStep(process EndedProcess, now time.Time) Step {
	at := e.nextUpdate(now)
	if e.State == StateClaimed {
		return Step{From: []State{StateClaimed}, Set: map[string]any{"state": StatePending, "not_before": now, "updated_at": at, "slot": ""}}
	}
	why := ShutDownText
	if !process.ShutDown {
		why = "the runner was killed or crashed, and has restarted"
		if e.Question() == "" && !e.Stopping() {
			return e.loseStep(why, at)
		}
	}
	step := Step{From: []State{StateRunning}, Set: map[string]any{"slot": ""}}
	h := e.Hear(&Report{State: RunDeferred, ShutDown: true, Text: why}, &BotSpec{}, now)
	h.set(step.Set, at)
	return step
}

// withUnusedAnswer returns the row with an answer moved to its latest run, if the report waits for exactly the
// question whose answer an earlier run did not live to receive (W16, no answer is lost).
func (e *Effect) withUnusedAnswer(r *Report) *Effect {
	if r.State != RunNeedsInput || r.Wait == 0 || !e.Run.Unattended() {
		return e
	}
	run := *e.Run
	question := r.Clean().FullText()
	i := slices.IndexFunc(run.Replies, func(reply Reply) bool {
		same := reply.Question == question && reply.Confirms == r.Confirm
		return same && reply.Unused && reply.Generation < e.Generation
	})
	if i < 0 {
		return e
	}
	answer := run.Replies[i]
	answer.N = run.lastReply() + 1
	answer.Generation = e.Generation
	answer.Missed = false
	run.Replies = slices.Concat(run.Replies[:i], run.Replies[i+1:], []Reply{answer})
	row := *e
	row.Run = &run
	return &row
}

// noteUsed clears Reply.Unused of the answers that a generation has acknowledged, and of all when the work is over.
func (r *Run) noteUsed(generation int) {
	over := r.State == RunSucceeded || r.State == RunStopped
	r.Replies = slices.Clone(r.Replies)
	for i, reply := range r.Replies {
		acknowledged := reply.Generation == generation && reply.N <= r.Acknowledged
		if over || acknowledged {
			r.Replies[i].Unused = false
		}
	}
}
