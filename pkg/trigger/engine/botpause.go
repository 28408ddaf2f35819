package engine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/botpace"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/loop"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/runs"
)

// unavailableMax is how long a bot may accept nothing until it is paused for good.
const unavailableMax = 5 * 24 * time.Hour

// botPause is an automatic pause that a bot's response calls for.
type botPause struct {
	why   string
	until time.Time
	cause botpace.PauseCause
}

// automaticPause returns the automatic pause of a lane's bot as it was last read, or nil.
func (r *workerRun) automaticPause(lane rows.Lane) *trigger.Pause {
	if pauses := r.pauses.Load(); pauses != nil {
		return pauses.Automatic(lane)
	}
	return nil
}

// pauseBot pauses a bot for a while, or for good if it has accepted nothing for unavailableMax. A pause by
// a person stays.
func (w *EffectWorker) pauseBot(ctx context.Context, lane rows.Lane, pause botPause, log zerolog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(w.StoreTimeout, trigger.StoreTimeoutDefault))
	defer cancel()
	for range retry.Attempts(ctx) {
		err := w.savePause(ctx, lane, pause, log)
		if errors.Is(err, tracker.ErrConflict) {
			continue
		}
		if err != nil {
			log.Warn().Err(err).Str("lane", lane.Name).Msg("worker: a bot's open circuit breaker could not be saved, so other replicas still call the bot")
		}
		return
	}
}

// sameRestWithin is how much later a rest may end without another write of the pause. Concurrent requests are
// rejected at slightly different times.
const sameRestWithin = 100 * time.Millisecond

func (w *EffectWorker) savePause(ctx context.Context, lane rows.Lane, pause botPause, log zerolog.Logger) error {
	botID, _ := trigger.BotOf(lane.Name)
	now := w.Clock.Now()
	p := &trigger.Pause{TenantID: lane.TenantID, BotID: botID, By: trigger.PausedByTriggerd, At: now}
	switch have, err := w.Pauses.Get(ctx, "", trigger.KeyOf(p).ID); {
	case errors.Is(err, tracker.ErrNotFound):
	case err != nil:
		return err
	case have.By != trigger.PausedByTriggerd || have.Until.IsZero():
		return nil
	default:
		p = have
	}
	rests := p.Cause == botpace.Busy && !p.Ended(now)
	extendsRest := pause.cause == botpace.Busy && pause.until.Sub(p.Until) > sameRestWithin
	if rests && !extendsRest {
		return nil
	}
	if uncalledSince := now.Sub(p.Until) > 24*time.Hour; uncalledSince || p.Cause == botpace.Recovered {
		p.At = now
	}
	if pause.until.After(now) || pause.until.After(p.Until) {
		p.Note = tracker.Clip(pause.why, 500)
		p.Until = pause.until
		p.Cause = pause.cause
	}
	if now.Sub(p.At) >= unavailableMax {
		p.Until = time.Time{}
		p.Note = "the bot has accepted nothing since " + p.At.Format(time.DateOnly) + ": " + p.Note
		// First the event: if this replica dies in between, the next one appends the same (E2, once
		// in the log).
		if err := w.announcePause(ctx, p); err != nil {
			log.Warn().Err(err).Str("lane", lane.Name).Msg("worker: a bot that accepts nothing could not be paused; will retry after the next failure")
			return nil
		}
	}
	p.Revision++
	return w.Pauses.Save(ctx, p)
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
