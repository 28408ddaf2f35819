package server

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// marked is part of all ids and names in this test. No metric may contain it.
const marked = "zzq"

// turns records when replicas took their turn to count for the fleet, and how often
// they counted.
type turns struct {
	mu     sync.Mutex
	taken  []time.Time
	counts int
}

func (n *turns) got() (taken []time.Time, counts int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.SortedFunc(slices.Values(n.taken), time.Time.Compare), n.counts
}

// turnStore records the turns of a replica.
type turnStore struct {
	*boardmongo.Store

	turns *turns
}

func (s turnStore) Fleet() trigger.Table[trigger.Fleet] { return turnTable{s.Store.Fleet(), s.turns} }

type turnTable struct {
	trigger.Table[trigger.Fleet]
	turns *turns
}

func (t turnTable) Save(ctx context.Context, f *trigger.Fleet) error {
	err := t.Table.Save(ctx, f)
	if err == nil && f.CountedAt.Before(f.TakenAt) { // a turn that begins
		t.turns.mu.Lock()
		defer t.turns.mu.Unlock()
		t.turns.taken = append(t.turns.taken, f.TakenAt)
	}
	return err
}

func (s turnStore) FleetCount(ctx context.Context, now time.Time, pauses []trigger.Pause, most int) (trigger.FleetNumbers, error) {
	s.turns.mu.Lock()
	s.turns.counts++
	s.turns.mu.Unlock()
	return s.Store.FleetCount(ctx, now, pauses, most)
}

// metered has two replicas on one database, and three bots: one accepts launches, one
// refuses them permanently, and one is `unsafe` and does not answer.
type metered struct {
	turns    *turns
	replicas []*Server
	client   *http.Client
}

const meteredEvery = time.Second

func newMetered(t *testing.T) *metered {
	t.Helper()
	m := &metered{turns: &turns{}, client: &http.Client{Transport: &http.Transport{}}}
	t.Cleanup(m.client.CloseIdleConnections)
	key, err := seal.ParseKey(seal.NewKey())
	require.NoError(t, err)
	sealer, err := seal.New(key)
	require.NoError(t, err)
	first := testdb.Store(t)
	require.NoError(t, first.SchemaApply(t.Context()))
	second, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: testdb.URI(t), Database: first.Database().Name()})
	require.NoError(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), servertest.Wait)
		defer cancel()
		assert.NoError(t, second.Close(ctx))
	})
	configureMetered(t, first, sealer)
	launch := servertest.LaunchFunc(func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		switch {
		case strings.HasSuffix(r.Bot.URL, "/refuses"):
			return trigger.Launched{}, &trigger.LaunchError{Message: marked, Permanent: true, Definite: true, Status: http.StatusBadRequest}
		case strings.HasSuffix(r.Bot.URL, "/hangs"):
			return trigger.Launched{}, &trigger.LaunchError{Message: marked}
		}
		return trigger.Launched{RunID: marked}, nil
	})
	timing := TimingDefault()
	timing.FleetEvery = meteredEvery
	for i, store := range []*boardmongo.Store{first, second} {
		s, err := New(Params{
			Store: turnStore{store, m.turns}, Sealer: sealer, Launcher: launch, Logger: zerolog.Nop(), Listen: "127.0.0.1:0",
			Name: marked + string(rune('a'+i)), Timing: timing,
		})
		require.NoError(t, err)
		require.NoError(t, s.Start(t.Context()))
		t.Cleanup(s.Stop)
		m.replicas = append(m.replicas, s)
	}
	return m
}

func configureMetered(t *testing.T, store trigger.Store, sealer trigger.Sealer) {
	t.Helper()
	ctx := t.Context()
	require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: marked, Name: marked, Revision: 1}))
	require.NoError(t, store.Boards().Save(ctx, &tracker.Board{TenantID: marked, ID: marked + "board", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: marked, Name: marked}}}}))
	for _, does := range []string{"launches", "refuses", "hangs"} {
		id := marked + does
		secret, err := sealer.Seal(trigger.BotOwner(marked, id), []byte(marked))
		require.NoError(t, err)
		bot := &trigger.Bot{TenantID: marked, ID: id, BotSpec: trigger.BotSpec{URL: "http://127.0.0.1:1/" + does, Replay: trigger.ReplaySafe}, Secret: secret, Revision: 1}
		if does == "hangs" {
			bot.Replay = trigger.ReplayUnsafe
		}
		require.NoError(t, store.Bots().Save(ctx, bot))
		require.NoError(t, store.Subscriptions().Save(ctx, &trigger.Subscription{
			TenantID: marked, ID: id, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: id, On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated}}},
		}))
	}
}

// scrape reads the metrics of each replica.
func (m *metered) scrape(t *testing.T) (out []scrape, bodies []string) {
	t.Helper()
	for _, s := range m.replicas {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+s.Addr()+"/metrics", http.NoBody)
		require.NoError(t, err)
		resp, err := m.client.Do(req)
		require.NoError(t, err)
		body, err := io.ReadAll(resp.Body)
		require.NoError(t, resp.Body.Close())
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, resp.StatusCode)
		out, bodies = append(out, readScrape(t, string(body))), append(bodies, string(body))
	}
	return out, bodies
}

