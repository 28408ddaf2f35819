package gate

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/engine/limits"
	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// FullWait is how long a lane whose bot has no free slot is skipped at most. Usually the end of a run
	// wakes it earlier.
	FullWait = time.Minute
	// limitWait is how often a lane is visited while another limit stops it. The limit may have been raised,
	// or the day may be over.
	limitWait = 5 * time.Second
	// slotsPerClaim is how many rows of a bot with slots a visit claims together. Each takes a statement of its own.
	slotsPerClaim = 16
)

// Path is a way in which rows get claimed.
type Path int

const (
	// ByVisit is the claim of a visit that is not Stopped. If the lane's circuit breaker is open, it is a probe.
	ByVisit Path = iota
	// ByBulkMessage follows ByVisit if only bulk launches of a bot that PacesMessages are due.
	ByBulkMessage
	// ByFetch is the claim of a runner.
	ByFetch
	// Direct is a claim without a visit: the tail's preclaim of new rows, or that of the next row in a line.
	Direct
)

// Request asks for a claim.
type Request struct {
	Path Path
	Lane rows.Lane
	// Bot is nil if the lane is not a bot's, or if the bot can't be read.
	Bot *trigger.Bot
	// Rows is how many rows the caller wants.
	Rows int
	// Visit is set for ByVisit and ByBulkMessage.
	Visit Visit
}

// Admission is what a claim may take.
type Admission struct {
	// Rows is how many rows may be claimed.
	Rows int
	// Cause says why Rows is 0. It is empty if only the worker's own slots are lacking, or if a visit has to decide.
	Cause waitcause.Code
	// RetryAt, if set, is the earliest time for the lane's next visit, unless the claim gets all its Rows.
	RetryAt time.Time
	// Paused is set if a pause or an open circuit breaker stops the lane.
	Paused bool
	// NoBulk excludes the rows of bulk work.
	NoBulk bool
	// MayQueue is set if further rows may be claimed before the worker has slots for them.
	MayQueue bool
	// Slots has the bot's free slots, if the bot has max_running. Each row needs one (W13, limits).
	Slots *trigger.Slots

	lane  rows.Lane
	probe bool
	// passesBusy is set for a probe of a busy bot's pause, which stops the rows that the bot has rejected.
	passesBusy bool
	// wasBusy is set if the bot has lately responded that it is busy.
	wasBusy bool
	// onlyTried and countedOn are the filters of a reached budget and of a reached daily limit.
	onlyTried bool
	countedOn string
	// usesAllTokens is the bot's pace if a full claim leaves none of its tokens.
	usesAllTokens *pace.Bot
}

// deny reduces the admission to no rows.
func (a *Admission) deny(cause waitcause.Code, retryAt time.Time) {
	a.Rows = 0
	a.Cause = cause
	a.RetryAt = retryAt
}

// admitSteps reduce an admission, until it has no rows. The steps that need no command come first. The allowance
// for bulk work comes last, because asking for it uses it up.
var admitSteps = []func(*Gate, context.Context, Request, *Admission) error{
	(*Gate).applyPauses,
	(*Gate).applyPath,
	(*Gate).applyTokens,
	(*Gate).applyLimits,
	(*Gate).applyBulkAllowance,
}

// Admit returns what a lane may claim now.
func (g *Gate) Admit(ctx context.Context, r Request) (Admission, error) {
	a := Admission{Rows: r.Rows, lane: r.Lane}
	if r.Bot != nil {
		g.p.Pool.SetOfMembers(r.Lane, r.Bot.OfMembers())
	}
	for _, step := range admitSteps {
		if err := step(g, ctx, r, &a); err != nil {
			return Admission{}, err
		}
		if a.Rows == 0 {
			break
		}
	}
	if a.Cause != "" {
		g.p.Logger.Debug().Str("tenant", r.Lane.TenantID).Str("lane", r.Lane.Name).Str("cause", string(a.Cause)).Msg("worker: a lane waits")
	}
	return a, nil
}

