package maintenance

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/partialrows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestFields_Janitor(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		j := &Janitor{Outbox: w.Store}
		var eids []string
		var rows []trigger.EffectSeq
		for _, row := range w.Rows {
			eids = append(eids, trigger.ReportPrefix(trigger.KindEffectFailed)+row.ID+":1")
			rows = append(rows, trigger.EffectSeq{ID: row.ID, EventSeq: row.EventSeq})
			row.ID = trigger.PoisonID(row.Event.ID())
			row.Slot = ""
			_, err := w.Store.EffectMaterialize(t.Context(), partialrows.Tenant, []trigger.Effect{row})
			see(nil, err)
		}
		see(j.unannounced(t.Context(), partialrows.Tenant, eids))
		see(j.gone(t.Context(), partialrows.Tenant, rows))
	})
}
