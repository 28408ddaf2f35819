package enginetest

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// distantStore calls before ahead of the calls that a worker makes for a launch.
type distantStore struct {
	*Faults
	before func(call, tenantID string)
}

func (s *distantStore) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	s.before("EffectClaim", p.TenantID)
	return s.Faults.EffectClaim(ctx, p)
}

func (s *distantStore) EffectReclaim(ctx context.Context, p trigger.ClaimParams) (*trigger.Effect, error) {
	s.before("EffectReclaim", p.TenantID)
	return s.Faults.EffectReclaim(ctx, p)
}

func (s *distantStore) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	s.before("EffectList", q.TenantID)
	return s.Faults.EffectList(ctx, q)
}

func (s *distantStore) EffectGet(ctx context.Context, tenantID, id string) (*trigger.Effect, error) {
	s.before("EffectGet", tenantID)
	return s.Faults.EffectGet(ctx, tenantID, id)
}

func (s *distantStore) EffectNextDue(ctx context.Context, tenantID, lane string) (time.Time, bool, error) {
	s.before("EffectNextDue", tenantID)
	return s.Faults.EffectNextDue(ctx, tenantID, lane)
}

func (s *distantStore) EffectsInLines(ctx context.Context, tenantID string, keys []string, limit int) (map[string][]trigger.Effect, error) {
	s.before("EffectsInLine", tenantID)
	return s.Faults.EffectsInLines(ctx, tenantID, keys, limit)
}

func (s *distantStore) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	s.before("EffectUpdateMany "+string(step.To()), "")
	return s.Faults.EffectUpdateMany(ctx, rows, step)
}

func (s *distantStore) EffectSettleMany(ctx context.Context, settles []trigger.Settle) ([]bool, error) {
	s.before("EffectSettleMany", "")
	return s.Faults.EffectSettleMany(ctx, settles)
}

func (s *distantStore) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	s.before("LanesDue", "")
	return s.Faults.LanesDue(ctx, now, limit)
}

func (s *distantStore) LaneMarkMany(ctx context.Context, marks []trigger.LaneMark) error {
	s.before("LaneMarkMany", "")
	return s.Faults.LaneMarkMany(ctx, marks)
}

func (s *distantStore) LaneReschedule(ctx context.Context, lane trigger.Lane, due time.Time) (bool, error) {
	s.before("LaneReschedule", lane.TenantID)
	return s.Faults.LaneReschedule(ctx, lane, due)
}

func (s *distantStore) HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error) {
	s.before("HeadGet", tenantID)
	return s.Faults.HeadGet(ctx, tenantID)
}

func (s *distantStore) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	s.before("CardsGet", tenantID)
	return s.Faults.CardsGet(ctx, tenantID, ids)
}

func (s *distantStore) Bots() trigger.Table[trigger.Bot] {
	return intercept.Table(s.Faults.Bots(), s.table)
}

func (s *distantStore) Subscriptions() trigger.Table[trigger.Subscription] {
	return intercept.Table(s.Faults.Subscriptions(), s.table)
}

func (s *distantStore) table(_ context.Context, call, _ string, do func() error) error {
	s.before(call, "")
	return do()
}

// laneWorld has a replica that only prepares rows, and records the launches of the others.
type laneWorld struct {
	*Replica
	t        *testing.T
	launched launches
}

func inLaneWorld(t *testing.T, scenario func(t *testing.T, w *laneWorld)) {
	t.Helper()
	Virtual(t, nil, func(t *testing.T, r *Replica) { scenario(t, &laneWorld{Replica: r, t: t}) })
}

// queue gives each of n new bots of a tenant one pending row.
func (w *laneWorld) queue(tenantID string, n int) {
	w.t.Helper()
	for i := range n {
		id := fmt.Sprint("bot", i)
		w.Bot(w.t, tenantID, id)
		w.Subscribe(w.t, tenantID, id, id, "go")
	}
	w.CreateCard(w.t, tenantID, "c1", "go")
	w.Drain(w.t, tenantID)
}

// expire leaves the row of a tenant's first bot as a dead replica would.
func (w *laneWorld) expire(tenantID string) {
	w.t.Helper()
	now := w.Store.Now()
	claimed, err := w.Store.EffectClaim(w.t.Context(), trigger.ClaimParams{
		TenantID: tenantID, Lane: trigger.LaneBot("bot0"), ClaimID: "dead", Now: now, LeaseEnd: now, Limit: 1,
	})
	require.NoError(w.t, err)
	require.Len(w.t, claimed, 1)
}

