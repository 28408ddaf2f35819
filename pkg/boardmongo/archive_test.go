package boardmongo_test

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func backupOf(t *testing.T, source trigger.Store) []byte {
	t.Helper()
	var out bytes.Buffer
	require.NoError(t, archive.Write(t.Context(), &out, source))
	return out.Bytes()
}

func restoreOf(data []byte) *archive.Restore {
	return &archive.Restore{Archive: bytes.NewReader(data), Progress: func(string, []byte) error { return nil }, Resume: true}
}

func paramsOf(t *testing.T, store *boardmongo.Store) boardmongo.Params {
	t.Helper()
	return boardmongo.Params{URI: testdb.URI(t), Database: store.Database().Name()}
}

func openDataFile(t *testing.T, path string) *boardmem.Store {
	t.Helper()
	store, err := boardmem.Open(path)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, store.Close()) })
	return store
}

// restoreInto restores an archive into a new store of each kind.
var restoreInto = map[string]func(t *testing.T, data []byte) trigger.Store{
	"mongodb": func(t *testing.T, data []byte) trigger.Store {
		t.Helper()
		store, r := testdb.Store(t), restoreOf(data)
		require.NoError(t, boardmongo.Load(t.Context(), paramsOf(t, store), r.Documents, r.Finish))
		return store
	},
	"file": func(t *testing.T, data []byte) trigger.Store {
		t.Helper()
		path, r := filepath.Join(t.TempDir(), "triggerd.db"), restoreOf(data)
		require.NoError(t, boardmem.Load(t.Context(), path, r.Documents, r.Finish))
		return openDataFile(t, path)
	},
}

// documentsOf returns the documents of a backup, by collection and id.
func documentsOf(t *testing.T, source trigger.Store) map[string]bson.M {
	t.Helper()
	docs := make(map[string]bson.M)
	_, err := archive.Read(bytes.NewReader(backupOf(t, source)), func(collection string, raw []byte) error {
		var doc bson.M
		err := bson.Unmarshal(slices.Clone(raw), &doc)
		docs[collection+" "+bson.Raw(raw).Lookup("_id").String()] = doc
		return err
	})
	require.NoError(t, err)
	return docs
}

func fieldNames(docs map[string]bson.M) map[string][]string {
	names := make(map[string][]string)
	for id, doc := range docs {
		names[id] = slices.Sorted(maps.Keys(doc))
	}
	return names
}

// fillEveryCollection finds the tables by reflection, so that it includes those that are added later.
func fillEveryCollection(t *testing.T, store trigger.Store) {
	t.Helper()
	ctx := t.Context()
	for method := range reflect.TypeFor[trigger.Tables]().Methods() {
		if method.Type.NumIn() > 0 {
			continue
		}
		save := reflect.ValueOf(store).MethodByName(method.Name).Call(nil)[0].MethodByName("Save")
		doc := reflect.New(save.Type().In(1).Elem())
		for field, value := range doc.Elem().Fields() {
			switch {
			case field.Name == "Revision":
				value.SetInt(1)
			case field.Name == "TenantID" || field.Name == "ID":
				value.SetString("acme")
			case field.Type == reflect.TypeFor[time.Time]():
				value.Set(reflect.ValueOf(time.Now().Add(time.Hour)))
			}
		}
		require.Nil(t, save.Call([]reflect.Value{reflect.ValueOf(ctx), doc})[0].Interface(), method.Name)
	}
	_, err := store.HeadLift(ctx, "acme")
	require.NoError(t, err)
	card := &tracker.Card{TenantID: "acme", ID: "c", Rev: 1, Incarnation: "i", External: &tracker.External{Repo: "Octo/Hello", Number: 7}}
	row := trigger.Effect{TenantID: "acme", ID: trigger.EffectID(trigger.EventID("acme", 1), "ship"), State: trigger.StateDone}
	_, err = store.EffectMaterialize(ctx, "acme", []trigger.Effect{row})
	require.NoError(t, errors.Join(err,
		store.CardsWrite(ctx, tracker.CardWrite{Next: card, Event: &tracker.BoardEvent{EID: "board:1"}, Comment: &tracker.Comment{ID: "first"}})[0],
		store.EventFillVoids(ctx, "acme", []int64{1}),
		store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: "acme", Lane: "bot:b", Due: time.Now()}}),
		store.RunOutputPut(ctx, &trigger.RunOutput{TenantID: "acme", EffectID: row.ID, Text: "done"}),
	))
}

