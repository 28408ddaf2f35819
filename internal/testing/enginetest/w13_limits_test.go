package enginetest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// runningBots simulates a bot that runs launches: some of its answers are lost, some runs are
// silent for a while, and some for ever.
type runningBots struct {
	store  trigger.Store
	report func(tenantID, id string, generation int, r *trigger.Report) error
	random *rand.Rand
	runs   sync.WaitGroup

	mu      sync.Mutex
	started map[string]bool
	going   map[string]time.Time // the keys of runs, and when each was last heard of
	most    int                  // of going, without those that were silent for silentFor
}

const silentFor = time.Minute

func (b *runningBots) chance(percent int) bool { return b.random.IntN(100) < percent }

func (b *runningBots) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.started[r.Key] {
		if b.chance(10) {
			return trigger.Launched{}, &trigger.LaunchError{Message: "not now", Definite: true, Busy: b.chance(50)}
		}
		b.started[r.Key], b.going[r.Key] = true, time.Now()
		b.count()
		takes, silent, mute := time.Duration(1+b.random.IntN(40))*time.Second, b.chance(4), b.chance(4)
		b.runs.Go(func() { b.run(r, takes, silent, mute) })
	}
	if b.chance(10) {
		return trigger.Launched{}, errors.New("the answer is lost")
	}
	return trigger.Launched{RunID: r.Key}, nil
}

// count notes how many runs go on, as far as triggerd can know.
func (b *runningBots) count() {
	n := 0
	for _, heard := range b.going {
		if time.Since(heard) < silentFor {
			n++
		}
	}
	b.most = max(b.most, n)
}

func (b *runningBots) run(r trigger.LaunchRequest, takes time.Duration, silent, mute bool) {
	if silent {
		takes += 3 * silentFor
	}
	for end := time.Now().Add(takes); time.Now().Before(end); time.Sleep(5 * time.Second) {
		if silent || mute {
			continue
		}
		if errors.Is(b.say(r, trigger.RunGoing), trigger.ErrStop) {
			break
		}
		b.mu.Lock()
		b.going[r.Key] = time.Now()
		b.mu.Unlock()
	}
	b.mu.Lock()
	delete(b.going, r.Key)
	b.mu.Unlock()
	if !mute {
		_ = b.say(r, trigger.RunSucceeded)
	}
}

// say reports until there is an answer.
func (b *runningBots) say(r trigger.LaunchRequest, state trigger.RunState) error {
	for {
		err := b.report(r.TenantID, r.EffectID, r.Generation, &trigger.Report{State: state})
		if err == nil || errors.Is(err, trigger.ErrStop) {
			return err
		}
		time.Sleep(time.Second)
	}
}

// A subscription launches for a card a limited number of times within a day. A person can launch
// the others.
func TestW13_ACardsLaunches(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { three := 3; s.MaxPerCard = &three })
		r.Subscribe(t, Tenant, "s2", "bot", "bug", func(s *trigger.Subscription) { none := 0; s.MaxPerCard = &none })
		stop := r.StartCore(t)
		flip := func() {
			r.Change(t, Tenant, "c1", DropLabel("bug"))
			r.Change(t, Tenant, "c1", AddLabel("bug"))
			Pass(time.Minute)
		}
		r.CreateCard(t, Tenant, "c1", "bug")
		for range 4 {
			flip()
		}
		states := func(sub string) (states []trigger.State) {
			for _, row := range r.Rows(t, Tenant) {
				if row.SubscriptionID == sub {
					states = append(states, row.State)
				}
			}
			return states
		}
		done, held := trigger.StateDone, trigger.StateHeld
		require.Equal(t, []trigger.State{done, done, done, held, held}, states("s1"))
		require.Equal(t, []trigger.State{done, done, done, done, done}, states("s2"))
		for _, row := range r.Rows(t, Tenant) {
			if row.State == held {
				require.Equal(t, trigger.ReasonCardLimit, row.Reason)
				_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: row.ID, Action: trigger.ActionRelease, By: "mona"})
				require.NoError(t, err)
			}
		}
		Pass(time.Minute)
		stop()
		Pass(25 * time.Hour)
		r.StartCore(t)
		flip()
		require.Equal(t, []trigger.State{done, done, done, done, done, done}, states("s1"))
	})
}

