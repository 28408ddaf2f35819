package providertest

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// withIssue connects a new repository that has the issue "one".
func withIssue(t *testing.T, server *giteatest.Server) (giteaWorld, *giteatest.Issue) {
	t.Helper()
	repo := server.Repo(t)
	issue := repo.Open(t, writer, "one")
	spec := trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}}
	w := backlog{Subject: Subject{Spec: spec, Token: repo.Token(t, giteatest.Robot, giteatest.Scopes...)}}.connect(t)
	w.repo = repo
	return w, issue
}

func TestNothingIsWrittenToAnArchive(t *testing.T) {
	t.Parallel()
	sparesArchive(t, giteatest.StandIn(t, time.Now))
}

func sparesArchive(t *testing.T, server *giteatest.Server) {
	t.Helper()
	w, issue := withIssue(t, server)
	w.repo.Set(t, "archived", true)
	w.edit("one", tracker.Edit{Column: "done", AddLabels: []string{"stale"}})
	require.Contains(t, w.awaitRow("", trigger.StateFailed).Errors[0].Message, "is archived")
	require.Zero(t, issue.State(t))
	steps := w.connectAgain(w.repo.Name)
	require.Contains(t, steps, "is archived, so no change is written")
	require.NotContains(t, steps, "The token may change")
}

func TestAWriteSurvivesARename(t *testing.T) {
	t.Parallel()
	writesAfterRename(t, giteatest.StandIn(t, time.Now))
}

func writesAfterRename(t *testing.T, server *giteatest.Server) {
	t.Helper()
	w, issue := withIssue(t, server)
	w.repo.Rename(t)
	w.edit("one", tracker.Edit{AddLabels: []string{"stale"}})
	w.awaitRow("", trigger.StateFailed)
	w.connectAgain(w.repo.Name)
	require.Equal(t, trigger.OutcomeWritten, w.awaitRow("", trigger.StateDone).Outcome)
	require.Equal(t, []string{"stale"}, issue.State(t).Labels)

	w.beforeRequests(func(r *http.Request) error {
		if strings.HasSuffix(r.URL.Path, "/issues") {
			return &trigger.LaunchError{Message: "the import is late"}
		}
		return nil
	})
	w.start(time.Hour)
	w.repo.Rename(t)
	w.connectAgain(w.repo.Name)
	w.edit("one", tracker.Edit{RemoveLabels: []string{"stale"}})
	w.fired()
	require.Empty(t, issue.State(t).Labels, "the card still had the former name")
}

func TestANewIssueWithoutItsLabelsFails(t *testing.T) {
	t.Parallel()
	gh, repo := githubtest.New(t), giteatest.StandIn(t, time.Now).Repo(t)
	gh.Repo("octo/hello").Grant("reader", "read")
	repo.Label(t, "weekly")
	for _, s := range []Subject{
		{Spec: trigger.HookSpec{Provider: "github", Server: gh.URL, Repositories: []string{"octo/hello"}}, Token: gh.NewToken("reader")},
		{Spec: trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}}, Token: repo.Token(t, giteatest.Outsider, giteatest.Scopes...)},
	} {
		w := backlog{Subject: s}.connect(t)
		w.subscribe("weekly", trigger.SubscriptionSpec{On: trigger.EventFilter{Schedule: "0 9 29 2 *"}, Do: &trigger.CardAction{
			Create: &trigger.NewCard{BoardID: boardID, Issue: true, Title: "Meeting", Labels: []string{"weekly"}, Assignees: []string{"mona"}},
		}})
		w.call(http.MethodPost, "subscriptions/weekly/run", "{}")
		row := w.awaitRow("weekly", trigger.StateFailed)
		require.Contains(t, row.Errors[0].Message, `#1 was opened without the label "weekly", the assignee "mona"`)
		require.NotNil(t, w.card("Meeting"))
		w.call(http.MethodPost, "effects/"+url.PathEscape(row.ID)+"/replay", "{}")
		require.EqualValues(t, 1, w.awaitRow("weekly", trigger.StateDone).Posted.Issue.Opened.Number)
	}
}
