package postgresapp

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// An action's label is on its way to the application, which meanwhile gives the card 100 other labels.
func TestE11_AMoveFiresBesideAFullListOfLabels(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, h *appHandler) {
		team := w.imported(1)
		key := team.Cards[0]
		w.write("bot:setup", "insert into label (board_id, name) select $1, 'odd ' || n from generate_series(1, 100) n", team.Board)
		w.addTrigger(team, "claim", team.Doing, fmt.Sprintf(`"do": {"add_labels": [%q]}`, team.Labels[0]))
		w.addTrigger(team, "note", team.Review, noting)
		h.always(errorPage)
		w.moveAs("ann", key, team.Doing)
		time.Sleep(settles)
		require.Len(t, w.card(team, key).Labels, 1)

		w.write("bo", "insert into task_label select $1, id from label where name like 'odd %'", key)
		w.moveAs("cy", key, team.Review)
		time.Sleep(time.Minute)
		require.Equal(t, team.Review, w.card(team, key).ColumnID)
		require.Len(t, w.launchesOf(team, "note"), 1)
	})
}
