package writestate

import (
	"context"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// anyPagesURL stands for the server's address, so that a comment with only a card's link is not taken for empty.
const anyPagesURL = "https://pages.invalid"

// SkipsUnchanged reports whether a trigger's sweeps may leave out cards: it is the members', and its `do` can change nothing.
func SkipsUnchanged(sub *trigger.Subscription) bool {
	if !sub.ByMember || sub.Do == nil || sub.Do.Create != nil || len(sub.Consume) > 0 {
		return false
	}
	return sub.Do.Comment == "" || match.HasExpression(sub.Do.Comment)
}

// LeavesUnchanged reports whether a sweep skips the card of one of its events, because the trigger's `do` would not change
// that card (T14, the meter). The scheduler and plans both ask it. An action that would fail is not skipped, so that
// its row reports the error.
func LeavesUnchanged(ctx context.Context, store trigger.Tables, planner *editplan.Planner, m *match.Matcher, e *trigger.Event, card *tracker.Card) (bool, error) {
	sub := m.Subscription()
	if !SkipsUnchanged(sub) {
		return false, nil
	}
	board := planner.Boards[card.BoardID]
	declaration, err := ReadDeclared(ctx, store, board, card, sub.Do)
	if err != nil {
		return false, err
	}
	names := declared.NamesOf(ctx, store, sub.TenantID, planner.Boards)
	row := &trigger.Effect{Kind: trigger.KindAction, Event: *e}
	row.Event.CurrentBoard = board
	row.Event.Names = names
	row.Event.PagesURL = anyPagesURL
	return changesNothing(planner, declaration, m, row, card), names.Err()
}

func changesNothing(planner *editplan.Planner, declaration editplan.Declared, m *match.Matcher, row *trigger.Effect, card *tracker.Card) bool {
	_, allowed, err := declaration.EvaluateDo(m, row, card)
	if err != nil || allowed.Comment != "" {
		return false
	}
	edit, err := planner.EditOf(card, allowed.CardAction)
	if err != nil {
		return false
	}
	if edit.Column == card.ColumnID {
		edit.Column = ""
	}
	change, err := edit.Apply(card.Clone())
	return err == nil && change == nil
}
