//go:build soak

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// defaultRules set neither outsiders nor, except for the last one, on.cards.
const defaultRules = `
bots:
  - {name: echo, kind: echo}
triggers:
  - {name: code, on: {board: work, to: todo}, bot: echo}
  - {name: deploy, on: {board: work, to: done}, bot: echo}
  - {name: crashes, on: {board: work, kinds: [card.created]}, when: 'card.title.contains("crash")', do: {add_labels: [bug]}}
  - {name: replied, on: {board: work, kinds: [card.commented]}, if: {labels_all: [needs-info]}, do: {remove_labels: [needs-info]}}
  - {name: stale, on: {board: work}, if: {labels_all: [stale]}, for: 1s, do: {move: dropped}}
  - {name: unblocked, on: {board: work}, if: {labels_all: [go]}, wait_for_blockers: true, bot: echo}
  - {name: release, on: {board: work, cards: pull_requests, to: done}, bot: echo}
`

// TestSoakGiteaDefaults has the real binary follow a real Gitea with rules that rely on the defaults.
func TestSoakGiteaDefaults(t *testing.T) {
	t.Parallel()
	gitea := giteatest.StartGitea(t)
	for name, public := range map[string]bool{"by webhooks": true, "by polling": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := startOnGitea(t, gitea, public, gitea.Token(t, giteatest.Owner, giteatest.Scopes...))
			file := filepath.Join(t.TempDir(), "triggers.yaml")
			require.NoError(t, os.WriteFile(file, []byte(defaultRules), 0o600))
			g.story.Run(t, "connect", "gitea", g.repo.Page(), "--board", story.Board, "--pull-requests")
			g.story.Run(t, "apply", "-f", file)
			if !public {
				g.pollEvery(t, "2s")
			}
			g.playStranger(t)
			g.playAbandoned(t)
		})
	}
}

func (g *giteaStory) playStranger(t *testing.T) {
	t.Helper()
	issue := g.repo.Open(t, giteatest.Outsider, "A crash")
	hasLabel := func(label string) bool { return slices.Contains(issue.State(t).Labels, label) }
	g.story.Await(t, "the label bug", func() bool { return hasLabel("bug") })
	issue.Label(t, giteatest.Writer, "needs-info")
	g.story.Await(t, "the label needs-info", func() bool {
		return slices.Contains(g.story.Read(t, &story.Card{Name: issue.Name()}).Labels, "needs-info")
	})
	issue.Comment(t, giteatest.Outsider, "Here is the log.")
	g.story.Await(t, "the reply to count", func() bool { return !hasLabel("needs-info") })
	issue.Edit(t, giteatest.Outsider, giteatest.Object{"state": "closed"})
	g.awaitLaunches(t, issue, story.Done, "code outsider", "deploy outsider")
}

func (g *giteaStory) playAbandoned(t *testing.T) {
	t.Helper()
	stale := g.repo.Open(t, giteatest.Writer, "Stale")
	blocked := g.repo.Open(t, giteatest.Writer, "Blocked")
	unmerged := g.repo.OpenPull(t, giteatest.Writer, "An unmerged crash fix", "")
	merged := g.repo.OpenPull(t, giteatest.Writer, "A merged crash fix", "")
	blocked.BlockBy(t, giteatest.Writer, stale)
	blocked.Label(t, giteatest.Writer, "go")
	g.awaitLaunches(t, blocked, story.Todo, "code", "unblocked blocked")
	g.awaitLaunches(t, merged, story.Todo)

	stale.Label(t, giteatest.Writer, "stale")
	unmerged.Edit(t, giteatest.Writer, giteatest.Object{"state": "closed"})
	merged.Merge(t, giteatest.Owner)
	g.story.Await(t, "the stale issue to be closed", func() bool { return stale.State(t).Closed })
	require.Contains(t, stale.State(t).Labels, "status/Dropped")
	g.awaitLaunches(t, merged, story.Done, "release")
	g.awaitLaunches(t, blocked, story.Todo, "code", "unblocked not_planned")
	g.awaitLaunches(t, unmerged, "Dropped")
	g.awaitLaunches(t, stale, "Dropped", "code")
	require.NotContains(t, merged.State(t).Labels, "bug")
}

// awaitLaunches waits until an issue's card is in a column, and has exactly these launches: each is a trigger's name,
// and the reason if the launch is held or waits.
func (g *giteaStory) awaitLaunches(t *testing.T, issue *giteatest.Issue, column string, want ...string) {
	t.Helper()
	c := &story.Card{Name: issue.Name()}
	g.story.AwaitColumn(t, c, column)
	g.story.Await(t, "the launches of "+c.Name, func() bool {
		var have []string
		for _, e := range g.story.Launches(t, c) {
			name := e.Subscription
			if e.State == trigger.StateHeld || e.State == trigger.StateWaiting {
				name += " " + string(e.Reason)
			}
			have = append(have, name)
		}
		slices.Sort(have)
		return slices.Equal(have, want)
	})
}
