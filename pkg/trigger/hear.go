package trigger

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// ErrStop is the answer to a report if the bot should stop: nobody waits for its work any more.
var ErrStop = fmt.Errorf("the run is no longer wanted: %w", tracker.ErrConflict)

// ErrNews says that a run changes faster than events can report it.
var ErrNews = errors.New("too many changes of the run are not in the log yet")

// Heard is the change that a report makes: the new state of the row, and its details.
type Heard struct {
	To      State
	Outcome Outcome
	Reason  Reason
	RunID   string
	Run     *Run
	// SilentAt is when a run that goes on is lost, if nothing more is heard. AskAt is when to ask
	// for it, or the same.
	SilentAt, AskAt time.Time

	generation int  // the row's Generation
	told       int  // the row's Told
	hasThen    bool // the row's HasThen
	followUp   bool // the row's MayFollowUp
}

// followMin and followMax limit how long the engine waits before it asks for a run again.
const (
	followMin = 15 * time.Second
	followMax = 2 * time.Minute
)

// AskAt returns when to ask again for a run of a bot that does not report: after a tenth of its
// age, since its service may allow only so many requests an hour. If there is no answer for a long
// time, it is asked for less and less often.
func (r *Run) AskAt(now time.Time) time.Time {
	if r.hasPendingInput() {
		return now.Add(time.Second)
	}
	most := max(followMax, now.Sub(r.HeardAt)/10)
	return now.Add(retry.Growing(now.Sub(r.StartedAt), followMin, most))
}

// hasPendingInput reports whether an answer or a stop request waits for a bot that receives them
// only when it is polled. That is the practice bot.
func (r *Run) hasPendingInput() bool {
	if !r.Followed || r.AnswerAtURL {
		return false
	}
	return r.State == RunNeedsInput && !r.StopAt.IsZero() || r.State == RunGoing && slices.ContainsFunc(r.Replies, Reply.answers)
}

// told returns the state that a report of the row's bot tells. Without one, a run goes on as before,
// if its end will be known.
func (e *Effect) told(r *Report, bot *BotSpec) RunState {
	is := e.LatestRun().State
	switch {
	case is == "" && bot.Kind == BotPull && e.Stopping() && !r.State.ended(): // it will not begin
		return RunStopped
	case r.State == RunDeferred && e.Stopping():
		return RunStopped
	case e.leavesQuestionOpen(r):
		return RunNeedsInput
	case r.State != "":
		return r.State
	case is.goes(), is == "" && !bot.KnowsRuns():
		return is
	}
	return RunGoing
}

// leavesQuestionOpen reports whether the row's question outlasts a report that would otherwise end it. After
// a deferral, the launch then resumes with the answer (W16, no answer is lost).
func (e *Effect) leavesQuestionOpen(r *Report) bool {
	return e.keepsQuestion(r) || r.State == RunDeferred && e.Question() != ""
}

// gaveUp reports whether a bot that says "stopped" did so because it could not report for too long.
// Nobody asked for that end, so it is a failure.
func (e *Effect) gaveUp(bot *BotSpec, at time.Time) bool {
	run := e.LatestRun()
	if e.Stopping() || bot.Followed() {
		return false
	}
	reportsRegularly := run.State == RunGoing || run.State == RunNeedsInput && bot.Kind == BotPull
	return run.State == RunLost || reportsRegularly && at.Sub(run.HeardAt) > bot.SilentFor()
}

