package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/service/failures"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestW30_OperatorIndex(t *testing.T) {
	index, ok := b.store.(failures.OperatorIndex)
	if !ok {
		t.Skip("the store does not tell the operator's failures from the members'")
	}
	b.seedFleet(t, map[string]trigger.Effect{
		"failed":              {State: trigger.StateFailed},
		"made-good":           {State: trigger.StateFailed, MadeGoodBy: "later"},
		"offered":             {State: trigger.StateFailed, Members: trigger.MemberShared},
		"offered-unconfirmed": {State: trigger.StateReconcile, Members: trigger.MemberShared},
		"own":                 {State: trigger.StateFailed, Members: trigger.MemberOwn},
		"own-unconfirmed":     {State: trigger.StateReconcile, Members: trigger.MemberOwn},
		"once-shared":         {State: trigger.StateFailed, Members: trigger.MemberOnceShared},
		"own-condition":       {State: trigger.StateFailed, MemberPoison: true},
		"held":                {State: trigger.StateHeld},
	})
	for _, s := range []trigger.Subscription{
		{TenantID: "failing", Failing: "no such key"},
		{TenantID: "storm", Paused: true, PausedBy: trigger.StormGuard},
		{TenantID: "paused", Paused: true, PausedBy: "mona"},
		{TenantID: "own-failing", Failing: "no such key", ByMember: true},
		{TenantID: "own-storm", Paused: true, PausedBy: trigger.StormGuard, ByMember: true},
	} {
		s.ID = "s"
		s.Revision = 1
		require.NoError(t, b.store.Subscriptions().Save(t.Context(), &s))
	}
	survey, err := index.OperatorSurvey(t.Context())
	require.NoError(t, err)
	require.Equal(t, trigger.Survey{
		Failed: map[string]int{"failed": 2, "offered": 2}, Unconfirmed: []string{"offered-unconfirmed"}, Triggers: []string{"failing", "storm"},
	}, survey)
	counts, err := index.OperatorCount(t.Context(), 3)
	require.NoError(t, err)
	require.Equal(t, failures.Counts{Failed: 3, Unconfirmed: 2, Storms: 1}, counts)
}
