package writeback_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// refused writes what is owed. GitHub must refuse it for good, after a few requests.
func (w *world) refused(t *testing.T, why string) {
	t.Helper()
	before := w.gh.Count("")
	_, err := w.write(t, &w.claim(t)[0])
	le := (*trigger.LaunchError)(nil)
	require.ErrorAs(t, err, &le)
	require.True(t, le.Permanent)
	require.ErrorContains(t, err, why)
	require.Less(t, w.gh.Count("")-before, 10)
}

// GitHub's own workflow archives old items. Their cards leave the column of their status, and somebody drags
// one back.
func TestAnArchivedItemIsNotMoved(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p))
	w.learn(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	p.Move("mona", issue, "Ready")
	w.gh.Wait()
	w.store.pass(time.Hour)
	p.Archive("mona", issue)
	require.Equal(t, "todo", w.card(t, issue).ColumnID)
	w.store.pass(time.Hour)
	w.move(t, issue, "ready")
	w.refused(t, "archive")
}

// The times of a hostile server make each write look older than what the card knows.
func TestAWriteThatGitHubDoesNotKeepEnds(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p))
	w.learn(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	p.Move("mona", issue, "Todo")
	w.move(t, issue, "ready")
	w.gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if text, _ := r.Body["query"].(string); !strings.Contains(text, "updateProjectV2ItemFieldValue") {
			return nil
		}
		item := map[string]any{"updatedAt": time.Time{}.Add(time.Hour)}
		return &githubtest.Answer{Status: http.StatusOK, Body: map[string]any{"data": map[string]any{"set": map[string]any{"item": item}}}}
	})
	w.refused(t, "did not keep it")
}

// switchTo lets the hook follow another project.
func (w *world) switchTo(t *testing.T, q *githubtest.Project) {
	t.Helper()
	w.store.pass(time.Hour)
	w.hook.Project, w.hook.Revision = q.URL, w.hook.Revision+1
	require.NoError(t, w.store.Hooks().Save(t.Context(), w.hook))
	require.NoError(t, w.store.HookStates().Delete(t.Context(), tenant, trigger.HookFollowID(w.hook.ID), 1))
	w.learn(t)
}

// The hook follows another project, on which the issue has had a status for long.
func TestMovesAfterAnotherProject(t *testing.T) {
	t.Parallel()
	for to, column := range map[string]string{"Done": "done", "Todo": "todo"} {
		t.Run(to, func(t *testing.T) {
			var p *githubtest.Project
			w := newWorld(t, onProject(&p))
			w.learn(t)
			issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
			q := w.gh.Project("octo", "New plan", "Todo", "Ready", "Done")
			q.Move("mona", issue, "Todo")
			w.store.pass(time.Hour)
			p.Move("mona", issue, "Ready")
			require.Equal(t, "ready", w.card(t, issue).ColumnID)
			w.switchTo(t, q)
			w.move(t, issue, column)
			require.Len(t, w.writeAll(t), 1)
			require.Equal(t, to, q.Status(issue))
			require.Equal(t, "Ready", p.Status(issue))
			require.Equal(t, column, w.card(t, issue).ColumnID)
		})
	}
}

// The clock of an Enterprise Server differs from the database's. triggerd takes a spent label off, and the
// answer is lost.
func TestW7_ALostAnswerCancelsNothingThoughClocksDiffer(t *testing.T) {
	t.Parallel()
	for _, ahead := range []time.Duration{-10 * time.Second, -time.Second, 10 * time.Second} {
		t.Run(ahead.String(), func(t *testing.T) {
			w := newWorld(t)
			w.gh.Clock(func() time.Time { return w.store.Now().Add(ahead) })
			issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug", Labels: []string{"ship"}})
			w.label(t, issue, "ship", "docs")
			w.writeAll(t)
			rev := w.card(t, issue).Labelings[0].Rev
			w.store.pass(2 * time.Minute)
			w.here(t, issue, tracker.KindUnlabeled, func(card *tracker.Card) { // as a launch does that then waits for its bot
				card.UseLabel("ship", rev, "e1")
				card.RemoveLabels([]string{"ship"})
			})
			w.gh.LoseAnswer("issues/remove-label")
			_, err := w.write(t, &w.claim(t)[0])
			require.Error(t, err)
			card := w.card(t, issue)
			require.Equal(t, []string{"docs"}, issue.Labels())
			require.False(t, card.Labeling("ship", rev).TakenOff)
		})
	}
}