// Hear returns the change that a report of the row's bot makes.
func (e *Effect) Hear(report *Report, bot *BotSpec, at time.Time) Heard {
	r := report.Clean()
	r.State = e.told(report, bot)
	staysOpen := e.leavesQuestionOpen(report)
	exits := staysOpen && report.State != RunGoing
	if staysOpen {
		r.State = "" // its text is no question
	}
	if exits && report.State == RunSucceeded {
		r.Text = "" // it repeats the last line
	}
	if r.State == RunStopped && e.gaveUp(bot, at) {
		r.State = RunFailed
		r.Text = fmt.Sprintf("the bot ended the run after it could not reach triggerd for %.0f min", at.Sub(e.Run.HeardAt).Minutes())
	}
	if e.Overran(bot, at) && r.State != RunSucceeded && (r.State != RunStopped || !e.Stopping()) {
		r.State = RunFailed
		r.Text = "it exceeded max_duration (" + bot.MaxDuration + ") and was stopped"
	}
	var deferral Deferral
	if r.State == RunDeferred {
		if deferral = e.nextDeferral(&r, bot, at); deferral.expired(at) {
			r = r.deferredTooLong(bot)
		}
	}
	h := Heard{RunID: cmp.Or(r.RunID, e.RunID), generation: e.Generation, told: e.Told, hasThen: e.HasThen, followUp: e.MayFollowUp()}
	h.Run = e.Run.next(&r, h.RunID, e.Generation, at)
	h.Run.Followed = bot.Followed()
	h.Run.limit(e.LatestRun(), bot, at)
	h.Run.AnswerAtURL = h.Run.State == RunNeedsInput && !bot.ReadsReplies()
	if staysOpen {
		h.Run.Text = e.Run.Text
		h.Run.Detail = e.Run.Detail
		h.Run.Exited = exits
	}
	h.Run.noteMissed(&r, e.Generation)
	if r.After != nil {
		h.Run.Acknowledged = max(h.Run.Acknowledged, min(*r.After, h.Run.lastReply()))
	}
	h.Run.noteUsed(e.Generation)
	switch state := h.Run.State; state {
	case RunGoing:
		h.To, h.SilentAt = StateRunning, at.Add(bot.SilentFor())
	case RunNeedsInput:
		h.To, h.SilentAt = StateRunning, at.Add(inputPatience)
		if exits {
			h.SilentAt = at.Add(exitedPatience)
		}
	case RunDeferred:
		h.To = StatePending
		h.RunID = ""
		h.Run = h.Run.deferred(&r, deferral)
		return h
	case RunFailed:
		h.To, h.Reason = StateFailed, ReasonRunFailed
	case RunLost:
		h.To, h.Reason = StateFailed, ReasonRunLost
	case RunSucceeded:
		h.To, h.Outcome = StateDone, OutcomeSucceeded
	case RunStopped:
		h.To, h.Outcome = StateDone, OutcomeStopped
	default:
		h.To, h.Outcome = StateDone, OutcomeLaunched
	}
	if h.AskAt = h.SilentAt; h.Run.Followed {
		h.AskAt = h.Run.AskAt(at)
		if r.AskAgain > 0 {
			h.AskAt = at.Add(r.AskAgain)
		}
	}
	h.AskAt = h.Run.BeforeDeadline(h.AskAt)
	if e.Stopping() && h.Run.StopAt.IsZero() { // see OwesStop
		h.AskAt = at
	}
	return h
}

// set adds the change to the fields that a step sets.
func (h *Heard) set(set map[string]any, at time.Time) {
	set["state"], set["outcome"], set["reason"], set["run"], set["run_id"] = h.To, h.Outcome, h.Reason, h.Run, h.RunID
	set["updated_at"], set["delivery_started_at"], set["announce_at"] = at, time.Time{}, time.Time{}
	set["done_at"] = time.Time{}
	if h.To == StateDone {
		set["done_at"] = at
	}
	if h.To == StateRunning {
		set["not_before"], set["announce_at"] = h.SilentAt, h.AskAt
	}
	if h.To == StatePending {
		h.Run.Deferral.set(set, h.generation+1, h.followUp)
	}
	if row := (Effect{Run: h.Run, Told: h.told, HasThen: h.hasThen}); len(row.News()) > 0 || h.hasThen && h.Outcome == OutcomeLaunched {
		set["announce_at"] = at
	}
}

