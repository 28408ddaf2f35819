package match

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW15_TheDefaultForOutsiders(t *testing.T) {
	t.Parallel()
	on := func(kinds ...tracker.Kind) trigger.EventFilter { return trigger.EventFilter{Kinds: kinds} }
	for want, specs := range map[trigger.Outsiders][]trigger.SubscriptionSpec{
		trigger.OutsidersHold: {
			{If: trigger.Conditions{LabelsAll: []string{"agent"}}},
			{If: trigger.Conditions{LabelsAny: []string{"agent"}}},
			{If: trigger.Conditions{Assignees: []string{"mona"}}},
			{When: `"agent" in card.labels`},
			{When: `card.assignees.exists(a, a == "mona")`},
			{On: on(tracker.KindCreated, tracker.KindLabeled), When: `"agent" in event.added`},
			{On: on(tracker.KindLabeled, tracker.KindAssigned)},
		},
		trigger.OutsidersAllow: {
			{On: on(tracker.KindCreated)},
			{On: on(tracker.KindCreated), If: trigger.Conditions{LabelsNone: []string{"wip"}}},
			{If: trigger.Conditions{Columns: []string{"ready"}}},
			{When: `card.title.contains("labels")`},
		},
	} {
		for _, spec := range specs {
			m, err := New(&trigger.Subscription{SubscriptionSpec: spec})
			require.NoError(t, err)
			require.Equal(t, want, m.Outsiders(trigger.BotPull), "%+v", spec)
			require.Equal(t, trigger.OutsidersAllow, m.Outsiders(trigger.BotSlack))
		}
	}
	bad := &trigger.Subscription{ID: "ship", SubscriptionSpec: trigger.SubscriptionSpec{BotID: "b", On: on(tracker.KindCreated), Outsiders: "deny"}}
	require.ErrorContains(t, Validate(bad), "outsiders: must be hold, allow or ignore")
}
