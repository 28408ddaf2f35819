//go:build soak

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func rulesFile(t *testing.T, rules string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "rules.yaml")
	require.NoError(t, os.WriteFile(file, []byte(rules), 0o600))
	return file
}

// TestSoakGiteaUndo lets a wrong rule label and close 200 issues on a real Gitea. People change ten of them. The
// replica is killed during the undo, and again during its write-backs.
func TestSoakGiteaUndo(t *testing.T) {
	t.Parallel()
	const total = 200
	gitea := giteatest.StartGitea(t)
	g := startOnGitea(t, gitea, true, gitea.Token(t, giteatest.Owner, giteatest.Scopes...))
	g.flags = append(g.flags, "--lease", "45s", "--attempt-deadline", "40s", "--http-timeout", "30s") // Gitea has one writer
	g.pollEvery(t, "1m")                                                                              // a kill loses webhooks
	s := g.story
	s.Patience = 15 * time.Minute
	var issues []*giteatest.Issue
	for i := range total {
		issues = append(issues, g.repo.Open(t, giteatest.Writer, fmt.Sprint("Issue ", i)))
	}
	g.awaitEvents(t, total, func(e *trigger.Event) bool { return e.Kind == tracker.KindCreated })
	s.Run(t, "apply", "-f", rulesFile(t, `
triggers:
  - {name: sweep, on: {board: work, schedule: "0 0 29 2 *"}, if: {columns: [todo]}, do: {add_labels: [stale], move: done}}`))
	s.Run(t, "triggers", "run", "sweep", "--yes")
	g.awaitEvents(t, total, func(e *trigger.Event) bool { return e.Action != nil })
	g.awaitWrites(t)
	for _, issue := range issues {
		require.Equal(t, "closed [stale]", stateOf(t, issue), issue.Name())
	}

	want := slices.Repeat([]string{"open []"}, total)
	for i := range 5 {
		issues[i].Edit(t, giteatest.Writer, giteatest.Object{"state": "open"})
		issues[i+5].Unlabel(t, giteatest.Writer, "stale")
	}
	byPerson := func(e *trigger.Event) bool { return e.Actor.ID == giteatest.Writer && e.Before != nil }
	g.awaitEvents(t, 10, byPerson)
	for i := range 5 {
		issues[i].Edit(t, giteatest.Writer, giteatest.Object{"state": "closed"})
		want[i] = "closed []"
		issues[i+5].Label(t, giteatest.Writer, "stale")
		want[i+5] = "open [stale]"
	}
	g.awaitEvents(t, 20, byPerson)
	s.Run(t, "apply", "-f", rulesFile(t, `
triggers:
  - {name: reopened, on: {board: work, to: todo}, bot: agent}
  - {name: touched, on: {board: work, kinds: [card.unlabeled, card.activity]}, bot: agent}`))

	var printed strings.Builder
	first := exec.CommandContext(t.Context(), chaos.Binary, "triggers", "undo", "sweep", "--since", "2h", "--yes")
	first.Env = s.Env
	first.Stderr = &printed
	seq := g.head(t).Seq
	require.NoError(t, first.Start())
	wait.Until(t, "the first restored cards", func() bool { return g.head(t).Seq > seq })
	g.restart(t)
	require.Error(t, first.Wait(), "the kill came too late")
	since := regexp.MustCompile(`--since (\S+)`).FindStringSubmatch(printed.String())[1]
	result := s.Run(t, "triggers", "undo", "sweep", "--since", since, "--yes")
	t.Log(printed.String(), result)
	require.Contains(t, result, "left some changes on 10 cards")
	s.Await(t, "the first write-backs", func() bool { return !issues[20].State(t).Closed })
	g.restart(t)
	g.awaitWrites(t)

	// Gitea's reports of the undo precede that of a new issue.
	g.repo.Open(t, giteatest.Writer, "Last")
	g.awaitEvents(t, total+1, func(e *trigger.Event) bool { return e.Kind == tracker.KindCreated })
	s.Await(t, "the tail", func() bool { return g.head(t).Cursor == g.head(t).Seq })
	for i, issue := range issues {
		require.Equal(t, want[i], stateOf(t, issue), issue.Name())
	}
	require.Contains(t, s.Run(t, "triggers", "undo", "sweep", "--since", since, "--yes"), "Restored 0 cards")
	rows, err := g.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: story.Tenant, Limit: 10 * total})
	require.NoError(t, err)
	launches := slices.DeleteFunc(rows, func(row trigger.Effect) bool { return !row.Job().ForBot() })
	require.Len(t, launches, 1)
	require.Equal(t, "Last", launches[0].Title())
	require.Len(t, slices.DeleteFunc(g.repo.Labels(t), func(l giteatest.Label) bool { return l.Name != "stale" }), 1)
}

