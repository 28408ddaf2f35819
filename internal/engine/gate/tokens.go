package gate

import (
	"context"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/text/rate"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A launch needs a token if its bot has a rate or was busy lately, or if it is a probe (W35, good launches keep flowing).
// The lane claims only rows whose tokens are near. Each row takes its token after its checks, and before it
// consumes a label.

// Token allows one request. The zero value stands for a request that needed none.
type Token struct {
	permit botpace.Permit
	// probe is set if the request passes an open circuit breaker.
	probe bool
}

// paceOf returns the pace of a bot's lane. It returns nil for another lane.
func (g *Gate) paceOf(lane rows.Lane) *pace.Bot {
	if !isBotLane(lane) {
		return nil
	}
	return g.paces.GetOrCreate(lane, rememberedMax, func() *pace.Bot { return pace.NewBot(g.p.Store, lane.TenantID, lane.Name) })
}

// tokensFor returns the pace that gives out the tokens for a lane's launches, or nil if they need none. bot may be nil.
func (g *Gate) tokensFor(lane rows.Lane, bot *trigger.Bot, probe bool) (*pace.Bot, botpace.Request) {
	request := botpace.Request{Worker: g.p.Worker, Probe: probe}
	tokens := g.paceOf(lane)
	if tokens == nil || bot == nil {
		return nil, request
	}
	request.Rate = rate.Stored(bot.Rate)
	if probe || g.wasBusy(lane, tokens) || !request.Rate.IsZero() {
		return tokens, request
	}
	return nil, request
}

// wasBusy reports whether a lane's bot has a learned pace.
func (g *Gate) wasBusy(lane rows.Lane, tokens *pace.Bot) bool {
	return tokens.WasBusy() || rows.WasBusy(g.automaticPause(lane), g.p.Clock.Now())
}

// applyTokens admits only the rows that will get a token soon.
func (g *Gate) applyTokens(ctx context.Context, r Request, a *Admission) error {
	if r.Path == ByFetch || r.Path == Direct { // a runner gets no requests, and NeedsVisit covers the tokens
		return nil
	}
	tokens, request := g.tokensFor(r.Lane, r.Bot, a.probe)
	if tokens == nil {
		return nil
	}
	a.wasBusy = g.wasBusy(r.Lane, tokens)
	capacity, retryAt, err := tokens.Capacity(ctx, request, a.Rows+1)
	switch {
	case err != nil:
		return err
	case capacity > 0:
		if capacity <= min(a.Rows, r.Visit.Room()) {
			a.usesAllTokens = tokens
		}
		a.Rows = min(a.Rows, capacity)
		a.MayQueue = false
		return nil
	case a.probe:
		a.deny(waitcause.CircuitOpen, retryAt)
	case request.Rate.IsZero():
		a.deny(waitcause.BotBusy, retryAt)
	default:
		a.deny(waitcause.Rate, retryAt)
	}
	g.wakeAt(r.Lane, retryAt)
	return nil
}

// AwaitToken takes the token for a launch of a bot, which may be nil, and waits for its time. It returns false if the
// launch has to wait in its lane (W36, rate). If the launch needs a token, AwaitToken calls yield before the wait, and
// the result of yield afterwards.
func (g *Gate) AwaitToken(ctx context.Context, lane rows.Lane, bot *trigger.Bot, probe bool, yield func() (resume func())) (Token, bool, error) {
	tokens, request := g.tokensFor(lane, bot, probe)
	if tokens == nil {
		return Token{probe: probe}, true, nil
	}
	if probe {
		tenant, err := g.p.Limits.Tenant(ctx, lane.TenantID)
		if err != nil {
			return Token{}, false, err
		}
		request.PerDay = tenant.LaunchesPerDay
	}
	defer yield()()
	permit, ok, err := tokens.Await(ctx, request)
	return Token{permit: permit, probe: probe}, ok, err
}

// storePace writes to a bot's pace, without delaying the settle.
func (g *Gate) storePace(lane rows.Lane, write func(context.Context) error) {
	g.p.Background(func() {
		ctx, cancel := g.p.WriteContext()
		defer cancel()
		if err := write(ctx); err != nil {
			g.p.Logger.Warn().Err(err).Str("tenant", lane.TenantID).Str("lane", lane.Name).Msg("worker: a bot's pace could not be saved; its next response corrects it")
		}
	})
}
