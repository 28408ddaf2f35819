package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestW30_OperatorIndex(t *testing.T) {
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
	survey, err := b.store.OperatorSurvey(t.Context())
	require.NoError(t, err)
	require.Equal(t, trigger.Survey{
		Failed: map[string]int{"failed": 2, "offered": 2}, Unconfirmed: []string{"offered-unconfirmed"}, Triggers: []string{"failing", "storm"},
	}, survey)
	counts, err := b.store.OperatorCount(t.Context(), 3)
	require.NoError(t, err)
	require.Equal(t, trigger.FailureCounts{Failed: 3, Unconfirmed: 2, Storms: 1}, counts)
}
