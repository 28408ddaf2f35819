package trigger

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// A deferred launch is a pending row of the next generation, due when the deferral ends. So a replica
// that knows no deferrals resumes it too (W20, deferrals).

const (
	// deferralPause is the first pause of a deferral without a time. It doubles deferralDoublings times.
	deferralPause     = 30 * time.Second
	deferralDoublings = 6
	// deferralMin and deferralMax bound the pause that a bot asks for. A monthly limit fits.
	deferralMin = time.Second
	deferralMax = 31 * 24 * time.Hour
)

// Deferral describes the consecutive deferrals of a launch.
type Deferral struct {
	// Since is the time of the first, and Count their number. Those for a shutdown don't count, and one for a
	// red base resets both.
	Since time.Time `json:"since"`
	Count int       `json:"count"`
	// Until is when the latest ends.
	Until time.Time `json:"until"`
	// FailsAt is set if the bot's retry_for ends before Until.
	FailsAt time.Time `json:"fails_at,omitempty,omitzero"`
	// RedBase is the Report.RedBase of the latest. RedSince is the time of the first that had one.
	RedBase  string    `json:"red_base,omitempty"`
	RedSince time.Time `json:"red_since,omitempty,omitzero"`
}

// DeferUntil returns the end of a deferral that follows some consecutive ones. until is the time that the
// bot has named, if any. If that has passed, the pause doubles from one second, so that no launch spins.
func DeferUntil(until time.Time, earlier int, now time.Time) time.Time {
	const longest = deferralPause << deferralDoublings
	pause := min(max(until.Sub(now), deferralMin), deferralMax)
	switch {
	case until.IsZero():
		pause = deferralPause << min(earlier, deferralDoublings)
	case !until.After(now):
		pause = min(deferralMin<<min(earlier, 2*deferralDoublings), longest)
	}
	return now.Add(pause)
}

// ResumesDeferred reports whether the row's latest generation follows a deferral, and has not started.
func (e *Effect) ResumesDeferred() bool {
	return e.Run != nil && e.Run.Deferral != nil && e.Run.StartedAt.IsZero()
}

// CountedFor reports whether the launch may be sent on a day without counting toward launches_per_day again.
// A feed's launch never counts, nor does a members' launch under runs_per_month.
func (e *Effect) CountedFor(day string) bool {
	return e.Feed || e.Metered == MeteredLimited || e.CountedOn == day || e.ResumesDeferred()
}

// Deferred reports whether the launch waits to resume after a deferral. Run.Text says why, and NotBefore
// until when.
func (e *Effect) Deferred() bool { return e.State == StatePending && e.ResumesDeferred() }

// nextDeferral returns the row's Deferral after one more.
func (e *Effect) nextDeferral(r *Report, bot *BotSpec, at time.Time) Deferral {
	d := *cmp.Or(e.LatestRun().Deferral, &Deferral{})
	if r.RedBase != "" {
		return d.forRedBase(r, at)
	}
	d.RedBase = ""
	if d.Count == 0 {
		d.Since = at
	}
	if r.ShutDown {
		return Deferral{Since: d.Since, Count: d.Count, Until: at, RedSince: d.RedSince}
	}
	d.Until = DeferUntil(r.Until, d.Count, at).Truncate(time.Millisecond)
	d.Count++
	return d.limitedBy(bot)
}

// limitedBy returns the deferral with the FailsAt that follows from the bot's retry_for.
func (d Deferral) limitedBy(bot *BotSpec) Deferral {
	if d.FailsAt = d.Since.Add(bot.RetriesFor()); !d.FailsAt.Before(d.Until) {
		d.FailsAt = time.Time{}
	}
	return d
}

func (d Deferral) expired(now time.Time) bool { return !d.FailsAt.IsZero() && !now.Before(d.FailsAt) }

// set adds the start of the next generation to the fields that a step sets. As after an answer, it
// continues work that was already allowed. It adds no decision to the history, so it approves nothing.
func (d Deferral) set(set map[string]any, generation int, followUp bool) {
	maps.Copy(set, unattempted(generation, followUp))
	set["not_before"] = d.Until
	set["announce_at"] = d.FailsAt
	set["made_good_by"] = ""
	renderAgain(set)
}

// renderAgain makes a step drop the row's plan, which has the first body, without the answers and comments since.
// Its label stays consumed, so the trigger's conditions no longer apply.
func renderAgain(set map[string]any) {
	set["launch_anyway"] = true
	set["plan"] = (*LaunchPlan)(nil)
	set["consume"] = []string(nil)
	set["consume_marked"] = false
}

// deferred returns the run for the generation that follows a clean report of a deferral.
func (r *Run) deferred(report *Report, d Deferral) *Run {
	next := r.anew()
	next.Text = report.Text
	next.Detail = report.FullText()
	next.URL = r.URL
	next.Deferral = &d
	next.RunnerAt = r.RunnerAt
	return next
}

// deferredTooLong turns the report of a deferral into that of a failure.
func (r Report) deferredTooLong(bot *BotSpec) Report {
	why := "it was deferred for longer than retry_for (" + cmp.Or(bot.RetryFor, "24h") + ")"
	r.State = RunFailed
	r.Text = strings.TrimSuffix(why+": "+r.FullText(), ": ")
	return r.Clean()
}

// DeferralExpired reports whether the launch is deferred beyond its bot's retry_for, and that has ended.
func (e *Effect) DeferralExpired(now time.Time) bool {
	return e.Deferred() && e.Run.Deferral.expired(now)
}

// DeferralLimitStep returns the step that fails a launch whose deferral has expired. If the bot's retry_for
// was raised meanwhile, the step only records the new limit.
func (e *Effect) DeferralLimitStep(bot *BotSpec, now time.Time) Step {
	run := e.LatestRun()
	run.Deferral = new(run.Deferral.limitedBy(bot))
	at := e.nextUpdate(now)
	if !run.Deferral.expired(now) {
		return Step{From: []State{StatePending}, Set: map[string]any{"run": &run, "updated_at": at}}
	}
	return e.endDeferral(&run, new(Report{Text: run.FullText()}.deferredTooLong(bot)), at)
}

// endDeferral returns the step that stops or fails a deferred launch. That is the end of the deferred
// generation's run, because the next has not started.
func (e *Effect) endDeferral(run *Run, end *Report, at time.Time) Step {
	h := Heard{To: StateDone, Outcome: OutcomeStopped, told: e.Told, hasThen: e.HasThen}
	if end.State == RunFailed {
		h.To = StateFailed
		h.Outcome = ""
		h.Reason = ReasonRunFailed
	}
	h.Run = run.next(end, "", e.Generation-1, at)
	h.Run.StartedAt = time.Time{}
	step := Step{From: []State{StatePending}, Set: map[string]any{"slot": "", "doubt_until": time.Time{}}}
	h.set(step.Set, at)
	return step
}

// resumesBegun reports whether a generation follows deferrals of a run that had started.
func resumesBegun(steps []RunStep, generation int) bool {
	deferredFrom := generation
	for _, s := range slices.Backward(steps) {
		switch {
		case s.Generation >= generation:
		case s.Generation == deferredFrom:
			return true
		case s.Generation == deferredFrom-1 && s.State == RunDeferred:
			deferredFrom--
		default:
			return false
		}
	}
	return false
}
