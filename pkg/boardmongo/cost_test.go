package boardmongo_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/engine/runs"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// loop is a running part of a replica.
type loop interface {
	Start(ctx context.Context) error
	Stop()
}

// start starts a loop and returns a function that stops it. The end of the test stops it, too.
func start(t *testing.T, l loop) (stop func()) {
	t.Helper()
	require.NoError(t, l.Start(context.WithoutCancel(t.Context())))
	t.Cleanup(l.Stop)
	return l.Stop
}

// engineOn returns an engine. The test starts the parts that it needs.
func engineOn(t *testing.T, s *boardmongo.Store) *engine.Engine {
	t.Helper()
	return engine.New(engine.Params{Store: s, Logger: testLog(t), Name: "r1", Timing: engine.Timing{FleetEvery: 2 * time.Second}})
}

func testLog(t *testing.T) zerolog.Logger {
	t.Helper()
	return zerolog.New(zerolog.NewTestWriter(t)).Level(zerolog.WarnLevel)
}

func tailOn(t *testing.T, s *boardmongo.Store) *engine.Tail {
	t.Helper()
	return &engine.Tail{Cards: s, Log: s, Heads: s, Config: s, Outbox: s, Lanes: s, Clock: s, Epochs: s, Logger: testLog(t)}
}

// An idle replica sends the same commands for thousands of tenants as for 10. The test runs the loops
// for both at their default pace and counts the commands of each round. TestIndexesAreUsed
// checks that no command reads more if there are more tenants.
func TestT6_IdleCommandsDoNotGrowWithTenants(t *testing.T) {
	t.Parallel()
	loops := []struct {
		name     string
		pace     time.Duration
		perRound map[string]int
		make     func(s *boardmongo.Store) loop
	}{
		{
			"tail", engine.PollDefault,
			map[string]int{"find tenant_heads": 1},
			func(s *boardmongo.Store) loop { return tailOn(t, s) },
		},
		{
			"worker", engine.PollDefault,
			map[string]int{"find lanes": 1, "find pauses": 1, "hello": 1}, // hello at the start
			func(s *boardmongo.Store) loop {
				return &engine.EffectWorker{Outbox: s, Lanes: s, Pauses: s.Pauses(), Epochs: s, Clock: s, Logger: testLog(t), Evaluator: &engine.Evaluator{}, Name: "r1"}
			},
		},
		{
			"sweeper", board.SweepEveryDefault,
			map[string]int{"find cards": 1},
			func(s *boardmongo.Store) loop { return engineOn(t, s).Sweeper },
		},
		{
			"lanes", waiting.SweepEvery,
			map[string]int{"find trigger_effects": 2},
			func(s *boardmongo.Store) loop { return engineOn(t, s).Lanes },
		},
		{
			"announcer", runs.AnnounceEvery,
			map[string]int{"find trigger_effects": 1},
			func(s *boardmongo.Store) loop { return engineOn(t, s).Announcer },
		},
		{
			"scheduler", waiting.ScheduleEvery,
			map[string]int{"find trigger_subscriptions": 1},
			func(s *boardmongo.Store) loop { return engineOn(t, s).Scheduler },
		},
		{
			"outbox", time.Second,
			map[string]int{"aggregate event_outbox": 1},
			func(s *boardmongo.Store) loop { return engineOn(t, s).EventOutbox },
		},
		{
			"fleet", 2 * time.Second,
			map[string]int{
				"find fleet": 1, "insert fleet": 1, "update fleet": 2, "find pauses": 1, "aggregate trigger_effects": 4,
				"aggregate tenant_heads": 1, "aggregate trigger_subscriptions": 1,
			},
			func(s *boardmongo.Store) loop { return engineOn(t, s).Fleet },
		},
		{
			"membership", maintenance.BeatEveryDefault,
			map[string]int{"insert replicas": 1, "update replicas": 1, "find replicas": 1},
			func(s *boardmongo.Store) loop { return engineOn(t, s).Members },
		},
	}
	tenants := []int{10, tier.Count(2000, 10_000)}
	counts := make([][]*commands, len(tenants))
	var made []loop
	for i, n := range tenants {
		database := testdb.Store(t).Database().Name()
		seedIdle(t, openStoreAt(t, testdb.URI(t), database, newCommands()), n)
		for _, l := range loops {
			c := newCommands() // a store each, so that each loop's are counted apart
			s := openStoreAt(t, testdb.URI(t), database, c)
			counts[i] = append(counts[i], c)
			made = append(made, l.make(s))
		}
	}
	for i := range counts {
		for _, c := range counts[i] {
			c.reset()
		}
	}
	began := time.Now()
	for _, l := range made {
		start(t, l)
	}
	const rounds = 3
	// After a slow round a loop rests 20 times as long.
	wait.Until(t, "rounds of each loop", func() bool {
		for i := range counts {
			for j, l := range loops {
				if counts[i][j].count() < rounds*len(l.perRound) {
					return false
				}
			}
		}
		return true
	})
	for i, n := range tenants {
		total := 0.0
		for j, l := range loops {
			sent, elapsed := counts[i][j].byKind(), time.Since(began)
			// The time between rounds is at least 3/4 of the pace. One more may have begun.
			most := 2 + int(elapsed/(l.pace*3/4))
			for kind, got := range sent {
				if l.name == "outbox" && strings.HasPrefix(kind, "listIndexes ") { // not in each round
					require.LessOrEqual(t, got, int(elapsed/(30*time.Second*3/4)), kind)
					continue
				}
				require.Contains(t, l.perRound, kind, "%s over %d tenants", l.name, n)
				require.LessOrEqual(t, got, l.perRound[kind]*most, "%s over %d tenants: %s", l.name, n, kind)
			}
			perSecond := float64(counts[i][j].count()) / elapsed.Seconds()
			total += perSecond
			t.Logf("%6d tenants: %-10s %5.2f commands per second (%s)", n, l.name, perSecond, counts[i][j])
		}
		t.Logf("%6d tenants: %-10s %5.2f commands per second", n, "all", total)
	}
}

