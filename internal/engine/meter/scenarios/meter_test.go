package scenarios_test

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestT14_EachFiringCountsOnce(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		var tried sync.Map
		w.respond = func(_ context.Context, r trigger.LaunchRequest) error {
			if _, again := tried.LoadOrStore(r.EffectID, true); !again || r.SubscriptionID == "rejected" {
				return &trigger.LaunchError{Message: "failed", Status: http.StatusInternalServerError, Permanent: r.SubscriptionID == "rejected"}
			}
			return nil
		}
		w.save("operator", "event", ofOperator)
		w.save("event", "event", func(s *trigger.Subscription) { s.Then.Started = &trigger.CardAction{Comment: "started"} })
		w.save("rejected", "event")
		w.save("timer", "timer", afterAnHour)
		w.save("sweep", "swept", hourly)
		w.save("digest", "swept", hourly, func(s *trigger.Subscription) { s.Digest = true })
		w.save("cron", "", func(s *trigger.Subscription) {
			s.On = trigger.EventFilter{Schedule: "0 * * * *"}
			s.If = trigger.Conditions{}
		})
		w.start()

		card := w.create(2, "event")
		w.create(3, "timer")
		w.Change(t, tenant, w.create(1, "timer"), enginetest.DropLabel("timer"))
		w.create(5, "swept")
		enginetest.Pass(10 * time.Minute)
		require.Equal(t, map[string]int{"operator": 2, "event": 2}, w.launches())
		require.Equal(t, 4, w.used(), "a failed launch counts, but no retry, no then, and no timer that waits")

		_, err := w.Dead.SubscriptionRun(t.Context(), ops.RunParams{
			TenantID: tenant, SubscriptionID: "event", CardID: card, Actor: enginetest.Mona, ID: "request", Asked: time.Now(),
		})
		require.NoError(t, err)
		enginetest.Pass(100 * time.Minute)
		require.Equal(t, map[string]int{"operator": 2, "event": 3, "timer": 3, "sweep": 5, "digest": 1, "cron": 1}, w.launches())
		require.Equal(t, 15, w.used())
	})
}

func TestT14_ABurstStopsAtTheLimit(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.limit(101)
		w.save("operator", "go", ofOperator)
		w.save("first", "go")
		w.save("second", "go")
		stop := w.start()
		w.create(300, "go")
		enginetest.Pass(time.Minute)
		require.Equal(t, map[string]int{"operator": 300, "first": 51, "second": 50}, w.launches())
		require.Len(t, w.rows(), 401)
		require.Equal(t, 101, w.used())

		t.Log("a higher limit applies within ten seconds, and to new events only")
		w.limit(103)
		enginetest.Pass(10 * time.Second)
		w.create(5, "go")
		enginetest.Pass(time.Minute)
		require.Equal(t, map[string]int{"operator": 305, "first": 52, "second": 51}, w.launches())

		t.Log("nothing queues for the next month, not even an event that is matched then")
		stop()
		w.create(1, "go")
		enginetest.Pass(time.Until(february))
		w.create(1, "go")
		w.start()
		enginetest.Pass(time.Minute)
		require.Equal(t, map[string]int{"operator": 307, "first": 53, "second": 52}, w.launches())
		require.Equal(t, 2, w.used())
		require.Equal(t, 103, w.usage().Of("2000-01").Runs)
	})
}

func TestT14_ASweepStopsAtTheLimit(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		const cards = 2000
		w.limit(150)
		w.create(cards, "swept")
		enginetest.Pass(59 * time.Minute)
		w.save("sweep", "swept", hourly)
		stop := w.start()
		enginetest.Pass(3 * time.Minute)
		require.Equal(t, map[string]int{"sweep": 150}, w.launches())
		require.Len(t, w.rows(), 150)

		stop()
		before, err := w.store.HeadGet(t.Context(), tenant)
		require.NoError(t, err)
		enginetest.Pass(57 * time.Minute)
		w.start()
		enginetest.Pass(3 * time.Minute)
		after, err := w.store.HeadGet(t.Context(), tenant)
		require.NoError(t, err)
		require.Equal(t, before.Seq, after.Seq, "the next sweep appends no event")
	})
}

