package boardmem

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/storetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// content returns the documents and the entries of each index.
func content[T any](d *docs[T]) any {
	all := []any{d.name, copies(d.byKey.list(everything, unlimited))}
	for _, ix := range d.indexes {
		all = append(all, slices.Collect(ix.entries.ascend(everything)))
	}
	return all
}

// documents returns all documents that belong in the file.
func (s *store) documents(t *testing.T) []any {
	t.Helper()
	defer s.lockLazily()()
	all := []any{
		content(s.cards.docs), content(s.comments), content(s.events.docs), content(s.heads), content(s.effects.docs), content(s.outputs), content(s.lanes),
		content(s.boards.docs), content(s.bots.docs), content(s.hooks.docs), content(s.subscriptions.docs), content(s.projections.docs),
		content(s.audit.docs), content(s.bulks.docs), content(s.bulkRows.docs), content(s.receipts.docs), content(s.usage.docs),
		content(s.boardLists.docs), content(s.instances.docs), content(s.hookStates.docs), content(s.tenants.docs), content(s.tokens.docs), content(s.pauses.docs),
	}
	require.Len(t, all, len(s.stored), "add the new collection")
	return all
}

func TestStore(t *testing.T) {
	t.Parallel()
	storetest.Run(t, func(*testing.T) trigger.Store { return New() })
}

// The contract holds for the file store, also if it caches nothing. After each test, the reopened
// file has the same documents and indexes.
func TestFileStore(t *testing.T) {
	t.Parallel()
	storetest.Run(t, func(t *testing.T) trigger.Store {
		path := filepath.Join(t.TempDir(), "triggerd.db")
		s, err := resume(path)
		require.NoError(t, err)
		s.cache.limit = 0
		t.Cleanup(func() {
			want := s.documents(t)
			require.NoError(t, s.Close())
			again, err := open(path)
			require.NoError(t, err)
			require.Equal(t, want, again.documents(t))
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