// ReportStep returns the step for a bot's report of a generation of the row. It counts in every
// state of the row: it proves that the bot accepted the launch, even if the answer to that is
// still under way. The error is ErrStop if nobody waits for the run any more, and ErrNews if the
// bot should repeat the report.
//
// needsSlot says that the row needs a slot of its bot for this (W13, limits), which the caller
// adds to the step.
func (e *Effect) ReportStep(r *Report, generation int, bot *BotSpec, at time.Time) (step Step, needsSlot bool, err error) {
	state := e.LatestRun().State
	launched := e.Outcome == OutcomeLaunched || state != ""
	e = e.withUnusedAnswer(r)
	if e.asksAgain(r) {
		r = &Report{After: r.After, Claim: r.Claim, Unattended: r.Unattended}
	}
	told := e.told(r, bot)
	changes := state != told || r.State == RunNeedsInput && e.Run.asksAnother(new(r.Clean()))
	switch {
	case generation != e.Generation, bot.Kind == BotPull && r.Claim != e.ClaimID, e.State == StateDiscarded, e.State == StateDone && !launched, state.ended(), e.LatestRun().Exited:
		return Step{}, false, ErrStop
	case e.declines(r, bot):
		return e.declineStep(at), false, nil
	case changes && len(e.News()) >= RunStepsKept/2, state.goes() && told.goes() && changes && len(e.Run.Steps) >= stepsAtOnce && at.Sub(e.Run.latest()) < stepsApart:
		return Step{}, false, ErrNews
	}
	if answer := e.missedAnswer(r); answer != nil {
		row := *e
		row.Run = e.Hear(&Report{URL: r.URL, Usage: r.Usage, Work: r.Work}, bot, at).Run
		step, err = row.resumeStep(answer, e.nextUpdate(at))
		return step, false, err
	}
	h := e.Hear(r, bot, at)
	step = Step{From: []State{e.State}, Set: map[string]any{}}
	h.set(step.Set, e.nextUpdate(at))
	if (h.To != StateRunning || h.Run.Exited) && e.Slot != "" {
		step.Set["slot"] = ""
	}
	return step, h.To == StateRunning && e.Slot == "" && e.State != StateRunning, nil
}

// LoseStep returns the step for a run of which nothing was heard until its time was over.
func (e *Effect) LoseStep(at time.Time) Step {
	return e.loseStep(fmt.Sprintf("no report for %.0f min", at.Sub(e.LatestRun().HeardAt).Minutes()), at)
}

func (e *Effect) loseStep(why string, at time.Time) Step {
	h := e.Hear(&Report{State: RunLost, Text: why}, &BotSpec{}, at)
	h.Run.HeardAt, h.Run.Followed = e.LatestRun().HeardAt, e.LatestRun().Followed
	step := Step{From: []State{StateRunning}, Set: map[string]any{}}
	h.set(step.Set, at)
	if e.Slot != "" {
		step.Set["slot"] = ""
	}
	return step
}

// nextUpdate returns the time for a step's updated_at. It is later than the row's, so that a
// concurrent write notices the step. It may be ahead of the clock, so it is not for the run's own
// times, which are compared with those of comments.
func (e *Effect) nextUpdate(at time.Time) time.Time {
	if at.After(e.UpdatedAt) {
		return at
	}
	return e.UpdatedAt.Add(time.Millisecond)
}

// StopStep returns the step that notes that a person wants the run to stop. A run whose process has
// exited or is absent ends at once, and so does a deferred launch.
func (e *Effect) StopStep(by string, at time.Time) Step {
	run := e.LatestRun()
	run.StopBy, run.StopAt = by, at
	at = e.nextUpdate(at)
	if e.Deferred() {
		return e.endDeferral(&run, &Report{State: RunStopped}, at)
	}
	step := Step{From: []State{StateRunning}, Set: map[string]any{"run": &run, "updated_at": at}}
	if run.hasPendingInput() {
		step.Set["announce_at"] = at
	}
	if run.Unattended() {
		step.Set["announce_at"] = run.BeforeDeadline(e.AnnounceAt)
	}
	if run.Exited || e.RunnerAbsent(at) {
		row := *e
		row.Run = &run
		h := row.Hear(&Report{State: RunStopped}, &BotSpec{}, at)
		h.set(step.Set, at)
	}
	return step
}
