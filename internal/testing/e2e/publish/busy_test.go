//go:build unix

package publish_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// TestABusyRepositoryGetsOnlyTheRoundsThatPeopleWant uses a public repository, where private members look like strangers.
func TestABusyRepositoryGetsOnlyTheRoundsThatPeopleWant(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	m := newTeam(t)
	m.hub.MakePublic()
	m.gh.Clock(func() time.Time { return time.Now().Add(-time.Hour) })
	m.issue.Comment("lisa", "Keep the old cookie.")
	m.issue.Comment("eve", strangersWords)
	m.gh.Clock(time.Now)
	m.serve(m.front)
	m.initWith(m.gh.NewToken("robot", "repo", "admin:repo_hook"))
	m.await("the import", func() bool { return strings.Contains(m.cli("cards", "ls", "--board", "hello"), "Fix the login") })
	m.card = url.PathEscape("octo/hello#1")
	m.awaitOnCard("/comments", "old cookie")
	m.card = ""
	m.begin()
	require.Contains(t, m.prompts()[0], "Keep the old cookie.")
	round := func(n int, texts ...string) string {
		t.Helper()
		prompt := m.awaitRuns(n)
		for _, text := range texts {
			require.Contains(t, prompt, text)
		}
		return prompt
	}

	pull := m.pull.Load()
	pull.Review("lisa", "commented", "", githubtest.Inline{Path: "login.txt", Line: 1, Text: "Rename it."})
	require.NotContains(t, round(2, "login.txt:1", "Rename it.", "unlisted bots: 2"), githubtest.AppFinding)

	// A poll in progress keeps the old options, so only the round after the next one depends on them.
	m.cli("connections", "edit", "github", "--review-bot", "Copilot", "--ignore-check", "size (web, min),codecov/*")
	pull.Review("eve", "commented", "", githubtest.Inline{ReplyTo: pull.AppThread(), Text: strangersWords})
	pull.Review("lisa", "commented", "See below.", githubtest.Inline{ReplyTo: pull.AppThread(), Text: "/fix this"})
	round(3, "app.txt:12-18", githubtest.AppFinding, "left out: 1")

	pull.Status("size (web, min)", "failure")
	pull.Alert(githubtest.Annotation{Path: "login.txt", Line: 2, Level: "failure", Message: "The password is logged."})
	round(4, "login.txt:2: failure: The password is logged.", "base branch main", "pushed by", githubtest.AppSummary)

	pull.Review("lisa", "approved", "")
	pull.Merge("mona")
	m.await("the issue to be closed", m.issue.Closed)
	m.awaitRuns(4)
	for _, text := range []string{strangersWords, githubtest.OptionalJob, githubtest.WaitingStatus, "size (web"} {
		require.NotContains(t, strings.Join(m.prompts(), ""), text)
	}
}
