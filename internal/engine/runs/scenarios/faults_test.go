package scenarios_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// A busy bot uses up the launches of its tenant's day, without one launch.
func TestRuns_ABusyBotEatsTheDay(t *testing.T) {
	asked := 0
	enginetest.Virtual(t, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		if r.BotID == "busy" {
			asked++
			return trigger.Launched{}, enginetest.ErrBusy
		}
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *enginetest.Replica) {
		require.NoError(t, r.Store.Tenants().Save(t.Context(), &trigger.Tenant{ID: enginetest.Tenant, Revision: 1, LaunchesPerDay: 20}))
		r.Bot(t, enginetest.Tenant, "busy")
		r.Bot(t, enginetest.Tenant, "fine")
		r.Subscribe(t, enginetest.Tenant, "s1", "busy", "bug")
		r.Subscribe(t, enginetest.Tenant, "s2", "fine", "idea")
		r.Patient().StartCore(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(2 * time.Hour)
		r.CreateCard(t, enginetest.Tenant, "c2", "idea")
		enginetest.Pass(time.Hour)
		rows := r.Rows(t, enginetest.Tenant)
		u, err := r.Store.Usage().Get(t.Context(), enginetest.Tenant, r.Store.Now().Format(time.DateOnly))
		require.NoError(t, err)
		t.Logf("asked the busy bot %d times, counted %d", asked, u.Launches)
		require.Equal(t, trigger.StateDone, rows[1].State, "the other bot's first launch of the day")
	})
}

// Two instances that both name a card: nobody gets its launches.
func TestRuns_TwoKeepOneCard(t *testing.T) {
	enginetest.Virtual(t, nil, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", enginetest.Pulls)
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.Fetch(t, "one", "f-one", "c1")
		r.Fetch(t, "two", "f-two", "c1")
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		got := 0
		for i := range 1000 {
			got += len(r.Fetch(t, "one", fmt.Sprint("a", i), "c1"))
			got += len(r.Fetch(t, "two", fmt.Sprint("b", i), "c1"))
			enginetest.Pass(10 * time.Second)
		}
		require.NotZero(t, got, "for hours nobody gets the launch")
	})
}

// A bot was busy once, then had nothing to do for six days. One more busy answer pauses it for good.
func TestRuns_BusyTwiceIsPausedForGood(t *testing.T) {
	var back atomic.Bool
	enginetest.Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		if !back.Load() {
			return trigger.Launched{}, enginetest.ErrBusy
		}
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		stop := r.Patient().StartCore(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: enginetest.Tenant, EffectID: r.Rows(t, enginetest.Tenant)[0].ID, Action: trigger.ActionDiscard, By: "mona"})
		require.NoError(t, err)
		stop()
		enginetest.Pass(6 * 24 * time.Hour)
		r.StartCore(t)
		r.CreateCard(t, enginetest.Tenant, "c2", "bug")
		enginetest.Pass(2 * time.Second)
		back.Store(true)
		enginetest.Pass(time.Hour)
		require.Equal(t, trigger.StateDone, r.Rows(t, enginetest.Tenant)[1].State, "the bot was busy for some seconds")
	})
}

// max_running is lowered: new runs begin although more than that go on.
func TestRuns_ALoweredLimit(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.RunningMax = 3; s.SilentAfter = "9h" })
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		for i := range 6 {
			r.CreateCard(t, enginetest.Tenant, fmt.Sprint("c", i), "bug")
		}
		enginetest.Pass(time.Minute)
		bot, err := r.Store.Bots().Get(t.Context(), enginetest.Tenant, "bot")
		require.NoError(t, err)
		bot.RunningMax, bot.Revision = 1, bot.Revision+1
		require.NoError(t, r.Store.Bots().Save(t.Context(), bot))
		enginetest.Pass(time.Minute)
		for _, row := range r.Rows(t, enginetest.Tenant) {
			if strings.HasSuffix(row.Slot, "/1") {
				r.Report(t, &row, trigger.RunSucceeded, "")
			}
		}
		enginetest.Pass(time.Hour)
		going := 0
		for _, row := range r.Rows(t, enginetest.Tenant) {
			if row.State == trigger.StateRunning {
				going++
			}
		}
		require.LessOrEqual(t, going, 2, "two go on from before, and the limit is 1")
	})
}

