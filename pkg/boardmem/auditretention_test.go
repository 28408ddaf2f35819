package boardmem

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnAuditEntryKeepsItsRetentionAfterARestart(t *testing.T) {
	t.Parallel()
	const year = 365 * 24 * time.Hour
	path := filepath.Join(t.TempDir(), "data")
	s, err := Open(path)
	require.NoError(t, err)
	save := func(id string, age, retention time.Duration) {
		entry := trigger.AuditEntry{TenantID: "acme", ID: id, Revision: 1, At: s.Now().Add(-age), Retention: retention}
		require.NoError(t, s.Audit().Save(t.Context(), &entry))
	}
	save("default", year, 0)
	save("long", 2*year, 3*year)
	require.NoError(t, s.Close())
	s, err = Open(path)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	save("expired", 2*time.Hour, time.Hour)

	left, err := s.Audit().List(t.Context(), "acme")
	require.NoError(t, err)
	require.Len(t, left, 2)
	require.Equal(t, []string{"default", "long"}, []string{left[0].ID, left[1].ID})
}