func TestT14_ADueTimerStartsAgainAtTheLimit(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.limit(120)
		w.save("timer", "timer", afterAnHour)
		w.start()
		w.create(250, "timer")
		enginetest.Pass(70 * time.Minute)
		require.Equal(t, map[string]int{"timer": 120}, w.launches())

		w.limit(1000)
		enginetest.Pass(45 * time.Minute)
		require.Equal(t, 120, w.used(), "the others count a whole hour again")
		enginetest.Pass(10 * time.Minute)
		require.Equal(t, map[string]int{"timer": 250}, w.launches())
		require.Equal(t, 250, w.used())
	})
}

// Otherwise a suspended customer's timers would each cost a write every second, for ever.
func TestT14_AShortTimerRestsAtTheLimit(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.limit(0)
		w.save("timer", "timer", func(s *trigger.Subscription) { s.For = "1s" })
		w.start()
		w.create(1, "timer")
		enginetest.Pass(time.Minute)
		waiting := func() []trigger.Effect {
			return slices.DeleteFunc(w.rows(), func(row trigger.Effect) bool { return row.Reason != trigger.ReasonNotDue })
		}
		resting := waiting()
		require.Len(t, resting, 1)
		enginetest.Pass(5 * time.Minute)
		require.Equal(t, resting[0].UpdatedAt, waiting()[0].UpdatedAt)

		w.limit(1)
		enginetest.Pass(6 * time.Minute)
		require.Equal(t, map[string]int{"timer": 1}, w.launches())
	})
}

func TestT14_AReleasedTimerCounts(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.limit(1)
		w.save("timer", "timer", afterAnHour)
		w.start()
		w.create(2, "timer")
		enginetest.Pass(time.Minute)
		waiting := func() []trigger.Effect {
			return slices.DeleteFunc(w.rows(), func(row trigger.Effect) bool { return row.Reason != trigger.ReasonNotDue })
		}
		require.Len(t, waiting(), 2)
		for _, row := range waiting() {
			release := trigger.Decision{ID: row.ID, TenantID: tenant, EffectID: row.ID, Action: trigger.ActionRelease, By: "mona", At: time.Now()}
			_, err := trigger.Decide(t.Context(), w.store, release)
			require.NoError(t, err)
			require.NoError(t, w.store.LaneMarkMany(t.Context(), []trigger.LaneMark{{TenantID: tenant, Lane: row.Lane, Due: time.Now()}}))
			enginetest.Pass(time.Minute)
		}
		require.Equal(t, map[string]int{"timer": 1}, w.launches())
		require.Equal(t, 1, w.used())
		require.Len(t, waiting(), 1)
	})
}

// Timers are counted after their release. So a batch and a page of timers can both take the last runs.
func TestT14_TimersOvershootByAPage(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.limit(150)
		w.save("timer", "timer", afterAnHour)
		w.save("event", "go")
		w.create(300, "timer")
		w.Drain(t, tenant)
		enginetest.Pass(2 * time.Hour)
		w.create(300, "go")

		faults := &enginetest.Faults{Store: w.store}
		var once sync.Once
		faults.SetHook(func(string) { once.Do(func() { w.Drain(t, tenant) }) })
		require.NoError(t, enginetest.NewReplica(faults, "r2", w.launch).Announcer.Announce(t.Context(), time.Now()))
		require.Equal(t, 150+100, w.used())
		require.Equal(t, 150+100, firings(w.rows()))
	})
}

func TestT14_ALimitOfZeroSuspendsOnlyMembers(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.limit(0)
		w.save("member", "go")
		w.save("operator", "go", ofOperator)
		w.saveFeed()
		w.start()
		w.create(3, "go")
		enginetest.Pass(time.Minute)
		require.Equal(t, map[string]int{"operator": 3, "feed": 3}, w.launches())
		require.Zero(t, w.used())
	})
}

func (w *world) saveFeed() {
	w.save("feed", "", ofOperator, func(s *trigger.Subscription) {
		s.SubscriptionSpec = trigger.SubscriptionSpec{BotID: "ours", Feed: true}
	})
}