type rotated []string

func (k rotated) MACs(text string) (out []string) {
	for _, key := range k {
		out = append(out, key+fmt.Sprintf("%x", len(text)))
	}
	return out
}

// The seal key is rotated while a launch waits for its next attempt.
func TestRuns_SealKeyRotated(t *testing.T) {
	row := &trigger.Effect{ID: "acme/000000000001|s1"}
	before := &trigger.ReportLinks{Base: "https://t", Signer: rotated{"old", "new"}}
	after := &trigger.ReportLinks{Base: "https://t", Signer: rotated{"new", "old"}}
	body := before.Mark(row) // what stands on the row: Rendered, or Plan.Body
	require.Contains(t, after.Fill(row, &trigger.Bot{}, body), "https://t/r/")
}

// Two subscriptions of one bot with max_running: 1 want a label. A replica dies with the worse-ranked one.
func TestRuns_RankAndSlot(t *testing.T) {
	tier.Slow(t)
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.RunningMax = 1 })
		r.Subscribe(t, enginetest.Tenant, "a", "bot", "ship", func(s *trigger.Subscription) { s.Consume = []string{"ship"}; s.Rank = 2 })
		r.Subscribe(t, enginetest.Tenant, "b", "bot", "ship", func(s *trigger.Subscription) { s.Consume = []string{"ship"}; s.Rank = 1 })
		r.CreateCard(t, enginetest.Tenant, "c1", "ship")
		r.Drain(t, enginetest.Tenant)
		now := r.Store.Now()
		rows, err := r.Store.EffectClaim(t.Context(), trigger.ClaimParams{
			TenantID: enginetest.Tenant, Lane: trigger.LaneBot("bot"), Worker: "dead", ClaimID: "dead", Now: now, LeaseEnd: now.Add(2 * time.Minute), Limit: 1,
			Slot: trigger.SlotID(enginetest.Tenant, "bot", 1),
		})
		require.NoError(t, err)
		require.Equal(t, "a", rows[0].SubscriptionID)
		r.StartAll(t)
		for range 24 {
			enginetest.Pass(time.Hour)
		}
		for _, row := range r.Rows(t, enginetest.Tenant) {
			t.Log(row.SubscriptionID, row.State, row.Outcome, row.Slot, row.Lost, row.DoubtUntil)
		}
		for _, row := range r.Rows(t, enginetest.Tenant) {
			require.NotEqual(t, trigger.StatePending, row.State, "nothing is launched for a day")
		}
	})
}

// A slot is taken from a row while a report about it is being applied.
func TestRuns_SlotFreedUnderAReport(t *testing.T) {
	enginetest.Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		return trigger.Launched{}, errors.New("no answer")
	}, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.RunningMax = 1 })
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		stop := r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Millisecond)
		stop()
		read := r.Rows(t, enginetest.Tenant)[0] // the report reads the row
		require.NotEmpty(t, read.Slot)
		bot, err := r.Store.Bots().Get(t.Context(), enginetest.Tenant, "bot")
		require.NoError(t, err)
		step, needsSlot, err := read.ReportStep(&trigger.Report{State: trigger.RunGoing}, 0, &bot.BotSpec, r.Store.Now())
		require.NoError(t, err)
		require.False(t, needsSlot)
		// A claim finds that the slot was kept for long enough, and frees it.
		_, err = r.Store.EffectUpdateMany(t.Context(), []trigger.Effect{read}, trigger.FreeSlotStep(r.Store.Now().Add(time.Second)))
		require.NoError(t, err)
		n, err := r.Store.EffectUpdateMany(t.Context(), []trigger.Effect{read}, step)
		require.NoError(t, err)
		require.Zero(t, n, "the report must be applied anew: now the row is %s with slot %q", r.Rows(t, enginetest.Tenant)[0].State, r.Rows(t, enginetest.Tenant)[0].Slot)
	})
}

