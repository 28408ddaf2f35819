package engine

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/botpace"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/service/pace"
	"github.com/triggerd/triggerd/internal/text/rate"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// A launch needs a permit if its bot has a rate or was busy lately, or if it is a probe (W35, good launches keep flowing).
// The lane claims only rows whose permits are near. Each row takes its permit after its checks, and before it
// consumes a label.

func isBotLane(lane rows.Lane) bool {
	_, isBot := trigger.BotOf(lane.Name)
	return isBot
}

// botPace returns the pace of a bot's lane. It returns nil for another lane, and without a store.
func (w *EffectWorker) botPace(lane rows.Lane) *pace.Bot {
	if !isBotLane(lane) || w.store() == nil {
		return nil
	}
	return w.paces.GetOrCreate(lane, recentMax, func() *pace.Bot { return pace.NewBot(w.store(), lane.TenantID, lane.Name) })
}

// permitsFor returns the pace that gives out the permits for a lane's launches, or nil if they need none. bot may be nil.
func (w *EffectWorker) permitsFor(run *workerRun, lane rows.Lane, bot *trigger.Bot, probe bool) (*pace.Bot, botpace.Request) {
	request := botpace.Request{Worker: w.Name, Probe: probe}
	permits := w.botPace(lane)
	if permits == nil || bot == nil {
		return nil, request
	}
	request.Rate = rate.Stored(bot.Rate)
	wasBusy := permits.WasBusy() || rows.WasBusy(run.automaticPause(lane), w.Clock.Now())
	if probe || wasBusy || !request.Rate.IsZero() {
		return permits, request
	}
	return nil, request
}

// claimPaced is claimAndExecute for as many rows as will get a permit soon.
func (w *EffectWorker) claimPaced(run *workerRun, v *visit, p trigger.ClaimParams, bot *trigger.Bot, queue bool) (more bool, full time.Time, err error) {
	permits, request := w.permitsFor(run, v.Key, bot, v.Probe)
	if permits == nil {
		return w.claimAndExecute(run, p, bot, queue)
	}
	room, again, err := permits.Room(run.loop, request, p.Limit+1)
	if err != nil {
		return false, again, err
	}
	if room == 0 {
		run.alarms.set(v.Key, again.Sub(w.Clock.Now()), w.Wake)
		return false, again, nil
	}
	usesAllRoom := room <= min(p.Limit, v.Room())
	p.Limit = min(p.Limit, room)
	more, full, err = w.claimAndExecute(run, p, bot, false)
	if more && usesAllRoom {
		more = false
		full = permits.Claimed()
		run.alarms.set(v.Key, full.Sub(w.Clock.Now()), w.Wake)
	}
	return more, full, err
}

// awaitPermit returns false if the launch has to wait in its lane.
func (l *lender) awaitPermit(ctx context.Context, bot *trigger.Bot) (botpace.Permit, bool, error) {
	w := l.worker
	permits, request := w.permitsFor(w.running.Load(), l.lane, bot, l.probe)
	if permits == nil {
		return botpace.Permit{}, true, nil
	}
	if l.probe {
		tenant, err := w.Evaluator.tenant(ctx, l.lane.TenantID)
		if err != nil {
			return botpace.Permit{}, false, err
		}
		request.PerDay = tenant.LaunchesPerDay
	}
	w.bots.put(l.lane, bot, recentFor) // the lane's next claim has to know of a new rate
	defer l.pool.Yield(l.lane, w.running.Load().visits.SlotFreed)()
	return permits.Await(ctx, request)
}

// performPaced is perform after the wait for a permit.
func (c *candidate) performPaced(ctx context.Context) Evaluation {
	v := c.v
	if v.lender == nil {
		return v.perform(ctx, c.Row, c.Sub, c.Bot, c.Card)
	}
	began := time.Now()
	permit, ok, err := v.lender.awaitPermit(ctx, c.Bot)
	switch {
	case err != nil:
		return Evaluation{Err: rows.Lookup(err)}
	case !ok:
		return Evaluation{Wait: time.Millisecond, keepsPlace: true}
	}
	waited := time.Since(began)
	ev := v.perform(ctx, c.Row, c.Sub, c.Bot, c.Card)
	ev.permit = permit
	ev.permitWait = waited
	ev.probe = v.lender.probe
	return ev
}

// eventAge returns the age of a row's event, without the wait for its bot's rate (W36, rate). No row stores that wait.
// So the age is what had passed before the bot's requests began to flow, plus the time for which the row has failed.
func (c *candidate) eventAge(ctx context.Context) (time.Duration, error) {
	now := c.v.Board.Clock.Now()
	age := now.Sub(c.Row.Event.At)
	store := c.v.capabilities().store
	hasRate := c.Bot != nil && c.Bot.Rate != "" && store != nil
	if age <= recheckCardAfter || !hasRate {
		return age, nil
	}
	state, err := pace.ReadBot(ctx, store, c.Bot)
	age = max(0, state.ActiveSince(rate.Stored(c.Bot.Rate), now).Sub(c.Row.Event.At))
	if n := len(c.Row.Errors); n > 0 && !c.Row.FailingSince.IsZero() {
		age += c.Row.Errors[n-1].At.Sub(c.Row.FailingSince)
	}
	return age, err
}

// rateWait returns for how long a retry has at least waited for its bot's rate, if its pause was at most longestPause.
func rateWait(row *trigger.Effect, bot *trigger.Bot, longestPause time.Duration) time.Duration {
	n := len(row.Errors)
	if bot == nil || bot.Rate == "" || n == 0 {
		return 0
	}
	return max(0, row.ClaimedAt.Sub(row.Errors[n-1].At)-longestPause)
}

// storePace writes to a bot's pace, without delaying the settle.
func (w *EffectWorker) storePace(run *workerRun, lane rows.Lane, write func(context.Context) error) {
	w.background(func() {
		ctx, cancel := context.WithTimeout(run.attempts, cmp.Or(w.StoreTimeout, trigger.StoreTimeoutDefault))
		defer cancel()
		if err := write(ctx); err != nil {
			w.Logger.Warn().Err(err).Str("tenant", lane.TenantID).Str("lane", lane.Name).Msg("worker: a bot's pace could not be saved; its next response corrects it")
		}
	})
}

// alarms wakes a worker when a lane's wait ends, because a poll would miss some of the lane's permits.
type alarms struct {
	mu     sync.Mutex
	timers map[rows.Lane]*time.Timer
}

// set replaces a lane's alarm. It does nothing if the wait is over.
func (a *alarms) set(lane rows.Lane, wait time.Duration, wake func()) {
	if wait <= 0 {
		return
	}
	wait += time.Millisecond // the stores' clocks round down
	a.mu.Lock()
	defer a.mu.Unlock()
	if timer := a.timers[lane]; timer != nil {
		timer.Reset(wait)
		return
	}
	if a.timers == nil {
		a.timers = make(map[rows.Lane]*time.Timer)
	}
	a.timers[lane] = time.AfterFunc(wait, task.Guard(nil, func() {
		a.mu.Lock()
		delete(a.timers, lane)
		a.mu.Unlock()
		wake()
	}))
}
