package gate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW31_BulkRowsComeLastButAreNotStarved(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	for n := range int64(22) {
		_, err := store.EffectMaterialize(t.Context(), "acme", []trigger.Effect{{
			ID: trigger.EventID("acme", n), TenantID: "acme", Lane: "bot:b", State: trigger.StatePending, NotBefore: store.Now(), Bulk: n < 3,
		}})
		require.NoError(t, err)
	}
	g := New(Params{Outbox: store, Pool: admission.NewPool(1, 0, 0)})
	a := Admission{lane: rows.Lane{TenantID: "acme", Name: "bot:b"}}
	var places []int
	for place := range 22 {
		claimed, err := g.Claim(t.Context(), a, trigger.ClaimParams{TenantID: "acme", Lane: "bot:b", Now: store.Now(), Limit: 1})
		require.NoError(t, err)
		if claimed.Rows[0].Bulk {
			places = append(places, place)
		}
	}
	require.Equal(t, []int{9, 19, 21}, places)
}
