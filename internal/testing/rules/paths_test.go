package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func newPullWorld(t *testing.T, from source) *world {
	t.Helper()
	return newSite(t, boardmem.New(), from).newWorld(t, "home", from, withPulls)
}

// awaitFailures waits until a number of rows have failed, and returns them.
func (w *world) awaitFailures(count int) (rows []trigger.Effect) {
	w.t.Helper()
	query := trigger.EffectQuery{TenantID: w.tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}, Limit: count}
	wait.Until(w.t, "the failed rows", func() bool {
		var err error
		rows, err = w.store.EffectList(w.t.Context(), query)
		require.NoError(w.t, err)
		return len(rows) == count
	})
	return rows
}

func TestTheManualsPathRuleRunsForAllOpenPullRequests(t *testing.T) {
	t.Parallel()
	w := newPullWorld(t, polling)
	defer w.disconnect()
	docs := w.propose(eve, "Guide", "docs/guide.txt")
	code := w.propose(eve, "Feature", "main.go")
	issue := w.open("Crash")
	w.save(manual.Example(t, pullGuide, "name: label-docs"))
	w.settle()
	docs.is("todo")

	w.runAll("label-docs")
	docs.becomes("todo +docs")
	code.is("todo")
	issue.is("todo")
}

// Only the row of an event that could not be matched keeps the paths, because a replay may need them.
func TestRowsCarryNoPaths(t *testing.T) {
	t.Parallel()
	w := newPullWorld(t, webhooks)
	defer w.disconnect()
	w.save(manual.Example(t, pullGuide, "name: label-docs"))
	labelFollowsPaths(w)
	w.runAll("label-docs")
	rows := w.rows()
	for i := range rows {
		require.Nil(t, rows[i].Event.Files, rows[i].ID)
	}
}

func TestTooManyPathsNeverFlagOrPauseATrigger(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	w := newPullWorld(t, webhooks)
	defer w.disconnect()
	w.save(manual.Example(t, pullGuide, "name: label-docs"))
	c := w.propose(eve, "Feature", "main.go").awaitPush()
	c.issue.ForcePush(eve, manyPaths(tracker.PullFilesMax+1)...)
	require.Contains(t, w.awaitFailures(1)[0].Errors[0].Message, "changes more than 3000 files")
	for failures := 2; failures <= engine.FailingPauses; failures++ {
		c.issue.Push(eve)
		w.awaitFailures(failures)
	}
	c.is("todo")

	c.issue.ForcePush(eve, "docs/guide.txt")
	wait.Until(t, "the label", func() bool {
		sub, err := w.store.Subscriptions().Get(t.Context(), w.tenant, "label-docs")
		require.NoError(t, err)
		require.Empty(t, sub.Failing)
		require.False(t, sub.Paused)
		return len(c.issue.Labels()) > 0
	})
	c.is("todo +docs")
}
