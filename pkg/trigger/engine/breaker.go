package engine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/loop"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/admission"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/runs"
)

// Each worker has a circuit breaker for each lane (admission.Pool). An open breaker of a bot is also stored
// as an automatic pause, which other replicas obey and people can end.

const (
	// automaticPauseMin is the shortest time for which an open breaker is stored.
	automaticPauseMin = 2 * time.Second
	// unavailableMax is how long a bot may accept nothing until it is paused for good.
	unavailableMax = 5 * 24 * time.Hour
)

// recordResponse updates the lane's breaker with the result of an attempt (W9, fair shares). Permanent
// errors don't count: they are due to one row.
func (w *EffectWorker) recordResponse(run *workerRun, lane rows.Lane, ev Evaluation, log zerolog.Logger) {
	var le *trigger.LaunchError
	botID, isBot := trigger.BotOf(lane.Name) // only bots are paused for all replicas
	switch errors.As(ev.Err, &le); {
	case ev.Outcome == trigger.OutcomeLaunched && w.recordRun(lane, ev.runStart()): // acceptance proves nothing while the runs fail
	case ev.Outcome == trigger.OutcomeLaunched, ev.Outcome == trigger.OutcomeWritten, ev.Outcome == trigger.OutcomePartlyWritten, ev.Again > 0:
		w.pool.RecordSuccess(lane)
		if pauses := run.pauses.Load(); pauses != nil && pauses.Automatic(lane) != nil {
			w.inflight.Go(func() { rows.EndAutomaticPause(run.attempts, w.Pauses, lane.TenantID, botID) })
		}
	case le == nil || le.Permanent, le.Busy && !isBot: // after a tracker's rate limit, the pacer holds the connection
	default:
		failure := admission.Failure{Busy: le.Busy, RetryAfter: le.RetryAfter}
		reached := le.Status != 0 && isBot
		if reached {
			failure.HoldMax = rows.PausesMaxAge
		}
		openFor, again := w.pool.RecordFailure(lane, failure)
		if openFor == 0 || !isBot {
			return
		}
		why := "it keeps failing"
		if le.Busy {
			why = "it is busy"
		}
		if !again {
			log.Warn().Str("lane", lane.Name).Str("why", why).Msg("worker: a bot's circuit breaker is open; its launches are attempted one at a time")
		}
		if wait := max(openFor, min(le.RetryAfter, retryAfterMax)); wait >= automaticPauseMin {
			if !reached {
				wait = 0 // perhaps others can reach it: only record since when it accepts nothing
			}
			w.inflight.Go(func() { w.pauseBot(run.attempts, lane, why+": "+le.Message, wait, log) })
		}
	}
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
	if pauses := run.pauses.Load(); report.State != trigger.RunFailed && (pauses == nil || pauses.Automatic(lane) == nil) {
		return true // a person resumed the bot, or another replica saw a run succeed
	}
	if openFor, _ := w.pool.RecordFailure(lane, admission.Failure{Busy: true, HoldMax: rows.PausesMaxAge}); openFor > 0 {
		botID, _ := trigger.BotOf(lane.Name)
		rows.EndAutomaticPause(run.attempts, w.Pauses, lane.TenantID, botID) // the bot accepts launches, so unavailableMax does not apply
		w.pauseBot(run.attempts, lane, why, openFor, w.Logger)
	}
	return true
}

// pauseBot pauses a bot for a while, or for good if it has accepted nothing for unavailableMax. A pause by
// a person stays.
func (w *EffectWorker) pauseBot(ctx context.Context, lane rows.Lane, why string, wait time.Duration, log zerolog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(w.StoreTimeout, trigger.StoreTimeoutDefault))
	defer cancel()
	botID, _ := trigger.BotOf(lane.Name)
	now := w.Clock.Now()
	p := &trigger.Pause{TenantID: lane.TenantID, BotID: botID, By: trigger.PausedByTriggerd, At: now}
	have, err := w.Pauses.Get(ctx, "", trigger.KeyOf(p).ID)
	if err == nil {
		p = have
	}
	if p.By != trigger.PausedByTriggerd || err == nil && p.Until.IsZero() {
		return
	}
	if err == nil && now.Sub(p.Until) > 24*time.Hour { // the bot was not called since
		p.At = now
	}
	if until := now.Add(wait); wait > 0 || until.After(p.Until) {
		p.Note = tracker.Clip(why, 500)
		p.Until = until
	}
	if now.Sub(p.At) >= unavailableMax {
		p.Until = time.Time{}
		p.Note = "the bot has accepted nothing since " + p.At.Format(time.DateOnly) + ": " + p.Note
		// First the event: if this replica dies in between, the next one appends the same (E2, once
		// in the log).
		if err := w.announcePause(ctx, p); err != nil {
			log.Warn().Err(err).Str("lane", lane.Name).Msg("worker: a bot that accepts nothing could not be paused; will retry after the next failure")
			return
		}
	}
	p.Revision++
	if err == nil || errors.Is(err, tracker.ErrNotFound) {
		err = w.Pauses.Save(ctx, p)
	}
	if err != nil && !errors.Is(err, tracker.ErrConflict) { // another replica was faster
		log.Warn().Err(err).Str("lane", lane.Name).Msg("worker: a bot's open circuit breaker could not be saved, so other replicas still call the bot")
	}
}

// announcePause appends the event that a bot is paused for good.
func (w *EffectWorker) announcePause(ctx context.Context, p *trigger.Pause) error {
	payload, err := json.Marshal(trigger.EffectReport{Bot: p.BotID, Error: p.Note})
	if err != nil {
		return err
	}
	_, err = w.Evaluator.Board.Relay.Append(ctx, p.TenantID, []trigger.Event{{
		TenantID: p.TenantID, Source: trigger.SourceCustom, Payload: string(payload), BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprintf("%s%s:%d", trigger.ReportPrefix(trigger.KindBotPaused), p.BotID, p.At.Unix()), Kind: trigger.KindBotPaused, At: w.Clock.Now(),
			Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: runs.ActorID},
		},
	}}, loop.WallTime())
	if errors.Is(err, trigger.ErrEventExists) { // another replica has appended it, with another error or time
		return nil
	}
	return err
}
