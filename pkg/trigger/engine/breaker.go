package engine

import (
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/botpace"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/admission"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// Each worker has a circuit breaker for each lane (admission.Pool). An open breaker of a bot is also stored
// as an automatic pause, which other replicas obey and people can end.

const (
	// automaticPauseMin is the shortest time for which an open breaker is stored.
	automaticPauseMin = 2 * time.Second

	whyBusy    = "it is busy"
	whyFailing = "it keeps failing"
)

// recordResponse updates the lane's breaker and pace with the result of an attempt (W9, fair shares). Permanent
// errors don't count as failures: they are due to one row.
func (w *EffectWorker) recordResponse(run *workerRun, lane rows.Lane, ev Evaluation, log zerolog.Logger) {
	le, failed := errors.AsType[*trigger.LaunchError](ev.Err)
	launched := ev.Outcome == trigger.OutcomeLaunched
	errorResponse := failed && le.Status != 0 && !le.Busy
	if permits := w.botPace(lane); permits != nil && (launched || errorResponse) {
		if flush := permits.Served(); flush {
			w.storePace(run, lane, permits.Flush)
		}
	}
	switch {
	case launched && w.recordRun(lane, ev.runStart()): // acceptance proves nothing while the runs fail
	case launched, ev.Outcome == trigger.OutcomeWritten, ev.Outcome == trigger.OutcomePartlyWritten, ev.Again > 0:
		w.recordSuccess(run, lane, ev.probe)
	case !failed || le.Permanent:
	case le.Busy:
		w.recordBusy(run, lane, le, ev.permit, log)
	case ev.probe: // if it extended the pause, a backlog of untried rows would stop all retries
	default:
		// Each unclear response of an unsafe bot needs a person, so probes would multiply that work.
		repeatable := ev.Bot != nil && (le.Definite || !ev.Bot.Unsafe())
		w.recordFailure(run, lane, le, errorResponse && repeatable && w.botPace(lane) != nil, log)
	}
}

// recordSuccess begins to close the lane's breaker, for all replicas.
func (w *EffectWorker) recordSuccess(run *workerRun, lane rows.Lane, probe bool) {
	w.pool.RecordSuccess(lane)
	if !probe && !rows.SuccessChanges(run.automaticPause(lane), w.Clock.Now()) {
		return
	}
	w.storePace(run, lane, func(ctx context.Context) (err error) {
		if permits := w.botPace(lane); probe && permits != nil {
			err = permits.ProbeSucceeded(ctx)
		}
		botID, _ := trigger.BotOf(lane.Name)
		if resumed := rows.EndAutomaticPause(ctx, w.Pauses, lane.TenantID, botID, w.Clock.Now()); !resumed && !probe {
			return nil
		}
		defer w.Wake()
		return errors.Join(err, rows.MarkLanes(ctx, w.Lanes, trigger.LaneMark{TenantID: lane.TenantID, Lane: lane.Name, Due: w.Clock.Now()}))
	})
}

// recordBusy lets a bot rest for as long as it asks (W35, good launches keep flowing). If the bot names no time, or is
// still busy after its rest, the breaker opens and lengthens the rest.
func (w *EffectWorker) recordBusy(run *workerRun, lane rows.Lane, le *trigger.LaunchError, permit botpace.Permit, log zerolog.Logger) {
	if !isBotLane(lane) { // after a tracker's rate limit, the pacer holds the connection
		return
	}
	permits := w.botPace(lane)
	rest := min(le.RetryAfter, retryAfterMax)
	if rest <= 0 || permit.AfterRest || permits == nil {
		rest = max(rest, w.openBreaker(lane, admission.Failure{Busy: true, RetryAfter: rest, HoldMax: rows.PausesMaxAge}, whyBusy, log))
	}
	if rest <= 0 { // the request began before the breaker opened
		return
	}
	now := w.Clock.Now()
	if permits != nil {
		// The pause covers the remainder, so that a person can end it.
		r := botpace.Rejection{Permit: permit, RestUntil: now.Add(min(rest, rows.PausesMaxAge)), PausedUntil: now.Add(rest)}
		permits.Rest(r)
		w.storePace(run, lane, func(ctx context.Context) error { return permits.Reject(ctx, r) })
	}
	pause := botPause{why: whyBusy + ": " + le.Message, until: now.Add(rest), cause: botpace.Busy}
	w.background(func() { w.pauseBot(run.attempts, lane, pause, log) })
}

// recordFailure counts a failure. If that opens a bot's breaker, it pauses the bot for all replicas.
func (w *EffectWorker) recordFailure(run *workerRun, lane rows.Lane, le *trigger.LaunchError, probes bool, log zerolog.Logger) {
	isBot := isBotLane(lane)
	probes = probes && le.RetryAfter == 0 // otherwise the bot has asked for no requests
	failure := admission.Failure{RetryAfter: le.RetryAfter, Probes: probes}
	reached := le.Status != 0 && isBot
	if reached {
		failure.HoldMax = rows.PausesMaxAge
	}
	openFor := w.openBreaker(lane, failure, whyFailing, log)
	wait := max(openFor, min(le.RetryAfter, retryAfterMax))
	if openFor == 0 || !isBot || wait < automaticPauseMin {
		return
	}
	pause := botPause{why: whyFailing + ": " + le.Message, until: w.Clock.Now()}
	if reached { // otherwise other replicas may reach the bot: only record since when it accepts nothing
		pause.until = pause.until.Add(wait)
	}
	if probes {
		pause.cause = botpace.Errors
	}
	w.background(func() { w.pauseBot(run.attempts, lane, pause, log) })
}

// openBreaker records a failure, and returns for how long that has opened the lane's breaker, if at all.
func (w *EffectWorker) openBreaker(lane rows.Lane, failure admission.Failure, why string, log zerolog.Logger) time.Duration {
	openFor, again := w.pool.RecordFailure(lane, failure)
	if isBotLane(lane) && openFor > 0 && !again {
		log.Warn().Str("lane", lane.Name).Str("why", why).Msg("worker: a bot's circuit breaker is open; its launches are attempted one at a time")
	}
	return openFor
}

// runStart returns how far the run of an accepted launch is. Without reports, acceptance is success.
func (ev *Evaluation) runStart() trigger.Report {
	if ev.Said == nil || ev.Said.State == "" && !ev.Bot.KnowsRuns() {
		return trigger.Report{State: trigger.RunSucceeded}
	}
	if ev.Bot.Reports && ev.Said.State == trigger.RunFailed { // it counts when reportRunEnd reports it
		return trigger.Report{State: trigger.RunGoing}
	}
	return *ev.Said
}

// recordRun counts the start or the end of a run towards the breaker of its bot, and reports whether
// the bot's runs keep failing. Each failure and each start then opens the breaker, so that one launch is
// tried at a time until a run succeeds.
func (w *EffectWorker) recordRun(lane rows.Lane, report trigger.Report) (failing bool) {
	run := w.running.Load()
	if run == nil || !run.enter() {
		return false
	}
	defer run.leave()
	if !w.pool.RecordRun(lane, report.State) {
		return false
	}
	why := "its runs keep failing"
	if report.State == trigger.RunFailed && report.Text != "" {
		why += ": " + report.Text
	}
	if report.State != trigger.RunFailed && run.automaticPause(lane) == nil {
		return true // a person resumed the bot, or another replica saw a run succeed
	}
	if openFor, _ := w.pool.RecordFailure(lane, admission.Failure{Busy: true, HoldMax: rows.PausesMaxAge}); openFor > 0 {
		botID, _ := trigger.BotOf(lane.Name)
		rows.EndAutomaticPause(run.attempts, w.Pauses, lane.TenantID, botID, w.Clock.Now()) // the bot accepts launches, so unavailableMax does not apply
		w.pauseBot(run.attempts, lane, botPause{why: why, until: w.Clock.Now().Add(openFor)}, w.Logger)
	}
	return true
}
