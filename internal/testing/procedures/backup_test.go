package procedures

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

const reminder = "Please review."

func (s *site) backUp() {
	s.t.Helper()
	s.sh(manual.Example(s.t, backupPage, "triggerd backup triggerd.backup.gz"))
}

// restore follows the steps up to the start of the replicas, and returns what the commands have printed.
func (s *site) restore() string {
	s.t.Helper()
	s.stopAll()
	if s.database == nil {
		require.NoError(s.t, os.Rename(s.dataFile(), filepath.Join(s.t.TempDir(), "former.db")))
	} else {
		s.mongosh(backupPage, "drop()")
	}
	s.app.awaitWork(s.t)
	printed := s.sh(manual.Example(s.t, backupPage, "triggerd restore triggerd.backup.gz\ntriggerd fsck"))
	s.startAll()
	return printed
}

// repairAndResume follows the remaining steps.
func (s *site) repairAndResume() {
	s.t.Helper()
	s.app.importAll(s.t)
	if s.database != nil {
		wait.Until(s.t, "the imports are applied", func() bool { return s.mongosh(backupPage, "countDocuments") == "0" })
	}
	s.sh("triggerd resume --fleet")
}

// holdDueTimers puts cards into review, and returns when the pause of their trigger holds their timers. So the timers
// are due in a backup, however slow the machine is.
func (s *site) holdDueTimers(keys ...string) {
	s.t.Helper()
	s.sh("triggerd triggers pause remind --tenant home")
	for _, key := range keys {
		s.app.put(key, "review")
	}
	s.awaitRows("state=held", len(keys))
}

// requireOnlyQuietIsReminded continues after the start of the replicas, for the cards quiet and left.
func (s *site) requireOnlyQuietIsReminded() {
	s.t.Helper()
	s.sh("triggerd triggers resume remind --tenant home")
	s.awaitRows("state=waiting&reason=restore_paused", 2)
	s.repairAndResume()
	s.awaitTimersEnd()
	wait.Until(s.t, "the quiet card is reminded", func() bool { return len(s.app.commented(reminder)) > 0 })
	s.requireAgreement()
	assert.Equal(s.t, []string{"quiet"}, s.app.commented(reminder))
	assert.NotContains(s.t, s.sh("triggerd cards show key:left --tenant home"), reminder)
}

func TestW17_RestoreBesideAnApplication(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, s *site) {
		s.holdDueTimers("quiet", "left")
		s.sh("triggerd pause --fleet --note maintenance")
		s.backUp()
		s.app.put("left", "todo")
		wait.Until(t, "the move is applied", func() bool { return s.copyOf("left").Column == "todo" })
		if s.database != nil { // a move that stayed in the outbox would outlast the restore
			wait.Until(t, "the outbox is empty", func() bool { return s.mongosh(backupPage, "countDocuments") == "0" })
		}

		printed := s.restore()
		assert.Contains(t, printed, "Timers and sweeps of keyed cards that the pause holds: 2. Those that are due, and may have fired since the backup: 2")
		assert.Regexp(t, `already paused in the backup, by .*maintenance`, printed)
		s.requireOnlyQuietIsReminded()
	})
}

func TestW17_RestoreTheApplication(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, s *site) {
		s.holdDueTimers("quiet")
		s.app.put("left", "todo")
		cards := s.app.allCards()
		s.app.put("left", "review")
		s.awaitRows("state=held", 2)

		s.stopAll()
		if s.database == nil {
			s.sh("triggerd backup triggerd.backup.gz --data triggerd.db")
		} else {
			s.backUp()
		}
		s.app.edit(func() { s.app.cards = cards })
		s.restore()
		s.requireOnlyQuietIsReminded()
	})
}

func TestBackupsAndChecksBesideAnApplication(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, s *site) {
		s.backUp()
		assert.Contains(t, s.sh("unset TRIGGERD_SERVER TRIGGERD_TOKEN\n"+manual.Example(t, backupPage, "tryout.db")), "no problems found")
		if s.database != nil {
			assert.Contains(t, s.sh("triggerd fsck"), "no problems found")
			s.stopAll() // so that the outbox has documents
			s.sh("triggerd doctor; triggerd schema check")
			s.startAll()
		}
		s.requireNoLoss()
	})
}

func TestMigrateBesideAnApplication(t *testing.T) {
	t.Parallel()
	s := newSite(t, chaos.Binary, nil)
	s.stopAll()
	s.database = testdb.Store(t).Database()
	s.sh(manual.Example(t, backupPage, "restore --resume"))
	s.startAll()
	s.app.put("quiet", "review")
	wait.Until(t, "a timer fires without a resume", func() bool { return len(s.app.commented(reminder)) > 0 })

	s.stopAll()
	s.sh("rm triggerd.db; triggerd backup - | env -u TRIGGERD_MONGO_URI triggerd restore --resume --data triggerd.db -")
	s.database = nil
	s.startAll()
	s.requireNoLoss()
	assert.Equal(t, []string{"quiet"}, s.app.commented(reminder))
}
