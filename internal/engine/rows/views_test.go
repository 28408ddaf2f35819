package rows

import (
	"testing"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/testing/partialrows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestFields_Slots(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		for i := range w.Bots {
			slots, err := BotSlots(t.Context(), w.Store, new(zerolog.Nop()), &w.Bots[i], w.Store.Now())
			slots.Over = nil
			see(slots, err)
		}
		see(w.Stored(t.Context()))
	})
}

func TestFields_Causes(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		for _, cardID := range partialrows.Cards {
			see(InheritedCause(t.Context(), w.Store, partialrows.Tenant, partialrows.Board, cardID, w.Store.Now()))
		}
	})
}

func TestFields_ChecksOfWrites(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		for i := range w.Rows {
			err := CheckSkipped(t.Context(), w.Store, w.Rows[i:i+1], trigger.Step{From: trigger.States()}, 0)
			see(err != nil, nil)
		}
	})
}
