package trigger

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestATriggerRequiresTheFeaturesThatCodeReads(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		spec SubscriptionSpec
		want []string
	}{
		{SubscriptionSpec{When: `card.title == "card.locked"`, Args: map[string]string{"a": "${card.title}"}}, nil},
		{SubscriptionSpec{For: "1d"}, []string{"waits"}},
		{SubscriptionSpec{On: EventFilter{Kinds: []tracker.Kind{ProblemKinds()[0]}}}, []string{"problems"}},
		{SubscriptionSpec{When: "event.problem.by_member"}, []string{"problems"}},
		{SubscriptionSpec{Args: map[string]string{"a": "${card.column_name}"}}, []string{"column_name"}},
		{SubscriptionSpec{Do: &CardAction{Comment: "${card.column_name}"}}, []string{"column_name"}},
		{SubscriptionSpec{Do: &CardAction{Lock: new(true)}}, []string{"locks"}},
		{SubscriptionSpec{When: "card.locked"}, []string{"locks"}},
	} {
		require.Equal(t, c.want, (&Subscription{SubscriptionSpec: c.spec}).features(), "%+v", c.spec)
	}
}

func TestStoredFeaturesStayKnown(t *testing.T) {
	t.Parallel()
	const knownTo0120, stillWritten = 57, 4
	require.Len(t, storedFeatures, knownTo0120-stillWritten)
	require.NoError(t, CheckFeatures("it", []string{"when", "keyed_cards", "github", "waits"}))
	require.ErrorAs(t, CheckFeatures("it", []string{"when", "telepathy"}), new(*UnknownFeatureError))
	edited := Subscription{Requires: []string{"when", "telepathy"}}
	require.Equal(t, []string{"telepathy"}, edited.features(), "a save keeps only the features of a later release")
}
