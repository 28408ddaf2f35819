package actions

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// skipDuplicate returns OutcomeCardExists if the row's action would create a second unfinished card with
// the link that its event names. It returns nil if the action may create its card.
func (x *Executor) skipDuplicate(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) *Result {
	// With a plan, an earlier attempt has passed this check.
	if row.Job() == trigger.JobThen || row.Plan != nil || !x.Evaluator.Matcher(sub).CreatesNamedCard(&row.Event) {
		return nil
	}
	// Actions that had failed or awaited approval may have returned to their line together.
	switch line, err := rows.ReadLine(ctx, x.Outbox, row.TenantID, trigger.LinkOrderKey(row.Event.CardRef)); {
	case err != nil:
		return &Result{Err: rows.Lookup(err)}
	case len(line) > 0 && line[0].State.Live() && line[0].ID < row.Event.ID():
		return &Result{Postponed: rows.AwaitEarlier(row, x.Board.Clock.Now())}
	}
	boardID := cmp.Or(sub.Do.Create.BoardID, sub.On.BoardID)
	card, err := x.unfinishedCard(ctx, row, boardID)
	if card != nil {
		var wait bool
		if wait, err = x.mayBeMoved(ctx, row, card); wait {
			return &Result{Postponed: rows.AwaitEarlier(row, x.Board.Clock.Now())}
		}
	}
	if card != nil && err == nil { // a move may have ended between the two reads
		card, err = x.unfinishedCard(ctx, row, boardID)
	}
	switch {
	case err != nil:
		return &Result{Err: rows.Lookup(err)}
	case card != nil:
		return &Result{Outcome: trigger.OutcomeCardExists}
	}
	return nil
}

// unfinishedCard returns an unfinished card on a board that has the link which the row's event names, or
// nil. The event's own cards don't count. Nor do those of a board on which no card can be finished.
func (x *Executor) unfinishedCard(ctx context.Context, row *trigger.Effect, boardID string) (*tracker.Card, error) {
	cards, err := links.Links{Store: x.Store}.Cards(ctx, row.TenantID, row.Event.CardRef)
	if err != nil || len(cards) == 0 {
		return nil, err
	}
	boards, err := declared.ReadBoards(ctx, x.Config.Boards(), row.TenantID, boardID)
	board := boards[boardID]
	if board == nil || !slices.ContainsFunc(board.Columns, func(c tracker.Column) bool { return c.Terminal }) {
		return nil, err
	}
	for _, card := range cards {
		link := card.Link(row.Event.CardRef)
		if !card.Deleted && card.BoardID == boardID && link != nil && link.EventSeq != row.EventSeq && !board.IsTerminal(card.ColumnID) {
			return card, nil
		}
	}
	return nil, nil
}

// mayBeMoved reports whether the action of an event before the row's has yet to move the card.
func (x *Executor) mayBeMoved(ctx context.Context, row *trigger.Effect, card *tracker.Card) (bool, error) {
	head, err := x.Store.HeadGet(ctx, row.TenantID)
	if err != nil || head.Cursor < row.EventSeq-1 { // rows are complete only up to the cursor
		return err == nil, err
	}
	ofCard, err := x.Outbox.EffectList(ctx, trigger.EffectQuery{
		TenantID: row.TenantID, CardIDs: []string{card.ID}, States: rows.Unfinished, Newest: true, AfterID: row.Event.ID(), Limit: rows.RecentMax,
	}.Select(trigger.ViewStatus))
	if err != nil {
		return false, err
	}
	reader := writestate.NewReader(x.Store, row.TenantID)
	for i := range ofCard {
		o := &ofCard[i]
		paused := o.State == trigger.StateHeld && slices.Contains(trigger.PauseReasons(), o.Reason)
		if !o.State.Live() && !o.AwaitsTurn() && !paused {
			continue
		}
		switch sub, err := x.Config.Subscriptions().Get(ctx, row.TenantID, o.SubscriptionID); {
		case errors.Is(err, tracker.ErrNotFound):
		case err != nil:
			return false, err
		case sub.Do == nil:
		case sub.Do.Move != "":
			return true, nil
		case editplan.MayMoveByLabel(card, sub.Do):
			if n, err := reader.LabelConnection(ctx, card); err != nil || n.Rewrite(sub.Do).Move != "" {
				return err == nil, err
			}
		}
	}
	return false, nil
}
