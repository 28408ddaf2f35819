package poll

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A tenant with many slow hooks leaves a place to others.
func TestTenantsShareTheTurns(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	for i := range 10 {
		require.NoError(t, store.Hooks().Save(t.Context(), &trigger.Hook{TenantID: "many", ID: fmt.Sprint("h", i, "~1"), Revision: 1, Token: "sealed"}))
	}
	s := New(Params{Store: store})
	s.Interval = 0
	for range turnsMax - 1 {
		e, err := s.next(t.Context())
		require.NoError(t, err)
		require.Equal(t, "many", e.TenantID)
	}
	e, err := s.next(t.Context())
	require.NoError(t, err)
	require.Nil(t, e)
	require.NoError(t, store.Hooks().Save(t.Context(), &trigger.Hook{TenantID: "acme", ID: "h~1", Revision: 1, Token: "sealed"}))
	e, err = s.next(t.Context())
	require.NoError(t, err)
	require.Equal(t, "acme", e.TenantID)
}

// Each issue of a repository can have a problem.
func TestAFewProblemsOfATurnAreKept(t *testing.T) {
	t.Parallel()
	turn := &Turn{}
	for range 1000 {
		turn.Note("octo/hello", errors.New("no card can have this"))
	}
	require.Len(t, turn.Problems, notesMax)
	require.Equal(t, "octo/hello: no card can have this", turn.Problems[0])
}
