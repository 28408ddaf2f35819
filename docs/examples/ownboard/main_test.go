package main

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestACommitLaunchesAndARollbackDoesNot(t *testing.T) {
	t.Parallel()
	app := testdb.Name(t)
	store := testdb.Store(t)
	ctx, cancel := context.WithTimeout(t.Context(), wait.Deadline)
	defer cancel()
	var out strings.Builder
	require.NoError(t, run(ctx, testdb.URI(t), app, store.Database().Name(), &out))
	require.Equal(t, "T-1 was rolled back\nlaunched for T-2\n", out.String())

	var cards []string
	require.NoError(t, store.Database().Client().Database(app).Collection("cards").Distinct(ctx, "_id", bson.D{}).Decode(&cards))
	require.Equal(t, []string{"T-2"}, cards)
	launches, err := store.Database().Collection("trigger_effects").CountDocuments(ctx, bson.D{})
	require.NoError(t, err)
	require.EqualValues(t, 1, launches)
}

// sendMoves starts the example's engine, and moves cards to ready.
func sendMoves(t *testing.T, cards int, launcher trigger.Launcher, warnings logLines) {
	t.Helper()
	store := testdb.Store(t)
	triggers, err := start(t.Context(), store, launcher, warnings)
	require.NoError(t, err)
	t.Cleanup(triggers.Stop)
	app := board{cards: store.Database().Client().Database(testdb.Name(t)).Collection("cards"), triggers: store.Database()}
	for i := range cards {
		require.NoError(t, app.move(t.Context(), card{ID: strconv.Itoa(i), Column: "ready", Owner: "mona"}))
	}
}

func TestMoreEventsThanTheDefaultStormLimitLaunch(t *testing.T) {
	t.Parallel()
	const cards = 230
	launched := make(shipper, cards)
	sendMoves(t, cards, launched, nil)
	seen := make(map[string]bool)
	for len(seen) < cards {
		seen[wait.Receive(t, "a launch", launched).ID] = true
	}
}

func TestALaunchersPanicIsLogged(t *testing.T) {
	t.Parallel()
	closed := make(shipper)
	close(closed)
	warnings := make(logLines, 100)
	sendMoves(t, 1, closed, warnings)
	for line := ""; !strings.Contains(line, "panic"); {
		line = wait.Receive(t, "the warning about the panic", warnings)
	}
}

// logLines is a log that drops the lines for which it has no room.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	select {
	case l <- string(line):
	default:
	}
	return len(line), nil
}
