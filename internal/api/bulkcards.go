package api

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// bulkWait is the timeout of a bulk change of cards, including its relay.
const bulkWait = 30 * time.Second

// BulkCards are the cards of a bulk change.
type BulkCards struct {
	Cards []CardText `json:"cards" minItems:"1" maxItems:"500" nullable:"false" doc:"without duplicates"`
}

// bulkMoveBody describes a move of several cards to one column.
type bulkMoveBody struct {
	BulkCards
	Board  string `json:"board" maxLength:"64" pattern:"^[A-Za-z0-9_-]+$" doc:"the board that all of the cards are on"`
	Column string `json:"column" minLength:"1" maxLength:"64" doc:"the column's id or name"`
	At     string `json:"at,omitempty" enum:"top,bottom" doc:"which end of the column the cards go to, in request order. By default cards that are already in the column keep their positions, and the others go to the bottom"`
}

// bulkLabelBody lists labels to add to several cards, and to remove from them.
type bulkLabelBody struct {
	BulkCards
	NamesBody
}

// bulkChanged has the result for each card of a bulk change.
type bulkChanged struct {
	Items []cardResult `json:"items" doc:"in the order of the cards"`
}

// cardResult is the result for one card.
type cardResult struct {
	ID     string `json:"id" doc:"the card's id, or its name in the request if it was not found by that name"`
	Name   string `json:"name,omitempty"`
	Result string `json:"result" enum:"changed,unchanged,not_found,refused,unknown" doc:"unknown: the database did not respond, and the card may have changed"`
	Rev    int64  `json:"rev,omitempty"`
	Detail string `json:"detail,omitempty" doc:"why the change was rejected"`
}

func (a *API) registerBulkCards(api *routeTable) {
	few := newCallLimit(4, false)
	onPost(api, "/v1/tenants/{tenant}/bulk/cards/move", func(ctx context.Context, in *struct {
		TenantInput
		Body bulkMoveBody
	},
	) (*one[bulkChanged], error) {
		wctx, cancel := context.WithTimeout(ctx, bulkWait)
		defer cancel()
		b := &in.Body
		boardID, columnID, err := a.column(wctx, in.Tenant, b.Board, b.Column)
		if err != nil {
			return nil, a.fail(inBody(err))
		}
		b.Column = columnID
		ids, err := a.ids(wctx, in.Tenant, &b.BulkCards)
		if err != nil {
			return nil, a.fail(inBody(err))
		}
		positions, err := a.positions(wctx, &tracker.Card{TenantID: in.Tenant, BoardID: boardID}, b, ids)
		if err != nil {
			return nil, a.fail(err)
		}
		return a.changeCards(ctx, wctx, in.Tenant, ids, func(_ context.Context, card *tracker.Card, _ time.Time) (*tracker.BoardEvent, error) {
			if card.BoardID != boardID {
				return nil, tracker.Fieldf("board", "the card is on another board")
			}
			if b.At == "" && card.ColumnID == b.Column {
				return nil, nil
			}
			return tracker.Edit{Column: b.Column, Position: positions[card.ID].chosen(card.Position)}.Apply(card)
		})
	}, named("bulk-move-cards", "Move up to 500 cards of a board to one of its columns. Each card succeeds or fails on its own."), bulkCards, few.apply, reportsBoardOnly)

	onPost(api, "/v1/tenants/{tenant}/bulk/cards/label", func(ctx context.Context, in *struct {
		TenantInput
		Body bulkLabelBody
	},
	) (*one[bulkChanged], error) {
		if err := in.Body.check(); err != nil {
			return nil, a.fail(inBody(err))
		}
		wctx, cancel := context.WithTimeout(ctx, bulkWait)
		defer cancel()
		ids, err := a.ids(wctx, in.Tenant, &in.Body.BulkCards)
		if err != nil {
			return nil, a.fail(inBody(err))
		}
		return a.changeCards(ctx, wctx, in.Tenant, ids, a.labeling(&in.Body.NamesBody))
	}, named("bulk-label-cards", "Add labels to up to 500 cards, and remove others. Each card succeeds or fails on its own."), bulkCards, few.apply, reportsBoardOnly)
}

// ids returns the cards' ids.
func (a *API) ids(ctx context.Context, tenantID string, b *BulkCards) ([]string, error) {
	lookup := a.cardsOf(tenantID)
	lookup.indexed = true
	return lookup.ids(ctx, "cards", texts[string](b.Cards))
}

// bulkCards allows a body with 500 ids.
func bulkCards(o *huma.Operation) { o.MaxBodyBytes = 512 << 10 }

// bulkPosition is the new position of one card. No other card is between low and high.
type bulkPosition struct{ at, low, high string }

