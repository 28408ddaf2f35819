package waiting

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// messagesFirstFor bounds how long a sweep waits for the messages of its time, whose sweep may be stuck.
const messagesFirstFor = 10 * time.Minute

// postponeForMessages postpones the start of a sweep that may change cards, until the board's sweeps and digests that
// send messages at the same time have selected theirs. It reports whether the sweep waits (T11, sweeps).
func (w *Waits) postponeForMessages(ctx context.Context, sub *trigger.Subscription) (bool, error) {
	sweep := sub.Schedule.Sweep
	now := w.Store.Now()
	hasBegun := sweep.Reached() != trigger.Backfill{}
	isLate := now.Sub(sweep.At) > messagesFirstFor && w.Senders.CatchUpLeft(sweep.At, now) == 0
	if hasBegun || isLate || !sub.Sweeps() {
		return false, nil
	}
	all, err := w.Store.Subscriptions().List(ctx, sub.TenantID)
	if err != nil {
		return false, err
	}
	selecting := slices.DeleteFunc(all, func(other trigger.Subscription) bool {
		if other.ByMember && !sub.ByMember { // the members' pace must not delay the operator (W9, fair shares)
			return true
		}
		isSibling := other.ID != sub.ID && other.On.BoardID == sub.On.BoardID
		return !isSibling || !other.Launches() || !hasYetToSelect(&other, sweep.At)
	})
	if len(selecting) == 0 {
		return false, nil
	}
	bots, err := w.Store.Bots().List(ctx, sub.TenantID)
	if err != nil {
		return false, err
	}
	sendsMessages := func(s trigger.Subscription) bool {
		return slices.ContainsFunc(bots, func(bot trigger.Bot) bool { return bot.ID == s.BotID && s.SendsMessages(&bot) })
	}
	if sendsMessages(*sub) || !slices.ContainsFunc(selecting, sendsMessages) {
		return false, nil
	}
	_, err = moveSchedule(ctx, w.Store, sub, sub.WithSweep(sweep, now.Add(ScheduleEvery/2)))
	return true, err
}

// hasYetToSelect reports whether a schedule over cards is about to select the cards of a time, or of an earlier one.
func hasYetToSelect(s *trigger.Subscription, at time.Time) bool {
	status := &s.Schedule
	switch {
	case !s.Sweeps() || s.Disabled:
		return false
	case status.Sweep.Active():
		return !status.Sweep.At.After(at)
	}
	return !s.Paused && !status.NextAt.IsZero() && !status.NextAt.After(at)
}
