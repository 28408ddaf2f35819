package engine

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/text/rate"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// awaitToken returns false if the launch has to wait in its lane. The attempt's slot is free during the wait.
func (l *lender) awaitToken(ctx context.Context, bot *trigger.Bot) (gate.Token, bool, error) {
	w := l.worker
	run := w.running.Load()
	return run.gate.AwaitToken(ctx, l.lane, bot, l.probe, func() func() {
		w.bots.Put(l.lane, bot, time.Now().Add(recentFor), recentMax) // the lane's next claim has to know of a new rate
		return l.pool.Yield(l.lane, run.visits.SlotFreed)
	})
}

// performPaced is perform after the wait for a token.
func (c *candidate) performPaced(ctx context.Context) Evaluation {
	v := c.v
	if v.lender == nil {
		return v.perform(ctx, c.Row, c.Sub, c.Bot, c.Card)
	}
	began := time.Now()
	token, ok, err := v.lender.awaitToken(ctx, c.Bot)
	switch {
	case err != nil:
		return Evaluation{Err: rows.Lookup(err)}
	case !ok:
		return Evaluation{Wait: time.Millisecond, keepsPlace: true}
	}
	waited := time.Since(began)
	ev := v.perform(ctx, c.Row, c.Sub, c.Bot, c.Card)
	ev.token = token
	ev.tokenWait = waited
	return ev
}

// eventAge returns the age of a row's event, without the wait for its bot's rate (W36, rate). No row stores that wait.
// So the age is what had passed before the bot's requests began to flow, plus the time for which the row has failed.
func (c *candidate) eventAge(ctx context.Context) (time.Duration, error) {
	now := c.v.Board.Clock.Now()
	age := now.Sub(c.Row.Event.At)
	hasRate := c.Bot != nil && c.Bot.Rate != ""
	if age <= recheckCardAfter || !hasRate {
		return age, nil
	}
	state, err := pace.ReadBot(ctx, c.v.Store, c.Bot)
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