// noTurn carries out a row while others have the turns of the next minute.
func (w *world) noTurn(t *testing.T, row *trigger.Effect) {
	t.Helper()
	w.store.pass(-time.Minute)
	_, err := w.write(t, row)
	w.store.pass(time.Minute)
	le := (*trigger.LaunchError)(nil)
	require.ErrorAs(t, err, &le)
	require.True(t, le.Busy)
}

// Somebody moves the card of a new issue, and GitHub takes no changes for a while. Meanwhile GitHub's own workflow
// puts the issue on the project, as Todo.
func TestAWorkflowWhileAMoveWaitsForItsTurn(t *testing.T) {
	t.Parallel()
	for name, added := range map[string]bool{"before the first request": false, "after triggerd has put it on the project": true} {
		t.Run(name, func(t *testing.T) {
			var p *githubtest.Project
			w := newWorld(t, onProject(&p))
			w.learn(t)
			issue, other := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"}), w.repo.Open("mona", githubtest.IssueSpec{Title: "Another"})
			w.label(t, other, "docs")
			w.writeAll(t) // so that there was a turn
			w.move(t, issue, "ready")
			rows := w.claim(t)
			if added {
				_, err := w.write(t, &rows[0])
				require.ErrorContains(t, err, "added to the project")
				w.store.pass(5 * time.Second)
				rows = w.claim(t)
			}
			for range 2 * 20 { // more often than the card remembers writes
				w.noTurn(t, &rows[0])
				rows = w.claim(t)
			}
			require.Less(t, len(w.card(t, issue).Upstream.Sent), 3)
			w.store.pass(time.Hour)
			p.Move("github-project-automation[bot]", issue, "Todo")
			require.Equal(t, "ready", w.card(t, issue).ColumnID)
			_, err := w.write(t, &rows[0])
			require.NoError(t, err)
			w.writeAll(t)
			require.Equal(t, "Ready", p.Status(issue))
			require.Equal(t, "ready", w.card(t, issue).ColumnID)
		})
	}
}

// A repository is renamed, and perhaps the hook gets the new name, as its problem says.
func TestARepositoryIsRenamed(t *testing.T) {
	t.Parallel()
	for name, list := range map[string][2]string{
		"all of the owner are followed": {"octo/*", "octo/*"},
		"the hook gets its new name":    {"octo/hello", "octo/world"},
		"the hook follows it no longer": {"octo/hello", "octo/other"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, func(w *world) { w.hook.Repositories = list[:1] })
			issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
			w.gh.Wait()
			w.repo.Rename("mona", "world")
			w.hook.Repositories, w.hook.Revision = list[1:], w.hook.Revision+1
			require.NoError(t, w.store.Hooks().Save(t.Context(), w.hook))
			w.move(t, issue, "done")
			outcomes := w.writeAll(t)
			if list[1] == "octo/other" {
				require.Equal(t, []trigger.Outcome{trigger.OutcomeHookChanged}, outcomes)
				require.False(t, issue.Closed())
				return
			}
			require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, outcomes)
			require.True(t, issue.Closed())
			at := w.card(t, issue).External
			require.Equal(t, []string{"octo/world", w.gh.URL + "/octo/world/issues/1"}, []string{at.Repo, at.URL})
		})
	}
}

// The answer to a move is lost, and the card is moved back here. Then GitHub takes no changes for a while.
func TestALostAnswerIsMadeUpForAfterAWait(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p))
	w.learn(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	p.Move("mona", issue, "Todo")
	w.loseMove(t, issue)
	w.move(t, issue, "todo")
	w.gh.SlowDown(time.Minute)
	for _, row := range w.claim(t) {
		_, err := w.write(t, &row)
		require.Error(t, err)
	}
	w.store.pass(2 * time.Minute)
	w.writeAll(t)
	require.Equal(t, "Todo", p.Status(issue))
	require.Equal(t, "todo", w.card(t, issue).ColumnID)
}
