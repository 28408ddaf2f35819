package gate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/runs"
	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// unavailableMax is how long a bot may accept nothing until it is paused for good.
const unavailableMax = 5 * 24 * time.Hour

// botPause is an automatic pause that a bot's response calls for.
type botPause struct {
	why   string
	until time.Time
	cause botpace.PauseCause
	// probesFrom is trigger.Pause.ProbesFrom.
	probesFrom time.Time
	// forGood is set for a pause that only a person ends.
	forGood bool
}

// automaticPause returns the automatic pause of a lane's bot as it was last read, or nil.
func (g *Gate) automaticPause(lane rows.Lane) *trigger.Pause {
	if pauses := g.pauses.Load(); pauses != nil {
		return pauses.Automatic(lane)
	}
	return nil
}

// pauseBot pauses a bot for a while, or for good if its endpoint is gone or it has accepted nothing for
// unavailableMax. A pause by a person stays.
func (g *Gate) pauseBot(lane rows.Lane, pause botPause, log *zerolog.Logger) {
	ctx, cancel := g.p.WriteContext()
	defer cancel()
	for range retry.Attempts(ctx) {
		err := g.savePause(ctx, lane, pause, log)
		if errors.Is(err, tracker.ErrConflict) {
			continue
		}
		if err != nil {
			log.Warn().Err(err).Str("lane", lane.Name).Msg("worker: a bot's open circuit breaker could not be saved, so other replicas still call the bot")
		}
		return
	}
}

// sameBackOffWithin is how much later a back-off may end without another write of the pause. Concurrent requests are
// rejected at slightly different times.
const sameBackOffWithin = 100 * time.Millisecond

func (g *Gate) savePause(ctx context.Context, lane rows.Lane, pause botPause, log *zerolog.Logger) error {
	botID, _ := trigger.BotOf(lane.Name)
	now := g.p.Clock.Now()
	p := &trigger.Pause{TenantID: lane.TenantID, BotID: botID, By: trigger.PausedByTriggerd, At: now}
	switch have, err := g.p.Pauses.Get(ctx, "", trigger.KeyOf(p).ID); {
	case errors.Is(err, tracker.ErrNotFound):
	case err != nil:
		return err
	case have.By != trigger.PausedByTriggerd || have.Until.IsZero():
		return nil
	default:
		p = have
	}
	backsOff := p.Cause == botpace.Busy && !p.Ended(now)
	extends := pause.cause == botpace.Busy && pause.until.Sub(p.Until) > sameBackOffWithin
	stopsProbes := pause.cause == botpace.Busy && pause.probesFrom.IsZero() && !p.ProbesFrom.IsZero()
	if backsOff && !extends && !stopsProbes && !pause.forGood {
		return nil
	}
	if uncalledSince := now.Sub(p.Until) > 24*time.Hour; uncalledSince || p.Cause == botpace.Recovered {
		p.At = now
	}
	if pause.until.After(now) || pause.until.After(p.Until) {
		p.Note = tracker.Clip(pause.why, 500)
		p.Until = pause.until
		p.Cause = pause.cause
		p.ProbesFrom = pause.probesFrom
	}
	if pause.forGood || now.Sub(p.At) >= unavailableMax {
		p.Until = time.Time{}
		p.Note = "the bot has accepted nothing since " + p.At.Format(time.DateOnly) + ": " + p.Note
		if pause.forGood {
			p.Note = tracker.Clip(pause.why, 500)
		}
		// First the event: if this replica dies in between, the next one appends the same (E2, once
		// in the log).
		if err := g.announcePause(ctx, p); err != nil {
			log.Warn().Err(err).Str("lane", lane.Name).Msg("worker: a bot that accepts nothing could not be paused; will retry after the next failure")
			return nil
		}
	}
	p.Revision++
	return g.p.Pauses.Save(ctx, p)
}

// announcePause appends the event that a bot is paused for good.
func (g *Gate) announcePause(ctx context.Context, p *trigger.Pause) error {
	payload, err := json.Marshal(trigger.EffectReport{Bot: p.BotID, Error: p.Note})
	if err != nil {
		return err
	}
	err = g.p.Append(ctx, trigger.Event{
		TenantID: p.TenantID, Source: trigger.SourceCustom, Payload: string(payload), BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprintf("%s%s:%d", trigger.ReportPrefix(trigger.KindBotPaused), p.BotID, p.At.Unix()), Kind: trigger.KindBotPaused, At: g.p.Clock.Now(),
			Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: runs.ActorID},
		},
	})
	if errors.Is(err, trigger.ErrEventExists) { // another replica has appended it, with another error or time
		return nil
	}
	return err
}