// A subscription with approve launches when a person says yes.
func TestW13_Approval(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { s.Approve = true })
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Minute)
		row := r.Rows(t, Tenant)[0]
		require.Equal(t, []any{trigger.StateHeld, trigger.ReasonApproval}, []any{row.State, row.Reason})
		_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: row.ID, Action: trigger.ActionRelease, By: "mona"})
		require.NoError(t, err)
		Pass(time.Second)
		require.Equal(t, trigger.StateDone, r.Rows(t, Tenant)[0].State)
	})
}

// A launch to which the bot never answers in time does not keep the bot's only slot for as long as it is
// tried.
func TestW13_ALaunchThatTimesOutLetsOthersGoFirst(t *testing.T) {
	Virtual(t, func(_ context.Context, l trigger.LaunchRequest) (trigger.Launched, error) {
		if l.SubscriptionID == "bad" {
			return trigger.Launched{}, errors.New("no answer")
		}
		return trigger.Launched{State: trigger.RunSucceeded}, nil
	}, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.RunningMax = 1 })
		r.Subscribe(t, Tenant, "bad", "bot", "bug")
		r.Subscribe(t, Tenant, "good", "bot", "idea")
		r.StartAll(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Second)
		r.CreateCard(t, Tenant, "c2", "idea")
		Pass(time.Hour)
		require.Equal(t, trigger.StateDone, r.Rows(t, Tenant)[1].State)
		require.Equal(t, trigger.StatePending, r.Rows(t, Tenant)[0].State)
	})
}

// A tenant launches a limited number of times a day. The other launches wait for the next day, and
// use up no attempt.
func TestW13_ADaysLaunches(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.LimitPerDay(t, 5)
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		other := NewReplica(r.Store, "r2", AcceptsAll)
		day := func() { // its first minutes
			stop, otherStop := r.StartCore(t), other.StartCore(t)
			Pass(10 * time.Minute)
			stop()
			otherStop()
		}
		for i := range 12 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		for _, want := range []int{5, 10, 12} {
			day()
			require.Equal(t, want, r.Count(t, trigger.StateDone))
			Pass(24 * time.Hour)
		}
	})
}

// A one-shot launch that is never sent, because its args can't be made, does not use up the day.
func TestW13_AFailedPlanDoesNotCount(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.LimitPerDay(t, 1)
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "once", func(s *trigger.Subscription) {
			s.Consume, s.Args = []string{"once"}, map[string]string{"who": "${card.assignees[0]}"}
		})
		r.Subscribe(t, Tenant, "s2", "bot", "bug")
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c1", "once")
		Pass(time.Minute)
		require.Equal(t, 1, r.Count(t, trigger.StateFailed))
		r.CreateCard(t, Tenant, "c2", "bug")
		Pass(time.Minute)
		require.Equal(t, 1, r.Count(t, trigger.StateDone))
	})
}

// Launches that were tried for some days while their bot was busy don't all begin on one day.
func TestW13_ADaysLaunchesAfterBusyDays(t *testing.T) {
	tier.Slow(t)
	var back atomic.Bool
	today := 0
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		if !back.Load() {
			return trigger.Launched{}, ErrBusy
		}
		today++
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		r.LimitPerDay(t, 5)
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		for i := range 40 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		for range 4 {
			stop := r.Patient().StartCore(t)
			Pass(2 * time.Hour)
			stop()
			Pass(22 * time.Hour)
		}
		back.Store(true)
		r.StartCore(t)
		Pass(10 * time.Hour)
		require.Equal(t, 5, today)
	})
}

