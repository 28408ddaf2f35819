package main

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheRulesChangeTheApplicationsCard(t *testing.T) {
	t.Parallel()
	app := testdb.Name(t)
	store := testdb.Store(t)
	ctx, cancel := context.WithTimeout(t.Context(), wait.Deadline)
	defer cancel()
	var out strings.Builder
	require.NoError(t, run(ctx, testdb.URI(t), app, store.Database().Name(), &out))
	require.Equal(t, `mona creates a card
her move to done is rolled back: a finished card needs an assignee
she moves the card to ready
the feed returns the results: assignees ["mona"], labels ["claimed" "stale"], comments ["Is anyone working on this?"]
`, out.String())
	require.Contains(t, out.String(), manual.Example(t, "README.md", "the feed returns"))

	work, err := store.Boards().Get(ctx, "home", "work")
	require.NoError(t, err)
	require.True(t, work.IsDeclared())

	var columns []string
	require.NoError(t, store.Database().Collection("board_events").Distinct(ctx, "after.column_id", bson.D{}).Decode(&columns))
	require.ElementsMatch(t, []string{"todo", "ready"}, columns, "the rolled-back move never arrives")
}

func TestALateLaunchChangesNothing(t *testing.T) {
	t.Parallel()
	triggers := testdb.Store(t).Database()
	app := newBoard(triggers.Client().Database(testdb.Name(t)), triggers)
	id := cardID{Tenant: "home", Key: "T-1"}
	columnAfter := func(version, rev int, column string) string {
		body := fmt.Sprintf(`{"state": {"key": "T-1", "version": %d, "rev": %d, "column": %q}}`, version, rev, column)
		_, err := app.Launch(t.Context(), trigger.LaunchRequest{TenantID: id.Tenant, Body: body})
		require.NoError(t, err)
		var c card
		require.NoError(t, app.cards.FindOne(t.Context(), bson.M{"_id": id}).Decode(&c))
		return c.Column
	}
	require.NoError(t, app.create(t.Context(), id, "mona", "A card"))
	require.Equal(t, "done", columnAfter(1, 2, "done"))
	require.Equal(t, "done", columnAfter(1, 1, "todo"))
	require.NoError(t, app.move(t.Context(), id, "mona", "ready"))
	require.Equal(t, "ready", columnAfter(1, 3, "done"))
}

type brokenLauncher struct{}

func (brokenLauncher) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	panic("broken")
}

func TestALaunchersPanicIsLogged(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	warnings := make(logLines, 100)
	sealer, err := seal.New(seal.NewKey())
	require.NoError(t, err)
	triggers, err := start(t.Context(), store, sealer, brokenLauncher{}, warnings)
	require.NoError(t, err)
	t.Cleanup(triggers.Stop)
	app := newBoard(store.Database().Client().Database(testdb.Name(t)), store.Database())
	require.NoError(t, signUp(t.Context(), store, sealer, app))
	require.NoError(t, app.create(t.Context(), cardID{Tenant: "home", Key: "T-1"}, "mona", "A card"))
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
