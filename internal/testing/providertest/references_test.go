package providertest

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// onGitHub runs a test with webhooks on GitHub's stand-in. The test has to call connect.
func onGitHub(t *testing.T, test func(*testing.T, *virtualWorld, *githubtest.GitHub)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newVirtualWorld(t, gitHubStandIn, byWebhooks)
		gh, ok := w.transport.(*githubtest.GitHub)
		require.True(t, ok)
		test(t, w, gh)
	})
}

// clearRepositories lets the connection take the webhooks of any repository.
func (w *virtualWorld) clearRepositories() {
	hook, err := w.Mem.Hooks().Get(w.t.Context(), tenantID, hookID)
	require.NoError(w.t, err)
	hook.Repositories = nil
	hook.Revision++
	require.NoError(w.t, w.Mem.Hooks().Save(w.t.Context(), hook))
	time.Sleep(soon)
}

// Both issues are new, and no webhook reports them.
func TestW15_AReferenceGivesAStrangersIssueNoCard(t *testing.T) {
	t.Parallel()
	for name, refer := range map[string]func(own, foreign *githubtest.Issue){
		"a pull request": func(own, _ *githubtest.Issue) {
			own.Repo.OpenPull("eve", githubtest.IssueSpec{Title: "A fix", Body: "Fixes #1, fixes eve/other#1"})
		},
		"a blocker": func(own, foreign *githubtest.Issue) {
			blocked := own.Repo.Open(writer, githubtest.IssueSpec{Title: "blocked"})
			blocked.BlockBy(writer, own)
			blocked.BlockBy(writer, foreign)
			blocked.Label(writer, "seen")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onGitHub(t, func(t *testing.T, w *virtualWorld, gh *githubtest.GitHub) {
				w.Spec.LinkPullRequests = true
				w.subscribe("waits", waiters[trigger.OutcomeLaunched])
				w.connect()
				w.clearRepositories()
				w.courier.with(lost, func() { w.open("own").label("agent") })
				foreign := gh.Repo("eve/other").Open("eve", githubtest.IssueSpec{Title: "foreign", Labels: []string{"agent"}})

				refer(gh.Repo("octo/hello").Issues()[0], foreign)
				time.Sleep(soon)

				require.NotNil(t, w.card("own"))
				w.onlyRow("labeled")
				require.Nil(t, w.card("foreign"))
			})
		})
	}
}

func TestACommentOnGiteaLinksThePullRequestThatItOvertakes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var repo *giteatest.Repo
		w := newVirtualWorld(t, func(t *testing.T, c *courier) standIn {
			t.Helper()
			repo = giteatest.InProcessWith(t, c).Repo(t)
			return standIn{
				spec:       trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, LinkPullRequests: true},
				token:      repo.Token(t, giteatest.Robot, giteatest.Scopes...),
				transport:  repo,
				addWebhook: func() { repo.Hook(t, webhookURL, Secret) },
			}
		}, byWebhooks)
		repo.Open(t, writer, "one")
		w.connect()

		var pull *giteatest.Issue
		w.courier.with(lost, func() { pull = repo.OpenPull(t, writer, "A fix", "Fixes #1") })
		pull.Comment(t, writer, "/fix")
		time.Sleep(soon)

		require.Equal(t, map[string]int{"one: commented": 1}, w.fired())
	})
}

func TestOpeningAnIssueOnGitHubReadsNoComments(t *testing.T) {
	t.Parallel()
	onGitHub(t, func(t *testing.T, w *virtualWorld, gh *githubtest.GitHub) {
		issue := w.openOld("one")
		w.subscribe("opens", trigger.SubscriptionSpec{
			On: trigger.EventFilter{BoardID: boardID, Command: "open"}, Do: &trigger.CardAction{Create: &trigger.NewCard{Title: "two", Issue: true}},
		})
		w.connect()
		var reads atomic.Int64
		gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
			if strings.Contains(fmt.Sprint(r.Body), "comments:true") {
				reads.Add(1)
			}
			return nil
		})

		issue.comment("/open")
		time.Sleep(soon)

		require.NotNil(t, w.card("two").External)
		require.Zero(t, reads.Load())
	})
}