// Only what is sent counts: not what is held for another limit.
func TestW13_HeldLaunchesDoNotUseUpTheDay(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.LimitPerDay(t, 2)
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { one := 1; s.MaxPerCard = &one })
		r.Subscribe(t, Tenant, "s2", "bot", "idea")
		r.Patient().StartCore(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		for range 5 {
			Pass(time.Minute)
			r.Change(t, Tenant, "c1", DropLabel("bug"))
			r.Change(t, Tenant, "c1", AddLabel("bug"))
		}
		Pass(time.Minute)
		r.CreateCard(t, Tenant, "c2", "idea")
		Pass(time.Minute)
		require.Equal(t, 5, r.Count(t, trigger.StateHeld))
		require.Equal(t, 2, r.Count(t, trigger.StateDone))
	})
}

// Launches that a replica takes over from a dead one count, too. When the limit is raised, the
// others begin within ten minutes.
func TestW13_ADaysLaunchesAfterATakeover(t *testing.T) {
	tier.Slow(t)
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.LimitPerDay(t, 1)
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		for i := range 10 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		r.Drain(t, Tenant)
		now := r.Store.Now()
		_, err := r.Store.EffectClaim(t.Context(), trigger.ClaimParams{
			TenantID: Tenant, Lane: trigger.LaneBot("bot"), Worker: "dead", ClaimID: "dead", Now: now, LeaseEnd: now.Add(2 * time.Minute), Limit: 10,
		})
		require.NoError(t, err)
		r.StartCore(t)
		Pass(3 * time.Hour)
		require.Equal(t, 1, r.Count(t, trigger.StateDone))
		for _, row := range r.Rows(t, Tenant) {
			waits, err := ops.Waits(t.Context(), r.Store, &row)
			require.NoError(t, err)
			require.Equal(t, row.State == trigger.StatePending, strings.Contains(waits, "after midnight"))
		}
		r.LimitPerDay(t, 7)
		Pass(11 * time.Minute)
		require.Equal(t, 7, r.Count(t, trigger.StateDone))
	})
}

// uncountable is a store that can't save how many launches there were.
type uncountable struct {
	trigger.Store
	back atomic.Bool
}

type unsavable struct {
	trigger.Table[trigger.Usage]
	store *uncountable
}

func (s *uncountable) Usage() trigger.Table[trigger.Usage] { return unsavable{s.Store.Usage(), s} }

func (u unsavable) Save(ctx context.Context, v *trigger.Usage) error {
	if !u.store.back.Load() {
		return errors.New("timeout")
	}
	return u.Table.Save(ctx, v)
}

// What can't be counted waits.
func TestW13_NothingIsSentUncounted(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := &uncountable{Store: boardmem.New()}
		r := NewReplica(store, "r1", AcceptsAll)
		r.LimitPerDay(t, 2)
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		for i := range 5 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		Pass(time.Hour)
		require.Zero(t, r.Count(t, trigger.StateDone))
		store.back.Store(true)
		Pass(time.Hour)
		require.Equal(t, 2, r.Count(t, trigger.StateDone))
		require.Equal(t, 3, r.Count(t, trigger.StatePending))
	})
}