// start starts another replica's worker, and lets it do what it can at once.
func (w *laneWorld) start(before func(call, tenantID string)) *Replica {
	w.t.Helper()
	r := NewReplica(&distantStore{&Faults{Store: w.Store}, before}, "r2", w.launched.Launch)
	require.NoError(w.t, r.Worker.Start(w.t.Context()))
	w.t.Cleanup(r.Worker.Stop)
	synctest.Wait()
	return r
}

func TestW9_AStalledLaneDelaysNoOther(t *testing.T) {
	t.Parallel()
	for _, stalls := range []string{"EffectList", "EffectReclaim", "EffectClaim", "LaneReschedule"} {
		t.Run(stalls, func(t *testing.T) {
			inLaneWorld(t, func(t *testing.T, w *laneWorld) {
				w.queue("stalled", 1)
				w.expire("stalled")
				w.queue("with-it", 1)
				var stalled atomic.Int64
				r := w.start(func(call, tenantID string) {
					if call == stalls && tenantID == "stalled" {
						stalled.Add(1)
						<-t.Context().Done()
					}
				})
				require.Equal(t, trigger.StateDone, w.Rows(t, "with-it")[0].State)
				w.queue("later", 1)
				r.Worker.Wake()
				synctest.Wait()
				require.Equal(t, trigger.StateDone, w.Rows(t, "later")[0].State)
				Pass(3 * time.Second)
				require.EqualValues(t, 1, stalled.Load(), "a lane has one visit at a time")
			})
		})
	}
}

func TestW9_VisitsAreBounded(t *testing.T) {
	inLaneWorld(t, func(t *testing.T, w *laneWorld) {
		var stalled atomic.Int64
		ctx, resume := context.WithCancel(t.Context())
		defer resume()
		r := w.start(func(call, _ string) {
			if call == "EffectList" {
				stalled.Add(1)
				<-ctx.Done()
			}
		})
		for i, visits := range []int64{16, 32, 32} {
			w.queue(fmt.Sprint("t", i), 20)
			Pass(time.Second)
			require.Equal(t, visits, stalled.Load())
		}
		resume()
		Pass(time.Second)
		require.Len(t, w.launched.All(), 60)
		require.Zero(t, r.Worker.Gauges().Busy)
	})
}

func TestW9_AMarkDuringAVisitNeedsNoPoll(t *testing.T) {
	inLaneWorld(t, func(t *testing.T, w *laneWorld) {
		w.Bot(t, Tenant, "bot")
		w.Subscribe(t, Tenant, "s", "bot", "go")
		require.NoError(t, w.Store.LaneMarkMany(t.Context(), []trigger.LaneMark{{TenantID: Tenant, Lane: trigger.LaneBot("bot"), Due: w.Store.Now()}}))
		r := w.start(func(call, _ string) {
			if call == "LaneReschedule" {
				time.Sleep(time.Millisecond)
			}
		})
		w.CreateCard(t, Tenant, "c1", "go")
		w.Drain(t, Tenant)
		r.Worker.Wake()
		Pass(time.Millisecond)
		require.Len(t, w.launched.All(), 1)
	})
}

// The replica that prefers the lanes is dead.
func TestW9_ACrowdOfLanesIsLeftToItsReplicaBriefly(t *testing.T) {
	t.Parallel()
	for lanes, atOnce := range map[int]int{3: 3, 4: 0} {
		t.Run(fmt.Sprint(lanes, " lanes"), func(t *testing.T) {
			Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
				for i := range lanes {
					id := fmt.Sprint("bot", i)
					r.ReportingBot(t, id)
					r.Subscribe(t, Tenant, id, id, "go")
				}
				r.CreateCard(t, Tenant, "c1", "go")
				r.Drain(t, Tenant)
				r.Tail.Prefers = func(string) bool { return false }
				r.StartCore(t)
				Pass(400 * time.Millisecond)
				require.EqualValues(t, atOnce, r.Worker.Stats().Claimed)
				Pass(500 * time.Millisecond)
				require.EqualValues(t, lanes, r.Worker.Stats().Claimed)
			})
		})
	}
}

