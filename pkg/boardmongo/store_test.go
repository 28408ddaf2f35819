package boardmongo_test

import (
	"context"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.uber.org/goleak"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/storetest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestStore(t *testing.T) {
	t.Parallel()
	storetest.Run(t, open)
}

// needsMongoDB reports whether `make test` runs a scenario on MongoDB, and not only on the embedded store. It runs
// those of the guarantees, apart from two that only repeat the same commands many times.
func needsMongoDB(testName string) bool {
	scenario := strings.Split(testName, "/")[1]
	repetitive := []string{"TestE6_AFullCardMakesRoomForTrustedComments", "TestW27_FortyDays"}
	return ofAGuarantee.MatchString(scenario) && !slices.Contains(repetitive, scenario)
}

var ofAGuarantee = regexp.MustCompile(`^Test[AETRW]\d+_`)

func TestEngine(t *testing.T) {
	t.Parallel()
	enginetest.Run(t, func(t *testing.T) trigger.Store {
		t.Helper()
		tier.SoakUnless(t, needsMongoDB(t.Name()))
		return open(t)
	})
}

func open(t *testing.T) trigger.Store {
	t.Helper()
	return testdb.Store(t)
}

// Each run takes a good second here; the embedded store's twin of this test makes many.
func TestProperty(t *testing.T) {
	t.Parallel()
	enginetest.Property(t, open, enginetest.PropertyParams{Checks: random.Longer(3)})
}

// A standalone server acknowledges a write only when it is in the journal.
func TestWritesAreAcknowledgedFromTheJournal(t *testing.T) {
	t.Parallel()
	var writes int
	store := bare(t, testdb.Name(t), &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
		if e.CommandName == "insert" || e.CommandName == "update" || e.CommandName == "findAndModify" {
			writes++
			concern := e.Command.Lookup("writeConcern")
			assert.Equal(t, "majority", concern.Document().Lookup("w").StringValue(), e.CommandName)
			assert.True(t, concern.Document().Lookup("j").Boolean(), e.CommandName)
		}
	}})
	require.NoError(t, store.SchemaApply(t.Context()))
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "acme", Name: "Acme", Revision: 1}))
	require.Positive(t, writes)
}

func TestConnectNamesTheHostAndNotThePassword(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, uri := range []string{
			"mongodb://user:s3cr%21et@127.0.0.1:1/?serverSelectionTimeoutMS=100",
			"mongodb://user:s3cr%21et@127.0.0.1:1/?authMechanism=PLAIN",
			"mongodb://user:s3cr%21et@127.0.0.1:1,127.0.0.1:2/?nonsense=1",
			"mongodb://user:s3cr%21et@:1:2:3/",
			"mongodb://user:s3cr!et%zz@127.0.0.1:1/",
			"s3cr%21et@127.0.0.1:1",
		} {
			began := time.Now()
			_, err := boardmongo.Connect(context.Background(), boardmongo.Params{URI: uri, Timeout: 300 * time.Millisecond})
			require.Error(t, err, uri)
			require.Less(t, time.Since(began), 10*time.Second)
			require.NotContains(t, err.Error(), "s3cr", uri)
			if u, perr := url.Parse(uri); perr == nil && strings.HasSuffix(uri, "100") {
				require.Contains(t, err.Error(), u.Host)
			}
		}
	})
}

// A duplicate key does not prove that the other replica's row will stay: a primary that has
// lost its role may have written it (T1, no lost matches).
func TestT1_DuplicateThatDoesNotStay(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	other := testdb.Store(t)
	row := trigger.Effect{ID: "acme/000000000001|s1", TenantID: "acme", Kind: trigger.KindLaunch, Lane: "bot:b", State: trigger.StatePending, EventSeq: 1}
	isInsert := func(name string, cmd bson.Raw) bool {
		coll, _ := cmd.Lookup("insert").StringValueOK()
		return name == "insert" && coll == "trigger_effects"
	}
	inserts := make(map[int64]bool)
	store, err := boardmongo.Connect(ctx, boardmongo.Params{
		URI: testdb.URI(t), Database: other.Database().Name(), Monitor: &event.CommandMonitor{
			Started: func(_ context.Context, e *event.CommandStartedEvent) {
				if isInsert(e.CommandName, e.Command) {
					inserts[e.RequestID] = true
					_, err := other.EffectMaterialize(context.WithoutCancel(ctx), "acme", []trigger.Effect{row})
					assert.NoError(t, err)
				}
			},
			Succeeded: func(_ context.Context, e *event.CommandSucceededEvent) {
				if inserts[e.RequestID] {
					_, err := other.Database().Collection("trigger_effects").DeleteOne(context.WithoutCancel(ctx), bson.D{{Key: "_id", Value: row.ID}})
					assert.NoError(t, err)
				}
			},
		},
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, store.Close(context.WithoutCancel(ctx))) }()
	_, err = store.EffectMaterialize(ctx, "acme", []trigger.Effect{row})
	require.Error(t, err, "the cursor must not pass the event")
	require.Len(t, inserts, 1)
}

// An event that can't be decoded becomes a failed row, and the tail continues with the others
// (T5, poison events).
func TestT5_UndecodableEventIsSetAside(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store := testdb.Store(t)
	_, err := store.HeadLift(ctx, "acme")
	require.NoError(t, err)
	_, err = store.SeqAllocate(ctx, "acme", 2, false)
	require.NoError(t, err)
	_, err = store.Database().Collection("board_events").InsertOne(ctx, bson.D{
		{Key: "_id", Value: "acme/000000000001"},
		{Key: "tenant_id", Value: "acme"},
		{Key: "seq", Value: int64(1)},
		{Key: "eid", Value: "board:x"},
		{Key: "kind", Value: bson.D{{Key: "not", Value: "a text"}}},
	})
	require.NoError(t, err)
	require.NoError(t, store.EventFillVoids(ctx, "acme", []int64{2}))
	tail := &engine.Tail{
		Cards: store, Log: store, Heads: store, Config: store, Outbox: store, Lanes: store, Clock: store, Epochs: store,
	}
	_, err = tail.Drain(ctx, "acme")
	require.NoError(t, err)
	head, err := store.HeadGet(ctx, "acme")
	require.NoError(t, err)
	require.EqualValues(t, 2, head.Cursor)
	row, err := store.EffectGet(ctx, "acme", trigger.PoisonID("acme/000000000001"))
	require.NoError(t, err)
	require.Equal(t, trigger.ReasonPoison, row.Reason)
	require.Contains(t, row.Errors[0].Message, "undecodable")

	// It has no time, so the janitor removes it together with the next event.
	kept := func(retention time.Duration) int {
		janitor := &maintenance.Janitor{Cards: store, Log: store, Heads: store, Outbox: store, Clock: store, Events: retention}
		require.NoError(t, janitor.Clean(ctx))
		left, err := store.EventRefs(ctx, "acme", 0, 2, 10)
		require.NoError(t, err)
		return len(left)
	}
	require.Equal(t, 2, kept(time.Hour))
	require.Zero(t, kept(-time.Hour))
}