// A person confirms a launch. Its run loses its slot, and is told to stop.
func TestRuns_ConfirmStopsTheRun(t *testing.T) {
	first := true
	enginetest.Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		if first {
			first = false
			return trigger.Launched{}, errors.New("no answer")
		}
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.RunningMax = 1; s.Replay = trigger.ReplayUnsafe })
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		r.CreateCard(t, enginetest.Tenant, "c2", "bug")
		enginetest.Pass(time.Minute)
		row := r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, trigger.StateReconcile, row.State)
		_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: enginetest.Tenant, EffectID: row.ID, Action: trigger.ActionConfirm, By: "mona"})
		require.NoError(t, err)
		enginetest.Pass(time.Minute)
		_, err = r.Runs.Report(t.Context(), enginetest.Tenant, row.ID, 0, &trigger.Report{State: trigger.RunGoing})
		require.NoError(t, err, "the person said that this run goes on")
	})
}

// The answer to a launch ends the run. How soon does the next one begin?
func TestRuns_AFreeSlotIsUsed(t *testing.T) {
	enginetest.Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		return trigger.Launched{State: trigger.RunSucceeded}, nil
	}, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.RunningMax = 1 })
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { none := 0; s.MaxPerMinute = &none })
		r.StartCore(t)
		for i := range 60 {
			r.CreateCard(t, enginetest.Tenant, fmt.Sprint("c", i), "bug")
		}
		enginetest.Pass(time.Minute)
		done := 0
		for _, row := range r.Rows(t, enginetest.Tenant) {
			if row.State == trigger.StateDone {
				done++
			}
		}
		require.Greater(t, done, 50, "each takes no time, and the worker looks every 200 ms")
	})
}

// A bot answers too late, but reports each run. After five days it is paused for good.
func TestRuns_ABotThatReportsIsNotAway(t *testing.T) {
	var r *enginetest.Replica
	enginetest.Virtual(t, func(ctx context.Context, l trigger.LaunchRequest) (trigger.Launched, error) {
		_, _ = r.Runs.Report(ctx, l.TenantID, l.EffectID, l.Generation, &trigger.Report{State: trigger.RunSucceeded})
		return trigger.Launched{}, &trigger.LaunchError{Message: "no answer within 10 s"}
	}, func(t *testing.T, rr *enginetest.Replica) {
		r = rr
		r.ReportingBot(t, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		stop := r.StartAll(t)
		for i := range 40 {
			r.CreateCard(t, enginetest.Tenant, fmt.Sprint("c", i), "bug")
			enginetest.Pass(time.Minute)
			stop()
			enginetest.Pass(4 * time.Hour)
			stop = r.StartAll(t)
		}
		n := 0
		for _, row := range r.Rows(t, enginetest.Tenant) {
			if row.Outcome == trigger.OutcomeSucceeded {
				n++
			}
		}
		all, err := trigger.ReadPauses(t.Context(), r.Store.Pauses(), r.Store.Now())
		require.NoError(t, err)
		require.Empty(t, all, "%d runs succeeded", n)
	})
}

// An instance takes two launches at once, and a card has two.
func TestRuns_TwoLaunchesOfOneCardInOneFetch(t *testing.T) {
	enginetest.Virtual(t, nil, func(t *testing.T, r *enginetest.Replica) {
		r.LimitPerDay(t, 10)
		r.ReportingBot(t, "bot", enginetest.Pulls)
		for i := range 5 {
			r.Subscribe(t, enginetest.Tenant, fmt.Sprint("s", i), "bot", "bug")
		}
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		bot, err := r.Store.Bots().Get(t.Context(), enginetest.Tenant, "bot")
		require.NoError(t, err)
		began := time.Now()
		got := 0
		for i := 0; i < 100 && got == 0; i++ {
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			launches, err := r.Worker.Fetch(ctx, bot, engineFetch(fmt.Sprint("f", i), 10))
			cancel()
			require.NoError(t, err)
			got = len(launches)
		}
		u, err := r.Store.Usage().Get(t.Context(), enginetest.Tenant, r.Store.Now().Format(time.DateOnly))
		require.NoError(t, err)
		require.Less(t, time.Since(began), 5*time.Second)
		require.Equal(t, []int{1, 1}, []int{got, u.Launches}, "those that wait for another one of their card don't count")
	})
}

func engineFetch(id string, n int) engine.Fetch { return engine.Fetch{ID: id, Instance: "one", Max: n} }

// claimHook is a store that calls onClaim after each claim of rows.
type claimHook struct {
	trigger.Store
	onClaim func()
}

func (c *claimHook) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	rows, err := c.Store.EffectClaim(ctx, p)
	if c.onClaim != nil && len(rows) > 0 {
		c.onClaim()
	}
	return rows, err
}