func TestW4_ConcurrentVisitsTakeOverOneRowFirst(t *testing.T) {
	inLaneWorld(t, func(t *testing.T, w *laneWorld) {
		for i := range 5 {
			w.queue(fmt.Sprint("t", i), 1)
			w.expire(fmt.Sprint("t", i))
		}
		r := w.start(func(call, tenantID string) {
			switch call {
			case "EffectList", "EffectReclaim":
				time.Sleep(time.Millisecond)
			case "EffectNextDue": // the visits end at different times
				time.Sleep(time.Duration(tenantID[1]) * time.Microsecond)
			case "CardsGet":
				time.Sleep(2 * time.Second)
			}
		})
		Pass(time.Second)
		require.EqualValues(t, 1, r.Worker.Stats().Reclaimed)
		require.Less(t, r.Worker.Rounds(), int64(15), "the other lanes don't keep waking each other")
		Pass(10 * time.Second)
		require.Len(t, w.launched.All(), 5)
	})
}

// A later round measures the new primary's clock while the visit is under way.
func TestW11_AVisitFromBeforeAFailoverReclaimsNothing(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		store := &electedStore{Store: r.Store}
		w := &laneWorld{Replica: NewReplica(store, "r1", nil), t: t}
		w.queue(Tenant, 1)
		w.expire(Tenant)
		w.start(func(call, _ string) {
			if call == "EffectList" && store.epoch.CompareAndSwap(0, 1) {
				time.Sleep(time.Second)
			}
		})
		Pass(time.Minute)
		require.Empty(t, w.launched.All())
		Pass(TakenOver)
		require.Len(t, w.launched.All(), 1)
	})
}

type electedStore struct {
	trigger.Store
	epoch atomic.Int64
}

func (s *electedStore) Epoch() int64 { return s.epoch.Load() }

// line queues n ordered launches.
func (w *laneWorld) line(n int, bot func(*trigger.BotSpec)) {
	w.t.Helper()
	w.ReportingBot(w.t, "bot", bot)
	w.Subscribe(w.t, Tenant, "s", "bot", "go", func(s *trigger.Subscription) { s.Order = trigger.OrderTrigger })
	for i := range n {
		w.CreateCard(w.t, Tenant, fmt.Sprint("c", i), "go")
	}
	w.Drain(w.t, Tenant)
}

func withoutReports(s *trigger.BotSpec) { s.Reports = false }

func TestW18_RoundTripsBetweenLaunches(t *testing.T) {
	t.Parallel()
	for reports, trips := range map[bool]int{false: 5, true: 6} {
		t.Run(fmt.Sprint("reports ", reports), func(t *testing.T) {
			inLaneWorld(t, func(t *testing.T, w *laneWorld) {
				w.line(8, func(s *trigger.BotSpec) { s.Reports = reports })
				Pass(3 * time.Second)
				require.NoError(t, w.Announcer.Announce(t.Context(), w.Store.Now())) // the rows are now checked seldom
				w.start(func(string, string) { time.Sleep(time.Millisecond) })
				Pass(time.Second)
				rows, launched := w.Rows(t, Tenant), w.launched.All()
				require.Len(t, launched, len(rows))
				for i := range rows {
					require.Equal(t, rows[i].ID, launched[i].EffectID)
					require.Equal(t, 1, launched[i].Attempt)
				}
				require.Equal(t, time.Duration(5*trips)*time.Millisecond, rows[7].UpdatedAt.Sub(rows[2].UpdatedAt))
			})
		})
	}
}

func TestW13_ALineStopsAtMaxRunning(t *testing.T) {
	inLaneWorld(t, func(t *testing.T, w *laneWorld) {
		w.line(5, func(s *trigger.BotSpec) { s.RunningMax = 2 })
		r := w.start(func(string, string) {})
		Pass(time.Second)
		require.Len(t, w.launched.All(), 2)
		r.Report(t, &w.Rows(t, Tenant)[0], trigger.RunSucceeded, "")
		Pass(time.Second)
		require.Len(t, w.launched.All(), 3)
	})
}

