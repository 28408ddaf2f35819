package cli

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testdb"
)

func TestADueDateSurvivesBackupAndRestore(t *testing.T) {
	t.Parallel()
	database := []string{"--mongo-uri", testdb.URI(t), "--database", testdb.Name(t)}
	old, _ := newInstallation(t)
	old.ok(t, "cards", "create", "Second", "--due", "2037-03-31")
	inThreeDays := func() string { return time.Now().AddDate(0, 0, 3).Format(time.DateOnly) }
	earliest := inThreeDays()
	old.ok(t, "cards", "edit", "work-1", "--due", "3d")
	require.Regexp(t, earliest+"|"+inThreeDays(), old.ok(t, "cards", "show", "work-1").out)
	old.ok(t, "cards", "edit", "work-1", "--due", "none")
	require.NotContains(t, old.ok(t, "cards", "show", "work-1").out, "due")
	require.Contains(t, command(t, slices.Concat([]string{"cards", "edit", "work-2", "--due", "2037-02-30"}, old.flags)...).err, "--due: must be")

	file := filepath.Join(old.dir, "backup.gz")
	old.ok(t, "backup", file)
	restored := &installation{flags: database}
	restored.ok(t, "restore", file, "--seal-key-file", old.data+".key")
	require.Contains(t, restored.ok(t, "cards", "show", "work-2").out, "2037-03-31")
}
