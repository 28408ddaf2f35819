package writeback_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

func withNotPlanned(w *world) { w.hook.Columns.NotPlanned = "dropped" }

func TestAProjectsWorkflowDoesNotFinishAnAbandonedCard(t *testing.T) {
	var project *githubtest.Project
	w := newWorld(t, onProject(&project), withNotPlanned)
	w.learn(t)
	project.DoneWhenClosed("Done")
	issue := w.repo.Open("mona", githubtest.IssueSpec{})
	project.Move("mona", issue, "Ready")
	w.move(t, issue, "dropped")
	w.writeAll(t)
	require.Equal(t, "not_planned", issue.StateReason())
	require.Equal(t, "Done", project.Status(issue))
	require.Equal(t, "dropped", w.card(t, issue).ColumnID)

	w.store.pass(10 * time.Second)
	issue.Reopen("mona")
	require.Equal(t, "todo", w.card(t, issue).ColumnID)
}

func TestAPersonsUnseenReasonCounts(t *testing.T) {
	w := newWorld(t, withNotPlanned)
	issue := w.repo.Open("mona", githubtest.IssueSpec{})
	w.move(t, issue, "dropped")
	w.gh.Hold()
	issue.Close("mona")
	w.store.pass(10 * time.Second)
	w.writeAll(t)
	w.gh.Release()
	require.Equal(t, "completed", issue.StateReason())
	require.Equal(t, "done", w.card(t, issue).ColumnID)
}
