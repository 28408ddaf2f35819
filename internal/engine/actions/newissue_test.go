package actions

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestA3_ANewIssuesCardStaysWhereAPersonMovedIt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		move tracker.Move
		want string
	}{
		"a person moved it":   {tracker.Move{Rev: 2, ByPerson: true}, "later"},
		"a trigger moved it":  {tracker.Move{Rev: 2}, "ready"},
		"a person created it": {tracker.Move{Rev: 1, ByPerson: true}, "ready"},
	} {
		row := &trigger.Effect{ID: "row"}
		row.Posted.Issue = &trigger.NewIssue{Column: "ready"}
		planned := &tracker.Card{BoardID: "b1", Links: []tracker.Link{{Value: "https://ci.example/7"}}}
		w, err := planIssueCard(row, planned, &tracker.Card{BoardID: "b1", ColumnID: "later", Moves: []tracker.Move{c.move}})
		require.NoError(t, err, name)
		require.Equal(t, c.want, w.card.ColumnID, name)
		require.Equal(t, planned.Links, w.card.Links, name)
	}
}
