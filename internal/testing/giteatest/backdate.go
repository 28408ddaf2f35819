package giteatest

import (
	"net/http"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const backdateScript = `
import sqlite3, sys
path, at, issue = sys.argv[1:]
with sqlite3.connect(path, timeout=20) as db:
    db.execute("UPDATE issue SET created_unix = ?, updated_unix = ? WHERE id = ?", (at, at, issue))
    db.execute("UPDATE issue SET closed_unix = ? WHERE id = ? AND is_closed", (at, issue))
    db.execute("UPDATE comment SET created_unix = ?, updated_unix = ? WHERE issue_id = ?", (at, at, issue))
`

// Backdate moves an issue or a pull request, with its whole timeline, to a time. The API can't, so it edits the database
// of a real Gitea.
func (i *Issue) Backdate(tb testing.TB, at time.Time) {
	tb.Helper()
	var stored struct{ ID int }
	i.Do(tb, Owner, http.MethodGet, "", nil, &stored)
	args := []string{"-c", backdateScript, i.Repo.database, strconv.FormatInt(at.Unix(), 10), strconv.Itoa(stored.ID)}
	out, err := exec.CommandContext(tb.Context(), "python3", args...).CombinedOutput() //nolint:gosec // a fixed script
	require.NoError(tb, err, "%s", out)
}