// NeedsVisit reports, without a command, whether Admit would leave a Direct claim to a visit. bot may be nil.
func (g *Gate) NeedsVisit(lane rows.Lane, bot *trigger.Bot) bool {
	pauses := g.pauses.Load()
	now := g.p.Clock.Now()
	if pauses == nil || pauses.Stale(now) || pauses.Covers(lane, now) || isBulkLane(lane) {
		return true
	}
	if bot == nil {
		return false
	}
	tokens, _ := g.tokensFor(lane, bot, false)
	needsUsage := !bot.DailyBudget.IsZero() || g.p.Daily.isReached(lane.TenantID)
	return tokens != nil || needsUsage || bot.Kind == trigger.BotPull
}

// applyPauses stops a fetch in a paused lane. A visit has the pauses of its round, and NeedsVisit covers the rest.
func (g *Gate) applyPauses(ctx context.Context, r Request, a *Admission) (err error) {
	if r.Path != ByFetch {
		return nil
	}
	pauses := g.pauses.Load()
	now := g.p.Clock.Now()
	switch {
	case pauses == nil: // nothing is claimed before the first round
		a.deny("", time.Time{})
	case g.p.Pool.Holds(r.Lane): // the pauses that were last read may not say so yet
		a.deny(waitcause.CircuitOpen, time.Time{})
	default:
		if pauses.Stale(now) {
			if pauses, err = rows.ReadPauses(ctx, g.p.Pauses, g.p.Clock, nil); err != nil {
				return err
			}
		}
		if p := pauses.Covering(r.Lane, now); p != nil {
			a.deny(waitcause.OfPause(p.TenantID, p.BotID, p.Until), p.Until)
		}
	}
	a.Paused = a.Rows == 0
	return nil
}

// applyPath sets what depends on the path alone.
func (g *Gate) applyPath(_ context.Context, r Request, a *Admission) error {
	hasSlots := r.Bot != nil && r.Bot.MaxRunning() > 0
	a.NoBulk = PacesMessages(r.Bot) && r.Path != ByBulkMessage
	a.probe = r.Path == ByVisit && r.Visit.Probe
	if a.probe {
		pause := g.automaticPause(r.Lane)
		a.passesBusy = pause != nil && pause.Cause == botpace.Busy
	}
	switch {
	case r.Path == Direct && g.NeedsVisit(r.Lane, r.Bot):
		a.Rows = 0
	case r.Path == ByBulkMessage:
		a.Rows = 1
	case r.Path != ByVisit:
	case isBulkLane(r.Lane): // ask the connection's allowance only for rows that can begin
		a.Rows = r.Visit.Room()
	case hasSlots:
		a.Rows = min(a.Rows, slotsPerClaim, r.Bot.MaxRunning()+1) // one more shows that the bot is full
	default:
		a.MayQueue = true
	}
	return nil
}

// applyLimits enforces limits.Snapshot.Capacity. Launches that a limit stops stay pending, and cost no command
// (W13, limits; W28, budget).
func (g *Gate) applyLimits(ctx context.Context, r Request, a *Admission) error {
	if r.Bot == nil {
		return nil
	}
	now := g.p.Clock.Now()
	if err := g.applySlots(ctx, r, a, now); err != nil || a.Rows == 0 {
		return err
	}
	source := g.p.Limits
	source.SkipDailyLimit = !g.p.Daily.isReached(r.Lane.TenantID)
	snapshot, err := limits.Read(ctx, source, r.Bot, now)
	if err != nil {
		return err
	}
	// Ask for a launch with every exemption. The claim's slots and filters enforce the other limits.
	exempt := snapshot.Capacity(limits.Launch{HasSlot: true, Begun: true, Counted: true})
	if exempt.N == 0 {
		a.deny(exempt.Cause, now.Add(limitWait))
		return nil
	}
	if exempt.N < limits.Unlimited {
		a.Rows = min(a.Rows, exempt.N)
		a.MayQueue = false
	}
	a.onlyTried = snapshot.Capacity(limits.Launch{HasSlot: true, Counted: true}).N == 0
	if snapshot.Capacity(limits.Launch{HasSlot: true, Begun: true}).N == 0 {
		a.countedOn = snapshot.Day()
	} else if !source.SkipDailyLimit {
		g.p.Daily.clear(r.Lane.TenantID)
	}
	switch {
	case !a.onlyTried && a.countedOn == "":
	case r.Path == Direct: // it has no filters
		a.Rows = 0
	default:
		a.RetryAt = now.Add(limitWait)
	}
	return nil
}