// A replica stops while a launch is fetched.
func TestRuns_FetchWhileStopping(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &claimHook{Store: boardmem.New()}
		r := enginetest.NewReplica(store, "r1", enginetest.AcceptsAll)
		r.ReportingBot(t, "bot", enginetest.Pulls)
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		stop := r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		sub := r.Subscription(t, "s1")
		sub.Disabled, sub.Revision = true, sub.Revision+1
		require.NoError(t, store.Subscriptions().Save(t.Context(), sub))
		store.onClaim = func() { go stop(); time.Sleep(time.Second) }
		bot, err := store.Bots().Get(t.Context(), enginetest.Tenant, "bot")
		require.NoError(t, err)
		require.NotPanics(t, func() {
			_, _ = r.Worker.Fetch(t.Context(), bot, engine.Fetch{ID: "f", Instance: "one", Max: 1})
		})
	})
}

// A waiting fetch holds up the stop of its replica.
func TestRuns_AWaitingFetchEndsWithTheReplica(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", enginetest.Pulls)
		stop := r.StartAll(t)
		enginetest.Pass(time.Second)
		bot, err := r.Store.Bots().Get(t.Context(), enginetest.Tenant, "bot")
		require.NoError(t, err)
		time.AfterFunc(time.Second, stop)
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err = r.Worker.Fetch(ctx, bot, engine.Fetch{ID: "f", Instance: "one", Max: 1})
		require.NoError(t, err)
		require.Less(t, time.Since(began), 5*time.Second)
	})
}

// An instance died with a launch. Another one takes two at once, and the card has two.
func TestRuns_ACardThatIsNeverFetched(t *testing.T) {
	for _, dies := range []bool{false, true} {
		t.Run(strconv.FormatBool(dies), func(t *testing.T) {
			enginetest.Virtual(t, nil, func(t *testing.T, r *enginetest.Replica) {
				r.ReportingBot(t, "bot", enginetest.Pulls)
				r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
				r.Subscribe(t, enginetest.Tenant, "s2", "bot", "bug")
				r.StartAll(t)
				r.CreateCard(t, enginetest.Tenant, "c1", "bug")
				enginetest.Pass(time.Second)
				if dies {
					require.Len(t, r.Fetch(t, "dead", "dead"), 1)
					enginetest.Pass(3 * time.Minute)
				}
				bot, err := r.Store.Bots().Get(t.Context(), enginetest.Tenant, "bot")
				require.NoError(t, err)
				began, got := time.Now(), 0
				for i := 0; i < 2000 && got == 0; i++ {
					ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
					launches, err := r.Worker.Fetch(ctx, bot, engine.Fetch{ID: fmt.Sprint("f", i), Instance: "one", Max: 2})
					cancel()
					require.NoError(t, err)
					got = len(launches)
				}
				t.Logf("got %d after %s", got, time.Since(began))
				require.Less(t, time.Since(began), 5*time.Second)
			})
		})
	}
}

