package enginetest

import (
	"context"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// pageCounter counts the reads of rows.
type pageCounter struct {
	trigger.Store
	pages, rows int
}

func (s *pageCounter) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	s.pages++
	rows, err := s.Store.EffectList(ctx, q)
	s.rows += len(rows)
	return rows, err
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

func TestTheKeyOfASweepIsFoundByReadingOneRow(t *testing.T) {
	t.Parallel()
	store := &pageCounter{Store: boardmem.New()}
	var rows []trigger.Effect
	for seq := range 50 {
		row := Effect(seq+1, "bot:bot1", store.Now())
		row.Event = trigger.Event{TenantID: Tenant, Seq: int64(seq + 1), BoardEvent: tracker.BoardEvent{EID: "custom:sweep", CardID: strconv.Itoa(seq)}}
		row.Key = row.NewKey()
		rows = append(rows, row)
	}
	_, err := store.EffectMaterialize(t.Context(), Tenant, rows)
	require.NoError(t, err)
	id, err := trigger.ResolveEffectID(t.Context(), store, Tenant, rows[20].Key)
	require.NoError(t, err)
	require.Equal(t, rows[20].ID, id)
	require.Equal(t, 1, store.rows)
}
