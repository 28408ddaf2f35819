package alerts

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (w *world) limitRuns(n int) {
	stored, err := w.store.Tenants().Get(w.t.Context(), "", tenant)
	require.NoError(w.t, err)
	stored.MemberLimits.RunsPerMonth = trigger.LimitOf(n)
	stored.Revision++
	stored.UpdatedAt = w.store.Now()
	require.NoError(w.t, w.store.Tenants().Save(w.t.Context(), stored))
}

func TestW30_TheMonthlyLimitIsOneProblemOfTheMembers(t *testing.T) {
	unwatched(t, func(t *testing.T, w *world) {
		watcher := w.watch(interval)
		w.tellOwners()
		w.limitRuns(2)
		w.memberRule("first", ofMembers, nil, nil)
		w.expect(time.Minute)

		w.memberRule("second", ofMembers, nil, nil)
		watcher.Suspect(tenant) // as the server does for the meter
		w.expect(time.Minute, "^opened run_limit members")
		w.CreateCard(t, tenant, "skipped", "first", "second")
		w.expect(5 * time.Minute)

		w.limitRuns(10)
		w.expect(30*time.Second, "^cleared run_limit members")
	})
}
