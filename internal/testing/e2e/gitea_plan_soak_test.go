//go:build soak

package e2e_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/story"
)

// TestSoakGiteaPlanComesTrue plans a converted workflow for a backdated backlog, applies it, and compares the plan with
// Gitea's own history. Only the waits after the warning are shortened.
func TestSoakGiteaPlanComesTrue(t *testing.T) {
	t.Parallel()
	gitea := giteatest.StartGitea(t)
	repo := gitea.Repo(t)
	var items []*giteatest.Issue
	for _, label := range []string{"bug", "pinned", "discuss", "Stale"} {
		issue := repo.Open(t, giteatest.Outsider, "An issue")
		issue.Label(t, giteatest.Owner, label)
		items = append(items, issue)
	}
	items = append(items, repo.OpenPull(t, giteatest.Writer, "Quiet", ""), repo.OpenPull(t, giteatest.Writer, "WIP: Draft", ""))
	g := startOnGitea(t, gitea, false, gitea.Token(t, giteatest.Owner, giteatest.Scopes...))
	s := g.story
	s.Patience = 15 * time.Minute // the issue that was warned before waits for the grace period of the apply
	for _, item := range items {
		item.Backdate(t, time.Now().AddDate(0, 0, -90))
	}
	items = append(items, repo.Open(t, giteatest.Outsider, "Young"))
	s.Run(t, "connect", "gitea", repo.Page(), "--board", story.Board)
	s.Run(t, "connections", "edit", "gitea", "--pull-requests", "--close-pull-requests", "--no-attribution")
	g.pollEvery(t, "2s")

	file := filepath.Join(t.TempDir(), "tidy.yml")
	require.NoError(t, os.WriteFile(file, []byte(housekeepingWorkflow), 0o600))
	rules, report, code := chaos.Run(t, nil, "convert", file, "--board", story.Board, "--repository", repo.Name)
	require.Zero(t, code, report)
	require.NoError(t, os.WriteFile(file, []byte(strings.NewReplacer("idle: 7d", "idle: 20s", "idle: 365d", "idle: 45s").Replace(rules)), 0o600))
	var p plan.Plan
	// No delay may move a step past a sweep. The issue that was warned before closes at this second of a minute, and may
	// be locked 45 seconds later. That must be just after a sweep, and not just before one.
	s.Await(t, "a complete plan, in the second quarter of a minute", func() bool {
		if second := time.Now().Second(); second <= 15 || second > 30 {
			return false
		}
		p = plan.Plan{}
		require.NoError(t, json.Unmarshal([]byte(s.Run(t, "plan", file, "--days", "1", "-o", "json")), &p))
		return len(p.Incomplete) == 0
	})
	s.Run(t, "apply", file)
	require.Equal(t, "In 1 day: 4 cards change, 3 issues and 1 pull request close, 3 are locked, 0 launches.", p.Summary())
	t.Log("\n" + s.Run(t, "plan", "--days", "1"))

	want := make(map[string]map[string]time.Time) // by item and entry
	for _, card := range p.Cards {
		want[card.Name] = plannedEntries(card.Steps)
	}
	for _, item := range items {
		for entry := range want[item.Name()] {
			s.Await(t, entry+" on "+item.Name(), func() bool { return !entriesSince(t, item, p.From)[entry].IsZero() })
		}
	}
	for _, item := range items {
		got := entriesSince(t, item, p.From)
		require.Len(t, got, len(want[item.Name()]), item.Name())
		for entry, at := range want[item.Name()] {
			require.WithinRange(t, got[entry], at, at.Add(45*time.Second), "%s on %s", entry, item.Name())
			t.Logf("%s on %s: %v after its due time", entry, item.Name(), got[entry].Sub(at))
		}
	}
	require.Contains(t, s.Run(t, "plan", "--days", "1"), "0 cards change")
}

func plannedEntries(steps []plan.CardStep) map[string]time.Time {
	entries := make(map[string]time.Time)
	for _, step := range steps {
		for _, label := range step.AddLabels {
			entries["label "+label] = step.At
		}
		if step.Move == "Dropped" { // on Gitea, a label stands for this column
			entries["label status/Dropped"] = step.At
		}
		for entry, planned := range map[string]bool{"comment": step.Comment, "close": step.Closes, "lock": step.Locks} {
			if planned {
				entries[entry] = step.At
			}
		}
	}
	return entries
}

// entriesSince returns the time of each entry in an item's history.
func entriesSince(t *testing.T, item *giteatest.Issue, since time.Time) map[string]time.Time {
	t.Helper()
	var timeline []struct {
		Type  string
		At    time.Time `json:"created_at"`
		Label struct{ Name string }
	}
	item.Do(t, giteatest.Owner, http.MethodGet, "/timeline", nil, &timeline)
	entries := make(map[string]time.Time)
	for _, e := range timeline {
		if entry := strings.TrimSpace(e.Type + " " + e.Label.Name); e.At.After(since) {
			require.NotContains(t, entries, entry, item.Name())
			entries[entry] = e.At
		}
	}
	return entries
}
