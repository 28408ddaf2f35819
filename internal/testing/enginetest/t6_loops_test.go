package enginetest

import (
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// farWorld has a replica that arranges data without delay, and one that is far from the same store.
type farWorld struct {
	*Replica
	t     *testing.T
	store *farStore
	far   *Replica
	rows  int64
}

func inFarWorld(t *testing.T, scenario func(t *testing.T, w *farWorld)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store := &farStore{Store: boardmem.New(), calls: make(map[string]int)}
		scenario(t, &farWorld{Replica: NewReplica(store.Store, "near", nil), t: t, store: store, far: NewReplica(store, "far", AcceptsAll)})
	})
}

func (w *farWorld) start(l *loop.Loop) {
	w.t.Helper()
	require.NoError(w.t, l.Start(w.t.Context()))
	w.t.Cleanup(l.Stop)
}

// insert gives a tenant n rows, and returns the id of the last one. Failed rows are due for the announcer.
func (w *farWorld) insert(tenantID string, n int, state trigger.State, reason trigger.Reason) string {
	w.t.Helper()
	rows := make([]trigger.Effect, n)
	for i := range rows {
		w.rows++
		e := trigger.Event{TenantID: tenantID, Seq: w.rows, Source: trigger.SourceCustom}
		rows[i] = trigger.Effect{
			ID: trigger.EffectID(e.ID(), "s1"), TenantID: tenantID, Kind: trigger.KindLaunch, Lane: Lane, State: state, Reason: reason,
			SubscriptionID: "s1", EventSeq: e.Seq, Event: e, UpdatedAt: w.Store.Now(),
		}
		if state == trigger.StateFailed {
			rows[i].AnnounceAt = w.Store.Now()
		}
	}
	_, err := w.Store.EffectMaterialize(w.t.Context(), tenantID, rows)
	require.NoError(w.t, err)
	return rows[n-1].ID
}

// fail makes n launches of a tenant fail, as on the far replica.
func (w *farWorld) fail(tenantID string, n int) string {
	w.t.Helper()
	defer w.far.Announcer.Wake()
	return w.insert(tenantID, n, trigger.StateFailed, trigger.ReasonPermanent)
}

// until returns how long it takes until done is true.
func (w *farWorld) until(done func() bool) time.Duration {
	w.t.Helper()
	began := time.Now()
	for !done() {
		require.Less(w.t, time.Since(began), 5*time.Minute)
		Pass(farRoundTrip / 2)
	}
	return time.Since(began)
}

// quietDelay returns how long the announcement of one failure takes in the default tenant.
func (w *farWorld) quietDelay() time.Duration {
	w.t.Helper()
	id := w.fail(Tenant, 1)
	return w.until(func() bool {
		row, err := w.Store.EffectGet(w.t.Context(), Tenant, id)
		require.NoError(w.t, err)
		return row.AnnounceAt.IsZero()
	})
}

func TestT6_NoNeighborDelaysAnAnnouncement(t *testing.T) {
	t.Parallel()
	for name, neighbor := range map[string]func(w *farWorld){
		"forty rows a second in 90 tenants": func(w *farWorld) {
			for i := range 200 {
				w.fail("busy"+strconv.Itoa(i%90), 1)
				Pass(time.Second / 40)
			}
		},
		"a backlog":         func(w *farWorld) { w.fail("busy", 2000) },
		"a stall":           func(w *farWorld) { w.fail(stalledTenant, 1) },
		"a stalled backlog": func(w *farWorld) { w.fail(stalledTenant, 300) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inFarWorld(t, func(t *testing.T, w *farWorld) {
				w.far.Announcer.Interval = time.Hour
				w.start(w.far.Announcer.Loop)
				w.quietDelay() // it creates the tenant's head
				Pass(time.Second)
				atRest := w.quietDelay()
				neighbor(w)
				Pass(3 * farRoundTrip)
				delay := w.quietDelay()
				t.Log(delay, "against", atRest)
				require.LessOrEqual(t, delay, 2*atRest)
			})
		})
	}
}

