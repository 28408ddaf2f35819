package pages_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
)

const jiraRules = `
boards:
  - {name: work, columns: [{id: todo}, {id: done, terminal: true}]}
connections:
  - {name: jira, provider: jira, repositories: ["https://jira.example.com/browse/ENG"], board: work, columns: {open: todo, closed: done}, secret: {env: SECRET}}
triggers:
  - {name: thanks, on: {board: work, to: done}, outsiders: allow, do: {comment: Thanks}}
`

func TestEachEntryPointWarnsOfAnActionThatNeverReachesJira(t *testing.T) {
	t.Parallel()
	const warning = "never reaches the issue on Jira"
	s := start(t)
	env := []string{"TRIGGERD_SERVER=" + s.URL, "TRIGGERD_TOKEN=" + s.token(t), "SECRET=the-secret-of-a-test-0123456789"}
	file := filepath.Join(t.TempDir(), "triggers.yaml")
	require.NoError(t, os.WriteFile(file, []byte(jiraRules), 0o600))
	for _, args := range [][]string{
		{"apply", "--dry-run", "-f", file},
		{"apply", "-f", file},
		strings.Fields("triggers create label --board work --to done --do add_labels=seen"),
		strings.Fields("triggers edit label --do assign=ana"),
		strings.Fields("triggers dry-run thanks"),
		strings.Fields("triggers show thanks -o json"),
	} {
		out, errOut, code := chaos.Run(t, env, args...)
		require.Zero(t, code, errOut)
		require.Contains(t, out+errOut, warning, args)
	}
	s.open(t, "/w/home/triggers/thanks").See(".notice", warning)
}