func TestW9_APauseStopsALine(t *testing.T) {
	inLaneWorld(t, func(t *testing.T, w *laneWorld) {
		w.line(3, withoutReports)
		w.start(func(call, _ string) {
			if call == "EffectSettleMany" {
				time.Sleep(2 * time.Second)
			}
		})
		require.NoError(t, w.Store.Pauses().Save(t.Context(), &trigger.Pause{Revision: 1, TenantID: Tenant, By: "mona", At: w.Store.Now()}))
		Pass(10 * time.Second)
		require.Len(t, w.launched.All(), 1)
	})
}

// Another replica releases and claims the row before this one's write, or takes it over afterwards.
func TestW1_TheNextRowOfALineHasOneWorker(t *testing.T) {
	t.Parallel()
	for _, stalls := range []string{"EffectUpdateMany claimed", "EffectGet"} {
		t.Run(stalls, func(t *testing.T) {
			inLaneWorld(t, func(t *testing.T, w *laneWorld) {
				w.line(2, withoutReports)
				r := w.start(func(call, _ string) {
					if call == stalls {
						time.Sleep(time.Second)
					}
				})
				rival := trigger.ClaimParams{ClaimID: "rival", Now: w.Store.Now(), LeaseEnd: w.Store.Now().Add(time.Hour)}
				step := rival.ClaimWaiting()
				step.From = append(step.From, trigger.StateClaimed)
				n, err := w.Store.EffectUpdateMany(t.Context(), w.Rows(t, Tenant)[1:], step)
				require.NoError(t, err)
				require.Equal(t, 1, n)
				Pass(5 * time.Second)
				require.Len(t, w.launched.All(), 1)
				require.Zero(t, r.Worker.Gauges().Busy)
			})
		})
	}
}

// A replica dies at each of its writes in turn, while it claims one row of a line after the other.
func TestW18_CrashWhileALineFlows(t *testing.T) {
	t.Parallel()
	for n, died := 0, true; died; n++ {
		synctest.Test(t, func(t *testing.T) {
			w := newOrderWorld(t, trigger.OrderTrigger)
			w.fire(3)
			w.Drain(t, Tenant)
			Pass(3 * time.Second)
			require.NoError(t, w.Announcer.Announce(t.Context(), w.Store.Now()))
			seen := 0
			w.faults.SetCut(DieAt(t, n, &seen))
			stop := w.StartCore(t)
			synctest.Wait()
			stop()
			died = len(w.sent()) < 3
			NewReplica(w.faults.Store, "r2", w.launch).StartAll(t)
			Pass(TakenOver)
			require.Equal(t, seqsUpTo(3), slices.Compact(w.sent()), "step %d", n)
		})
	}
}

// patientOutbox says that it sends chains, so that settles wait for others.
type patientOutbox struct{ *Faults }

func (patientOutbox) Chained(chain.Provider) chain.Store { return struct{ chain.Store }{} }

func TestW4_AKillDuringAWaitingSettleLosesNothing(t *testing.T) {
	inLaneWorld(t, func(t *testing.T, w *laneWorld) {
		w.Bot(t, Tenant, "bot")
		w.Subscribe(t, Tenant, "s", "bot", "go")
		faults := &Faults{Store: w.Store}
		r := NewReplica(faults, "killed", w.launched.Launch)
		r.Worker.Outbox = patientOutbox{faults}
		stop := r.StartCore(t)
		synctest.Wait()
		for _, card := range []string{"settled", "waits", "waits-too"} {
			r.CreateCard(t, Tenant, card, "go")
			Pass(10 * time.Millisecond)
		}
		sent := w.launched.All()
		require.Len(t, sent, 3)
		require.EqualValues(t, 3, r.Worker.Preclaimed(), "so their lane has no mark")
		faults.SetCut(func(string) error { return ErrCut })
		stop()
		require.Equal(t, []trigger.State{trigger.StateDone, trigger.StateClaimed, trigger.StateClaimed}, rowStates(w.Rows(t, Tenant)))

		NewReplica(w.Store, "survivor", w.launched.Launch).StartAll(t)
		Pass(TakenOver)
		require.Equal(t, slices.Repeat([]trigger.State{trigger.StateDone}, 3), rowStates(w.Rows(t, Tenant)))
		repeated := w.launched.All()[3:]
		require.Len(t, repeated, 2)
		for i, again := range repeated {
			require.Equal(t, sent[1+i].Key, again.Key)
			require.Equal(t, sent[1+i].Body, again.Body)
		}
	})
}
