// Package partialrows checks that a function reads no field outside the trigger.View that it selects: on
// random rows, it must do the same if the store returns them whole.
package partialrows

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// worlds is how many sets of random rows are compared. `make test` compares a third of them.
const worlds = 120

// World is a store with a tenant's configuration, cards and random rows. Time stands still.
type World struct {
	Store *Store
	Rows  []trigger.Effect
	Bots  []trigger.Bot
	Subs  []trigger.Subscription
}

// Stored returns the rows as they are stored now.
func (w *World) Stored(ctx context.Context) ([]trigger.Effect, error) {
	return w.Store.EffectList(ctx, trigger.EffectQuery{TenantID: Tenant, Limit: len(w.Rows)})
}

// Store is a store in memory that may ignore a query's view.
type Store struct {
	*boardmem.Store
	whole bool
}

// EffectList implements trigger.EffectOutbox.
func (s *Store) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	if s.whole && q.Fields != nil {
		q = q.Select(trigger.ViewWhole)
	}
	return s.Store.EffectList(ctx, q)
}

// Compare calls use with partial and with whole rows. It compares the results that use passes to see, as JSON.
func Compare(t *testing.T, use func(t *testing.T, w *World, see func(result any, err error))) {
	t.Helper()
	tier.Slow(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		run := func(seed uint64, store *Store) (results []string) {
			see := func(result any, err error) {
				require.NoError(t, err)
				text, err := json.Marshal(result)
				require.NoError(t, err)
				results = append(results, string(text))
			}
			use(t, fill(t, store, seed), see)
			return results
		}
		for seed := range uint64(tier.Count(worlds/3, worlds)) {
			whole, partial := run(seed, &Store{Store: boardmem.New(), whole: true}), run(seed, &Store{Store: boardmem.New()})
			for i := range whole {
				require.Equal(t, whole[i], partial[i], "a field outside the view is read: seed %d, result %d", seed, i)
			}
		}
	})
}
