package outbound

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Until the cursor has passed the earlier events, one of them may still get a launch that receives the same feedback.
func TestARoundAheadOfTheCursorMayPileUp(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	_, err := store.HeadLift(t.Context(), "acme")
	require.NoError(t, err)
	sub := &trigger.Subscription{TenantID: "acme", ID: "revise", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{Rounds: 3}}
	require.NoError(t, store.Subscriptions().Save(t.Context(), sub))
	attempt := &Attempt{Store: store}

	for seq, want := range map[int64]bool{1: false, 2: true} {
		launch := &trigger.Effect{TenantID: "acme", SubscriptionID: sub.ID, CardID: "work-1", EventSeq: seq, State: trigger.StatePending}
		piled, err := attempt.pilesUp(t.Context(), launch)
		require.NoError(t, err)
		require.Equal(t, want, piled, "event %d", seq)
	}
}
