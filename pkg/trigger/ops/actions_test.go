package ops

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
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
		m := match.Stored(&trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{Do: &trigger.CardAction{Due: c.action}}})
		tried, err := tryDo(&editplan.Planner{}, editplan.Declared{}, m, &trigger.Effect{}, &tracker.Card{Due: c.card})
		require.NoError(t, err)
		require.Equal(t, c.unchanged, len(tried.changes) == 0, c)
	}
}
