package runs

import (
	"errors"
	"testing"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/testing/partialrows"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

func runsOf(w *partialrows.World) *Runs {
	return New(Params{Store: w.Store, Board: board.New(w.Store, zerolog.Nop())})
}

func TestFields_ResolveFailures(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		_, err := (&Announcer{Runs: runsOf(w)}).resolveFailures(t.Context(), page{rows: w.Rows})
		see(nil, err)
		see(w.Stored(t.Context()))
	})
}

func TestFields_Runs(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		ctx := t.Context()
		r := runsOf(w)
		begin := trigger.SetField("state", trigger.StateRunning) // it applies to no row
		for _, row := range w.Rows {
			_, err := r.apply(ctx, &row, begin, &w.Bots[1], false)
			see(errors.Is(err, trigger.ErrStop), nil)
		}
	})
}
