//go:build soak

package compat_test

import (
	"encoding/json"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
)

// The server and the runner are upgraded in either order, and cards continue across each step.
func TestSoakRunnerBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	buildBinary()
	upgradeInBothOrders(t, release(chaos.PreviousRelease))
}

func upgradeInBothOrders(t *testing.T, r release) {
	t.Helper()
	previous := chaos.BuildRelease(t, string(r))
	bothOld := versions{server: previous, runner: previous}
	newRunner := versions{server: previous, runner: chaos.Binary}
	newServer := versions{server: chaos.Binary, runner: previous}
	bothNew := versions{server: chaos.Binary, runner: chaos.Binary}
	for name, step := range map[string]struct{ before, after versions }{
		"runner first": {bothOld, newRunner},
		"server last":  {newRunner, bothNew},
		"server first": {bothOld, newServer},
		"runner last":  {newServer, bothNew},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMachine(t)
			m.beginCards(r, step.before)
			m.continueCards(r, step.after)
		})
	}
}

const runnerConfig = `tenants:
  - id: acme
    boards: [{name: work, columns: [{id: ready}, {id: done, terminal: true}]}]
    bots: [{name: agent, kind: pull}]
    triggers:
      - {name: start, bot: agent, on: {board: work, kinds: [card.created]}}
      - {name: fix, bot: agent, on: {board: work, command: fix}}
`

// beginCards fills an empty machine with the cards that continueCards expects of a release.
func (m *machine) beginCards(r release, v versions) {
	t := m.t
	require.NoError(t, os.WriteFile(m.path("triggers.yaml"), []byte(runnerConfig), 0o600))
	forgetest.Shell(t, m.root, `mkdir sessions; git init -q -b main --template= clone; cd clone
		echo hello >README.md; git add .; git commit -qm first
		git clone -q --bare --template= . ../origin.git; git remote add origin "$1"`, m.repo.URL)
	write := acptest.Step{Write: "first.txt", Text: "first\n"}
	commit := acptest.Step{Shell: "echo own >own.txt; git add own.txt; git -c user.name=agent -c user.email=agent@example.com commit -qm own"}
	hanging := m.path("hanging")
	signal := acptest.Step{Shell: "touch '" + hanging + "'"}
	describe := func(field, text string) acptest.Step {
		return acptest.Step{Tool: "describe_change", Args: map[string]string{field: text}}
	}
	workflow := acptest.Step{Write: workflowFile, Text: "on: push\n"}
	agent := acptest.New(t, acptest.Script{Dialect: acptest.Claude, Turns: []acptest.Turn{
		{Steps: []acptest.Step{write, {Say: firstResult}}},
		{When: "Published card", Steps: []acptest.Step{write, {Run: grantedCommand}, {Say: firstResult}}},
		{When: "Crashed card", Steps: []acptest.Step{write, {Exit: 1}}},
		{When: "Stopped card", Steps: []acptest.Step{commit, write, signal, {Hang: true}}},
		{When: "Killed card", Steps: []acptest.Step{workflow, describe("description", changeDescription), signal, {Hang: true}}},
		{When: "Killed card", Once: true, Steps: []acptest.Step{write, describe("title", changeTitle), {Exit: 1}}},
	}})
	stop := m.start(v, agent)
	create := func(title string) { m.run("cards", "create", title, "--body", cardBody) }

	create("Published card")
	m.awaitRun(publishedCard, "start", "needs_input")
	m.run("runs", "answer", publishedCard, "always")
	m.await("the first pull request", func() bool { return len(m.repo.Pulls()) == 1 })
	m.awaitRun(publishedCard, "start", "succeeded")
	require.Contains(t, agent.Prompts()[0], cardBody)

	m.forge.Intercept(rejectPushes)
	create("Unpublished card")
	m.awaitRun(unpublishedCard, "start", "failed")
	m.forge.Intercept(nil)

	create("Crashed card")
	m.awaitRun(crashedCard, "start", "failed")

	create("Stopped card")
	m.await("the agent's work", func() bool { return os.Remove(hanging) == nil })
	m.run("runs", "stop", stoppedCard)
	m.awaitRun(stoppedCard, "start", "stopped")

	create("Finished card")
	m.awaitRun(finishedCard, "start", "succeeded")
	require.Len(t, m.repo.Branches(t), 2)

	if r.since(release050) {
		create("Killed card")
		m.awaitRun(killedCard, "start", "failed")
		m.run("launches", "retry", killedCard)
		m.awaitRun(killedCard, "start", "needs_input")
		m.run("runs", "answer", killedCard, "yes")
		m.await("the agent's work", func() bool { return os.Remove(hanging) == nil })
		m.killRunner()
	}
	stop()
}

// rejectPushes fails a push for its size, which no release takes for an outage.
func rejectPushes(w http.ResponseWriter, r *http.Request, next http.Handler) {
	if strings.Contains(r.URL.RequestURI(), "git-receive-pack") {
		w.WriteHeader(http.StatusRequestEntityTooLarge)
		return
	}
	next.ServeHTTP(w, r)
}

// TestRecordRunner writes the baseline of TestCompat_Runner for a new release.
func TestRecordRunner(t *testing.T) {
	baseline := release(chaos.PreviousRelease).baseline(snapshotName)
	if _, err := os.Stat(baseline); err == nil {
		t.Skipf("%s exists, and a baseline never changes", baseline)
	}
	previous := chaos.BuildRelease(t, chaos.PreviousRelease)
	m := newMachine(t)
	m.beginCards(chaos.PreviousRelease, versions{server: previous, runner: previous})

	s := snapshot{RecordedAt: time.Now(), Root: m.root, Forge: m.forgeAddress()}
	for _, pull := range m.repo.Pulls() {
		s.Pulls = append(s.Pulls, pull.Head)
	}
	require.NoError(t, fs.WalkDir(os.DirFS(m.root), ".", func(name string, _ fs.DirEntry, err error) error {
		s.Files = append(s.Files, m.read(name))
		return err
	}))
	text, err := json.Marshal(s)
	require.NoError(t, err)
	writeGzip(t, baseline, text)
}

func (m *machine) read(name string) snapshotFile {
	info, err := os.Lstat(m.path(name))
	require.NoError(m.t, err)
	file := snapshotFile{Name: name, Mode: info.Mode(), ModTime: info.ModTime()}
	switch {
	case file.Mode.IsRegular():
		file.Data, err = os.ReadFile(m.path(name))
		require.NoError(m.t, err)
	case file.Mode.Type() == fs.ModeSymlink:
		target, err := os.Readlink(m.path(name))
		require.NoError(m.t, err)
		file.Data = []byte(target)
	}
	return file
}
