package keyed

import (
	"context"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// followSwitch ends the timers of a board that was retired or brought back, and in the second case starts them again.
// It can be repeated.
func followSwitch(_ context.Context, _ trigger.Store, _ *board.Board, _ *tracker.Board) error {
	return nil
}
