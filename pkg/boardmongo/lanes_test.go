package boardmongo_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The lane sweep marks any number of lanes with one call. A damaged one does not stop the others.
func TestLaneMarksAreSentInBoundedCommands(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	var sizes []int
	store := bare(t, testdb.Name(t), &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
		if e.CommandName == "update" {
			statements, _ := e.Command.Lookup("updates").Array().Values() // an error shows as a wrong size
			sizes = append(sizes, len(statements))
		}
	}})
	_, err := store.Database().Collection("lanes").InsertOne(ctx, bson.D{{Key: "_id", Value: "acme/bot:000"}, {Key: "version", Value: "text"}})
	require.NoError(t, err)
	now := store.Now()
	marks := make([]trigger.LaneMark, 101)
	for i := range marks {
		marks[i] = trigger.LaneMark{TenantID: "acme", Lane: fmt.Sprintf("bot:%03d", i), Due: now}
	}
	require.ErrorContains(t, store.LaneMarkMany(ctx, marks), "version")
	require.Equal(t, []int{100, 1}, sizes)
	due, err := store.LanesDue(ctx, now, len(marks))
	require.NoError(t, err)
	require.Len(t, due, len(marks)-1)
}

func TestPausesAndAnyLaneDue(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store := bare(t, testdb.Name(t), nil) // without a collection of pauses at first
	now := store.Now()
	require.NoError(t, store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: "acme", Lane: "bot:b", Due: now}}))
	for saved, tenantID := range []string{"other", "acme", ""} {
		want, err := store.Pauses().List(ctx, "")
		require.NoError(t, err)
		require.Len(t, want, saved)
		for at, wantDue := range map[time.Time]bool{now.Add(-time.Second): false, now: true} {
			pauses, due, err := store.PausesAndAnyLaneDue(ctx, at)
			require.NoError(t, err)
			require.Equal(t, want, pauses)
			require.Equal(t, wantDue, due)
		}
		require.NoError(t, store.Pauses().Save(ctx, &trigger.Pause{TenantID: tenantID, Revision: 1}))
	}
}
