package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestEffectList_OmitsWhatOnlyExpressionsRead checks the fields that are stored without having a JSON name.
func (b *suite) TestEffectList_OmitsWhatOnlyExpressionsRead(t *testing.T) {
	row := effect(1, lane, b.store.Now())
	row.Event.Body = new("") // an empty body is not an unknown one
	row.Event.After = &tracker.Snapshot{Title: "Title", Number: 7, Author: "ana"}
	b.materialize(t, row)
	stored := b.row(t, row.ID).Event
	require.Equal(t, row.Event.Body, stored.Body)
	require.Equal(t, row.Event.After, stored.After)

	listed, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, IDs: []string{row.ID}})
	require.NoError(t, err)
	require.Len(t, listed, 1)
	require.Nil(t, listed[0].Event.Body)
	require.Equal(t, &tracker.Snapshot{Title: "Title"}, listed[0].Event.After)
}
