//go:build soak

package realagents_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	redBaseCards = 12
	// redBaseProject pushes a test that says what to play if it fails.
	redBaseProject = `echo 42 > answer
printf 'test:\n\t@grep -q 42 answer || { echo FAIL play:unrelated; exit 1; }\n' > Makefile
git add -A; git commit -qm 'Test the answer'; git push -q`
	alertTriggers = `bots:
  - {name: ops, url: "%s", secret: {env: OPS_SECRET}}
triggers:
  - {name: tell-ops, on: {kinds: [triggerd.problem_opened, triggerd.problem_cleared]}, bot: ops}
`
)

// TestSoakRedBase starts twelve cards on a broken base, with what init has written. A thirteenth repairs the base,
// and a person merges that.
func TestSoakRedBase(t *testing.T) {
	t.Parallel()
	n := &night{machine: newMachine(t, giteatest.StartGitea(t), programs[0], false)}
	n.Patience = 20 * time.Minute
	n.env = append(n.env, "GITEA_TOKEN="+n.repo.Token(t, giteatest.Robot, "write:issue", "write:repository", "read:organization", "read:user"))
	n.shell(t, redBaseProject)
	require.Contains(t, n.shell(t, "triggerd init"), "check: ")
	alerts := n.receiveAlerts(t)
	n.shell(t, "echo 41 > answer; git commit -qam 'Change the answer'; git push -q")
	n.model.script("feature", step{run: "pwd > feature.txt"}, step{say: "The feature is added."})
	n.model.script("unrelated", step{say: "That failure is not part of my task."})
	n.model.script("repair", step{run: "echo 42 > answer"}, step{say: "The answer is right again."})
	n.start(t, "triggerd bots run")

	repair := n.open(t, "Repair the tests", "play:repair")
	var opened []*giteatest.Issue
	for i := range redBaseCards {
		opened = append(opened, n.open(t, fmt.Sprint("Add feature ", i), "play:feature"))
	}
	for _, i := range opened {
		n.issues = append(n.issues, n.label(t, i))
	}
	n.awaitSteps(t, trigger.RunDeferred, "fails on the base", redBaseCards)
	n.awaitComment(t, n.issues[0], "fails on the base")
	t.Log(n.shell(t, "triggerd status || true"), n.issues[0].Comments(t))
	n.Await(t, "the alert", func() bool { return len(alerts) > 0 })
	require.Regexp(t, "problem_opened.*red_base", <-alerts)

	n.awaitLaunch(t, n.label(t, repair).card, "the success", func(e api.Effect) bool { return e.Run.State == trigger.RunSucceeded })
	pulls := n.pullRequests(t)
	require.Len(t, pulls, 1, "the others still wait")
	(&giteatest.Issue{Repo: n.repo, Number: pulls[0].Number}).Merge(t, giteatest.Owner)
	t.Log(time.Now().Format(time.TimeOnly), "the repair is merged")
	n.awaitSteps(t, trigger.RunSucceeded, "", 1)
	n.awaitSteps(t, trigger.RunSucceeded, "", redBaseCards)

	features := slices.DeleteFunc(n.pullRequests(t), func(p pullRequest) bool { return p.Number == pulls[0].Number })
	require.Len(t, features, redBaseCards)
	for _, pull := range features {
		head := n.shell(t, fmt.Sprintf("cd %s; git clone -q -b %s %s.git .; make -s test; git rev-parse HEAD", t.TempDir(), pull.Head.Ref, n.repo.Page()))
		require.Contains(t, pull.Body, "In a fresh checkout, `make test` passed on "+strings.TrimSpace(head))
		require.Contains(t, pull.Body, "The feature is added.")
		require.Equal(t, []string{"feature.txt"}, n.changes(t, pull))
	}
	turns := n.model.turns()
	require.Len(t, turns, redBaseCards+1)
	for dir, count := range turns {
		require.LessOrEqual(t, count, 2, dir)
	}
	require.Zero(t, n.steps(t, trigger.RunRetried, ""))
	require.Equal(t, "1\n", n.shell(t, "cat ~/runner* | grep -c 'Checking the base'"))
	n.Await(t, "the end of the problem", func() bool { return len(alerts) > 0 })
	require.Regexp(t, "problem_cleared.*red_base", <-alerts)
	require.Empty(t, alerts)
}

// receiveAlerts returns the launches of a trigger for problems.
func (m *machine) receiveAlerts(t *testing.T) <-chan string {
	t.Helper()
	alerts := make(chan string, 100)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		alerts <- string(body)
	}))
	t.Cleanup(receiver.Close)
	m.write(t, "alerts.yaml", fmt.Sprintf(alertTriggers, receiver.URL))
	m.shell(t, "OPS_SECRET=a-made-up-secret-for-the-receiver-of-alerts triggerd apply -f ~/alerts.yaml")
	return alerts
}

// turns counts the requests that end with a prompt of the runner, by worktree. Claude Code also asks for suggestions.
func (m *model) turns() map[string]int {
	m.mu.Lock()
	defer m.mu.Unlock()
	turns := make(map[string]int)
	for _, r := range m.requests {
		var last entry
		for _, e := range r.entries {
			if e.role != "system" && !strings.HasPrefix(e.text, "<system-reminder>") {
				last = e
			}
		}
		if last.role == roleUser && strings.Contains(last.text, "triggerd") {
			turns[r.dir]++
		}
	}
	return turns
}