// Whoever knows a report URL fills the tenant's log.
func TestRuns_AFloodOfReports(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		row := r.Rows(t, enginetest.Tenant)[0]
		for i := range 6000 {
			_, _ = r.Runs.Report(t.Context(), enginetest.Tenant, row.ID, 0, &trigger.Report{State: []trigger.RunState{trigger.RunNeedsInput, trigger.RunGoing}[i%2]})
			time.Sleep(10 * time.Millisecond)
		}
		require.Less(t, len(r.Kinds(t)), 200, "events of one run in a minute")
	})
}

// A person says that a bot reports, while more of its runs go on than max_running.
func TestRuns_ReportsSwitchedOn(t *testing.T) {
	enginetest.Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		return trigger.Launched{State: trigger.RunGoing}, nil
	}, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.Reports = false })
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		for i := range 12 {
			r.CreateCard(t, enginetest.Tenant, fmt.Sprint("c", i), "bug")
		}
		enginetest.Pass(time.Minute)
		bot, err := r.Store.Bots().Get(t.Context(), enginetest.Tenant, "bot")
		require.NoError(t, err)
		bot.Reports, bot.Revision = true, bot.Revision+1
		require.NoError(t, r.Store.Bots().Save(t.Context(), bot))
		for _, row := range r.Rows(t, enginetest.Tenant) {
			_, err := r.Runs.Report(t.Context(), enginetest.Tenant, row.ID, 0, &trigger.Report{State: trigger.RunGoing})
			require.NoError(t, err, "%s goes on and did nothing wrong", row.ID)
		}
	})
}

// A wish to stop within the millisecond of a report.
func TestRuns_AWishToStopIsLost(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		r.Report(t, &r.Rows(t, enginetest.Tenant)[0], trigger.RunGoing, "one")
		read := r.Rows(t, enginetest.Tenant)[0] // by the next report
		_, _, err := r.Runs.Stop(t.Context(), enginetest.Tenant, read.ID, "mona")
		require.NoError(t, err)
		step, _, err := read.ReportStep(&trigger.Report{State: trigger.RunGoing}, 0, &trigger.BotSpec{Reports: true}, r.Store.Now())
		require.NoError(t, err)
		_, err = r.Store.EffectUpdateMany(t.Context(), []trigger.Effect{read}, step)
		require.NoError(t, err)
		require.Equal(t, "mona", r.Rows(t, enginetest.Tenant)[0].Run.StopBy)
	})
}

// The first attempts of launches that end without one use up max_per_card: five launches wait for a busy bot,
// are cancelled, and the sixth is held.
func TestRuns_CardLimitWithoutALaunch(t *testing.T) {
	var back atomic.Bool
	asked := 0
	enginetest.Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		if !back.Load() {
			return trigger.Launched{}, enginetest.ErrBusy
		}
		asked++
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "ship", func(s *trigger.Subscription) { s.Consume = []string{"ship"} })
		r.Patient().StartCore(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "ship")
		for range 6 {
			enginetest.Pass(2 * time.Minute)
			r.Change(t, enginetest.Tenant, "c1", enginetest.DropLabel("ship"))
			enginetest.Pass(2 * time.Minute)
			r.Change(t, enginetest.Tenant, "c1", enginetest.AddLabel("ship"))
		}
		back.Store(true)
		enginetest.Pass(3 * time.Hour)
		for _, row := range r.Rows(t, enginetest.Tenant) {
			t.Log(row.ID, row.State, row.Outcome, row.Reason)
		}
		require.NotZero(t, asked, "the label is on the card, and nothing was ever launched for it")
	})
}
