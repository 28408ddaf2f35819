package follow

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func TestCopilotIsOneAccount(t *testing.T) {
	t.Parallel()
	for name, webhooks := range map[string]bool{"by webhook": true, "by polling": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newMem())
			issue := w.Repo("octo/hello").Fill(1, blank)[0]
			r, last := w.connected("octo/hello")
			issue.Assign("mona", githubtest.Copilot)
			w.pass(time.Second)
			issue.Label(githubtest.Copilot, "done")
			if webhooks {
				w.deliver(w.Held()...)
			}
			require.Equal(t, []string{"card.assigned by mona +Copilot", "card.labeled by Copilot +done"}, w.looks(r, last))

			events, err := w.store.EventList(t.Context(), tenant, last+1, last+2)
			require.NoError(t, err)
			for _, login := range []string{"@copilot", "copilot-swe-agent", "Copilot-SWE-agent[bot]"} {
				sub := &trigger.Subscription{TenantID: tenant, SubscriptionSpec: trigger.SubscriptionSpec{
					On: trigger.EventFilter{Actors: []string{login}}, If: trigger.Conditions{LabelsAll: []string{"done"}, Assignees: []string{login}},
				}}
				fires, err := match.Stored(sub).Match(&events[0])
				require.NoError(t, err)
				require.True(t, fires, login)
			}
		})
	}
}
