package enginetest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// flakyBot fails while it is down, and counts its launches.
type flakyBot struct {
	down     bool
	launched []string
}

func (b *flakyBot) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	if b.down {
		return trigger.Launched{}, &trigger.LaunchError{Message: "down", Definite: true}
	}
	b.launched = append(b.launched, r.EffectID)
	return trigger.Launched{RunID: "run"}, nil
}

// The label is spent by an attempt that fails. Whoever pauses, disables or deletes
// the subscription then has stopped the launch: the row is held and says why.
func TestW6_StoppedSubscriptionHoldsASpentOneShot(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		reason trigger.Reason
		stop   func(t *testing.T, r *Replica)
	}{
		{"paused", func(t *testing.T, r *Replica) {
			_, err := r.Dead.SubscriptionPause(t.Context(), Tenant, "s1", "mona", "")
			require.NoError(t, err)
		}},
		{"disabled", func(t *testing.T, r *Replica) {
			r.Edit(t, "s1", func(s *trigger.Subscription) { s.Disabled = true })
		}},
		{"deleted", func(t *testing.T, r *Replica) {
			require.NoError(t, r.Store.Subscriptions().Delete(t.Context(), Tenant, "s1", r.Subscription(t, "s1").Revision))
		}},
		{"changed", func(t *testing.T, r *Replica) {
			r.Edit(t, "s1", func(s *trigger.Subscription) { s.If.LabelsAll = []string{"another"} })
		}},
	} {
		t.Run(string(c.reason), func(t *testing.T) {
			bot := &flakyBot{down: true}
			Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Subscribe(t, Tenant, "s1", "bot", "ship-it", func(s *trigger.Subscription) { s.Consume = []string{"ship-it"} })
				r.StartCore(t)
				r.CreateCard(t, Tenant, "c1", "ship-it")
				Pass(time.Second)
				row := r.Rows(t, Tenant)[0]
				require.True(t, row.ConsumeMarked)
				require.Equal(t, trigger.StatePending, row.State)

				c.stop(t, r)
				bot.down = false
				Pass(time.Hour)
				require.Empty(t, bot.launched)
				row = r.Rows(t, Tenant)[0]
				require.Equal(t, []any{trigger.StateHeld, c.reason}, []any{row.State, row.Reason})

				// An operator has the last word, whatever the subscription is.
				_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: row.ID, Action: trigger.ActionRelease, By: "mona"})
				require.NoError(t, err)
				Pass(time.Minute)
				require.Equal(t, []string{row.ID}, bot.launched)
			})
		})
	}
}

// storm puts cards with the label onto the board within one minute. The tail has
// not come to them yet.
func (r *Replica) storm(t *testing.T, n int) {
	t.Helper()
	time.Sleep(time.Minute - time.Duration(time.Now().Second())*time.Second)
	for i := range n {
		r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
	}
}

// The storm guard has paused a subscription, and the tail is behind, when an
// operator discards. Nothing that was in the log by then is launched any more.
func TestStorm_DiscardGivesUpWhatTheTailHasNotReached(t *testing.T) {
	bot := &flakyBot{}
	Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug", perMinute(100))
		r.Tail.Batch = 200
		r.storm(t, 600)
		_, err := r.Tail.Drain(t.Context(), Tenant)
		require.NoError(t, err)
		require.Equal(t, map[trigger.State]int{trigger.StatePending: 100, trigger.StateHeld: 100}, r.States(t))

		_, n, err := r.Dead.SubscriptionDiscard(t.Context(), Tenant, "s1", "mona")
		require.NoError(t, err)
		require.Equal(t, 100, n)
		r.StartCore(t)
		r.CreateCard(t, Tenant, "later", "bug")
		Pass(time.Minute)
		require.Equal(t, map[trigger.State]int{trigger.StateDiscarded: 600, trigger.StateDone: 1}, r.States(t))
		require.Len(t, bot.launched, 1, "what came after the discard")
	})
}

// A failed row that is replayed after a discard launches: the discard was of what
// was owed when it was made.
func TestStorm_ReplayAfterADiscardLaunches(t *testing.T) {
	bot := &flakyBot{down: true}
	Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.Patient().StartCore(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(24 * time.Hour)
		row := r.Rows(t, Tenant)[0]
		require.Equal(t, trigger.StateFailed, row.State)
		_, _, err := r.Dead.SubscriptionDiscard(t.Context(), Tenant, "s1", "mona")
		require.NoError(t, err)
		bot.down = false
		Pass(time.Second)
		_, err = r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: row.ID, Action: trigger.ActionReplay, By: "mona"})
		require.NoError(t, err)
		Pass(time.Minute)
		require.Len(t, bot.launched, 1)
	})
}

// A release is for one launch: a rerun of it waits for the subscription's pause,
// as any other.
func TestW6_ARerunOfAReleasedRowAsksTheSubscription(t *testing.T) {
	bot := &flakyBot{}
	Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		r.PauseSub(t, "s1")
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Second)
		for _, action := range []trigger.Action{trigger.ActionRelease, trigger.ActionRerun} {
			_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: r.Rows(t, Tenant)[0].ID, Action: action, By: "mona"})
			require.NoError(t, err)
			Pass(time.Second)
			require.Len(t, bot.launched, 1)
		}
		require.Equal(t, trigger.StateHeld, r.Rows(t, Tenant)[0].State)
	})
}

