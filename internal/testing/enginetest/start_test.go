package enginetest

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// restored is a store after a restore from a backup: the tenant's head stands at
// seq 1, its log has the events 1 to 3, and there is a row of event 5.
func restored(t *testing.T, tenantID string) *boardmem.Store {
	t.Helper()
	ctx := t.Context()
	store := boardmem.New()
	require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: tenantID, Name: tenantID, Revision: 1}))
	_, err := store.HeadLift(ctx, tenantID)
	require.NoError(t, err)
	_, err = store.SeqAllocate(ctx, tenantID, 1, false)
	require.NoError(t, err)
	var events []trigger.Event
	for seq := int64(1); seq <= 3; seq++ {
		card := tracker.Snapshot{BoardID: "b1", ColumnID: "open", Title: "t", Labels: []string{"bug"}}
		events = append(events, trigger.Event{TenantID: tenantID, Seq: seq, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprint("board:old", seq), Kind: tracker.KindCreated, Actor: Mona, BoardID: "b1", CardID: fmt.Sprint("old", seq), CardRev: 1, After: &card,
		}})
		_, err := engine.NewBoard(store, zerolog.Nop()).Change(ctx, tenantID, fmt.Sprint("old", seq),
			func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "t", Labels: []string{"bug"}}, nil, nil
			})
		require.NoError(t, err)
	}
	require.NoError(t, store.EventInsertMany(ctx, tenantID, events))
	_, err = store.EffectMaterialize(ctx, tenantID, []trigger.Effect{{
		ID: trigger.EventID(tenantID, 5) + "|s1", TenantID: tenantID, Kind: trigger.KindLaunch, Lane: "bot:bot", State: trigger.StateDone, EventSeq: 5,
	}})
	require.NoError(t, err)
	return store
}

// Replicas that start on a restored backup give out no seq twice, whichever of
// them emits first: each lifts the tenant before its own first allocation.
func TestT4_ReplicasOnARestoredBackup(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		launched := make(map[string]int)
		launch := LauncherFunc(func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
			mu.Lock()
			defer mu.Unlock()
			launched[r.EffectID]++
			return trigger.Launched{}, nil
		})
		store := restored(t, Tenant)
		r1, r2 := NewReplica(store, "r1", launch), NewReplica(store, "r2", launch)
		r1.Bot(t, Tenant, "bot")
		r1.Subscribe(t, Tenant, "s1", "bot", "bug")
		r1.StartCore(t)
		for i, r := range []*Replica{r1, r2, r1, r2} {
			r.CreateCard(t, Tenant, fmt.Sprint("new", i), "bug")
		}
		Pass(time.Minute)
		want := make(map[string]int)
		for _, seq := range []int64{1, 2, 3, 6, 7, 8, 9} {
			want[trigger.EventID(Tenant, seq)+"|s1"] = 1
		}
		require.Equal(t, want, launched)
	})
}

// After a restore, events of a tenant that emits nothing more are found.
func TestT4_QuietTenantOfARestoredBackup(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var launched atomic.Int32
		store := restored(t, "quiet")
		r := NewReplica(store, "r1", func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			launched.Add(1)
			return trigger.Launched{}, nil
		})
		r.Bot(t, "quiet", "bot")
		r.Subscribe(t, "quiet", "s1", "bot", "bug")
		r.StartCore(t)
		require.NoError(t, r.Janitor.Start(context.WithoutCancel(t.Context())))
		defer r.Janitor.Stop()
		Pass(time.Minute)
		require.EqualValues(t, 3, launched.Load())
	})
}
