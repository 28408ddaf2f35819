package writeback_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// GitHub does not list an item among an issue's projects if the project has another owner.
func TestAnotherOwnersIssueIsMoved(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p), func(w *world) { w.hook.Repositories = []string{"other/hello"} })
	w.gh.Hook("other", "http://127.0.0.1:1/", "secret")
	w.learn(t)
	w.follow = nil // the card is created without a look-up
	issue := w.gh.Repo("other/hello").Open("mona", githubtest.IssueSpec{})
	w.gh.Wait()
	w.gh.Hold()
	p.Move("mona", issue, "Todo")
	w.store.pass(time.Hour)
	w.move(t, issue, "done")
	require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, w.writeAll(t))
	require.Equal(t, "Done", p.Status(issue))
}

func TestAnIssueIsAddedTwiceAtOnce(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p))
	issue := w.repo.Open("mona", githubtest.IssueSpec{})
	w.gh.Wait()
	w.learn(t)
	w.gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if query, _ := r.Body["query"].(string); !strings.Contains(query, "addProjectV2ItemById") || p.Has(issue) {
			return nil
		}
		p.Add("mona", issue)
		return &githubtest.Answer{Status: 200, Body: map[string]any{"errors": []any{map[string]any{"type": "UNPROCESSABLE", "message": "Content already exists in this project"}}}}
	})
	w.move(t, issue, "ready")
	require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, w.writeAll(t))
	require.Equal(t, "Ready", p.Status(issue))
}

func TestTheWorkflowForNewItemsIsMissingInTheHistory(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p))
	issue := w.repo.Open("mona", githubtest.IssueSpec{})
	w.gh.Wait()
	w.learn(t)
	w.gh.Hold()
	w.gh.OmitFromHistory(githubtest.StatusChanged)
	w.move(t, issue, "ready")
	_, err := w.write(t, &w.claim(t)[0])
	require.ErrorContains(t, err, "has just been added to the project")
	p.Move("github-project-automation[bot]", issue, "Todo")
	w.writeAll(t)
	require.Equal(t, "Ready", p.Status(issue))
}

func TestAReplayGetsAnotherCheckRun(t *testing.T) {
	w := newWorld(t, func(w *world) {
		app := w.gh.App("triggerd-octo", "", "")
		app.Install("octo")
		w.hook.AppID = app.ID
		w.hook.Token = trigger.Sealed(app.Key)
		w.hook.PullRequests = true
		w.hook.Repositories = []string{"octo/*"}
		w.hook.Writes = trigger.HookWrites{Comments: trigger.Off, Checks: trigger.On}
	})
	pull := w.repo.OpenPull("mona", githubtest.IssueSpec{})
	states := func() (all []string) {
		for _, check := range pull.Checks() {
			all = append(all, check.Status+" "+check.Conclusion)
		}
		return all
	}
	l := w.launch(t, pull)
	l.is(t, trigger.StateFailed, ran(trigger.RunFailed, "No luck"))
	require.Equal(t, []string{"completed failure"}, states())

	w.store.pass(time.Minute)
	l.State = trigger.StateRunning
	ran(trigger.RunGoing, "")(l.Effect)
	w.gh.LoseAnswer("checks/create")
	_, _, err := l.post(t)
	require.Error(t, err)
	l.is(t, trigger.StateRunning, func(*trigger.Effect) {})
	require.Equal(t, []string{"completed failure", "in_progress "}, states())
	l.is(t, trigger.StateDone, func(e *trigger.Effect) { e.Outcome = trigger.OutcomeSucceeded })
	require.Equal(t, []string{"completed failure", "completed success"}, states())
}

func TestARepositoryThatIsListedByItsOldNameIsWrittenTo(t *testing.T) {
	w := newWorld(t, func(w *world) { w.hook.Repositories = []string{"octo/hello"} })
	require.NoError(t, w.store.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: tenant, ID: trigger.HookFollowID(w.hook.ID), Revision: 1, At: time.Now(),
		Follow: &trigger.HookFollow{Named: []trigger.HookRepository{{Name: "octo/hello", ID: w.repo.ID}}},
	}))
	w.repo.Rename("mona", "world")
	issue := w.repo.Open("mona", githubtest.IssueSpec{})
	w.label(t, issue, "docs")
	require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, w.writeAll(t))
	require.Equal(t, []string{"docs"}, issue.Labels())

	unlisted := w.gh.Repo("octo/other")
	unlisted.Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })
	other := unlisted.Open("mona", githubtest.IssueSpec{})
	w.label(t, other, "docs")
	require.Equal(t, []trigger.Outcome{trigger.OutcomeHookChanged}, w.writeAll(t))
}

func TestALateWebhookDoesNotRestoreAConsumedLabel(t *testing.T) {
	w := newWorld(t)
	issue, finish := w.repo.OpenFromForm("mona", githubtest.IssueSpec{Labels: []string{"agent"}})
	w.label(t, issue)
	w.writeAll(t)
	require.Empty(t, issue.Labels())
	w.store.pass(5 * time.Second)
	finish()
	require.Empty(t, w.card(t, issue).Labels)

	w.store.pass(5 * time.Second)
	issue.Label("mona", "agent")
	require.Equal(t, []string{"agent"}, w.card(t, issue).Labels, "a person may set it again")
}
