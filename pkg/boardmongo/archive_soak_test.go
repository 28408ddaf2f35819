//go:build soak

package boardmongo_test

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slowly is a store whose dump pauses between collections, so that many changes happen in between.
type slowly struct{ trigger.Store }

func (s slowly) Dump(ctx context.Context, put archive.Put) (bool, error) {
	last := ""
	return s.Store.Dump(ctx, func(collection string, doc []byte) error {
		if collection != last {
			last = collection
			time.Sleep(20 * time.Millisecond)
		}
		return put(collection, doc)
	})
}

// Twenty backups of each kind of store are taken while an engine works. Each is restored into both
// stores, where an engine delivers all that was acknowledged before the backup began.
func TestSoakBackupUnderLoad(t *testing.T) {
	const backups, cardsMax = 20, 400
	testdb.Store(t) // while it is held, the restores reuse their databases
	for from, open := range backupSources {
		t.Run(from, func(t *testing.T) {
			store, view := open(t)
			source := newWorkshop(store).configure(t)
			require.NoError(t, source.engine.Start(t.Context()))
			var acknowledged atomic.Int64
			load, stop := context.WithCancel(t.Context())
			defer stop()
			loaded := make(chan error, 1)
			allowed := make(chan struct{}, cardsMax) // keeps the load going until the last backup, on any machine
			go func() {
				var err error
				for range allowed {
					card := strconv.FormatInt(acknowledged.Load(), 10)
					if err = source.create(load, card); err != nil {
						break
					}
					acknowledged.Add(1)
					if _, err = source.engine.Board.Relay.Card(load, "acme", card); err != nil {
						break
					}
					time.Sleep(5 * time.Millisecond)
				}
				loaded <- err
			}()
			archives := make(map[int64][]byte) // by the number of cards before the backup
			for i := range int64(backups) {
				for range cardsMax / backups {
					allowed <- struct{}{}
				}
				require.Eventually(t, func() bool { return acknowledged.Load() > i*cardsMax/backups+3 }, time.Minute, time.Millisecond)
				before := acknowledged.Load()
				archives[before] = backupOf(t, slowly{view})
			}
			close(allowed)
			require.NoError(t, <-loaded)
			require.Eventually(t, func() bool { return len(source.keysOf(strconv.Itoa(cardsMax-1))) > 0 }, time.Minute, 10*time.Millisecond)
			source.engine.Stop()
			require.Len(t, archives, backups)
			for _, before := range slices.Sorted(maps.Keys(archives)) {
				for to, restore := range restoreInto {
					t.Run(to, func(t *testing.T) {
						requireDelivery(t, source, newWorkshop(restore(t, archives[before])), int(before))
					})
				}
			}
		})
	}
}

func requireDelivery(t *testing.T, source, target *workshop, cards int) {
	t.Helper()
	target.requireFsck(t)
	target.engine.Sweeper.After = time.Millisecond
	target.engine.Tail.HoleWait = 50 * time.Millisecond
	require.NoError(t, target.engine.Start(t.Context()))
	defer target.engine.Stop()
	deadline := time.Now().Add(time.Minute)
	for i := range cards {
		card := strconv.Itoa(i)
		for !target.delivered(t, card) {
			require.True(t, time.Now().Before(deadline), "card %s is not delivered", card)
			require.NoError(t, target.engine.Lanes.Sweep(t.Context()))
			time.Sleep(50 * time.Millisecond)
		}
		keys := slices.Concat(source.keysOf(card), target.keysOf(card))
		require.Len(t, slices.Compact(keys), 1, "card %s is launched under one key", card)
	}
	target.requireFsck(t)
}

// A backup that takes longer than the server keeps its snapshot continues without one.
func TestSoakBackupOutlivesItsSnapshot(t *testing.T) {
	ctx := t.Context()
	server, err := testdb.StartServer(ctx, "", "--setParameter", "minSnapshotHistoryWindowInSeconds=1")
	require.NoError(t, err)
	defer func() { _ = server.Close() }()
	store, err := boardmongo.Connect(ctx, boardmongo.Params{URI: server.URI})
	require.NoError(t, err)
	defer func() { _ = store.Close(context.Background()) }()
	source := newWorkshop(store).configure(t)
	require.NoError(t, source.create(ctx, "0"))
	source.relay(t)
	data := backupOf(t, &interrupted{store, "tenant_heads", func() {
		for range 40 { // the window moves with writes
			_, err := store.Database().Collection("ticks").InsertOne(ctx, bson.M{})
			require.NoError(t, err)
			time.Sleep(100 * time.Millisecond)
		}
		source.finish(t)
	}})
	summary, err := archive.Read(bytes.NewReader(data), func(string, []byte) error { return nil })
	require.NoError(t, err)
	require.False(t, summary.Snapshot)
	requireDelivery(t, source, newWorkshop(restoreInto["file"](t, data)), 1)
}
