package ops

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAPreviewKnowsWhetherADueDateChanges(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		card, action string
		unchanged    bool
	}{
		{"", "none", true},
		{"", "2027-03-31", false},
		{"2027-03-31", "", true},
		{"2027-03-31", "2027-03-31", true},
		{"2027-03-31", "none", false},
	} {
		require.Equal(t, c.unchanged, changesNothing(&trigger.CardAction{Due: c.action}, &tracker.Card{Due: c.card}), c)
	}
}
