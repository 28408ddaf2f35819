package postgresapp

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

func TestW39_AnImportKeepsAResultThatIsOnItsWay(t *testing.T) {
	virtual(t, func(t *testing.T, w *world) {
		w.start("one")
		team := w.provision(2)
		key := team.Cards[0]
		bo := team.People[1]
		w.apply(team, fmt.Sprintf(`{name: claim, on: {board: %q, to: %q}, do: {assign: [%q], comment: "Assigned to Bo."}}`, team.Board, team.Review, bo))
		w.call("POST /v1/tenants/"+team.ID+"/subscriptions/sync/pause", "{}")
		w.move(team, key, team.Review)
		wait.Until(t, "the result", func() bool { return len(w.card(team, key).Assignees) == 1 })

		w.app.Do("alter table task disable trigger user")
		w.app.Do("update task set list_id = $1 where id::text = $2", team.Doing, team.Cards[1])
		w.app.Do("alter table task enable trigger user")
		w.app.Do("select triggerd.import($1)", team.ID)
		w.awaitReader(team)
		w.call("POST /v1/tenants/"+team.ID+"/subscriptions/sync/resume", "{}")
		time.Sleep(settles)

		require.Equal(t, []string{bo}, w.card(team, key).Assignees)
		require.Equal(t, bo, testpg.Value[string](w.app, "select coalesce(assignee_id::text, '') from task where id::text = $1", key))
		require.Equal(t, team.Doing, w.card(team, team.Cards[1]).ColumnID, "the import sends a missed write")
	})
}
