package writeback_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCopilotIsAssignedByAnyOfItsNames(t *testing.T) {
	t.Parallel()
	names := []string{"copilot-swe-agent[bot]", "copilot-swe-agent", "Copilot"}
	for i, name := range names {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			issue := w.repo.Open("mona", githubtest.IssueSpec{})
			w.edit(t, issue, byAction, tracker.Edit{Assign: []string{name}})
			require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, w.writeAll(t))
			require.Equal(t, []string{githubtest.Copilot}, issue.Assignees())
			w.gh.Wait()
			require.Equal(t, []string{"Copilot"}, w.card(t, issue).Assignees)

			w.edit(t, issue, byAction, tracker.Edit{Unassign: []string{names[(i+1)%len(names)]}})
			require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, w.writeAll(t))
			require.Empty(t, issue.Assignees())
			w.gh.Wait()
			require.Empty(t, w.card(t, issue).Assignees)
		})
	}
}
