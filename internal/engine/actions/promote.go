package actions

import (
	"cmp"
	"context"
	"maps"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Promote assigns the bot and its arguments to the row's card, and moves the card if the
// promotion has a column, with one write. It changes nothing if the card has the
// bot already, or if this row or the row of a later event has promoted it: people may
// have changed it since. A card that has left the trigger's board stays in its column.
func (x *Executor) Promote(ctx context.Context, row *trigger.Effect, bot *trigger.Bot, p trigger.Promotion) Result {
	sub, err := rows.Subscription(ctx, x.Config.Subscriptions(), row)
	if err != nil {
		return Result{Err: err}
	}
	return x.writeOnce(ctx, row, row.CardID, func(card *tracker.Card) (cardWrite, error) {
		w := cardWrite{outcome: trigger.OutcomePromoted, plan: trigger.LaunchPlan{BotID: bot.ID, Promote: &p}}
		if card == nil || rows.CardRecreated(row, card) {
			return cardWrite{outcome: trigger.OutcomeCardGone}, nil
		}
		toColumn := p.ToColumn
		if leftOwnBoard(row, sub, card) {
			toColumn = ""
		}
		later := row.Generation == 0 && card.PromotedSeq > row.EventSeq
		switch {
		case WrittenBy(row, card) != "", card.BotID == bot.ID && cmp.Or(toColumn, card.ColumnID) == card.ColumnID:
			return w, nil
		case card.BotID == bot.ID:
			return cardWrite{outcome: trigger.OutcomeAlreadyPromoted}, nil
		case later && row.Plan != nil: // the later promotion may have replaced this row's record
			return w, nil
		case later:
			return cardWrite{outcome: trigger.OutcomeSuperseded}, nil
		}
		if toColumn != "" && toColumn != card.ColumnID {
			board, err := x.board(ctx, row.TenantID, card.BoardID)
			if err != nil {
				return w, err
			}
			switch {
			case board.Column(toColumn) != nil:
			case board.IsDeclared():
				w.skipped = editplan.SkipRetired(board, toColumn)
				toColumn = ""
			default:
				return w, rows.Permanent("board %s has no column %s", card.BoardID, toColumn)
			}
		}
		event, err := tracker.Edit{Column: toColumn}.Apply(card)
		w.card = card
		w.event = cmp.Or(event, &tracker.BoardEvent{Kind: tracker.KindPromoted})
		rows.Attribute(w.event, row, tracker.Actor{Kind: tracker.ActorBot, ID: bot.ID, Name: bot.Name()})
		card.BotID, card.BotArgs = bot.ID, maps.Clone(p.Args)
		card.PromotedBy, card.PromotedSeq = row.IdempotencyKey(), row.EventSeq
		return w, err
	})
}
