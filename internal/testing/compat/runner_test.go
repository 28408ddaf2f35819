package compat_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// The cards that a runner leaves to its successor. Each has first.txt in its worktree.
const (
	publishedCard   = "work-1" // it has a pull request, and grantedCommand is always allowed
	unpublishedCard = "work-2" // its work is committed and its result saved, but the push has failed
	crashedCard     = "work-3" // its agent has exited, and nothing is committed
	stoppedCard     = "work-4" // it was stopped after its agent had committed own.txt
	finishedCard    = "work-5" // it has a pull request, and needs no more work
	// killedCard exists since 0.5.0. Its first run has set a title and failed. The runner was killed in the second, after
	// the agent had added a description, and had written workflowFile with a person's permission.
	killedCard = "work-6"
)

const (
	cardBody          = "The login fails."
	firstResult       = "The first round is done."
	grantedCommand    = "echo checked >>checks.txt"
	workflowFile      = ".gitea/workflows/ci.yml"
	changeTitle       = "Fix the login"
	changeDescription = "The name was trimmed twice."
)

// runnerReleases are those whose runner keeps state.
var runnerReleases = []release{release040, release050, release060, release070, release080, release090, release0100, release0110, release0120}

// A runner continues the cards of a released one, from the files that it has left.
func TestCompat_Runner(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	buildBinary()
	for _, r := range runnerReleases {
		t.Run(string(r), func(t *testing.T) {
			r.soakIfBetween(t, runnerReleases)
			t.Parallel()
			m := newMachine(t)
			m.restore(r)
			m.continueCards(r, versions{server: chaos.Binary, runner: chaos.Binary})
		})
	}
}

// leftWork is what a card had before the upgrade.
type leftWork struct{ card, dir, branch, commit, session string }

func (m *machine) left(card string) leftWork {
	w := leftWork{card: card, dir: m.worktree(card)}
	w.branch = forgetest.Shell(m.t, w.dir, "git branch --show-current")
	w.commit = forgetest.Shell(m.t, w.dir, "git rev-parse HEAD")
	text, err := os.ReadFile(w.dir + ".state/agent.json")
	require.NoError(m.t, err)
	var saved struct{ Session struct{ ID string } }
	require.NoError(m.t, json.Unmarshal(text, &saved))
	w.session = saved.Session.ID
	return w
}

// continueCards takes each card of a release to its pull request, and checks that nothing was lost or repeated.
func (m *machine) continueCards(r release, v versions) {
	t := m.t
	published := m.left(publishedCard)
	unpublished := m.left(unpublishedCard)
	crashed := m.left(crashedCard)
	stopped := m.left(stoppedCard)
	finished := m.left(finishedCard)
	done := acptest.Step{Say: "The second round is done."}
	agent := acptest.New(t, acptest.Script{Dialect: acptest.Claude, Turns: []acptest.Turn{
		{Steps: []acptest.Step{{Write: "second.txt", Text: "second\n"}, done}},
		{When: "check it again", Steps: []acptest.Step{{Run: grantedCommand}, done}},
	}})
	stop := m.start(v, agent)

	m.run("launches", "retry", unpublishedCard)
	m.requirePublished(unpublished, "start", "first.txt")
	require.Empty(t, agent.Prompts(), "a saved result is only published")
	require.Contains(t, m.pull(unpublishedCard).Body, firstResult)

	m.repo.Push(t, published.branch, "echo reviewed >person.txt")
	m.run("cards", "comment", publishedCard, "/fix check it again")
	m.requirePublished(published, "fix", "checks.txt", "first.txt", "person.txt")
	require.Equal(t, "checked\nchecked", m.repo.Git(t, "show", published.branch+":checks.txt"), "the permission still holds")
	require.NotContains(t, agent.Prompts()[0], cardBody, "the conversation gets only what is new")

	m.run("launches", "retry", crashedCard)
	m.requirePublished(crashed, "start", "first.txt", "second.txt")

	m.run("cards", "comment", stoppedCard, "/fix continue")
	m.requirePublished(stopped, "fix", "first.txt", "own.txt", "second.txt")

	require.Equal(t, []string{published.session, crashed.session, stopped.session}, agent.Texts("session/resume"))
	sessions := 0
	if v.runner == chaos.Binary || r.since(release060) {
		sessions = 1 // its start opens one, to name the model
	}
	require.Len(t, agent.Texts("session/new"), sessions)

	m.run("cards", "move", finishedCard, "--to", "done")
	m.await("the removal of a finished card's worktree and state", func() bool {
		files, err := filepath.Glob(finished.dir + "*")
		return err == nil && len(files) == 0
	})
	require.Equal(t, finished.commit, m.repo.Git(t, "rev-parse", finished.branch))
	require.Len(t, m.repo.Branches(t), 5)
	if r.since(release050) {
		m.continueKilledCard(agent)
		require.Len(t, agent.Texts("session/new"), sessions)
	}
	stop()
}

// continueKilledCard checks that the killed runner's run has ended, and that its retry keeps the conversation, the
// permission and what the agent had said about its change.
func (m *machine) continueKilledCard(agent *acptest.Agent) {
	t := m.t
	killed := m.left(killedCard)
	m.awaitRun(killedCard, "start", "lost")
	m.run("launches", "retry", killedCard)
	m.requirePublished(killed, "start", workflowFile, "first.txt", "second.txt")
	pull := m.pull(killedCard)
	require.Equal(t, changeTitle, pull.Title)
	require.Contains(t, pull.Body, changeDescription)
	require.Contains(t, agent.Texts("session/resume"), killed.session)
}

// requirePublished checks that a run succeeds in the card's worktree, and that its branch then adds exactly these files.
func (m *machine) requirePublished(w leftWork, trigger string, files ...string) {
	t := m.t
	t.Helper()
	launch := m.awaitRun(w.card, trigger, "succeeded")
	pull := m.pull(w.card)
	require.Equal(t, pull.URL, launch.Run.URL)
	require.Equal(t, w.branch, pull.Head)
	require.Equal(t, w.dir, m.worktree(w.card))
	require.Equal(t, files, strings.Fields(m.repo.Git(t, "diff", "--name-only", "main", w.branch)))
	require.Equal(t, "first", m.repo.Git(t, "show", w.branch+":first.txt"))
	require.Contains(t, m.repo.Git(t, "rev-list", w.branch), w.commit, "earlier commits stay")
	require.Equal(t, "once", forgetest.Shell(t, w.dir, "cat setup.log"), "the setup is not repeated")
}
