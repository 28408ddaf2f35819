//go:build soak

package procedures

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// step runs a command that the page has in its text.
func (s *site) step(command string) {
	s.t.Helper()
	require.Contains(s.t, manual.Read(s.t, upgradePage).Spans, command)
	s.sh(command)
}

// replaceAll replaces one replica at a time.
func (s *site) replaceAll(binary string) {
	s.t.Helper()
	s.install(binary)
	for range len(s.replicas) {
		s.stopOldest()
		s.start()
		s.app.awaitWork(s.t)
	}
}

func (s *site) upgrade() {
	s.t.Helper()
	s.step("triggerd backup before-upgrade.gz")
	if s.database == nil {
		s.replaceAll(chaos.Binary)
		return
	}
	s.install(chaos.Binary)
	s.step("triggerd schema apply")
	s.replaceAll(chaos.Binary)
	s.step("triggerd schema check")
}

func (s *site) useNewFields(use bool) {
	s.t.Helper()
	s.app.edit(func() { s.app.sendsURLs = use })
	s.app.awaitWork(s.t)
}

func TestSoakUpgradesAndRollbacks(t *testing.T) {
	previous := chaos.BuildRelease(t, chaos.PreviousRelease)
	onMongoDB := func(t *testing.T) *site {
		t.Helper()
		database := testdb.Store(t).Database()
		require.NoError(t, database.Drop(t.Context())) // with this version's indexes
		return newSite(t, previous, database)
	}
	thereAndBack := func(s *site) {
		s.upgrade()
		s.replaceAll(previous)
		s.requireNoLoss()
	}
	t.Run("embedded", func(t *testing.T) { thereAndBack(newSite(t, previous, nil)) })
	t.Run("rolling", func(t *testing.T) { thereAndBack(onMongoDB(t)) })

	t.Run("upgrade again", func(t *testing.T) {
		s := onMongoDB(t)
		s.upgrade()
		s.useNewFields(true)
		s.replaceAll(previous)
		wait.Until(t, "the old version rejects changes", func() bool {
			rejected, err := s.database.Collection("card_outbox").CountDocuments(t.Context(), bson.M{"_rejected": tenant})
			require.NoError(t, err)
			return rejected > busyCards
		})
		s.upgrade()
		s.mongosh("docs/reference/versions.md", "updateMany")
		s.requireNoLoss()
	})

	t.Run("stay on the old version", func(t *testing.T) {
		s := onMongoDB(t)
		s.holdDueTimers("quiet", "left")
		s.upgrade()
		s.useNewFields(true)
		s.app.put("left", "todo")
		wait.Until(t, "the move is applied", func() bool { return s.copyOf("left").Column == "todo" })

		s.useNewFields(false)
		s.sh("mv before-upgrade.gz triggerd.backup.gz")
		s.restore()
		s.sh("triggerd triggers resume remind --tenant home")
		s.repairAndResume()
		s.replaceAll(previous)
		s.awaitTimersEnd()
		wait.Until(t, "the quiet card is reminded", func() bool { return len(s.app.commented(reminder)) > 0 })
		s.requireAgreement()
		assert.Equal(t, []string{"quiet"}, s.app.commented(reminder))
	})
}
