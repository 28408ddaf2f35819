//go:build soak

package postgresapp

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

func TestSoakTheReaderAndTheTimersWorkThroughPgBouncer(t *testing.T) {
	t.Parallel()
	db := testpg.Kanban(t)
	w := newWorld(t, db, boardmem.New())
	w.app.Do("alter database " + db.Name + " set default_transaction_isolation = serializable")
	w.startWith("one", db.StartPgBouncer(t).URL(testpg.Reader))
	team := w.provision(20)
	w.apply(team, onReview(team), `{name: finish, on: {board: "`+team.Board+`", to: "`+team.Review+`"}, for: 1s, do: {move: "`+team.Done+`"}}`)
	for _, key := range team.Cards {
		w.move(team, key, team.Review)
	}
	for _, key := range team.Cards {
		wait.Until(t, "the timer's result", func() bool { return w.listOf(key) == team.Done })
	}
	require.ElementsMatch(t, team.Cards, w.agentKeys())
	require.Empty(t, w.problems("/v1"))
	require.NotContains(t, w.logs.String(), "postgres:")
}

// listOf returns the application's list of a card.
func (w *world) listOf(key string) string {
	w.t.Helper()
	return testpg.Value[string](w.app, "select list_id::text from task where id = $1", key)
}