// Every document survives a move to the embedded store and back, including those of a collection and
// fields that this version doesn't know.
func TestArchiveMovesEveryCollection(t *testing.T) {
	t.Parallel()
	source, ctx := testdb.Store(t), t.Context()
	fillEveryCollection(t, source)
	native := openDataFile(t, filepath.Join(t.TempDir(), "native.db"))
	fillEveryCollection(t, native)
	require.Equal(t, fieldNames(documentsOf(t, source)), fieldNames(documentsOf(t, native)), "both stores write the same documents")

	member.AddUsage(ctx, new(zerolog.Nop()), source, source, "acme", member.Runs(412, source.Now()))
	_, err := source.Database().Collection("added_later").InsertOne(ctx, bson.M{"_id": "acme/x", "n": 1})
	require.NoError(t, err)
	_, err = source.Database().Collection("event_outbox").InsertOne(ctx, bson.M{"tenant_id": "acme", "expire_at": 1})
	require.NoError(t, err)
	_, err = source.Database().Collection("board_outbox").InsertOne(ctx, bson.M{"tenant_id": bson.NewObjectID(), "board": "work", "version": 2})
	require.NoError(t, err)
	_, err = source.Database().Collection("card_outbox").InsertOne(ctx, bson.M{"tenant_id": "acme", "key": 17, "version": 2})
	require.NoError(t, err)
	_, err = source.Database().Collection("cards").UpdateMany(ctx, bson.M{}, bson.M{"$set": bson.M{"added_later": true}})
	require.NoError(t, err)
	want := documentsOf(t, source)
	names, err := source.Database().ListCollectionNames(ctx, bson.M{"name": bson.M{"$nin": bson.A{"schema", "replicas", "fleet"}}})
	require.NoError(t, err)
	for _, name := range names {
		require.True(t, slices.ContainsFunc(slices.Collect(maps.Keys(want)), func(k string) bool { return strings.HasPrefix(k, name+" ") }), "the test has no document in %s", name)
	}

	file := restoreInto["file"](t, backupOf(t, source))
	usage, err := member.ReadUsage(ctx, file, "acme")
	require.NoError(t, err)
	require.NotNil(t, usage)
	require.Equal(t, []trigger.MonthUsage{{Runs: 412}}, slices.Collect(maps.Values(usage.Months)))
	comments, err := file.CardComments(ctx, "acme", "c")
	require.NoError(t, err)
	require.Equal(t, []tracker.Comment{{ID: "first"}}, comments)
	require.Equal(t, want, documentsOf(t, restoreInto["mongodb"](t, backupOf(t, file))))
}

func TestDumpPagesThroughIDsOfAnyType(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	docs := []bson.M{{"_id": "$text"}, {"_id": bson.NewObjectID()}}
	for i := range 1500 {
		docs = append(docs, bson.M{"_id": i})
	}
	_, err := store.Database().Collection("usage").InsertMany(t.Context(), docs)
	require.NoError(t, err)
	require.Len(t, documentsOf(t, store), len(docs))
}

// A page costs the server no more than its documents, so that a backup takes linear time.
func TestDumpPagesUseTheIndex(t *testing.T) {
	t.Parallel()
	store, ctx := testdb.Store(t), t.Context()
	docs := make([]bson.M, 50)
	for i := range docs {
		docs[i] = bson.M{"_id": trigger.EventID("acme", int64(i)), "eid": i}
	}
	last := make(map[string]bson.Raw) // the last find in each collection, which returns nothing
	p := paramsOf(t, store)
	p.Monitor = &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
		if coll, ok := e.Command.Lookup("find").StringValueOK(); ok {
			last[coll] = slices.Clone(e.Command)
		}
	}}
	watched, err := boardmongo.Connect(ctx, p)
	require.NoError(t, err)
	defer func() { require.NoError(t, watched.Close(ctx)) }()
	for _, coll := range []string{"trigger_effects", "board_events"} {
		_, err := store.Database().Collection(coll).InsertMany(ctx, docs)
		require.NoError(t, err)
		backupOf(t, watched)
		find := bson.D{{Key: "find", Value: coll}, {Key: "filter", Value: last[coll].Lookup("filter")}, {Key: "sort", Value: last[coll].Lookup("sort")}}
		plan, err := store.Database().RunCommand(ctx, bson.D{{Key: "explain", Value: find}}).Raw()
		require.NoError(t, err)
		for _, examined := range []string{"totalKeysExamined", "totalDocsExamined"} {
			require.LessOrEqual(t, plan.Lookup("executionStats", examined).AsInt64(), int64(2), coll)
		}
	}
}

func TestInterruptedRestoreIsNeverServed(t *testing.T) {
	t.Parallel()
	source := openDataFile(t, filepath.Join(t.TempDir(), "source.db"))
	fillEveryCollection(t, source)
	data, ctx := backupOf(t, source), t.Context()
	errKilled := errors.New("killed")
	killed := func(context.Context, trigger.Store) error { return errKilled }

	target := testdb.Store(t)
	p := paramsOf(t, target)
	require.ErrorIs(t, boardmongo.Load(ctx, p, restoreOf(data).Documents, killed), errKilled)
	_, err := boardmongo.Connect(ctx, p)
	require.ErrorContains(t, err, "`triggerd restore` is running or was interrupted")

	t.Log("a second restore starts over, and a first one that still runs fails")
	err = boardmongo.Load(ctx, p, restoreOf(data).Documents, func(context.Context, trigger.Store) error {
		require.ErrorIs(t, boardmongo.Load(ctx, p, restoreOf(data).Documents, killed), errKilled)
		return nil
	})
	require.ErrorContains(t, err, "another restore")
	r := restoreOf(data)
	require.NoError(t, boardmongo.Load(ctx, p, r.Documents, r.Finish))
	require.ErrorContains(t, boardmongo.Load(ctx, p, restoreOf(data).Documents, killed), "is not empty")
	served, err := boardmongo.Connect(ctx, p)
	require.NoError(t, err)
	require.NoError(t, served.Close(ctx))
	require.Equal(t, documentsOf(t, source), documentsOf(t, target))

	dir := t.TempDir()
	path := filepath.Join(dir, "triggerd.db")
	require.NoError(t, os.WriteFile(filepath.Join(dir, ".triggerd.db.restoring-1"), nil, 0o600))
	require.ErrorIs(t, boardmem.Load(ctx, path, restoreOf(data).Documents, func(context.Context, trigger.Store) error {
		require.NoFileExists(t, path)
		return errKilled
	}), errKilled)
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}
