package providertest

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW33_ALabelProtectsByItsNewName(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(giteaWorld){
		"the comparison has seen the label": func(giteaWorld) {},
		"only a card has the label": func(w giteaWorld) {
			state := w.state(trigger.HookComparisonID(hookID))
			state.Comparison.Labels = nil
			state.Revision++
			require.NoError(w.t, w.Mem.HookStates().Save(w.t.Context(), state))
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachBacklog(t, func(t *testing.T, b backlog) {
				b.open("early", "pinned", "stays")
				issue := b.open("late")
				w := b.connect(t)
				prepare(w)
				w.subscribe("close", trigger.SubscriptionSpec{
					On: trigger.EventFilter{BoardID: boardID, Schedule: "0 0 29 2 *"}, If: trigger.Conditions{LabelsNone: []string{"pinned"}},
					Do: &trigger.CardAction{Move: "done"}, Outsiders: trigger.OutsidersAllow,
				})
				w.protect("prepared", "pinned", "keep")
				w.protect("other", "stays", "never created")
				b.renameLabel("pinned", "keep")
				issue.label("keep")

				w.call(http.MethodPost, "subscriptions/close/run", `{"all": true}`)
				w.await(func() bool { return w.pausedWhy("close") != "" || w.card("late").ColumnID == "done" })
				require.Contains(t, w.pausedWhy("close"), `"pinned"`)
				w.awaitRow("close", trigger.StateHeld)
				require.NotEqual(t, "done", w.card("late").ColumnID)
				require.Contains(t, w.call(http.MethodGet, "status", ""), `"unprotected":true`)
				require.Empty(t, w.pausedWhy("prepared"))
				require.Empty(t, w.pausedWhy("other"))
			})
		})
	}
}
