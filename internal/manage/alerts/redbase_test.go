package alerts

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW30_ARedBaseIsOneIncidentOfItsRepository(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		w.editBot(enginetest.Pulls)
		for _, name := range []string{"app", "docs"} {
			w.Subscribe(t, tenant, name, "bot", name, func(s *trigger.Subscription) { s.Args = map[string]string{"repository": "octo/" + name} })
		}
		report := func(repository string, r trigger.Report) {
			for _, row := range w.Rows(t, tenant) {
				if row.SubscriptionID == repository {
					r.Claim = row.ClaimID
					_, err := w.Runs.Report(t.Context(), tenant, row.ID, row.Generation, &r)
					require.NoError(t, err)
				}
			}
		}
		begin := func(repository string, cards int) {
			for cards > 0 {
				got := w.Fetch(t, "laptop", uuid.NewString())
				require.NotEmpty(t, got)
				cards -= len(got)
			}
			report(repository, trigger.Report{State: trigger.RunGoing})
		}
		red := func(commit string, wait time.Duration) trigger.Report {
			return trigger.Report{State: trigger.RunDeferred, RedBase: commit, Text: commit + " fails", Until: time.Now().Add(wait)}
		}
		w.CreateCard(t, tenant, "d1", "docs")
		w.Drain(t, tenant)
		begin("docs", 1)
		report("docs", red("dddd", time.Hour))
		w.expect(time.Minute, "^opened red_base 1: .*base branch of octo/docs: dddd fails")

		w.CreateCard(t, tenant, "a1", "app")
		w.CreateCard(t, tenant, "a2", "app")
		w.Drain(t, tenant)
		begin("app", 2)
		report("app", red("aaaa", time.Minute))
		w.expect(time.Minute, "^opened red_base 2: 2 launches waiting for the base branch of octo/app: aaaa fails")
		for _, end := range []trigger.Report{{State: trigger.RunDeferred, ShutDown: true}, red("bbbb", 2*time.Minute+10*time.Second)} {
			begin("app", 2)
			w.expect(time.Minute)
			report("app", end)
		}
		w.expect(20 * time.Second)
		begin("app", 2)
		report("app", trigger.Report{State: trigger.RunSucceeded})
		w.expect(time.Minute, "^cleared red_base .*octo/app")
	})
}
