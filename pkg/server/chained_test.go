package server

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// On MongoDB 8, a move's audit entry is saved with its card.
func TestAMoveIsAuditedWhetherOrNotItWritesItsCard(t *testing.T) {
	t.Parallel()
	b, store, token := startCounted(t, &commandLog{}, trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindDeleted}}})
	card := as[api.Card](t, http.StatusCreated, b.send(t, token, "POST", "/v1/tenants/counted/cards", "", `{"board":"work","column":"todo","title":"A"}`))
	for i, c := range []struct {
		column          string
		status, changes int
	}{
		{"ready", http.StatusOK, 1},
		{"ready", http.StatusOK, 0},
		{"nowhere", http.StatusUnprocessableEntity, 0},
		{"todo", http.StatusOK, 1},
	} {
		b.send(t, token, "POST", "/v1/tenants/counted/cards/"+card.ID+"/move", "", `{"column":"`+c.column+`"}`)
		entries, err := store.Audit().List(t.Context(), "counted")
		require.NoError(t, err)
		require.Len(t, entries, i+2)
		require.Equal(t, c.status, entries[0].Status)
		require.Len(t, entries[0].Changes, c.changes)
	}
}
