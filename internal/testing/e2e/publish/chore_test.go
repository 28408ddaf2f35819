//go:build unix

package publish_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/manual"
)

// TestNightlyChore adds the manual's example to the workflow of init.
func TestNightlyChore(t *testing.T) {
	t.Parallel()
	m := newTeam(t)
	m.serve("")
	m.initWith(m.gh.NewToken("robot", "repo"))
	_, example, _ := strings.Cut(manual.Read(t, "docs/automations.md").Section(t, "Run a nightly chore"), "```yaml\n")
	example, _, _ = strings.Cut(example, "```")
	m.write("nightly.yaml", example)
	applied := m.cli("apply", "-f", filepath.Join(m.dir, "nightly.yaml"))
	require.Contains(t, applied, "warning: do.create: the card stays local")
	require.Equal(t, 1, strings.Count(applied, "warning"), applied)
	m.startAgent()

	m.write("script", `grep -q 'If all are current' "$LAUNCH_PROMPT_FILE" || exit 1`+describes(`{"no_change": true}`))
	branches := m.repo.Branches(t)
	m.beginNight()
	m.awaitColumn("done")
	require.Contains(t, m.launches()[0].Run.FullText(), "Nothing was changed")
	require.Equal(t, branches, m.repo.Branches(t))
	require.Nil(t, m.pull.Load())

	m.write("script", agentScript)
	m.beginNight()
	m.awaitRuns(1)
	m.awaitColumn("review")
	pull := m.pull.Load()
	pull.Review("lisa", "changes_requested", "Keep the old parser.")
	require.Contains(t, m.awaitRuns(2), "Keep the old parser.")
	require.Equal(t, "round 0\nround 1", m.show(pull.Head(), "login.txt"))
	m.awaitColumn("review")
	pull.Merge("mona")
	m.awaitColumn("done")
}

// beginNight runs the schedule's trigger, and makes its card the site's once that has a launch.
func (m *team) beginNight() {
	m.Helper()
	previous := m.card
	m.cli("triggers", "run", "nightly")
	m.await("the night's launch", func() bool {
		m.card = ""
		return len(m.launches()) > 0 && m.card != previous
	})
}

func (m *team) awaitColumn(column string) {
	m.Helper()
	m.await("the card in "+column, func() bool {
		var card api.CardDetail
		m.call(http.MethodGet, "cards/"+m.card, "", &card)
		return card.Column == column
	})
}