// seedIdle creates tenants that have nothing to do: their heads are clean and their lanes are
// not due.
func seedIdle(t *testing.T, store *boardmongo.Store, n int) {
	t.Helper()
	now := store.Now()
	var tenants, heads, lanes, cards []any
	for i := range n {
		id := fmt.Sprintf("t%05d", i)
		tenants = append(tenants, keyed("/"+id, trigger.Tenant{ID: id, Name: id, Revision: 1}))
		heads = append(heads, keyed(id, trigger.Head{TenantID: id, Seq: 9, Cursor: 9, DrainAfter: now}))
		lane := trigger.Lane{TenantID: id, Lane: "bot:b", Version: 3}
		if i%3 == 0 {
			lane.DueAt = now.Add(time.Hour)
		}
		lanes = append(lanes, keyed(id+"/"+lane.Lane, lane))
		cards = append(cards, keyed(id+"/c", tracker.Card{TenantID: id, ID: "c", Rev: 1}))
	}
	insertAll(t, store, "tenants", tenants)
	insertAll(t, store, "tenant_heads", heads)
	insertAll(t, store, "lanes", lanes)
	insertAll(t, store, "cards", cards)
}

// seedLog writes events directly into a log, and subscriptions that fire for one in `every` of
// them: those whose card has the label "hot".
func seedLog(t *testing.T, store *boardmongo.Store, tenants []string, perTenant, subscriptions, every int, since time.Time) {
	t.Helper()
	var heads, events, subs []any
	for _, tenant := range tenants {
		for i := range perTenant {
			card := fmt.Sprint("c", i)
			e := trigger.Event{TenantID: tenant, Seq: int64(i + 1), Source: trigger.SourceBoard, LoggedAt: since}
			e.BoardEvent = tracker.BoardEvent{
				EID: fmt.Sprintf("board:%s-%d", tenant, i), Kind: tracker.KindCreated, BoardID: "b1", CardID: card, CardRev: 1, At: since,
				Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, ToColumn: "open",
				After: &tracker.Snapshot{Incarnation: "i", Rev: 1, BoardID: "b1", ColumnID: "open", Title: "Card " + card},
			}
			if i%every == 0 {
				e.After.Labels = []string{"hot"}
			}
			events = append(events, keyed(e.ID(), e))
		}
		heads = append(heads, keyed(tenant, trigger.Head{TenantID: tenant, Seq: int64(perTenant), Dirty: true, DrainAfter: since}))
		for i := range subscriptions {
			id := fmt.Sprintf("s%02d", i)
			sub := trigger.Subscription{
				TenantID: tenant, ID: id, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: fmt.Sprint("b", i%5), If: trigger.Conditions{LabelsAll: []string{"hot"}}},
			}
			switch {
			case i%5 == 1: // asks of another kind
				sub.On.Kinds = []tracker.Kind{tracker.KindMoved}
			case i > 0: // asks of each event, and never fires
				sub.If.LabelsAll = []string{"cold"}
			}
			subs = append(subs, keyed(tenant+"/"+id, sub))
		}
	}
	insertAll(t, store, "tenant_heads", heads)
	insertAll(t, store, "trigger_subscriptions", subs)
	insertAll(t, store, "board_events", events)
}

