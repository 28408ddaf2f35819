package engine

import (
	"context"

	"github.com/triggerd/triggerd/internal/app/keyed"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// ApplyCardChange applies an application's change of one of its cards (E9, card changes). For a repeat, Written is
// false, and Card may be nil. A rejected change gets a *trigger.VersionError or a *tracker.FieldError. After any
// other error, repeat the call.
func ApplyCardChange(ctx context.Context, store trigger.Store, b *board.Board, tenantID string, change tracker.CardChange) (tracker.Changed, error) {
	return keyed.ApplyOne(ctx, store, b, tenantID, change)
}

// BoardChanged is the result of ApplyBoardChange. It has the Board after the change, and the one Before. Written is
// false if the board already had the change's version, or a higher one.
type BoardChanged = keyed.BoardChanged

// ApplyBoardChange applies a snapshot of an application's board (E10, board changes). Its errors are those of ApplyCardChange.
func ApplyBoardChange(ctx context.Context, store trigger.Store, b *board.Board, tenantID string, change tracker.BoardChange) (BoardChanged, error) {
	return keyed.ApplyBoardChange(ctx, store, b, tenantID, change)
}
