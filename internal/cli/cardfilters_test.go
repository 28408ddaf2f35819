package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCardsLsTakesFiltersAsPeopleTypeThem(t *testing.T) {
	t.Parallel()
	i := serveFile(t, filepath.Join(t.TempDir(), "triggerd.db"))
	defer i.stop(t)
	i.out.await(t, "trg_")
	i.useToken(t, find(t, i.out.String(), `(trg_\S+)`))
	for _, call := range []string{
		"tenants create acme", "boards create team --column todo", "boards create other --column todo",
		"cards create Wanted --board team --assignee @ana", "cards create Elsewhere --board other --assignee bo",
	} {
		i.ok(t, strings.Fields(call)...)
	}
	for _, filter := range []string{"--assignee @ana", "--assignee Ana", "--assignee https://github.com/ana", "--board Team", "--board TEAM --column Todo"} {
		out := i.ok(t, strings.Fields("cards ls "+filter)...).out
		require.Contains(t, out, "Wanted", filter)
		require.NotContains(t, out, "Elsewhere", filter)
	}
}
