package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// A launch that waits says why, and who can change it.
func TestWaits(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		waits := func(row int) string {
			t.Helper()
			text, err := ops.Waits(t.Context(), r.Store, &r.Rows(t, enginetest.Tenant)[row])
			require.NoError(t, err)
			return text
		}
		r.ReportingBot(t, "bot", enginetest.Pulls)
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Minute)
		require.Contains(t, waits(0), "Last seen: never. Start one with `triggerd bots run --bot bot`")
		require.Len(t, r.Fetch(t, "laptop", "f1"), 1)
		row := &r.Rows(t, enginetest.Tenant)[0]
		_, err := r.Runs.Report(t.Context(), enginetest.Tenant, row.ID, 0, &trigger.Report{State: trigger.RunGoing, Claim: row.ClaimID})
		require.NoError(t, err)
		r.CreateCard(t, enginetest.Tenant, "c2", "bug")
		enginetest.Pass(time.Second)
		require.Contains(t, waits(1), "the bot's runner is busy")
		r.Change(t, enginetest.Tenant, "c1", enginetest.DropLabel("bug"))
		r.Change(t, enginetest.Tenant, "c1", enginetest.AddLabel("bug"))
		enginetest.Pass(time.Second)
		require.Contains(t, waits(2), "still working on this card. It starts when the launch 1/s1 ends")

		require.NoError(t, r.Store.Tenants().Save(t.Context(), &trigger.Tenant{ID: enginetest.Tenant, Revision: 1, LaunchesPerDay: 1}))
		enginetest.Pass(time.Minute) // until the worker knows of the limit
		r.Bot(t, enginetest.Tenant, "other")
		r.Subscribe(t, enginetest.Tenant, "s2", "other", "docs")
		r.CreateCard(t, enginetest.Tenant, "c3", "docs")
		r.CreateCard(t, enginetest.Tenant, "c4", "docs")
		enginetest.Pass(time.Minute)
		require.Contains(t, waits(3)+waits(4), "daily launch limit. launches_per_day allows 1")
	})
}

// A subscription that asks a person before each launch tells of it by an event.
func TestW13_AnEventAsksForAYes(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { s.Approve = true })
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Minute)
		require.Equal(t, []string{"effect.held"}, r.Kinds(t))
	})
}