// A bot that accepts nothing for five days is paused, and an event says so, once.
func TestW5_ABotThatIsAwayForDaysIsPaused(t *testing.T) {
	tier.Slow(t)
	var back atomic.Bool
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		if !back.Load() {
			return trigger.Launched{}, &trigger.LaunchError{Message: "bot.example answered 503", Definite: true}
		}
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		require.NoError(t, r.Store.Bots().Save(t.Context(), &trigger.Bot{TenantID: Tenant, ID: "bot", BotSpec: trigger.BotSpec{URL: "http://bot.invalid", RetryFor: "9d"}, Secret: "s", Revision: 1}))
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		stop := r.StartCore(t)
		for i := range 3 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		pauses := func() []trigger.Pause {
			all, err := trigger.ReadPauses(t.Context(), r.Store.Pauses(), r.Store.Now())
			require.NoError(t, err)
			return all
		}
		for range 6 {
			Pass(30 * time.Minute)
			for _, p := range pauses() {
				require.False(t, p.Until.IsZero(), "it is tried again")
			}
			require.Empty(t, r.Kinds(t))
			stop()
			Pass(20 * time.Hour)
			stop = r.StartCore(t)
		}
		Pass(30 * time.Minute)
		require.Len(t, pauses(), 1)
		require.True(t, pauses()[0].Until.IsZero())
		require.Contains(t, pauses()[0].Note, "bot.example answered 503")
		require.Equal(t, []string{"bot.paused"}, r.Kinds(t))

		back.Store(true)
		_, err := r.Dead.Resume(t.Context(), Tenant, "bot")
		require.NoError(t, err)
		Pass(time.Hour)
		for _, row := range r.Rows(t, Tenant) {
			require.Equal(t, trigger.StateDone, row.State, "no launch is lost")
		}
		require.Empty(t, pauses())
	})
}

// With max_running: 2, three replicas that are killed at random never give a third row a slot,
// and all slots are free in the end.
func TestW13_TheLimitHolds(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	launches, seed := random.Longer(60), random.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		random := rand.New(rand.NewPCG(seed, 0))
		store := boardmem.New()
		still := NewReplica(store, "still", nil) // lives to the end, and takes the reports
		bots := &runningBots{store: store, started: make(map[string]bool), going: make(map[string]time.Time), random: rand.New(rand.NewPCG(seed, 1))}
		bots.report = func(tenantID, id string, generation int, r *trigger.Report) error {
			_, err := still.Runs.Report(context.Background(), tenantID, id, generation, r)
			return err
		}
		still.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.RunningMax, s.SilentAfter = 2, "1m" })
		still.Subscribe(t, Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { none := 0; s.MaxPerMinute = &none })
		type life struct {
			cut  *Faults
			stop func()
			ends time.Time
		}
		lives := make([]life, 3)
		born := 0
		begin := func() life {
			born++
			l := life{cut: &Faults{Store: store}, ends: time.Now().Add(time.Duration(10+random.IntN(200)) * time.Second)}
			r := NewReplica(l.cut, fmt.Sprint("r", born), bots.Launch)
			r.Worker.Grace = time.Millisecond
			l.stop = r.StartAll(t)
			return l
		}
		for i := range lives {
			lives[i] = begin()
		}
		for i := range launches {
			still.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		for {
			time.Sleep(time.Second)
			rows, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: Tenant, SlotsOf: "bot"})
			require.NoError(t, err)
			require.LessOrEqual(t, len(rows), 2)
			for i := range lives {
				if time.Now().After(lives[i].ends) {
					lives[i].cut.kill()
					lives[i].stop()
					lives[i] = begin()
				}
			}
			left := 0
			for _, row := range still.Rows(t, Tenant) {
				if row.State.Live() || row.State == trigger.StateRunning {
					left++
				}
			}
			if left == 0 && len(still.Rows(t, Tenant)) == launches {
				break
			}
		}
		bots.runs.Wait()
		Pass(2 * silentFor)
		bot, err := store.Bots().Get(t.Context(), Tenant, "bot")
		require.NoError(t, err)
		holders, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: Tenant, SlotsOf: "bot"})
		require.NoError(t, err)
		require.Len(t, holders, len(bot.SlotsOf(holders, store.Now()).Over), "who still has a slot would give it to the next")
		require.LessOrEqual(t, bots.most, 2, "runs that go on, without the silent ones")
		require.Len(t, bots.started, launches, "each was launched, under one key")
		for i := range lives {
			lives[i].stop()
		}
	})
}
