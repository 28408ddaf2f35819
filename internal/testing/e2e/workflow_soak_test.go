//go:build soak

package e2e_test

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

// agentTriggers has the events of an agent's workflow. Each one launches, so that the list of launches shows it.
// The releases differ in the default of on.cards.
const agentTriggers = `
bots: [{name: agent, kind: pull}]
triggers:
  - {name: start, bot: agent, on: {board: hello, cards: all}, if: {labels_all: [agent]}}
  - {name: fix, bot: agent, on: {board: hello, cards: all, command: fix}}
  - name: revise
    bot: agent
    on: {board: hello, kinds: [pull_request.changes_requested, pull_request.reviewed, pull_request.checks_failed, pull_request.conflicted]}
  - {name: finish, bot: agent, on: {board: hello, kinds: [pull_request.merged]}, when: card.open_pull_requests == 0}
  - {name: back, bot: agent, on: {board: hello, kinds: [pull_request.closed]}, when: card.open_pull_requests == 0}`

type listedLaunch struct {
	Trigger string `json:"subscription"`
	Card    string `json:"card"`
}

// followWithAgent has a binary follow octo/hello, with both cards and links for pull requests.
func followWithAgent(t *testing.T, binary string, gh *githubtest.GitHub) (launches func() []listedLaunch) {
	t.Helper()
	dir := t.TempDir()
	server := chaos.ServeBinary(t, binary, nil, "laptop", "--public-url=", "--github-every", "1s", "--data", filepath.Join(dir, "triggerd.db"))
	env := []string{
		"HOME=" + dir, "GH_ENTERPRISE_TOKEN=" + githubtest.Token,
		"TRIGGERD_SERVER=http://" + server.Addr, "TRIGGERD_TENANT=home", "TRIGGERD_TOKEN=" + server.Printed(t, `(trg_[\w-]+)`),
	}
	succeed(t, binary, env, "apply", "-f", rulesFile(t, "tenants: [{id: home, name: Home}]"))
	succeed(t, binary, env, "github", "connect", gh.URL+"/octo/hello", "--pull-requests")
	succeed(t, binary, env, "connections", "edit", "github", "--link-pull-requests", "--comments")
	succeed(t, binary, env, "apply", "-f", rulesFile(t, agentTriggers))
	return func() []listedLaunch {
		var list struct{ Items []listedLaunch }
		require.NoError(t, json.Unmarshal([]byte(succeed(t, binary, env, "launches", "ls", "--bot", "agent", "-o", "json")), &list))
		return list.Items
	}
}

// Both releases follow the same repository, and launch the same.
func TestSoakWorkflowBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	previous := followWithAgent(t, chaos.BuildRelease(t, chaos.PreviousRelease), gh)
	present := followWithAgent(t, chaos.Binary, gh)
	step := func(what string, change func()) {
		before := max(len(previous()), len(present()))
		change()
		chaos.Eventually(t, "the launches for "+what, func() bool { return min(len(previous()), len(present())) > before })
	}
	labelNewIssue := func() { repo.Open("mona", githubtest.IssueSpec{Title: "A bug"}).Label("mona", "agent") }

	step("a label", labelNewIssue)
	pull := repo.OpenPull("robot", githubtest.IssueSpec{Title: "A fix", Body: "Fixes #1"})
	step("requested changes", func() { pull.Review("mona", "changes_requested", "Add a test.") })
	pull.Push("robot")
	step("a command", func() { pull.Comment("mona", "/fix the name") })
	step("the close", func() { pull.Close("mona") })
	pull.Reopen("mona")
	step("a label on the pull request", func() { pull.Label("mona", "agent") })
	pull.Review("mona", "approved", "Fine.")
	step("the merge", func() { pull.Merge("mona") })
	step("a last label", labelNewIssue)
	t.Log(present())
	require.NotEmpty(t, present()[0].Card)
	require.ElementsMatch(t, previous(), present())
}
