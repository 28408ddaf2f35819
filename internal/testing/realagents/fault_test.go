//go:build soak

package realagents_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// awaitPause waits until `triggerd status` gives a reason. No issue may fail meanwhile.
func (m *machine) awaitPause(t *testing.T, issues []issue, reason string) {
	t.Helper()
	var status []byte
	m.Await(t, reason+" in the status", func() bool {
		time.Sleep(time.Second) // spares the CPU
		status, _ = m.command("triggerd status").CombinedOutput()
		return m.deferred(t, issues) > 0 && strings.Contains(string(status), reason)
	})
	t.Logf("%s", status)
}

// brokenAccount queues two cards while the model rejects every prompt, first with 400 and then with 404. Afterwards,
// it rejects only one card.
func brokenAccount(t *testing.T, m *machine) {
	t.Helper()
	m.model.script("ship", writeLogin, step{say: result})
	m.model.script("blocked", step{reject: true})
	m.model.decide.Store(new(func(request) step { return step{reject: true} }))
	m.connect(t)
	issues := make([]issue, 2)
	for n := range issues {
		issues[n] = m.queue(t, fmt.Sprint("Fix form ", n), "play:ship")
	}
	m.startRunner(t)
	m.awaitPause(t, issues, "trivial prompt fails")
	m.model.decide.Store(new(func(request) step { return step{reject: true, status: http.StatusNotFound} }))
	m.awaitDeferred(t, issues, m.deferred(t, issues)+1)
	m.model.decide.Store(nil)
	for _, i := range issues {
		m.awaitSuccess(t, i.card, 1)
	}

	blocked := m.queue(t, "Forbidden", "play:blocked")
	launch := m.awaitLaunch(t, blocked.card, "the failure", func(e api.Effect) bool { return e.Run.State == trigger.RunFailed })
	require.Contains(t, launch.Run.FullText(), blockedText)
	require.NotContains(t, asJSON(launch.Run.Steps), "trivial prompt fails")
}

// protectedBranches lets Gitea reject a push for its signature, and then for its branch.
func protectedBranches(t *testing.T, m *machine) {
	t.Helper()
	m.model.script("ship", writeLogin, step{say: result})
	rules := m.repo.Path("branch_protections")
	m.repo.Do(t, giteatest.Owner, http.MethodPost, rules, giteatest.Object{"rule_name": "**", "enable_push": true, "require_signed_commits": true}, nil)
	m.connect(t)
	issues := []issue{m.queue(t, "Fix the form", "play:ship")}
	m.startRunner(t)
	m.awaitPause(t, issues, "commit.gpgsign")
	m.model.forget()
	m.repo.Do(t, giteatest.Owner, http.MethodPatch, rules+"/**", giteatest.Object{"enable_push": false, "require_signed_commits": false}, nil)
	m.awaitPause(t, issues, "--branch-prefix")
	m.repo.Do(t, giteatest.Owner, http.MethodDelete, rules+"/**", nil, nil)
	m.awaitSuccess(t, issues[0].card, 1)
	require.False(t, m.model.saw(func(request) bool { return true }), "the agent was prompted again")
}
