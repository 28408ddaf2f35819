package waiting

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/partialrows"
)

func TestFields_Scheduler(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		scheduler := &Scheduler{Store: w.Store}
		for _, row := range w.Rows {
			see(scheduler.busy(t.Context(), &w.Subs[2], row.Event.EID))
		}
	})
}
