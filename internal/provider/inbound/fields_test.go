package inbound

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/partialrows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestFields_LookUps(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		h := new(Handler)
		h.Store = w.Store
		for _, row := range w.Rows {
			row.ID += "-webhook"
			row.Slot = ""
			row.Kind = trigger.KindProjection
			row.HookID = "tracker"
			row.Event.Kind = trigger.KindDelivery
			_, err := w.Store.EffectMaterialize(t.Context(), partialrows.Tenant, []trigger.Effect{row})
			see(nil, err)
		}
		for _, row := range w.Rows {
			row.HookID = "tracker"
			see(h.awaitEarlier(t.Context(), &row) != nil, nil)
		}
	})
}

func TestFields_ReplayFailed(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		see(nil, ReplayFailed(t.Context(), w.Store, &trigger.Hook{TenantID: partialrows.Tenant, ID: "tracker"}))
		rows, err := w.Stored(t.Context())
		for _, row := range rows {
			see(row.State, err)
		}
	})
}
