package lint

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestALabelOnPullRequestsDoesNotConcernASweepOfIssues(t *testing.T) {
	t.Parallel()
	var sweep, labeler trigger.Subscription
	sweep.On = trigger.EventFilter{BoardID: "work", Schedule: "0 0 * * *", Cards: trigger.CardsIssues}
	sweep.If.LabelsAll = []string{"stale"}
	sweep.Idle = "7d"
	labeler.Do = &trigger.CardAction{AddLabels: []string{"stale"}}
	for cards, want := range map[trigger.Cards]string{trigger.CardsAll: "stale", trigger.CardsPullRequests: ""} {
		labeler.On.Cards = cards
		_, label := addsLabelOf(&labeler, &sweep)
		require.Equal(t, want, label, cards)
	}
}
