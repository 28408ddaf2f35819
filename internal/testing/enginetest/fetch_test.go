package enginetest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// claimed reports under a claim, as an instance does with the report_url that it got.
func (r *Replica) claimed(t *testing.T, row int, fetch string, state trigger.RunState) error {
	t.Helper()
	_, err := r.Runs.Report(t.Context(), Tenant, r.Rows(t, Tenant)[row].ID, 0, &trigger.Report{State: state, Claim: "fetch-" + fetch})
	return err
}

func TestFetch(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		require.Empty(t, r.Fetch(t, "one", "f0"), "it waits, and nothing comes")
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Minute)
		require.Equal(t, trigger.StatePending, r.Rows(t, Tenant)[0].State, "no replica launches it")

		first := r.Fetch(t, "one", "f1")
		require.Len(t, first, 1)
		require.Equal(t, first, r.Fetch(t, "one", "f1"), "the answer was lost: the same launch again")
		require.Empty(t, r.Fetch(t, "two", "f2"))

		// The instance does not report. So another one gets the launch, and the first one is stopped.
		Pass(3 * time.Minute)
		require.Equal(t, first[0].Key, r.Fetch(t, "two", "f3")[0].Key)
		require.ErrorIs(t, r.claimed(t, 0, "f1", trigger.RunGoing), trigger.ErrStop)
		require.NoError(t, r.claimed(t, 0, "f3", trigger.RunGoing))

		// The card's next launch waits for the end of this one, and then for the instance that keeps
		// the card.
		r.Change(t, Tenant, "c1", DropLabel("bug"))
		r.Change(t, Tenant, "c1", AddLabel("bug"))
		Pass(time.Second)
		require.Empty(t, r.Fetch(t, "one", "f4"))
		require.Empty(t, r.Fetch(t, "two", "f5", "c1"))
		require.NoError(t, r.claimed(t, 0, "f3", trigger.RunSucceeded))
		Pass(65 * time.Second) // a fetch can wait for a minute
		require.Empty(t, r.Fetch(t, "one", "f6"))
		require.Len(t, r.Fetch(t, "two", "f7", "c1"), 1)
		require.Equal(t, trigger.OutcomeSucceeded, r.Rows(t, Tenant)[0].Outcome)
	})
}

// Each launch that is handed out counts once for its tenant's day, also if the fetch is repeated, and
// if the replica that claimed the launches died before it had counted them.
func TestW13_AFetchThatIsRepeated(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.LimitPerDay(t, 2)
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		for i := range 5 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		Pass(time.Minute)
		now := r.Store.Now()
		for i := range 5 {
			_, err := r.Store.EffectClaim(t.Context(), trigger.ClaimParams{
				TenantID: Tenant, Lane: trigger.LaneBot("bot"), Worker: "one", ClaimID: "fetch-f", Now: now, LeaseEnd: now.Add(2 * time.Minute), Slot: trigger.SlotID(Tenant, "bot", i+1),
			})
			require.NoError(t, err)
		}
		got := r.Fetch(t, "one", "f")
		require.Len(t, got, 2)
		require.Equal(t, got, r.Fetch(t, "one", "f"))
		require.Empty(t, r.Fetch(t, "one", "g"))
	})
}

// A laptop that wakes up after its run was lost does not go on if another instance has the card.
func TestFetch_ALostRunDoesNotGoOnBesideAnother(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Second)
		require.Len(t, r.Fetch(t, "laptop", "f1"), 1)
		require.NoError(t, r.claimed(t, 0, "f1", trigger.RunGoing))
		r.Change(t, Tenant, "c1", DropLabel("bug"))
		r.Change(t, Tenant, "c1", AddLabel("bug"))
		Pass(40 * time.Minute)
		require.Len(t, r.Fetch(t, "server", "f2"), 1)
		require.ErrorIs(t, r.claimed(t, 0, "f1", trigger.RunGoing), trigger.ErrStop, "the server is about to begin")
		require.NoError(t, r.claimed(t, 1, "f2", trigger.RunGoing))
		require.ErrorIs(t, r.claimed(t, 0, "f1", trigger.RunGoing), trigger.ErrStop)
		require.NoError(t, r.claimed(t, 1, "f2", trigger.RunSucceeded))
		require.NoError(t, r.claimed(t, 0, "f1", trigger.RunGoing), "nobody has the card any more")
	})
}