// chosen returns the card's new position. It always differs from the present one: if a
// move leaves the position unchanged, the board puts the card at the bottom.
func (p bulkPosition) chosen(now string) string {
	if p.at == now {
		if other, ok := tracker.PositionsBetween(p.low, p.high, 1); ok {
			return other[0]
		}
	}
	return p.at
}

// positions returns the new position of each card, at the column's top or bottom. on is a
// card of the board.
func (a *API) positions(ctx context.Context, on *tracker.Card, b *bulkMoveBody, ids []string) (map[string]bulkPosition, error) {
	at, err := a.Board.Position(ctx, on, b.Column, board.Place{Top: b.At == "top"}, a.Store.Now())
	if err != nil {
		return nil, err
	}
	low, high := at, ""
	if b.At == "top" {
		low, high = "", at
	}
	list, ok := tracker.PositionsBetween(low, high, len(ids)-1)
	if !ok {
		return nil, errors.New("no free positions at the end of a column")
	}
	if b.At == "top" {
		list = append(list, at)
	} else {
		list = slices.Insert(list, 0, at)
	}
	out := make(map[string]bulkPosition, len(ids))
	for i, id := range ids {
		p := bulkPosition{at: list[i], low: list[i]}
		if b.At == "top" {
			p.low, p.high = "", list[i]
			if i > 0 {
				p.low = list[i-1]
			}
		} else if i+1 < len(list) {
			p.high = list[i+1]
		}
		out[id] = p
	}
	return out, nil
}

// cardsAtOnce is how many cards a bulk change has in memory. 500 with the longest texts would take a
// gigabyte.
const cardsAtOnce = 50

// changeCards applies the same edit to several cards.
func (a *API) changeCards(ctx, wctx context.Context, tenantID string, ids []string, f edit) (*one[bulkChanged], error) {
	if len(slices.Compact(slices.Sorted(slices.Values(ids)))) < len(ids) {
		return nil, a.fail(tracker.Fieldf("body.cards", "must not list a card twice"))
	}
	bulk, out := uuid.NewString(), bulkChanged{Items: make([]cardResult, 0, len(ids))}
	for some := range slices.Chunk(ids, cardsAtOnce) {
		before := make(map[string]*tracker.Card, len(some))
		results, err := a.Board.ChangeMany(wctx, tenantID, some, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			var was *tracker.Card
			id := ""
			if card != nil {
				id = card.ID
			}
			next, event, err := a.changer(wctx, tenantID, id, &MatchInput{}, &was, f)(card, now)
			if event != nil {
				event.Bulk = bulk
			}
			before[id] = was
			return next, event, err
		})
		if err != nil && len(out.Items) == 0 {
			return nil, a.fail(inBody(err))
		}
		if err != nil { // others have changed, so the answer has to tell of each
			for _, id := range some {
				results = append(results, board.CardChanged{CardID: id, Err: err})
			}
		}
		for i := range results {
			r := &results[i]
			out.Items = append(out.Items, a.cardResult(r))
			if r.Err == nil && r.Written {
				noteCard(ctx, before[r.CardID], r.Card)
				a.noteBoardOnly(ctx, r.Changed)
			}
		}
	}
	a.suggestNames(wctx, tenantID, out.Items)
	return &one[bulkChanged]{out}, nil
}

// suggestNames says what the first names that were not found may have meant. Each costs a search.
func (a *API) suggestNames(ctx context.Context, tenantID string, results []cardResult) {
	searches := 10
	for i := range results {
		if r := &results[i]; r.Result == "not_found" && searches > 0 {
			r.Detail = a.misnamed(ctx, tenantID, r.ID)
			searches--
		}
	}
}

func (a *API) cardResult(r *board.CardChanged) cardResult {
	out := cardResult{ID: r.CardID, Result: "unchanged"}
	var field *tracker.FieldError
	switch {
	case errors.Is(r.Err, tracker.ErrNotFound):
		out.Result = "not_found"
	case errors.As(r.Err, &field):
		out.Result, out.Detail = "refused", field.Error()
	case errors.Is(r.Err, member.ErrKeyedCard):
		out.Result = "refused"
		out.Detail = member.ErrKeyedCard.Error()
	case errors.Is(r.Err, tracker.ErrPendingFull):
		out.Result, out.Detail = "refused", tracker.ErrPendingFull.Error()+"; retry"
	case r.Err != nil:
		a.Logger.Warn().Err(r.Err).Msg("API: a card of a bulk change could not be written")
		out.Result = "unknown"
	case r.Card == nil:
		out.Result = "not_found"
	default:
		out.Name, out.Rev = r.Card.Name(), r.Card.Rev
		if r.Written {
			out.Result = "changed"
		}
	}
	return out
}
