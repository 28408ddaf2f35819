package match_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/text/marker"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func TestCardBodyOmitsTheMarkerOfAnOpenedIssue(t *testing.T) {
	t.Parallel()
	hidden := marker.Of("6f1c1f0e-3b7a-4c55-9d0e-2a4b6c8d0e1f")
	for _, c := range []struct{ body, want string }{
		{hidden, ""},
		{"Agenda\n\n" + hidden, "Agenda"},
		{"Agenda\r\n\r\n" + hidden + "\r\nMinutes", "Agenda\nMinutes"},
		{"<!-- triggerd reads this form -->\n", "<!-- triggerd reads this form -->\n"},
	} {
		card, e := editedCard(c.body)
		got, err := evaluated(t, "card.body", e, card)
		require.NoError(t, err)
		require.Equal(t, c.want, got)
		require.True(t, match.Stored(onEdit("card.body == "+strconv.Quote(c.want))).Verdict(e).Fires, c.body)
	}
}
