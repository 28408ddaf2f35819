package engine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// putOffMin is the shortest time for which other replicas, and people, are told that a bot
	// takes no launches.
	putOffMin = 2 * time.Second
	// awayMax is how long a bot may accept nothing until it is paused for good.
	awayMax = 5 * 24 * time.Hour
)

// recordAnswer tells the lane's breaker, and other replicas, how the bot answered (W9, fair
// shares). Permanent errors don't count: they are due to one row.
func (w *EffectWorker) recordAnswer(run *workerRun, lane laneKey, ev Evaluation, log zerolog.Logger) {
	var le *trigger.LaunchError
	botID, isBot := trigger.BotOf(lane.lane) // only bots are put off for all replicas
	switch errors.As(ev.Err, &le); {
	case ev.Outcome == trigger.OutcomeLaunched && w.recordRun(lane, ev.runStart()): // acceptance proves nothing while the runs fail
	case ev.Outcome == trigger.OutcomeLaunched, ev.Outcome == trigger.OutcomeWritten, ev.Again > 0:
		w.slots.recordAnswer(lane, accepted, true, 0, time.Now())
		if pauses := run.pauses.Load(); pauses != nil && pauses.own(lane) != nil {
			w.inflight.Go(func() { endPutOff(run.attempts, w.Pauses, lane.tenant, botID) })
		}
	case le == nil || le.Permanent, le.Busy && !isBot: // GitHub's limit says of each row when it may come again
	default:
		a, why := failed, "it keeps failing"
		if le.Busy {
			a, why = busy, "it is busy"
		}
		now := time.Now()
		reached := le.Status != 0 && isBot
		until, again := w.slots.recordAnswer(lane, a, reached, le.RetryAfter, now)
		if until.IsZero() || !isBot {
			return
		}
		if !again {
			log.Warn().Str("lane", lane.lane).Str("why", why).Msg("worker: a bot's circuit breaker is open; its launches are attempted one at a time")
		}
		if wait := max(until.Sub(now), min(le.RetryAfter, retryAfterMax)); wait >= putOffMin {
			if !reached {
				wait = 0 // perhaps others can reach it: only note since when it accepts nothing
			}
			w.inflight.Go(func() { w.putOff(run.attempts, lane, why+": "+le.Message, wait, log) })
		}
	}
}

// putOff pauses a bot for a while, or for good if it has accepted nothing for awayMax. A pause by
// a person stays.
func (w *EffectWorker) putOff(ctx context.Context, lane laneKey, why string, wait time.Duration, log zerolog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(w.StoreTimeout, trigger.StoreTimeoutDefault))
	defer cancel()
	botID, _ := trigger.BotOf(lane.lane)
	now := w.Clock.Now()
	p := &trigger.Pause{TenantID: lane.tenant, BotID: botID, By: trigger.PausedByTriggerd, At: now}
	have, err := w.Pauses.Get(ctx, "", trigger.KeyOf(p).ID)
	if err == nil {
		p = have
	}
	if p.By != trigger.PausedByTriggerd || err == nil && p.Until.IsZero() {
		return
	}
	if err == nil && now.Sub(p.Until) > 24*time.Hour { // nobody asked the bot since
		p.At = now
	}
	if until := now.Add(wait); wait > 0 || until.After(p.Until) {
		p.Note, p.Until = tracker.Clip(why, 500), until
	}
	if now.Sub(p.At) >= awayMax {
		p.Until, p.Note = time.Time{}, "the bot has accepted nothing since "+p.At.Format(time.DateOnly)+": "+p.Note
		// First the event: if this replica dies in between, the next one appends the same (E2, once
		// in the log).
		if err := w.tellPaused(ctx, p); err != nil {
			log.Warn().Err(err).Str("lane", lane.lane).Msg("worker: a bot that accepts nothing could not be paused; will retry after the next failure")
			return
		}
	}
	p.Revision++
	if err == nil || errors.Is(err, tracker.ErrNotFound) {
		err = w.Pauses.Save(ctx, p)
	}
	if err != nil && !errors.Is(err, tracker.ErrConflict) { // another replica was faster
		log.Warn().Err(err).Str("lane", lane.lane).Msg("worker: a bot's open circuit breaker could not be saved, so other replicas still call the bot")
	}
}

// tellPaused appends the event that a bot is paused for good.
func (w *EffectWorker) tellPaused(ctx context.Context, p *trigger.Pause) error {
	payload, err := json.Marshal(trigger.EffectReport{Bot: p.BotID, Error: p.Note})
	if err != nil {
		return err
	}
	_, err = w.Evaluator.Board.Relay.Append(ctx, p.TenantID, []trigger.Event{{
		TenantID: p.TenantID, Source: trigger.SourceCustom, Payload: string(payload), BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprintf("%s%s:%d", trigger.ReportPrefix(trigger.KindBotPaused), p.BotID, p.At.Unix()), Kind: trigger.KindBotPaused, At: w.Clock.Now(),
			Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: announcer},
		},
	}}, loop.WallTime())
	if errors.Is(err, trigger.ErrEventExists) { // another replica told it, with another error or time
		return nil
	}
	return err
}

// endPutOff ends what putOff has begun, because the bot accepted a launch.
func endPutOff(ctx context.Context, pauses trigger.Table[trigger.Pause], tenantID, botID string) {
	id := trigger.KeyOf(&trigger.Pause{TenantID: tenantID, BotID: botID}).ID
	have, err := pauses.Get(ctx, "", id)
	if err == nil && have.By == trigger.PausedByTriggerd && !have.Until.IsZero() {
		// After an error it ends by itself, and is deleted after another launch.
		_ = pauses.Delete(ctx, "", id, have.Revision)
	}
}
