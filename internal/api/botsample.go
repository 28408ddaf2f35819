package api

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sampleKey is the key of a test launch's card in a tenant that has keyed cards.
const sampleKey = "test"

// likeRealCard gives the card of a test launch the fields that an application's cards have, so that a receiver can be
// built from the sample. It takes the trigger's board if that is declared, and otherwise the first declared one.
func (a *API) likeRealCard(ctx context.Context, card *tracker.Card, sub *trigger.Subscription, all []trigger.Subscription) error {
	boards, err := a.Store.Boards().List(ctx, card.TenantID)
	if err != nil {
		return err
	}
	boards = slices.DeleteFunc(boards, func(b tracker.Board) bool { return !b.IsDeclared() || len(b.Columns) == 0 })
	if len(boards) == 0 && !slices.ContainsFunc(all, func(s trigger.Subscription) bool { return s.Feed }) {
		return nil
	}
	card.AppKey = sampleKey
	card.Due = card.CreatedAt.UTC().AddDate(0, 0, 7).Format("2006-01-02")
	card.Assignees = []string{card.OpenedBy}
	if len(boards) == 0 {
		return nil
	}
	board := &boards[max(0, slices.IndexFunc(boards, func(b tracker.Board) bool { return b.ID == sub.On.BoardID }))]
	card.BoardID = board.ID
	card.ColumnID = board.Columns[max(0, slices.IndexFunc(board.Columns, func(c tracker.Column) bool { return c.ID == sub.On.To }))].ID
	card.DisplayName = "TEST-1"
	card.OnDeclaredBoard = true
	for kind, field := range map[declared.Kind]*[]string{declared.OfPeople: &card.Assignees, declared.OfLabels: &card.Labels} {
		list, err := declared.Read(ctx, a.Store, board, kind)
		if err != nil {
			return err
		}
		if entries := list.Entries(); len(entries) > 0 {
			*field = []string{entries[0].ID}
		}
	}
	return nil
}