// Effects that launch, fail or have to be reconciled change the metrics. Both replicas
// report the fleet's numbers, although only one counts at a time. No metric contains a
// name.
func TestMetrics_OfAFleet(t *testing.T) {
	t.Parallel()
	m := newMetered(t)
	_, err := m.replicas[0].engine.Board.Change(t.Context(), marked, marked+"card", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: marked + "board", ColumnID: marked, Title: marked},
			&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: marked}, ToColumn: marked}, nil
	})
	require.NoError(t, err)

	// Each replica counts what it did itself, so the sums have to be right.
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		for _, s := range m.replicas {
			s.engine.Fleet.Wake() // on a busy machine it rests for many periods
		}
		got, _ := m.scrape(t)
		for name, want := range map[string]float64{
			`triggerd_effects_total{kind="launch",outcome="launched",state="done"}`:       1,
			`triggerd_effects_total{kind="launch",outcome="permanent",state="failed"}`:    1,
			`triggerd_effects_total{kind="launch",outcome="reconcile",state="reconcile"}`: 1,
			"triggerd_settles_total":                   3,
			"triggerd_effects_owed_total":              3,
			"triggerd_schedule_to_start_seconds_count": 3,
			"triggerd_emit_to_done_seconds_count":      1,
			"triggerd_events_drained_total":            3, // with the two events about failures
			"triggerd_effects_announced_total":         2,
		} {
			assert.InDelta(c, want, got[0].samples[name]+got[1].samples[name], 0, name)
		}
		for i := range got {
			for name, want := range map[string]float64{
				`triggerd_fleet_effects{state="failed"}`:    1,
				`triggerd_fleet_effects{state="reconcile"}`: 1,
				`triggerd_fleet_effects{state="ready"}`:     0,
				`triggerd_fleet_effects{state="in_flight"}`: 0,
				"triggerd_fleet_event_lag":                  0,
				"triggerd_fleet_oldest_ready_seconds":       0,
			} {
				assert.Contains(c, got[i].samples, name)
				assert.InDelta(c, want, got[i].samples[name], 0, "replica %d: %s", i, name)
			}
			assert.Contains(c, got[i].samples, "triggerd_fleet_age_seconds")
			assert.Positive(c, got[i].samples[`triggerd_store_command_seconds_count{command="find"}`])
			assert.Positive(c, got[i].samples["triggerd_worker_rounds_total"])
			assert.Positive(c, got[i].samples[`triggerd_worker_slots{state="free"}`])
		}
		taken, _ := m.turns.got()
		assert.GreaterOrEqual(c, len(taken), 2)
	}, servertest.Wait, 50*time.Millisecond)

	got, bodies := m.scrape(t)
	families, _ := declared(t)
	for i, s := range got {
		assert.NotContains(t, bodies[i], marked, "a metric contains a name")
		for name, kind := range s.kinds {
			assert.Equal(t, families[name].kind, kind, name)
			var labels []string
			for l := range s.labels[name] {
				labels = append(labels, l)
			}
			assert.ElementsMatch(t, families[name].labels, labels, name)
		}
		for name := range families {
			switch {
			case name == "triggerd_fleet_capped": // nothing was cut off
			case strings.HasPrefix(name, "triggerd_postgres_"):
				assert.NotContains(t, s.kinds, name, "the replica reads no PostgreSQL")
			default:
				assert.Contains(t, s.kinds, name)
			}
		}
	}
	for _, s := range m.replicas {
		s.Stop()
	}
	taken, counts := m.turns.got()
	require.LessOrEqual(t, counts, len(taken), "a replica counts only when it has the turn") // Stop may end a turn before its count
	for i := 1; i < len(taken); i++ {
		require.GreaterOrEqual(t, taken[i].Sub(taken[i-1]), meteredEvery*3/4, "two counts in one period")
	}
}

type setClock struct{ now time.Time }

func (c *setClock) Now() time.Time { return c.now }

// A replica that can't read new numbers of the fleet stops reporting the old ones.
// Alerts use the maximum of all replicas, and would see the old numbers.
func TestMetrics_FleetNumbersThatAreOld(t *testing.T) {
	t.Parallel()
	clock := &setClock{now: time.Now()}
	s := &Server{engine: &engine.Engine{Fleet: &maintenance.FleetWatch{Store: boardmem.New(), Clock: clock, Name: "replica-1"}}}
	require.NoError(t, s.engine.Fleet.Look(t.Context()))
	told := func() (names []string) {
		for _, f := range s.fleetFamilies() {
			n := 0
			count := func(float64, ...string) { n++ }
			if f.values != nil {
				f.values(count)
			} else if numbers := s.recentFleet(); numbers != nil {
				f.ofFleet(numbers, count)
			}
			if n > 0 {
				names = append(names, f.name)
			}
		}
		return names
	}
	clock.now = clock.now.Add(fleetMaxAge)
	require.Greater(t, len(told()), 5)
	clock.now = clock.now.Add(time.Second)
	require.Equal(t, []string{"triggerd_fleet_age_seconds", "triggerd_fleet_counts_total"}, told())
}