// fetchNow is fetch without a wait.
func (r *Replica) fetchNow(t *testing.T, instance string) ([]engine.Fetched, error) {
	t.Helper()
	bot, err := r.Store.Bots().Get(t.Context(), Tenant, "bot")
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return r.Worker.Fetch(ctx, bot, engine.Fetch{ID: "now-" + instance, Instance: instance, Max: 1})
}

// A caller that uses ever new names of instances does not fill the store, and an instance that
// restarts under a new name always finds a place.
func TestFetch_Instances(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls)
		r.StartAll(t)
		for i := range 100 {
			_, err := r.fetchNow(t, fmt.Sprint("i", i))
			require.NoError(t, err)
		}
		_, err := r.fetchNow(t, "one more")
		var field *tracker.FieldError
		require.ErrorAs(t, err, &field)
		require.Equal(t, "instance", field.Field)
		Pass(2 * time.Minute)
		_, err = r.fetchNow(t, "i0")
		require.NoError(t, err)
		_, err = r.fetchNow(t, "one more")
		require.NoError(t, err)
		all, err := r.Store.Instances().List(t.Context(), Tenant)
		require.NoError(t, err)
		require.Len(t, all, 100)
		require.True(t, slices.ContainsFunc(all, func(i trigger.Instance) bool { return i.Name == "i0" }))
	})
}

// damagedClaims is a store whose claimed rows are damaged.
type damagedClaims struct{ trigger.Store }

func (s damagedClaims) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	rows, err := s.Store.EffectClaim(ctx, p)
	for i := range rows {
		rows[i].Damaged = "attempts: not a number"
	}
	return rows, err
}

// A damaged row is not handed out, and fails. Others are handed out also if the fetch does not wait.
func TestFetch_DamagedRow(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.CreateCard(t, Tenant, "c1", "bug")
		r.Drain(t, Tenant)
		damaged := NewReplica(damagedClaims{r.Store}, "r2", nil)
		stop := damaged.StartAll(t)
		Pass(time.Second)
		got, err := damaged.fetchNow(t, "one")
		require.NoError(t, err)
		require.Empty(t, got)
		Pass(time.Second)
		require.Equal(t, trigger.StateFailed, r.Rows(t, Tenant)[0].State)
		stop()

		r.CreateCard(t, Tenant, "c2", "bug")
		r.StartAll(t)
		Pass(time.Second)
		got, err = r.fetchNow(t, "one")
		require.NoError(t, err)
		require.Len(t, got, 1)
	})
}

