package writestate

import (
	"context"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ReadDeclared returns as much of a board's declaration as an action on one of its cards needs. board may be nil.
func ReadDeclared(ctx context.Context, store trigger.Tables, board *tracker.Board, card *tracker.Card, action *trigger.CardAction) (d editplan.Declared, err error) {
	if !board.IsDeclared() {
		return d, nil
	}
	d.Board = board
	if card.AppKey == "" {
		return d, nil
	}
	if len(action.AddLabels) > 0 {
		if d.Labels, err = declared.Labels(ctx, store, board); err != nil {
			return d, err
		}
	}
	if len(action.Assign) > 0 {
		d.People, err = declared.People(ctx, store, board)
	}
	return d, err
}
