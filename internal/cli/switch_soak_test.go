//go:build soak

package cli

import (
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	waiting "github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestLive is `make live`. No part of the soak runs it.
func TestLive(t *testing.T) {
	s := &scratch{
		t:       t,
		tracker: os.Getenv("TRIGGERD_TEST_LIVE_TRACKER"),
		page:    os.Getenv("TRIGGERD_TEST_LIVE_REPOSITORY"),
		token:   strings.TrimSpace(os.Getenv("TRIGGERD_TEST_LIVE_TOKEN")),
		network: realNetwork(t),
	}
	require.Contains(t, []string{"github", "gitea"}, s.tracker, "run make live, with TRACKER=github or TRACKER=gitea")
	playLive(s, manual.Read(t, switchPage))
}

func realNetwork(t *testing.T) http.RoundTripper {
	t.Helper()
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment}
	t.Cleanup(transport.CloseIdleConnections)
	return transport
}

// scratchOnGitea returns a repository on a real Gitea, with the guide's token.
func scratchOnGitea(t *testing.T) (*scratch, *giteatest.Repo) {
	t.Helper()
	http.DefaultClient.Transport = realNetwork(t) // giteatest uses that client, and the reader replaces the default transport
	t.Cleanup(func() { http.DefaultClient.Transport = nil })
	gitea := giteatest.StartGitea(t)
	repo := gitea.Repo(t)
	token := gitea.Token(t, giteatest.Owner, "write:issue", "read:repository", "read:organization")
	return &scratch{t: t, tracker: "gitea", page: repo.Page(), token: token, network: realNetwork(t)}, repo
}

func TestSoakGiteaLive(t *testing.T) {
	s, repo := scratchOnGitea(t)
	other := repo.OpenPull(t, giteatest.Writer, "Somebody else's work", "")
	other.Label(t, giteatest.Owner, "Stale")
	playLive(s, manual.Read(t, switchPage))
	require.Equal(t, itemState{labels: "stale"}, s.state(other.Number))
}

// The guide runs as printed. The week before closing is shortened, and the test starts the sweeps.
func TestSoakGiteaSwitchFromActions(t *testing.T) {
	s, repo := scratchOnGitea(t)
	open := func(title string) *giteatest.Issue {
		issue := repo.Open(t, giteatest.Outsider, title)
		s.own = append(s.own, issue.Number)
		return issue
	}
	quiet := open("Quiet")
	answered := open("Answered")
	warnedBefore := open("Warned before")
	answeredBefore := open("Answered before")
	longClosed := open("Long closed")
	justClosed := open("Just closed")
	pinned := open("Pinned")
	pull := repo.Propose(t, giteatest.Proposal{By: giteatest.Writer, Title: "Fix a typo", Paths: []string{"main.go"}})
	s.own = append(s.own, pull.Number)

	pinned.Label(t, giteatest.Owner, "pinned")
	for _, issue := range []*giteatest.Issue{longClosed, justClosed} {
		issue.Edit(t, giteatest.Owner, giteatest.Object{"state": "closed"})
	}
	for _, issue := range []*giteatest.Issue{warnedBefore, answeredBefore} {
		issue.Comment(t, giteatest.Robot, switchWarning)
		issue.Label(t, giteatest.Robot, "Stale")
	}
	for _, issue := range []*giteatest.Issue{quiet, answered, warnedBefore, answeredBefore, longClosed, pinned} {
		issue.Backdate(t, time.Now().AddDate(0, 0, -70))
	}
	answeredBefore.Comment(t, giteatest.Outsider, "Yes.")

	r := s.connect(manual.Read(t, switchPage))
	waiting.Until(t, "the import", func() bool { return !strings.Contains(r.follow("plan"), "incomplete") })
	require.Regexp(t, `Long closed .* locks`, r.follow("plan"))
	require.Contains(t, r.follow("cards ls"), "Warned before")
	require.Zero(t, r.writes.Load(), "the trial writes nothing")

	r.editRules("idle: 7d", "idle: 30s")
	require.NotContains(t, r.follow("apply"), "warning")
	graceEnds := time.After(trigger.SaveGrace)
	pull.Push(t, "help/guide.md")
	r.sweep("hello-stale-warn-issues")
	warned := itemState{labels: "stale", warnings: 1}
	s.await("warned", answered.Number, warned)
	answered.Comment(t, giteatest.Outsider, "Yes.")
	closed := itemState{closed: true, labels: "stale", warnings: 1}
	s.await("closed", quiet.Number, closed)
	<-graceEnds // its warning was already old at the apply
	s.await("closed", warnedBefore.Number, closed)
	s.await("cleared", answeredBefore.Number, itemState{warnings: 1})
	s.await("labeled", pull.Number, itemState{labels: "docs"})

	r.sweep("hello-stale-warn-issues") // the next night
	r.sweep("hello-lock-issues")
	s.await("locked", longClosed.Number, itemState{closed: true, locked: true})
	r.follow("triggers pause")
	s.await("reopened", quiet.Number, itemState{warnings: 1})
	s.await("reopened", warnedBefore.Number, itemState{warnings: 1})
	r.follow("connections delete")
	for issue, want := range map[*giteatest.Issue]itemState{
		answered:       {warnings: 1},
		answeredBefore: {warnings: 1},
		justClosed:     {closed: true},
		pinned:         {labels: "pinned"},
	} {
		require.Equal(t, want, s.state(issue.Number), issue.Name())
	}
}
