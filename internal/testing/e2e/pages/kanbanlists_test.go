package pages_test

import (
	"slices"
	"testing"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

func TestTheKanbanPageMarksAListAsFinished(t *testing.T) {
	t.Parallel()
	k := startKanban(t)
	board, _ := k.seededBoard(t)
	p := browser.Open(t, k.appURL)
	saveWithTerminal := func(want ...string) {
		t.Helper()
		p.Click("dialog label", "Its cards are finished")
		p.Click("dialog .buttons button:not([type=button])", "")
		p.Gone("dialog", "")
		wait.Until(t, "the terminal columns", func() bool {
			var declared api.Board
			_, err := k.api(t).Get(t.Context(), "/v1/tenants/"+k.team+"/boards/"+board, nil, &declared)
			var terminal []string
			for _, column := range declared.Columns {
				if column.Terminal {
					terminal = append(terminal, column.Name)
				}
			}
			return err == nil && slices.Equal(terminal, want)
		})
	}

	p.Click("button", "Add a list")
	p.Fill("Name", "Shipped")
	saveWithTerminal("Done", "Shipped")

	p.Click("button", "Edit the list Done")
	saveWithTerminal("Shipped")
}