func TestT14_ARetriedEventCountsItsNewRows(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.save("fires", "go")
		w.save("fails", "go", enginetest.When("card.labels[5] == 'x'"))
		w.start()
		w.create(1, "go")
		enginetest.Pass(time.Minute)
		require.Equal(t, 1, w.used())

		fixed, err := w.store.Subscriptions().Get(t.Context(), tenant, "fails")
		require.NoError(t, err)
		fixed.When = ""
		fixed.Revision++
		require.NoError(t, w.store.Subscriptions().Save(t.Context(), fixed))
		retry := trigger.Decision{ID: "d", TenantID: tenant, EffectID: trigger.PoisonID(trigger.EventID(tenant, 1)), Action: trigger.ActionReplay, At: time.Now()}
		_, err = trigger.Decide(t.Context(), w.store, retry)
		require.NoError(t, err)
		require.NoError(t, w.store.LaneMarkMany(t.Context(), []trigger.LaneMark{{TenantID: tenant, Lane: trigger.LaneEvents, Due: time.Now()}}))
		enginetest.Pass(time.Minute)
		require.Equal(t, map[string]int{"fires": 1, "fails": 1}, w.launches())
		require.Equal(t, 2, w.used())
	})
}

func TestW13_RunsPerMonthReplacesTheDailyLimit(t *testing.T) {
	t.Parallel()
	for name, want := range map[trigger.Limit]map[string]int{
		"100":             {"own": 5, "offered": 5, "operator": 2},
		trigger.Unlimited: {"operator": 2},
	} {
		t.Run(string(name), func(t *testing.T) {
			play(t, func(t *testing.T, w *world) {
				w.editTenant(func(tenant *trigger.Tenant) {
					tenant.LaunchesPerDay = 2
					tenant.MemberLimits.RunsPerMonth = name
				})
				w.save("own", "member")
				w.save("offered", "member", func(s *trigger.Subscription) { s.BotID = "ours" })
				w.save("operator", "operator", ofOperator)
				w.start()
				w.create(1, "operator")
				enginetest.Pass(time.Minute)
				if name != trigger.Unlimited {
					w.create(3, "member")
					enginetest.Pass(time.Minute)
				}
				w.create(3, "operator")
				enginetest.Pass(time.Minute)
				w.create(2, "member")
				enginetest.Pass(time.Minute)
				require.Equal(t, want, w.launches())
			})
		})
	}
}

// headCalls counts the commands that the meter can send.
type headCalls struct {
	*boardmem.Store
	n atomic.Int64
}

func (s *headCalls) HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error) {
	s.n.Add(1)
	return s.Store.HeadGet(ctx, tenantID)
}

func (s *headCalls) HeadUpdate(ctx context.Context, have, next *trigger.Head, wait time.Duration) (bool, error) {
	s.n.Add(1)
	return s.Store.HeadUpdate(ctx, have, next, wait)
}

func (s *headCalls) Tenants() trigger.Table[trigger.Tenant] {
	return intercept.Table(s.Store.Tenants(), func(_ context.Context, _, _ string, do func() error) error {
		s.n.Add(1)
		return do()
	})
}

func TestT14_ABatchCostsAtMostOneCommand(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		const readAndMoveCursor = 2
		store := &headCalls{Store: w.store}
		r := enginetest.NewReplica(store, "r2", w.launch)
		addedCommands := func() int64 {
			enginetest.Pass(time.Minute) // no cache lasts that long
			w.create(3, "go")
			store.n.Store(0)
			drained, err := r.Tail.Drain(t.Context(), tenant)
			require.NoError(t, err)
			require.True(t, drained.Moved)
			return store.n.Load() - readAndMoveCursor
		}
		w.limit(1000)
		w.save("operator", "go", ofOperator)
		require.Zero(t, addedCommands())

		w.editTenant(func(t *trigger.Tenant) { t.MemberLimits = trigger.MemberLimits{} })
		w.save("member", "go")
		require.EqualValues(t, 1, addedCommands())
		w.limit(1000)
		require.EqualValues(t, 1, addedCommands())
		require.Equal(t, 6, w.used())
	})
}
