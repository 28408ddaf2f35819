package boardmem

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The comments beside a tenant's cards go with them.
func TestPurgeTakesComments(t *testing.T) {
	t.Parallel()
	s := newStore()
	for _, tenant := range []string{"acme", "acme-2"} {
		require.NoError(t, s.CardsWrite(t.Context(), tracker.CardWrite{
			Next: &tracker.Card{TenantID: tenant, ID: "c1", Incarnation: "i", Rev: 1}, Comment: &tracker.Comment{ID: "x", Body: "text"},
		})[0])
	}
	n, err := s.TenantPurge(t.Context(), "acme", 10)
	require.NoError(t, err)
	require.Equal(t, 1, n)
	require.Equal(t, 1, s.comments.byKey.count(everything))
	require.NotNil(t, s.comments.get(key{"acme-2", "c1"}))
}

// An announcement would write to the log of a tenant that is gone.
func TestPurgeTakesAnnouncements(t *testing.T) {
	t.Parallel()
	s := newStore()
	now := s.Now()
	_, err := s.EffectMaterialize(t.Context(), "acme", []trigger.Effect{{
		ID: "acme/000000000001|s1", TenantID: "acme", Kind: trigger.KindLaunch, State: trigger.StateFailed, AnnounceAt: now, UpdatedAt: now,
	}})
	require.NoError(t, err)
	due, err := s.EffectsUnannounced(t.Context(), now.Add(time.Hour), 10)
	require.NoError(t, err)
	require.Len(t, due, 1)
	_, err = s.TenantPurge(t.Context(), "acme", 10)
	require.NoError(t, err)
	due, err = s.EffectsUnannounced(t.Context(), now.Add(time.Hour), 10)
	require.NoError(t, err)
	require.Empty(t, due)
}
