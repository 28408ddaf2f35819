package trigger

import (
	"maps"
	"slices"
	"time"
)

// RunRetried is the state of a step at which a run failed, and retry_runs started the next one. It
// makes no event, and no action of `then`.
const RunRetried RunState = "retried"

const (
	// RetryRunsMax is the maximum of BotSpec.RetryRuns.
	RetryRunsMax = 10
	// retryRunAfter is the wait before the first retry of a run. It doubles, up to retryRunAfterMax.
	retryRunAfter    = 2 * time.Second
	retryRunAfterMax = 5 * time.Minute
)

// worked returns how long the run has gone on until a time, without its waits for an answer.
func (r *Run) worked(at time.Time) time.Duration {
	worked := time.Duration(r.WorkedMS) * time.Millisecond
	if r.State == RunGoing || r.State == RunLost {
		worked += max(0, at.Sub(r.HeardAt))
	}
	return worked
}

// Overran reports whether the row's run has exceeded its bot's max_duration.
func (e *Effect) Overran(bot *BotSpec, at time.Time) bool {
	run := e.LatestRun()
	return bot.MaxDuration != "" && (run.State == RunGoing || run.State == RunLost) && run.worked(at) >= Duration(bot.MaxDuration, 0)
}

// PastDeadline reports whether the row's run goes on after the deadline of its latest report.
func (e *Effect) PastDeadline(now time.Time) bool {
	deadline := e.LatestRun().Deadline
	return e.State == StateRunning && !deadline.IsZero() && !now.Before(deadline)
}

// BeforeDeadline returns the time, or the run's deadline if that is earlier. After a request to stop, the
// absence of its runner is a deadline too.
func (r *Run) BeforeDeadline(at time.Time) time.Time {
	if r.Unattended() && !r.StopAt.IsZero() && r.absentAt().Before(at) {
		at = r.absentAt()
	}
	if r != nil && !r.Deadline.IsZero() && r.Deadline.Before(at) {
		return r.Deadline
	}
	return at
}

// limit sets the run's deadline after a report. was is the run before it.
func (r *Run) limit(was Run, bot *BotSpec, at time.Time) {
	r.Deadline = time.Time{}
	if bot.MaxDuration == "" {
		return
	}
	worked := was.worked(at)
	r.WorkedMS = worked.Milliseconds()
	if r.State == RunGoing {
		r.Deadline = at.Add(Duration(bot.MaxDuration, 0) - worked)
	}
}

// RetryStep turns a step that fails the row's run into one that starts a new run. ok is false if
// the step is no such failure, or the failure is final. Both happen in one write, so a retry is
// neither lost nor made twice.
func (e *Effect) RetryStep(fails Step, bot *BotSpec) (step Step, ok bool) {
	failed := fails.Apply(*e)
	mayStillRun := failed.Reason == ReasonRunLost && bot.Unsafe()
	if !failed.RunFailed() || e.RunFailed() || e.Retries >= bot.RetryRuns || e.Stopping() || mayStillRun {
		return fails, false
	}
	endless := failed.Reason == ReasonRunFailed && e.Overran(bot, failed.UpdatedAt) && !e.RunnerAbsent(failed.UpdatedAt)
	if endless && e.Run.Unattended() {
		return fails, false
	}
	run := failed.Run.anew()
	run.AutoRetry = true
	run.Steps = slices.Clone(run.Steps)
	run.Steps[len(run.Steps)-1].State = RunRetried
	step = Step{From: fails.From, Set: maps.Clone(fails.Set)}
	maps.Copy(step.Set, unattempted(e.Generation+1, e.MayFollowUp()))
	maps.Copy(step.Set, map[string]any{
		"state": StatePending, "reason": Reason(""), "not_before": failed.UpdatedAt.Add(min(retryRunAfter<<e.Retries, retryRunAfterMax)),
		"retries": e.Retries + 1, "run": run,
	})
	if e.ConsumeMarked && e.Run.Unattended() && len(run.Replies) > 0 {
		renderAgain(step.Set)
	}
	return step, true
}

// unattempted returns the fields of a row whose new generation has had no attempt.
func unattempted(generation int, followUp bool) map[string]any {
	return map[string]any{
		"generation": generation, "run_id": "", "rendered": "", "counted_on": "", "follow_up": followUp,
		"attempts": 0, "lost": 0, "failing_since": time.Time{}, "maybe_sent": false, "left": (*Departure)(nil),
		"slot": "", "doubt_until": time.Time{},
	}
}
