package boardmem

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/storetest"
)

func (d *docs[T]) documents() any { return d.all }

// documents returns all documents that belong in the file.
func (s *Store) documents() (all []any) {
	for _, c := range s.stored {
		all = append(all, c.(interface{ documents() any }).documents())
	}
	return all
}

func TestStore(t *testing.T) {
	t.Parallel()
	storetest.Run(t, func(*testing.T) trigger.Store { return New() })
}

// The contract holds for the file store, and after each test the file has what the memory
// has.
func TestFileStore(t *testing.T) {
	t.Parallel()
	storetest.Run(t, func(t *testing.T) trigger.Store {
		path := filepath.Join(t.TempDir(), "triggerd.db")
		s, err := Open(path)
		require.NoError(t, err)
		t.Cleanup(func() {
			require.NoError(t, s.Close())
			again, err := open(path)
			require.NoError(t, err)
			require.Equal(t, s.documents(), again.documents())
			require.NoError(t, again.Close())
		})
		return s
	})
}

// A process that opens the file is the only one. So it need not wait for the leases of the
// one before.
func TestOpenEndsClaims(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "triggerd.db")
	s, err := Open(path)
	require.NoError(t, err)
	now := s.Now()
	_, err = s.EffectMaterialize(t.Context(), "acme", []trigger.Effect{{
		ID: "acme/000000000001|s1", TenantID: "acme", Lane: "bot/b1", Kind: trigger.KindLaunch, State: trigger.StatePending, NotBefore: now,
	}})
	require.NoError(t, err)
	claim := trigger.ClaimParams{TenantID: "acme", Lane: "bot/b1", Worker: "w1", ClaimID: "c1", Now: now, LeaseEnd: now.Add(time.Hour), Limit: 1}
	rows, err := s.EffectClaim(t.Context(), claim)
	require.NoError(t, err)
	require.Len(t, rows, 1)

	_, err = Open(path)
	require.ErrorIs(t, err, ErrInUse)
	require.NoError(t, s.Close())
	s, err = Open(path)
	require.NoError(t, err)
	lanes, err := s.LanesDue(t.Context(), s.Now(), 10)
	require.NoError(t, err)
	require.Len(t, lanes, 1)
	claim.ClaimID, claim.Now = "c2", s.Now()
	row, err := s.EffectReclaim(t.Context(), claim)
	require.NoError(t, err)
	require.Equal(t, "c2", row.ClaimID)
	require.NoError(t, s.Close())
}

// A copy that was cut off is an error, wherever the cut is.
func TestCutOffFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "triggerd.db")
	s, err := Open(path)
	require.NoError(t, err)
	for i := range 5 {
		id := fmt.Sprintf("tenant-%d", i)
		require.NoError(t, s.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Name: strings.Repeat(id, 1000), Revision: 1}))
	}
	require.NoError(t, s.Close())
	whole, err := os.ReadFile(path)
	require.NoError(t, err)
	for _, size := range []int{1000, 6000, 20_000, 50_000} {
		for _, open := range []func(string) (*Store, error){Open, Read} {
			cut := filepath.Join(t.TempDir(), "cut.db")
			require.NoError(t, os.WriteFile(cut, whole[:size], 0o600))
			_, err := open(cut)
			require.ErrorIs(t, err, ErrDamaged, size)
			require.ErrorContains(t, err, cut)
		}
	}
}

func TestReadSaysThatAFileIsEmpty(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "triggerd.db")
	require.NoError(t, os.WriteFile(path, nil, 0o600))
	_, err := Read(path)
	require.ErrorContains(t, err, "the file is empty")
}
