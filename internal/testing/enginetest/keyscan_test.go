package enginetest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// pageCounter counts the reads of rows.
type pageCounter struct {
	trigger.Store
	pages int
}

func (s *pageCounter) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	s.pages++
	return s.Store.EffectList(ctx, q)
}

// Only a row that is older than the log can have a key whose event is not in it.
func TestTheSearchForAKeyEndsAtTheLogsFirstEvent(t *testing.T) {
	t.Parallel()
	store := &pageCounter{Store: boardmem.New()}
	var rows []trigger.Effect
	for seq := range 2000 {
		rows = append(rows, Effect(seq+1, "bot:bot1", store.Now()))
	}
	_, err := store.EffectMaterialize(t.Context(), Tenant, rows)
	require.NoError(t, err)
	require.NoError(t, store.EventInsertMany(t.Context(), Tenant, []trigger.Event{trigger.VoidEvent(Tenant, 500)}))

	other := rows[0]
	other.Event = trigger.Event{TenantID: Tenant, Seq: 1, BoardEvent: tracker.BoardEvent{EID: tracker.NewBoardEID()}}
	_, err = trigger.ResolveEffectID(t.Context(), store, Tenant, other.NewKey())
	require.ErrorIs(t, err, tracker.ErrNotFound)
	require.Equal(t, 1, store.pages)
}
