package gate

import (
	"context"
	"math"
	"math/rand/v2"
	"time"

	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A response that the bot is busy may concern the whole bot, or only that launch, as with one recipient's quota. So
// both back off: the lane, and the launch (W35, good launches keep flowing).

const (
	// spreadMax is the largest share by which a back-off is lengthened at random, so that tenants that share a host
	// don't retry in step.
	spreadMax = 0.5
	// askedSpreadMax limits that for a lane that waits only as long as its bot has asked. Such a wait is frequent while
	// the bot's pace is learned, and it leaves the bot idle.
	askedSpreadMax = 200 * time.Millisecond

	// A launch's own delay begins with launchDelayMin, and grows by launchDelayGrowth with each rejection.
	launchDelayMin    = time.Second
	launchDelayGrowth = 1.2
	launchDelayMax    = 10 * time.Minute
	// singledOutAfter is after how many rejections a launch counts as their cause, if its bot has accepted another one.
	singledOutAfter = 2
)

// spread returns a random share up to spreadMax.
func spread() float64 { return spreadMax * rand.Float64() } //nolint:gosec // not a secret

// askedFor returns the wait that a bot has asked for, or 0.
func askedFor(failure *trigger.LaunchError) time.Duration {
	return min(max(failure.RetryAfter, 0), RetryAfterMax)
}

// launchDelay returns how long a launch waits that had been rejected so often before, without the spread.
func launchDelay(rejections int) time.Duration {
	return time.Duration(min(float64(launchDelayMin)*math.Pow(launchDelayGrowth, float64(rejections)), float64(launchDelayMax)))
}

// SettleBusy completes the settle of a row that was rejected as busy. That is no failure, and uses no attempt.
func SettleBusy(row *trigger.Effect, failure *trigger.LaunchError, s *trigger.Settle) {
	s.To = trigger.StatePending
	s.Uncount = true
	s.Error = nil
	if !row.Job().ForBot() { // after a tracker's rate limit, the pacer holds the connection
		s.NotBefore = s.At.Add(max(launchDelayMin, askedFor(failure)))
		return
	}
	retryAfter := askedFor(failure)
	wait := max(launchDelay(row.Busy.Count), retryAfter)
	if row.OrderKey != "" { // its line waits for it
		wait = max(launchDelayMin, retryAfter)
	}
	longest := max(launchDelayMax, retryAfter+retryAfter/10)
	s.NotBefore = s.At.Add(min(wait+time.Duration(spread()*float64(wait)), longest))
	s.Busy = &trigger.BusyStreak{Since: row.Busy.Since, Count: row.Busy.Count + 1}
	if row.Busy.Count == 0 {
		s.Busy.Since = s.At
	}
}

// recordBusy lets the lane back off for as long as its bot asks. If the bot names no time, or is still busy afterwards,
// the breaker opens and lengthens the back-off. Untried launches pass that part, if the launch was rejected before.
func (g *Gate) recordBusy(r Response, failure *trigger.LaunchError) {
	if !isBotLane(r.Lane) {
		return
	}
	now := g.p.Clock.Now()
	busySince, stillBusy := g.busySince(r.Lane, now)
	tokens := g.paceOf(r.Lane)
	rejections := r.Row.Busy.Count
	onlyThisLaunch := rejections >= singledOutAfter && !stillBusy
	hasOwnDelay := tokens != nil && r.Row.OrderKey == ""
	if onlyThisLaunch && hasOwnDelay {
		return
	}
	asked := askedFor(failure)
	untriedPass := rejections > 0 && tokens != nil
	var openFor time.Duration
	if asked == 0 || r.Token.permit.AfterRest || tokens == nil {
		counted := admission.Failure{Busy: true, RetryAfter: asked, HoldMax: rows.PausesMaxAge, Probes: untriedPass}
		counted.BusySince = time.Now().Add(busySince.Sub(now)) // the pool uses this machine's clock
		openFor = g.openBreaker(r, counted, whyBusy)
	}
	if asked > 0 {
		asked += jitter(min(asked, askedSpreadMax))
	}
	backOff := max(asked, openFor)
	if backOff == 0 { // the request began before the breaker opened
		return
	}
	pause := botPause{why: whyBusy + ": " + failure.Message, until: now.Add(backOff), cause: botpace.Busy}
	if forAll := max(asked, launchDelayMin); untriedPass && forAll < backOff {
		backOff = forAll
		pause.probesFrom = now.Add(forAll)
	}
	if tokens != nil {
		// The pause covers the remainder, so that a person can end it.
		rejection := botpace.Rejection{Permit: r.Token.permit, RestUntil: now.Add(min(backOff, rows.PausesMaxAge)), PausedUntil: now.Add(backOff)}
		tokens.BackOff(rejection)
		g.storePace(r.Lane, func(ctx context.Context) error { return tokens.Reject(ctx, rejection) })
	}
	g.p.Background(func() { g.pauseBot(r.Lane, pause, r.Logger) })
}

// nextBusyTurn numbers a busy bot's claims from 0 to passedMax, and then starts again.
func (g *Gate) nextBusyTurn(lane rows.Lane) int {
	claims, _ := g.pacedClaims.Get(lane)
	g.pacedClaims.Put(lane, (claims+1)%(passedMax+1), rememberedMax)
	return claims
}

// busySince returns since when a lane's bot has rejected every request as busy. It returns now, and false, if the bot
// has accepted a launch since its latest back-off.
func (g *Gate) busySince(lane rows.Lane, now time.Time) (since time.Time, stillBusy bool) {
	if p := g.automaticPause(lane); p != nil && p.Cause == botpace.Busy {
		return p.At, true
	}
	return now, false
}