// The rows are old enough for any replica, as after an outage.
func TestT6_ReplicasDoNotRepeatABacklog(t *testing.T) {
	t.Parallel()
	for _, preferredWorks := range []bool{true, false} {
		inFarWorld(t, func(t *testing.T, w *farWorld) {
			const pages = 5
			w.fail(Tenant, pages*100)
			Pass(time.Minute)
			other := NewReplica(w.store, "other", nil).Announcer
			other.Prefers = func(string) bool { return false }
			w.start(other.Loop)
			if preferredWorks {
				w.start(w.far.Announcer.Loop)
			}
			Pass(15 * time.Second)
			require.EqualValues(t, pages*100, w.far.Announcer.Announced()+other.Announced())
			require.Equal(t, pages, w.store.count("EffectUpdateMany"))
			require.LessOrEqual(t, w.store.count("EffectsDue"), 3)
		})
	}
}

func TestT6_ABacklogMovesToTheNextPreferredReplica(t *testing.T) {
	t.Parallel()
	inFarWorld(t, func(t *testing.T, w *farWorld) {
		var replaced atomic.Bool
		a := w.far.Announcer
		a.Prefers = func(string) bool { return !replaced.Load() }
		w.fail(Tenant, 300)
		w.start(a.Loop)
		w.until(func() bool { return a.Announced() > 0 })
		replaced.Store(true)
		Pass(5 * time.Second)
		require.EqualValues(t, 100, a.Announced())
	})
}

func TestT6_StalledSchedulesDelayNoOtherTenant(t *testing.T) {
	t.Parallel()
	inFarWorld(t, func(t *testing.T, w *farWorld) {
		for i := range 100 {
			w.Schedule(t, "s"+strconv.Itoa(i), "bot", "1 * * * *", func(s *trigger.Subscription) { s.TenantID = stalledTenant })
		}
		w.Schedule(t, "quiet", "bot", "2 * * * *")
		w.start(w.far.Scheduler.Loop)
		Pass(2*time.Minute + 3*time.Second)
		require.EqualValues(t, 1, w.Subscription(t, "quiet").Schedule.LastSeq)
	})
}

func TestT6_HeldRowsAreReleasedConcurrently(t *testing.T) {
	t.Parallel()
	inFarWorld(t, func(t *testing.T, w *farWorld) {
		for i := range 100 {
			w.insert("t"+strconv.Itoa(i), 1, trigger.StateHeld, trigger.ReasonPaused)
		}
		began := time.Now()
		require.NoError(t, w.far.Lanes.Release(t.Context()))
		require.Less(t, time.Since(began), 20*farRoundTrip)
		require.Equal(t, 100, w.store.count("EffectUpdateMany"))
	})
}

func TestT6_TheFleetCountsTheLag(t *testing.T) {
	t.Parallel()
	inFarWorld(t, func(t *testing.T, w *farWorld) {
		lag := func() float64 {
			Pass(25 * time.Second)
			require.NoError(t, w.Fleet.Look(t.Context()))
			n, _ := w.Fleet.Latest()
			return n.OverdueSeconds
		}
		w.fail(Tenant, 1)
		require.InDelta(t, 25, lag(), 0.01)
		w.start(w.far.Announcer.Loop)
		require.Zero(t, lag())
	})
}

func TestW18_ABatchReadsItsLinesTogether(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const cards = 500
	took := make(map[trigger.Order]time.Duration)
	for _, order := range []trigger.Order{"", trigger.OrderCard} {
		inFarWorld(t, func(t *testing.T, w *farWorld) {
			w.Bot(t, Tenant, "bot")
			w.Subscribe(t, Tenant, "s1", "bot", "go", func(s *trigger.Subscription) {
				s.Order = order
				s.MaxPerMinute = new(0)
			})
			for i := range cards {
				w.CreateCard(t, Tenant, "c"+strconv.Itoa(i), "go")
			}
			began := time.Now()
			w.far.Drain(t, Tenant)
			took[order] = time.Since(began)
			require.Equal(t, cards, w.Count(t, trigger.StatePending))
		})
	}
	require.LessOrEqual(t, took[trigger.OrderCard], took[""]+3*farRoundTrip, "a read, a release and a mark")
}