// The number of commands for draining a log is limited. The test drains 10,000 events with 50
// subscriptions, one of which fires for every hundredth event.
// It isn't parallel, because a batch ends after a second of matching, and other tests would take that time from it.
func TestT6_DrainCost(t *testing.T) {
	const tenant, events, every = "acme", 10_000, 100
	mon := newCommands()
	store := openStore(t, mon)
	seedLog(t, store, []string{tenant}, events, 50, every, store.Now())
	tail := tailOn(t, store)
	mon.reset()
	began := time.Now()
	for {
		d, err := tail.Drain(t.Context(), tenant)
		require.NoError(t, err)
		if !d.More {
			break
		}
	}
	took, sent, what := time.Since(began), mon.count(), mon.String()
	t.Logf("%d events in %s by %d commands, %.4f per event: %s", events, took.Round(time.Millisecond), sent, float64(sent)/events, what)
	require.LessOrEqual(t, float64(sent)/events, 0.02)

	head, err := store.HeadGet(t.Context(), tenant)
	require.NoError(t, err)
	require.EqualValues(t, events, head.Cursor)
	require.False(t, head.Dirty)
	require.EqualValues(t, events/every, countRows(t, store))
}

func countRows(t *testing.T, store *boardmongo.Store) int64 {
	t.Helper()
	n, err := store.Database().Collection("trigger_effects").CountDocuments(t.Context(), bson.D{})
	require.NoError(t, err)
	return n
}

// Two replicas that drain the logs of the same 120 tenants read less than 1.5 times the batches,
// and send less than 1.5 times the commands, of one replica. That one drains a tenant at a time,
// because the number of shared commands depends on timing.
// That holds for a new backlog, where each replica takes its preferred tenants,
// and for an old one of two batches a tenant, where each may take any.
func TestT6_TwoReplicasCostLessThanOneAndAHalf(t *testing.T) {
	t.Parallel()
	for name, backlog := range map[string]struct {
		age   time.Duration
		batch int
	}{"fresh": {0, 12}, "overdue": {time.Hour, 6}} {
		t.Run(name, func(t *testing.T) {
			tier.SoakUnless(t, name == "overdue")
			t.Parallel()
			one := drainByReplicas(t, 1, backlog.age, backlog.batch)
			two := drainByReplicas(t, 2, backlog.age, backlog.batch)
			t.Logf("%s: one replica %+v, two %+v", name, one, two)
			require.Less(t, float64(two.batches), 1.5*float64(one.batches))
			require.Less(t, float64(two.commands), 1.5*float64(one.commands))
		})
	}
}

type drainCost struct{ batches, commands int }