// A pending row can be cancelled, a claimed one is left to its worker.
func TestW6_PendingRowIsCancelled(t *testing.T) {
	var during error
	bot := &flakyBot{}
	var r *Replica
	Virtual(t, func(ctx context.Context, l trigger.LaunchRequest) (trigger.Launched, error) {
		_, during = r.Dead.Decide(ctx, trigger.Decision{TenantID: Tenant, EffectID: l.EffectID, Action: trigger.ActionDiscard, By: "mona"})
		return bot.Launch(ctx, l)
	}, func(t *testing.T, made *Replica) {
		r, bot.down = made, true
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { s.Consume = []string{"bug"} })
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Second)
		require.ErrorIs(t, during, tracker.ErrConflict)
		require.ErrorContains(t, during, "a replica is sending it right now")
		row, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: r.Rows(t, Tenant)[0].ID, Action: trigger.ActionDiscard, By: "mona"})
		require.NoError(t, err)
		require.Equal(t, trigger.StateDiscarded, row.State)
		bot.down = false
		Pass(time.Hour)
		require.Empty(t, bot.launched)
	})
}

// meanwhile has something happen right before a lane is taken off the due ones.
type meanwhile struct {
	trigger.Lanes
	do func()
}

func (m *meanwhile) LaneReschedule(ctx context.Context, l trigger.Lane, due time.Time) (bool, error) {
	if do := m.do; due.IsZero() && do != nil {
		m.do = nil
		do()
	}
	return m.Lanes.LaneReschedule(ctx, l, due)
}

// A worker has seen the pause and takes the lane off at the moment at which the
// bot, tenant or fleet is resumed. The resume wins, without any lane sweep.
func TestW9_ResumeWinsOverAWorkerThatTakesTheLaneOff(t *testing.T) {
	t.Parallel()
	for name, scope := range map[string]trigger.Pause{"bot": {TenantID: Tenant, BotID: "bot"}, "tenant": {TenantID: Tenant}, "fleet": {}} {
		t.Run(name, func(t *testing.T) {
			bot := &flakyBot{}
			Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Subscribe(t, Tenant, "s1", "bot", "bug")
				require.NoError(t, r.Store.Tenants().Save(t.Context(), &trigger.Tenant{ID: Tenant, Name: "a", Revision: 1}))
				r.CreateCard(t, Tenant, "c1", "bug")
				r.Drain(t, Tenant)
				scope.By = "mona"
				_, err := r.Dead.Pause(t.Context(), scope)
				require.NoError(t, err)
				r.Worker.Lanes = &meanwhile{Lanes: r.Store, do: func() {
					was, err := r.Dead.Resume(context.WithoutCancel(t.Context()), scope.TenantID, scope.BotID)
					require.NoError(t, err)
					require.True(t, was)
				}}
				require.NoError(t, r.Worker.Start(context.WithoutCancel(t.Context())))
				defer r.Worker.Stop()
				Pass(time.Minute)
				require.Len(t, bot.launched, 1)
			})
		})
	}
}

// While held rows are released, which takes long, lost marks of lanes are found as
// soon as ever.
func TestW9_AReleaseDoesNotHoldUpTheLaneSweep(t *testing.T) {
	bot := &flakyBot{}
	Virtual(t, bot.Launch, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.Lanes.Release = func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
		require.NoError(t, r.Worker.Start(context.WithoutCancel(t.Context())))
		require.NoError(t, r.Lanes.Start(context.WithoutCancel(t.Context())))
		defer r.Worker.Stop()
		defer r.Lanes.Stop()
		Pass(time.Minute)
		r.CreateCard(t, Tenant, "c1", "bug")
		r.Tail.Lanes, r.Tail.Worker = noMarks{r.Store}, nil
		r.Drain(t, Tenant)
		Pass(2 * waiting.SweepEvery)
		require.Len(t, bot.launched, 1)
	})
}

// noMarks loses each mark.
type noMarks struct{ trigger.Lanes }

func (noMarks) LaneMarkMany(context.Context, []trigger.LaneMark) error { return nil }

// A tenant that was deleted and made again under its id is counted from nothing,
// also by a tail that remembers the one before.
func TestStorm_TenantMadeAgainCountsAnew(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		limit := 10
		few := func(s *trigger.Subscription) { s.MaxPerMinute = &limit }
		r.Subscribe(t, Tenant, "s1", "bot", "bug", few)
		r.storm(t, 8)
		r.Drain(t, Tenant)
		other := NewReplica(boardmem.New(), "r2", nil)
		other.Subscribe(t, Tenant, "s1", "bot", "bug", few)
		for i := range 12 {
			other.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		tail := r.Tail
		tail.Cards, tail.Log, tail.Heads, tail.Config, tail.Outbox, tail.Lanes = other.Store, other.Store, other.Store, other.Store, other.Store, other.Store
		r.Drain(t, Tenant)
		require.Equal(t, map[trigger.State]int{trigger.StatePending: 10, trigger.StateHeld: 2}, other.States(t))
	})
}
