package enginetest

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (r *Replica) discardSub(t *testing.T, id string) {
	t.Helper()
	_, _, err := r.Dead.SubscriptionDiscard(t.Context(), Tenant, id, "mona")
	require.NoError(t, err)
}

// What was discarded stays so, whatever becomes of the subscription later.
func TestStorm_ALaterResumeLaunchesNothingThatWasDiscarded(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, again := range map[string]func(t *testing.T, r *Replica){
		"another pause": func(t *testing.T, r *Replica) { r.PauseSub(t, "s1"); Pass(time.Hour); r.ResumeSub(t, "s1") },
		"resume only":   func(t *testing.T, r *Replica) { r.ResumeSub(t, "s1") },
	} {
		t.Run(name, func(t *testing.T) {
			bot := &flakyBot{}
			Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Subscribe(t, Tenant, "s1", "bot", "bug")
				resume := r.paused(t, "bot")
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c1", "bug")
				Pass(time.Minute)
				r.discardSub(t, "s1")
				Pass(time.Hour)
				again(t, r)
				Pass(time.Minute)
				resume()
				Pass(time.Minute)
				require.Empty(t, bot.launched, "it was discarded")
			})
		})
	}
}

// A row is released, its bot is down, and then everything is discarded.
func TestStorm_DiscardReachesReleasedRows(t *testing.T) {
	bot := &flakyBot{down: true}
	Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		r.PauseSub(t, "s1")
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Minute)
		_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: r.Rows(t, Tenant)[0].ID, Action: trigger.ActionRelease, By: "mona"})
		require.NoError(t, err)
		Pass(time.Second)
		r.discardSub(t, "s1")
		bot.down = false
		Pass(time.Hour)
		require.Empty(t, bot.launched, "it was discarded")
	})
}

// A failed event that is replayed after a discard is owed.
func TestT5_PoisonEventReplayedAfterADiscardLaunches(t *testing.T) {
	bot := &flakyBot{}
	Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { s.When = `int(card.title) == 1` })
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Minute)
		row := r.Rows(t, Tenant)[0]
		require.Equal(t, []any{trigger.StateFailed, trigger.KindEvent}, []any{row.State, row.Kind})
		r.discardSub(t, "s1")
		r.Edit(t, "s1", func(s *trigger.Subscription) { s.When = "" })
		Pass(time.Second)
		_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: row.ID, Action: trigger.ActionReplay, By: "mona"})
		require.NoError(t, err)
		Pass(time.Minute)
		require.Len(t, bot.launched, 1, "a failed row launches if it is replayed")
	})
}

// The answer of a launch was lost, and its bot becomes one that can't be sent the
// same twice. Pause and resume don't make anyone forget that.
func TestW8_PauseAndResumeKeepTheDoubt(t *testing.T) {
	t.Parallel()
	for name, pause := range map[string]bool{"control": false, "paused": true} {
		t.Run(name, func(t *testing.T) {
			sent := 0
			Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
				sent++
				return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
			}, func(t *testing.T, r *Replica) {
				r.Worker.RetryBase, r.Worker.RetryCap = time.Minute, time.Minute
				r.Bot(t, Tenant, "bot")
				r.Subscribe(t, Tenant, "s1", "bot", "bug")
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c1", "bug")
				Pass(time.Millisecond)
				require.Equal(t, 1, sent)
				bot, err := r.Store.Bots().Get(t.Context(), Tenant, "bot")
				require.NoError(t, err)
				bot.Replay, bot.UpdatedAt = trigger.ReplayUnsafe, r.Store.Now()
				bot.Revision++
				require.NoError(t, r.Store.Bots().Save(t.Context(), bot))
				if pause {
					r.PauseSub(t, "s1")
					Pass(10 * time.Minute)
					require.Equal(t, trigger.StateHeld, r.Rows(t, Tenant)[0].State)
					r.ResumeSub(t, "s1")
				}
				Pass(10 * time.Minute)
				require.Equal(t, 1, sent)
				require.Equal(t, trigger.StateReconcile, r.Rows(t, Tenant)[0].State)
			})
		})
	}
}