// Through bots that are called and bots that fetch, with receivers that fail at random and replicas
// that are killed, every launch arrives, and each under one key.
func TestRuns_EveryLaunchArrives(t *testing.T) {
	t.Parallel()
	launches, seed := random.Longer(100), random.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		random := rand.New(rand.NewPCG(seed, 0))
		var mu sync.Mutex
		arrived := make(map[string]bool)
		chance := func(percent int) bool {
			mu.Lock()
			defer mu.Unlock()
			return random.IntN(100) < percent
		}
		arrive := func(key string) {
			mu.Lock()
			defer mu.Unlock()
			arrived[key] = true
		}
		called := func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
			if chance(10) {
				return trigger.Launched{}, &trigger.LaunchError{Message: "status 503", Definite: true}
			}
			arrive(r.Key)
			if chance(10) {
				return trigger.Launched{}, errors.New("the answer is lost")
			}
			return trigger.Launched{}, nil
		}
		store := boardmem.New()
		still := NewReplica(store, "still", called)
		require.NoError(t, store.Bots().Save(t.Context(), &trigger.Bot{TenantID: Tenant, ID: "http", BotSpec: trigger.BotSpec{URL: "http://bot.invalid"}, Secret: "s", Revision: 1}))
		still.ReportingBot(t, "bot", Pulls, func(s *trigger.BotSpec) { s.RunningMax = 20 })
		unlimited := func(s *trigger.Subscription) { none := 0; s.MaxPerMinute = &none }
		still.Subscribe(t, Tenant, "called", "http", "bug", unlimited)
		still.Subscribe(t, Tenant, "fetched", "bot", "idea", unlimited)
		begin := func(name string) (cut *Faults, r *Replica, stop func()) {
			cut = &Faults{Store: store}
			r = NewReplica(cut, name, called)
			r.Worker.Grace = time.Millisecond
			return cut, r, r.StartAll(t)
		}
		cut, replica, stop := begin("r1")
		bot, err := store.Bots().Get(t.Context(), Tenant, "bot")
		require.NoError(t, err)
		ctx, end := context.WithCancel(t.Context())
		var instances sync.WaitGroup
		for i := range 4 {
			instances.Go(func() {
				for n := 0; ctx.Err() == nil; n++ {
					mu.Lock()
					now := replica
					mu.Unlock()
					wait, cancel := context.WithTimeout(ctx, 10*time.Second)
					got, err := now.Worker.Fetch(wait, bot, engine.Fetch{ID: fmt.Sprint(i, "-", n), Instance: strconv.Itoa(i), Max: 1 + i})
					cancel()
					if err != nil || len(got) == 0 {
						time.Sleep(time.Second)
						continue
					}
					for _, l := range got {
						if chance(10) {
							continue // the instance dies before it reports
						}
						claim := fmt.Sprint("fetch-", i, "-", n)
						if _, err := still.Runs.Report(ctx, Tenant, l.Key, 0, &trigger.Report{State: trigger.RunGoing, Claim: claim}); err != nil {
							continue
						}
						arrive(l.Key)
						_, _ = still.Runs.Report(ctx, Tenant, l.Key, 0, &trigger.Report{State: trigger.RunSucceeded, Claim: claim})
					}
				}
			})
		}
		for i := range launches {
			still.CreateCard(t, Tenant, fmt.Sprint("c", i), []string{"bug", "idea"}[i%2])
			if i == launches/3 || i == launches*2/3 {
				Pass(time.Second)
				cut.kill()
				stop()
				c, r, s := begin(fmt.Sprint("r", i))
				mu.Lock()
				cut, replica, stop = c, r, s
				mu.Unlock()
			}
		}
		for left := true; left; {
			time.Sleep(10 * time.Second)
			rows := still.Rows(t, Tenant)
			left = len(rows) < launches
			for _, row := range rows {
				left = left || row.State != trigger.StateDone
			}
		}
		end()
		instances.Wait()
		stop()
		require.Len(t, arrived, launches)
	})
}

// lateClaims is a store whose answers to claims take longer than an attempt may.
type lateClaims struct{ trigger.Store }

func (s lateClaims) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	rows, err := s.Store.EffectClaim(ctx, p)
	time.Sleep(2 * time.Second)
	return rows, err
}

// An instance has a launch for two minutes, whatever the worker's lease is. So a claim that took some
// seconds is handed out, and does not wait for the end of these two minutes.
func TestW3_AFetchHasALeaseOfItsOwn(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.CreateCard(t, Tenant, "c1", "bug")
		r.Drain(t, Tenant)
		slow := NewReplica(lateClaims{r.Store}, "r2", nil)
		slow.Worker.Lease, slow.Worker.AttemptDeadline = 2*time.Second, time.Second
		stop := slow.StartAll(t)
		Pass(time.Second)
		require.Len(t, slow.Fetch(t, "one", "f1"), 1)
		stop()
	})
}

