package enginetest

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A running replica matches its own events without reading the head, and may send rows and cursor in one command.
func (b *Bundle) TestT14_LoneEventsStopAtTheLimit(t *testing.T) {
	const limit = 3
	tenant := &trigger.Tenant{ID: Tenant, Revision: 1, MemberLimits: trigger.MemberLimits{RunsPerMonth: trigger.LimitOf(limit)}}
	require.NoError(t, b.Real.Tenants().Save(t.Context(), tenant))
	r := NewReplica(b.Real, "r1", AcceptsAll)
	r.Subscribe(t, Tenant, "theirs", "", "go", func(s *trigger.Subscription) {
		s.ByMember = true
		s.Do = &trigger.CardAction{AddLabels: []string{"go"}}
	})
	r.StartCore(t)
	for i := range 2 * limit {
		r.CreateCard(t, Tenant, strconv.Itoa(i), "go")
		wait.Until(t, "the event is matched", func() bool {
			head, err := b.Real.HeadGet(t.Context(), Tenant)
			return err == nil && !head.Dirty
		})
	}

	usage, err := member.ReadUsage(t.Context(), b.Real, Tenant)
	require.NoError(t, err)
	counted := 0
	for _, month := range usage.Months {
		require.LessOrEqual(t, month.Runs, limit)
		counted += month.Runs
	}
	require.GreaterOrEqual(t, counted, limit) // more only if a month has ended meanwhile
	require.Len(t, r.Rows(t, Tenant), counted)
}