// TestSoakGiteaUndoWithReactions lets a wrong sweep close and comment on 200 issues of a real Gitea. A second rule
// reacts, also to the issue that a person has rightly finished.
func TestSoakGiteaUndoWithReactions(t *testing.T) {
	t.Parallel()
	const total, correction = 200, "This was closed by mistake."
	gitea := giteatest.StartGitea(t)
	g := startOnGitea(t, gitea, true, gitea.Token(t, giteatest.Owner, giteatest.Scopes...))
	g.flags = append(g.flags, "--lease", "45s", "--attempt-deadline", "40s", "--http-timeout", "30s") // Gitea has one writer
	g.pollEvery(t, "1m")
	s := g.story
	s.Patience = 15 * time.Minute
	var issues []*giteatest.Issue
	for i := range total {
		issues = append(issues, g.repo.Open(t, giteatest.Writer, fmt.Sprint("Issue ", i)))
	}
	finished := g.repo.Open(t, giteatest.Writer, "Finished")
	g.awaitEvents(t, total+1, func(e *trigger.Event) bool { return e.Kind == tracker.KindCreated })
	s.Run(t, "apply", "-f", rulesFile(t, `
triggers:
  - {name: sweep, on: {board: work, schedule: "0 0 29 2 *"}, when: card.title.startsWith("Issue "), do: {move: done, comment: Closing.}}
  - {name: thanks, on: {board: work, to: done}, do: {add_labels: [fixed]}}`))
	s.Run(t, "triggers", "run", "sweep", "--yes")
	finished.Edit(t, giteatest.Writer, giteatest.Object{"state": "closed"})
	g.awaitEvents(t, 2*total+1, func(e *trigger.Event) bool { return e.Action != nil })
	g.awaitWrites(t)
	require.Equal(t, "closed [fixed]", stateOf(t, issues[0]))

	for _, want := range []string{"Restored 200 cards.", "Restored 0 cards."} {
		result := s.Run(t, "triggers", "undo", "sweep", "--reactions", "--comment", correction, "--yes")
		require.Contains(t, result, want)
		require.Contains(t, result, "These stay: 200 comments.")
		g.awaitWrites(t)
	}
	for _, issue := range issues {
		require.Equal(t, "open []", stateOf(t, issue), issue.Name())
		comments := issue.Comments(t)
		require.Len(t, comments, 2, issue.Name())
		require.Contains(t, comments[1], correction, issue.Name())
	}
	require.Equal(t, "closed [fixed]", stateOf(t, finished))
	require.Empty(t, finished.Comments(t))
	thanks, err := g.store.Subscriptions().Get(t.Context(), story.Tenant, "thanks")
	require.NoError(t, err)
	require.False(t, thanks.Paused)
}

func stateOf(t *testing.T, issue *giteatest.Issue) string {
	t.Helper()
	state := issue.State(t)
	labels := slices.DeleteFunc(state.Labels, func(name string) bool { return strings.HasPrefix(name, "status/") })
	if state.Closed {
		return fmt.Sprint("closed ", labels)
	}
	return fmt.Sprint("open ", labels)
}

func (g *giteaStory) head(t *testing.T) *trigger.Head {
	t.Helper()
	head, err := g.store.HeadGet(t.Context(), story.Tenant)
	require.NoError(t, err)
	return head
}

// awaitEvents waits until the tail has matched n selected events.
func (g *giteaStory) awaitEvents(t *testing.T, n int, selected func(*trigger.Event) bool) {
	t.Helper()
	var seq int64
	g.story.Await(t, fmt.Sprint(n, " events"), func() bool {
		events, err := g.store.EventList(t.Context(), story.Tenant, seq, g.head(t).Cursor)
		require.NoError(t, err)
		for i := range events {
			seq = events[i].Seq
			if selected(&events[i]) {
				n--
			}
		}
		return n <= 0
	})
}

// awaitWrites waits until all events are matched, and all rows have ended.
func (g *giteaStory) awaitWrites(t *testing.T) {
	t.Helper()
	some := func(state trigger.State) bool {
		rows, err := g.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: story.Tenant, EffectFilter: trigger.EffectFilter{State: state}, Limit: 1})
		require.NoError(t, err)
		return len(rows) > 0
	}
	g.story.Await(t, "the write-backs", func() bool {
		head := g.head(t)
		return head.Cursor == head.Seq && !slices.ContainsFunc([]trigger.State{trigger.StateWaiting, trigger.StatePending, trigger.StateClaimed, trigger.StatePending}, some)
	})
}