// The store fails between the claim of a launch and its answer. The fetch ends in time all the same.
func TestFetch_AStoreThatFails(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		cut := &Faults{Store: r.Store}
		r = NewReplica(cut, "r1", nil)
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Second)
		r.Worker.Evaluator.Config = lookups{cut, func(string) error { cut.kill(); return ErrCut }, nil}
		began := time.Now()
		bot, err := r.Store.Bots().Get(t.Context(), Tenant, "bot")
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		got, _ := r.Worker.Fetch(ctx, bot, engine.Fetch{ID: "f1", Instance: "one", Max: 1})
		require.Empty(t, got)
		require.Less(t, time.Since(began), 5*time.Second)
	})
}

func TestW9_APausedBotFetchesNothing(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		resume := r.paused(t, "bot")
		r.StartAll(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(10 * time.Second)
		require.Empty(t, r.Fetch(t, "one", "f1"))
		resume()
		Pass(10 * time.Second)
		require.Len(t, r.Fetch(t, "one", "f2"), 1)
	})
}

// The worker reads the pauses in its rounds. Fetches go on while those fail or are held up.
func TestW9_AFetchDoesNotTrustOldPauses(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.Worker.Poll = time.Hour
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(2 * time.Second)
		resume := r.paused(t, "bot")
		Pass(5 * time.Second)
		require.Empty(t, r.Fetch(t, "one", "f1"))
		resume()
		require.Len(t, r.Fetch(t, "one", "f2"), 1)
	})
}

// After a failover nothing is claimed before the worker knows of it: the database's time may be another.
func TestW11_NothingIsFetchedBeforeAFailoverIsKnown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := &ClockedStore{Store: boardmem.New()}
		r := NewReplica(store, "r1", nil)
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(10 * time.Second)
		store.CurrentEpoch.Add(1)
		bot, err := store.Bots().Get(t.Context(), Tenant, "bot")
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		got, err := r.Worker.Fetch(ctx, bot, engine.Fetch{ID: "f1", Instance: "one", Max: 1})
		require.NoError(t, err)
		require.Empty(t, got)
		Pass(10 * time.Second)
		require.Len(t, r.Fetch(t, "one", "f2"), 1)
	})
}

// noSettles is a store that saves no results of attempts while fails is set.
type noSettles struct {
	trigger.Store
	fails atomic.Bool
}

func (s *noSettles) EffectSettleMany(ctx context.Context, settles []trigger.Settle) ([]bool, error) {
	if s.fails.Load() {
		return nil, ErrCut
	}
	return s.Store.EffectSettleMany(ctx, settles)
}

// A launch is claimed for an instance, and its card does not fit any more. While that can't be saved, the
// card fits again. The fetch goes on, and must not attempt the same claim a second time: that would use
// the one-shot label for a launch that ends without one.
func TestW7_AFetchAttemptsItsClaimOnce(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		store := &noSettles{Store: r.Store}
		r = NewReplica(store, "r1", nil)
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", ShipIt, ConsumesLabel, func(s *trigger.Subscription) { s.If.LabelsNone = []string{"hold"} })
		r.StartAll(t)
		r.CreateCard(t, Tenant, "c1", ShipIt)
		Pass(2 * time.Hour) // after an hour the card must still match (W6, conditions)
		r.setLabel(t, "c1", "hold")
		store.fails.Store(true)
		time.AfterFunc(100*time.Millisecond, func() {
			r.Change(t, Tenant, "c1", func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				c.RemoveLabels([]string{"hold"})
				return c, &tracker.BoardEvent{Kind: tracker.KindUnlabeled, Actor: Mona, Removed: []string{"hold"}}, nil
			})
		})
		time.AfterFunc(3*time.Second, func() { store.fails.Store(false) })
		bot, err := r.Store.Bots().Get(t.Context(), Tenant, "bot")
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		got, err := r.Worker.Fetch(ctx, bot, engine.Fetch{ID: "f1", Instance: "one", Max: 1})
		require.NoError(t, err)
		require.Len(t, got, 1)
		Pass(5 * time.Second)
		rows := r.Rows(t, Tenant)
		i := slices.IndexFunc(rows, func(row trigger.Effect) bool { return row.IdempotencyKey() == got[0].Key })
		require.Equal(t, trigger.StateClaimed, rows[i].State, "it waits for the instance's first report")
	})
}