func drainByReplicas(t *testing.T, replicas int, age time.Duration, batch int) (sent drainCost) {
	t.Helper()
	const perTenant, every = 12, 3
	database := testdb.Store(t).Database().Name()
	admin := openStoreAt(t, testdb.URI(t), database, newCommands())
	tenants := make([]string, 120) // more than one round of a tail takes
	for i := range tenants {
		tenants[i] = fmt.Sprintf("t%03d", i)
	}
	var members []*maintenance.Membership
	var tails []*engine.Tail
	var counts []*commands
	for i := range replicas {
		c := newCommands()
		s := openStoreAt(t, testdb.URI(t), database, c)
		m := engine.New(engine.Params{Store: s, Logger: testLog(t), Name: fmt.Sprint("replica-", i)}).Members
		tail := tailOn(t, s)
		tail.Batch, tail.Prefers = batch, m.Prefers
		if replicas == 1 {
			tail.Parallel = 1
		}
		members, tails, counts = append(members, m), append(tails, tail), append(counts, c)
	}
	// Send heartbeats first, so that the replicas know each other.
	for range 2 {
		for _, m := range members {
			require.NoError(t, m.Beat(t.Context()))
		}
	}
	seedLog(t, admin, tenants, perTenant, 2, every, admin.Now().Add(-age))
	for i := range replicas {
		counts[i].reset()
	}
	var stops []func()
	for i := range replicas {
		stops = append(stops, start(t, members[i]), start(t, tails[i]))
	}
	began := time.Now()
	wait.Until(t, "every cursor at its end", func() bool {
		n, err := admin.Database().Collection("tenant_heads").CountDocuments(t.Context(),
			bson.D{{Key: "dirty", Value: false}, {Key: "cursor", Value: perTenant}})
		return err == nil && n == int64(len(tenants))
	})
	took := time.Since(began)
	for _, stop := range stops {
		stop()
	}
	for i, c := range counts {
		sent.batches += c.byKind()["find board_events"]
		sent.commands += c.count()
		t.Logf("replica %d of %d, %s: %d commands: %s", i, replicas, took.Round(time.Millisecond), c.count(), c)
	}
	require.EqualValues(t, len(tenants)*perTenant/every, countRows(t, admin))
	return sent
}

// A move of 500 cards in one call writes 500 consecutive events with a few commands.
func TestE_BulkChangeOf500(t *testing.T) {
	t.Parallel()
	const tenant = "acme"
	ctx := t.Context()
	mon := newCommands()
	store := openStore(t, mon)
	relay := &board.Relay{Cards: store, Log: store, Heads: store, Logger: testLog(t)}
	cards := &engine.Board{Cards: store, Log: store, Clock: store, Relay: relay}
	ids := make([]string, board.ChangeManyMax)
	for i := range ids {
		ids[i] = fmt.Sprintf("c%03d", i)
	}
	actor := tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}
	create := func(_ *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: "todo", Title: "A card", Body: strings.Repeat("text ", 200)},
			&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: actor, ToColumn: "todo"}, nil
	}
	move := func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		from := card.ColumnID
		card.ColumnID = "done"
		return card, &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: actor, FromColumn: from, ToColumn: "done"}, nil
	}
	_, err := cards.ChangeMany(ctx, tenant, []string{"first"}, create) // lifts the tenant's head
	require.NoError(t, err)
	for i, change := range []tracker.Changer{create, move} {
		mon.reset()
		changed, err := cards.ChangeMany(ctx, tenant, ids, change)
		sent, what := mon.count(), mon.String()
		require.NoError(t, err)
		t.Logf("%s %d cards: %d commands: %s", []string{"create", "move"}[i], len(ids), sent, what)
		require.LessOrEqual(t, sent, 9)
		after := int64(1 + i*len(ids))
		events, err := store.EventList(ctx, tenant, after, after+10_000)
		require.NoError(t, err)
		require.Len(t, events, len(ids))
		require.Len(t, changed, len(ids))
		for j, e := range events {
			require.NoError(t, changed[j].Err)
			require.Equal(t, after+int64(j)+1, e.Seq, "contiguous")
			require.Equal(t, ids[j], e.CardID)
			require.Equal(t, changed[j].Event.EID, e.EID)
		}
		pending, err := store.CardsPending(ctx, store.Now().Add(time.Hour), 10)
		require.NoError(t, err)
		require.Empty(t, pending)
	}
}

// When an outage puts many bots off, the fleet's numbers must not get dearer: the server would compare
// each waiting row with each pause that stands in a command.
func TestT6_PausesAreInNoCommandOfTheFleetsNumbers(t *testing.T) {
	t.Parallel()
	mon := newCommands()
	store := openStore(t, mon)
	var sent [2][]command
	for i, n := range []int{1, 1000} {
		pauses := make([]trigger.Pause, n)
		for j := range pauses {
			pauses[j] = trigger.Pause{TenantID: "acme", BotID: fmt.Sprintf("bot%04d", j)}
		}
		mon.reset()
		_, err := store.FleetCount(t.Context(), time.Unix(1e9, 0), pauses, 1000)
		require.NoError(t, err)
		sent[i] = mon.finds()
	}
	require.NotEmpty(t, sent[0])
	require.Equal(t, sent[0], sent[1])
}
