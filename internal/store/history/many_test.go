package history_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAPeriodHasTheChangesOfEachCard(t *testing.T) {
	t.Parallel()
	for name, open := range map[string]func(*testing.T) trigger.Store{
		"embedded": func(*testing.T) trigger.Store { return boardmem.New() },
		"MongoDB":  func(t *testing.T) trigger.Store { t.Helper(); return testdb.Store(t) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const tenant = enginetest.Tenant
			r := enginetest.NewReplica(open(t), "r1", nil)
			label := func(id, name string) {
				_, err := r.Board.Edit(t.Context(), tenant, id, enginetest.EditBy(enginetest.Mona, tracker.Edit{AddLabels: []string{name}}))
				require.NoError(t, err)
			}
			r.CreateCard(t, tenant, "a")
			r.CreateCard(t, tenant, "b")
			label("a", "before") // seq 3
			label("a", "one")
			label("b", "two")
			label("a", "three")
			cards, err := r.Store.CardsGet(t.Context(), tenant, []string{"a", "b"})
			require.NoError(t, err)
			for _, card := range cards {
				card.Pending = nil
			}
			var log trigger.EventLog = r.Store
			var reads int
			if mongo, ok := r.Store.(*boardmongo.Store); ok {
				log = countsReads{mongo, &reads}
			}
			period, err := history.ReadAhead(t.Context(), log, tenant, cards, 3)
			require.NoError(t, err)
			added := func(id string) (labels []string) {
				card, err := r.Board.CardGet(t.Context(), tenant, id)
				require.NoError(t, err)
				card.Pending = nil
				changes, err := period.Of(t.Context(), card)
				require.NoError(t, err)
				for i := range changes {
					labels = append(labels, changes[i].Added...)
				}
				return labels
			}
			require.Equal(t, []string{"one", "three"}, added("a"))
			require.Equal(t, []string{"two"}, added("b"))
			require.Zero(t, reads, "MongoDB reads the cards together")

			label("b", "meanwhile")
			require.Equal(t, []string{"two", "meanwhile"}, added("b"))
		})
	}
}

// countsReads counts the reads of a single card's events.
type countsReads struct {
	*boardmongo.Store
	reads *int
}

func (s countsReads) EventListByCard(ctx context.Context, tenantID, cardID string, before int64, limit int) ([]trigger.Event, error) {
	*s.reads++
	return s.Store.EventListByCard(ctx, tenantID, cardID, before, limit)
}