// The subscriptions of a backup are newer than its log: what they discarded has
// no effect on new events.
func TestT4_RestoredLogBehindADiscard(t *testing.T) {
	t.Parallel()
	for name, set := range map[string]func(*trigger.Subscription){
		"control": func(s *trigger.Subscription) { s.ActiveFromSeq = 50 },
		"discard": func(s *trigger.Subscription) {
			s.Guard = trigger.Guard{FromSeq: 50, DiscardTo: 50, DiscardedAt: time.Now()}
		},
	} {
		t.Run(name, func(t *testing.T) {
			bot := &flakyBot{}
			Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Subscribe(t, Tenant, "s1", "bot", "bug", set)
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c1", "bug")
				Pass(time.Minute)
				require.Len(t, bot.launched, 1)
			})
		})
	}
}

// A better-ranked row that was stopped, and whose bot is paused, holds up nobody.
func TestW7_SecondDoesNotWaitForOneThatIsGivenUp(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(t *testing.T, r *Replica){
		"discarded": func(t *testing.T, r *Replica) { r.discardSub(t, "first") },
		"paused":    func(t *testing.T, r *Replica) { r.PauseSub(t, "first") },
		"disabled": func(t *testing.T, r *Replica) {
			r.Edit(t, "first", func(s *trigger.Subscription) { s.Disabled = true })
		},
		"deleted": func(t *testing.T, r *Replica) {
			require.NoError(t, r.Store.Subscriptions().Delete(t.Context(), Tenant, "first", r.Subscription(t, "first").Revision))
		},
		"row cancelled": func(t *testing.T, r *Replica) {
			_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: r.Rows(t, Tenant)[0].ID, Action: trigger.ActionDiscard, By: "mona"})
			require.NoError(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			launched := &launchCounts{}
			Virtual(t, launched.bots, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Bot(t, Tenant, "away")
				r.Subscribe(t, Tenant, "first", "away", ShipIt, ConsumesLabel)
				r.Subscribe(t, Tenant, "second", "bot", ShipIt, ConsumesLabel, Ranked(1))
				r.paused(t, "away")
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c", ShipIt)
				Pass(10 * time.Second)
				stop(t, r)
				Pass(10 * time.Minute)
				launched.require(t, map[string]int{"second": 1})
			})
		})
	}
}

// A plain launch waits for its bot while another subscription's one-shot takes the
// label off. No person has changed anything, so both launch.
func TestW6_AnotherLaunchMayTakeTheLabel(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, wait := range map[string]time.Duration{"control": 50 * time.Minute, "after an hour": 70 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			launched := &launchCounts{}
			Virtual(t, launched.bots, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Bot(t, Tenant, "away")
				r.Subscribe(t, Tenant, "plain", "away", ShipIt)
				r.Subscribe(t, Tenant, "oneshot", "bot", ShipIt, ConsumesLabel)
				resume := r.paused(t, "away")
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c", ShipIt)
				Pass(wait)
				resume()
				Pass(time.Minute)
				launched.require(t, map[string]int{"plain": 1, "oneshot": 1})
			})
		})
	}
}

// A launch has used its label and waits for its bot. People go on working with
// other labels of the card.
func TestW7_OtherLabelsCancelNoLaunch(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, n := range []int{50, 101} {
		t.Run(strconv.Itoa(n), func(t *testing.T) {
			bot := &flakyBot{down: true}
			Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Subscribe(t, Tenant, "s1", "bot", ShipIt, ConsumesLabel)
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c", ShipIt)
				Pass(time.Second)
				require.True(t, r.Rows(t, Tenant)[0].ConsumeMarked)
				resume := r.paused(t, "bot")
				for range n {
					r.setLabel(t, "c", "in-review")
					Pass(61 * time.Second)
					r.takeOff(t, "c", "in-review")
				}
				bot.down = false
				resume()
				Pass(time.Minute)
				require.Equal(t, trigger.OutcomeLaunched, r.Rows(t, Tenant)[0].Outcome)
			})
		})
	}
}
