package gate

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// statusGone is the HTTP status with which a webhook says that it has been removed.
const statusGone = 410

// Each worker has a circuit breaker for each lane (admission.Pool). An open breaker of a bot is also stored
// as an automatic pause, which other replicas obey and people can end.

const (
	// RetryAfterMax bounds the wait that a bot may ask for.
	RetryAfterMax = 24 * time.Hour
	// automaticPauseMin is the shortest time for which an open breaker is stored.
	automaticPauseMin = 2 * time.Second

	whyBusy    = "it is busy"
	whyFailing = "it keeps failing"
)

// Response is the result of an attempt at a row.
type Response struct {
	Lane rows.Lane
	Row  *trigger.Effect
	// Bot is nil if no bot was asked.
	Bot   *trigger.Bot
	Token Token
	// Launched is set if the bot has accepted the launch. RunStart then says how far its run is.
	Launched bool
	RunStart trigger.Report
	// Written is set if a tracker has accepted a write.
	Written bool
	Err     error
	// Logger names the row.
	Logger *zerolog.Logger
}

// Record updates the lane's circuit breaker, its pace and its automatic pause with a response (W9, fair shares).
// Permanent errors don't count as failures: they are due to one row, unless the endpoint is gone.
func (g *Gate) Record(r Response) {
	failure, failed := errors.AsType[*trigger.LaunchError](r.Err)
	errorResponse := failed && hasReached(failure) && !failure.Busy
	if tokens := g.paceOf(r.Lane); tokens != nil && (r.Launched || errorResponse) {
		if flush := tokens.Served(); flush {
			g.storePace(r.Lane, tokens.Flush)
		}
	}
	switch {
	case r.Launched && g.RecordRun(r.Lane, r.RunStart): // acceptance proves nothing while the runs fail
	case r.Launched, r.Written:
		g.recordSuccess(r.Lane, r.Token.probe)
	case failed && isGone(r.Bot, failure):
		pause := botPause{why: "its endpoint is gone: " + failure.Message, forGood: true}
		g.p.Background(func() { g.pauseBot(r.Lane, pause, r.Logger) })
	case !failed || failure.Permanent:
	case failure.Busy:
		g.recordBusy(r, failure)
	case r.Token.probe: // if it extended the pause, a backlog of untried rows would stop all retries
	default:
		// Each unclear response of an unsafe bot needs a person, so probes would multiply that work.
		repeatable := r.Bot != nil && (failure.Definite || !r.Bot.Unsafe())
		g.recordFailure(r, failure, errorResponse && repeatable && g.paceOf(r.Lane) != nil)
	}
}

func hasReached(failure *trigger.LaunchError) bool { return failure.Status != 0 || failure.Received }

// isGone reports whether a webhook has asked for no more launches, as Standard Webhooks specifies. bot may be nil. For
// a feed, an offered action, and another service's API, 410 may be about one card.
func isGone(bot *trigger.Bot, failure *trigger.LaunchError) bool {
	if bot == nil || failure.Status != statusGone || !failure.Permanent {
		return false
	}
	callsAPI := bot.Body != "" || strings.Contains(bot.URL, "${") || bot.Answer.Counts(statusGone)
	isOffered := bot.ForMembers && !bot.OfMembers()
	return bot.KindOf() == trigger.BotHTTP && !callsAPI && !isOffered
}

// recordSuccess begins to close the lane's breaker, for all replicas.
func (g *Gate) recordSuccess(lane rows.Lane, probe bool) {
	g.p.Pool.RecordSuccess(lane)
	if !probe && !rows.SuccessChanges(g.automaticPause(lane), g.p.Clock.Now()) {
		return
	}
	g.storePace(lane, func(ctx context.Context) (err error) {
		if tokens := g.paceOf(lane); probe && tokens != nil {
			err = tokens.ProbeSucceeded(ctx)
		}
		botID, _ := trigger.BotOf(lane.Name)
		if resumed := rows.EndAutomaticPause(ctx, g.p.Pauses, lane.TenantID, botID, g.p.Clock.Now()); !resumed && !probe {
			return nil
		}
		defer g.p.Wake()
		return errors.Join(err, rows.MarkLanes(ctx, g.p.Lanes, trigger.LaneMark{TenantID: lane.TenantID, Lane: lane.Name, Due: g.p.Clock.Now()}))
	})
}

// recordFailure counts a failure. If that opens a bot's breaker, it pauses the bot for all replicas.
func (g *Gate) recordFailure(r Response, failure *trigger.LaunchError, probes bool) {
	isBot := isBotLane(r.Lane)
	probes = probes && failure.RetryAfter == 0 // otherwise the bot has asked for no requests
	counted := admission.Failure{RetryAfter: failure.RetryAfter, Probes: probes}
	reached := hasReached(failure) && isBot
	if reached {
		counted.HoldMax = rows.PausesMaxAge
	}
	openFor := g.openBreaker(r, counted, whyFailing)
	wait := max(openFor, askedFor(failure))
	if openFor == 0 || !isBot || wait < automaticPauseMin {
		return
	}
	pause := botPause{why: whyFailing + ": " + failure.Message, until: g.p.Clock.Now()}
	if reached { // otherwise other replicas may reach the bot: only record since when it accepts nothing
		pause.until = pause.until.Add(wait)
	}
	if probes {
		pause.cause = botpace.Errors
	}
	g.p.Background(func() { g.pauseBot(r.Lane, pause, r.Logger) })
}

// openBreaker records a failure, and returns for how long that has opened the lane's breaker, if at all.
func (g *Gate) openBreaker(r Response, failure admission.Failure, why string) time.Duration {
	failure.Spread = spread()
	openFor, again := g.p.Pool.RecordFailure(r.Lane, failure)
	if isBotLane(r.Lane) && openFor > 0 && !again {
		r.Logger.Warn().Str("lane", r.Lane.Name).Str("why", why).Msg("worker: a bot's circuit breaker is open; its launches are attempted one at a time")
	}
	return openFor
}

// RecordRun counts the start or the end of a run towards the breaker of its bot, and reports whether
// the bot's runs keep failing. Each failure and each start then opens the breaker, so that one launch is
// tried at a time until a run succeeds.
func (g *Gate) RecordRun(lane rows.Lane, report trigger.Report) (failing bool) {
	if !g.p.Pool.RecordRun(lane, report.State) {
		return false
	}
	why := "its runs keep failing"
	if report.State == trigger.RunFailed && report.Text != "" {
		why += ": " + report.Text
	}
	if report.State != trigger.RunFailed && g.automaticPause(lane) == nil {
		return true // a person resumed the bot, or another replica saw a run succeed
	}
	if openFor, _ := g.p.Pool.RecordFailure(lane, admission.Failure{Busy: true, HoldMax: rows.PausesMaxAge}); openFor > 0 {
		ctx, cancel := g.p.WriteContext()
		defer cancel()
		botID, _ := trigger.BotOf(lane.Name)
		rows.EndAutomaticPause(ctx, g.p.Pauses, lane.TenantID, botID, g.p.Clock.Now()) // the bot accepts launches, so unavailableMax does not apply
		g.pauseBot(lane, botPause{why: why, until: g.p.Clock.Now().Add(openFor)}, &g.p.Logger)
	}
	return true
}
