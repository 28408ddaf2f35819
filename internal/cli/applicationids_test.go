package cli

import (
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestCommandsTakeAnApplicationsIDs(t *testing.T) {
	t.Parallel()
	const tenant = "Org_1"
	o := newOps(t)
	o.ok(t, "tenants", "create", tenant)
	cards := board.New(o.store, zerolog.Nop())
	_, err := engine.ApplyBoardChange(t.Context(), o.store, cards, tenant, tracker.BoardChange{
		Board: "Road_Map", Version: 1, Columns: []tracker.Column{{ID: "To_do", Name: "Soon"}, {ID: "to_do", Name: "Later"}}, OneAssignee: true, TimeZone: "Mars/Base",
	})
	require.NoError(t, err)
	send := func(change tracker.CardChange) {
		change.Key = "k"
		_, err := engine.ApplyCardChange(t.Context(), o.store, cards, tenant, change)
		require.NoError(t, err)
	}
	do := func(args ...string) string { return o.ok(t, append(args, "--tenant", tenant)...) }
	send(tracker.CardChange{Version: 1, Create: &tracker.CardContent{Board: "Road_Map", Column: "To_do", Title: "Door"}})
	do("triggers", "create", "greet", "--board", "Road_Map", "--to", "To_do", "--do", "move=to_do")
	do("cards", "move", "Road_Map-1", "to_do")
	assert.Regexp(t, `Door +Later`, do("cards", "ls", "--board", "Road_Map"))
	shown := o.run(t, "boards", "show", "Road_Map", "--tenant", tenant)
	assert.Regexp(t, `one assignee:? +(yes|true)`, shown.out)
	assert.Contains(t, shown.out+shown.err, "is no time zone")

	send(tracker.CardChange{Version: 2, Refusal: true, Move: "To_do"})
	assert.Contains(t, do("cards", "events", "key:k"), "refused the move")
}
