package customevents

import (
	"context"
	"errors"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// importer is an engine with a trigger on a column and an idle timer, which counts its commands and launches.
type importer struct {
	*engine.Engine
	store *boardmongo.Store
	// outbox has a client of its own, whose commands don't count.
	outbox             changes
	commands, launches atomic.Int64
}

func newImporter(b *testing.B) *importer {
	b.Helper()
	ctx := b.Context()
	x := &importer{store: testdb.Store(b)}
	client, err := mongo.Connect(options.Client().ApplyURI(testdb.URI(b)))
	require.NoError(b, err)
	b.Cleanup(func() { _ = client.Disconnect(context.WithoutCancel(ctx)) })
	x.outbox = changes{b, client.Database(x.store.Database().Name()).Collection("card_outbox")}
	require.NoError(b, x.store.Tenants().Save(ctx, &trigger.Tenant{ID: tenant, Revision: 1}))
	require.NoError(b, x.store.Boards().Save(ctx, &tracker.Board{TenantID: tenant, ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "ready"}}}}))
	require.NoError(b, x.store.Bots().Save(ctx, &trigger.Bot{TenantID: tenant, ID: "bot", Revision: 1, BotSpec: trigger.BotSpec{URL: "http://bot.invalid", Replay: trigger.ReplaySafe}}))
	for id, spec := range map[string]trigger.SubscriptionSpec{"start": {If: trigger.Conditions{Columns: []string{"ready"}}}, "stale": {Idle: "30d"}} {
		s := &trigger.Subscription{TenantID: tenant, ID: id, SubscriptionSpec: spec}
		s.BotID = "bot"
		s.Edited(x.store.Now())
		require.NoError(b, x.store.Subscriptions().Save(ctx, s))
	}
	x.store.ObserveCommands(func(string, time.Duration, bool) { x.commands.Add(1) })
	x.Engine = engine.New(engine.Params{Store: x.store, Logger: zerolog.Nop(), Name: "one", Launcher: servertest.LaunchFunc(x.launch)})
	require.NoError(b, x.Start(ctx))
	b.Cleanup(x.Stop)
	return x
}

func (x *importer) launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	x.launches.Add(1)
	return trigger.Launched{}, nil
}

// drain waits until no document matches. Counting them would slow the engine down.
func (x *importer) drain(b *testing.B, filter bson.M) {
	b.Helper()
	for range time.Tick(20 * time.Millisecond) {
		err := x.outbox.coll.FindOne(b.Context(), filter).Err()
		if errors.Is(err, mongo.ErrNoDocuments) {
			return
		}
		require.NoError(b, err)
	}
}

// BenchmarkCardImport imports cards, of which one in a hundred is overdue. Run it with -benchtime 1x.
func BenchmarkCardImport(b *testing.B) {
	for _, cards := range []int{2000, 20_000} {
		b.Run(strconv.Itoa(cards), func(b *testing.B) {
			x := newImporter(b)
			docs := make([]bson.M, cards)
			for i := range docs {
				docs[i] = changeDoc(i, 1+i%7, placed("import", "ready"))
				if i%100 == 0 {
					docs[i]["import"] = bson.M{"board": "work", "column": "ready", "active_at": time.Now().AddDate(-1, 0, 0)}
				}
			}
			b.ResetTimer()
			x.outbox.insert(docs...)
			x.drain(b, bson.M{})
			wait.Until(b, "the overdue timers launch", func() bool { return x.launches.Load() >= int64(cards/100) })
			b.StopTimer()
			b.ReportMetric(float64(x.commands.Load()), "commands")
			b.ReportMetric(float64(x.launches.Load()), "launches")
		})
	}
}

// BenchmarkCardBesideGaps measures how long a change takes while other cards wait behind gaps. Run it with -benchtime 20x.
func BenchmarkCardBesideGaps(b *testing.B) {
	for _, waiting := range []int{0, 5000} {
		b.Run(strconv.Itoa(waiting), func(b *testing.B) {
			x := newImporter(b)
			docs := make([]bson.M, waiting)
			for i := range docs {
				docs[i] = changeDoc(i, 2, nil)
			}
			x.outbox.insert(docs...)
			began := time.Now()
			x.drain(b, bson.M{"_rejected": nil, "_waiting": nil})
			marking := time.Since(began)
			for version := 1; b.Loop(); version++ {
				x.outbox.insert(changeDoc("other", version, placed("import", "ready")))
				x.drain(b, bson.M{"tenant_id": tenant, "key": "other"})
			}
			b.ReportMetric(marking.Seconds(), "s-to-mark")
		})
	}
}
