//go:build soak

package e2e_test

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/story"
)

const housekeepingWorkflow = `
on: {schedule: [{cron: "* * * * *"}]}
jobs:
  tidy:
    steps:
      - uses: actions/stale@v9
        with:
          days-before-pr-stale: 20
          stale-issue-message: Is ${this} still relevant?
          close-pr-message: Closed for now.
          exempt-issue-labels: pinned
          exempt-all-milestones: true
          exempt-draft-pr: true
      - uses: dessant/lock-threads@v5
        with: {exclude-any-issue-labels: discuss, add-pr-labels: archived}
`

// fate is what has become of an issue or a pull request.
type fate struct {
	closed, locked bool
	labels         string
	comments       int
}

func fateOf(t *testing.T, issue *giteatest.Issue) fate {
	t.Helper()
	var read struct {
		Locked bool `json:"is_locked"`
	}
	issue.Do(t, giteatest.Owner, http.MethodGet, "", nil, &read)
	state := issue.State(t)
	slices.Sort(state.Labels)
	return fate{state.Closed, read.Locked, strings.Join(state.Labels, " "), len(issue.Comments(t))}
}

// TestSoakGiteaConvertedWorkflow plays a converted workflow on a backdated backlog. Only the waits after the warning
// are shortened.
func TestSoakGiteaConvertedWorkflow(t *testing.T) {
	t.Parallel()
	gitea := giteatest.StartGitea(t)
	repo := gitea.Repo(t)
	type item struct {
		*giteatest.Issue
		days int
		want fate
	}
	issue := func() *giteatest.Issue { return repo.Open(t, giteatest.Outsider, "An issue") }
	pull := func(title string) *giteatest.Issue { return repo.OpenPull(t, giteatest.Writer, title, "") }
	items := map[string]item{
		"quiet pull":    {pull("Quiet"), 21, fate{closed: true, locked: true, labels: "Stale archived status/Dropped", comments: 1}},
		"young pull":    {pull("Young"), 19, fate{}},
		"draft":         {pull("WIP: Draft"), 90, fate{}},
		"quiet":         {issue(), 61, fate{closed: true, locked: true, labels: "Stale status/Dropped", comments: 1}},
		"young":         {issue(), 59, fate{}},
		"pinned":        {issue(), 90, fate{labels: "pinned"}},
		"planned":       {issue(), 90, fate{}},
		"answered":      {issue(), 90, fate{comments: 2}},
		"discussed":     {issue(), 90, fate{closed: true, labels: "Stale discuss status/Dropped", comments: 1}},
		"warned before": {issue(), 90, fate{closed: true, locked: true, labels: "Stale status/Dropped"}},
		"locked before": {issue(), 90, fate{locked: true}},
		"closed before": {issue(), 400, fate{closed: true}},
		"closed after":  {issue(), 1, fate{closed: true, locked: true}},
	}
	items["pinned"].Label(t, giteatest.Owner, "pinned")
	items["planned"].SetMilestone(t, giteatest.Owner, "v2")
	items["discussed"].Label(t, giteatest.Owner, "discuss")
	items["warned before"].Label(t, giteatest.Owner, "Stale")
	items["locked before"].Do(t, giteatest.Owner, http.MethodPut, "/lock", giteatest.Object{"lock_reason": "Spam"}, nil)
	items["closed before"].Edit(t, giteatest.Owner, giteatest.Object{"state": "closed"})

	g := startOnGitea(t, gitea, false, gitea.Token(t, giteatest.Owner, giteatest.Scopes...))
	s := g.story
	servertest.SkipSaveGrace(t, g.store, story.Tenant)
	bystander := g.repo.Open(t, giteatest.Outsider, "In another repository of the board")
	bystander.Label(t, giteatest.Owner, "Stale")
	for _, it := range items {
		it.Backdate(t, time.Now().AddDate(0, 0, -it.days))
	}
	s.Run(t, "connect", "gitea", repo.Page(), "--board", story.Board)
	s.Run(t, "connections", "edit", "gitea", "--pull-requests", "--close-pull-requests", "--no-attribution")
	g.pollEvery(t, "2s")

	file := filepath.Join(t.TempDir(), "tidy.yml")
	require.NoError(t, os.WriteFile(file, []byte(housekeepingWorkflow), 0o600))
	rules, report, code := chaos.Run(t, nil, "convert", file, "--board", story.Board, "--repository", repo.Name)
	require.Zero(t, code, report)
	require.NoError(t, os.WriteFile(file, []byte(strings.NewReplacer("idle: 7d", "idle: 20s", "idle: 365d", "idle: 70s").Replace(rules)), 0o600))
	require.NotContains(t, s.Run(t, "apply", file), "warning")
	items["closed after"].Edit(t, giteatest.Owner, giteatest.Object{"state": "closed"})

	answered := items["answered"].Issue
	s.Await(t, "the warning", func() bool { return fateOf(t, answered) == fate{labels: "Stale", comments: 1} })
	answered.Comment(t, giteatest.Outsider, "Yes.")
	require.Regexp(t, `^(<!--.*-->\s*)?Is \$\{this\} still relevant\?`, answered.Comments(t)[0])
	quiet := items["quiet"].Issue
	s.Await(t, "the close", func() bool { return fateOf(t, quiet).closed })
	closedAt := time.Now()
	s.Await(t, "the lock", func() bool { return fateOf(t, quiet).locked })
	require.Greater(t, time.Since(closedAt), time.Minute, "the lock waits after the close")
	for name, it := range items {
		s.Await(t, "the fate of the item "+name, func() bool { return fateOf(t, it.Issue) == it.want })
	}
	require.Equal(t, fate{labels: "Stale"}, fateOf(t, bystander))
}
