package boardmongo

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// CardList implements tracker.CardStore.
func (s *Store) CardList(ctx context.Context, p tracker.CardListParams) (tracker.CardPage, error) {
	page, err := p.Page(s.cardsRead(ctx, p))
	if err != nil {
		return tracker.CardPage{}, fmt.Errorf("list cards of %s: %w", p.TenantID, err)
	}
	return page, nil
}

// cardStep is how many cards are read at first: all of a normal page. The largest have 50 KB of text.
const cardStep = 101

// cardsRead reads the cards for a page in steps, which get larger while the cards are small. A card that is
// moved meanwhile may be read twice, and keeps its first place.
func (s *Store) cardsRead(ctx context.Context, p tracker.CardListParams) iter.Seq2[tracker.Card, error] {
	return func(yield func(tracker.Card, error) bool) {
		listed := make(map[string]bool)
		for left, step := p.ReadLimit(), cardStep; left > 0; {
			n := min(step, left)
			cards, err := s.cardsAfter(ctx, p, n)
			if err != nil {
				yield(tracker.Card{}, err)
				return
			}
			bytes := 0
			for i := range cards {
				if listed[cards[i].ID] {
					continue
				}
				listed[cards[i].ID] = true
				left--
				if !yield(cards[i], nil) {
					return
				}
				bytes += cards[i].ListedBytes()
			}
			if len(cards) < n {
				return
			}
			p.After = cards[n-1].Key()
			if bytes < tracker.PageBytes {
				step *= 2
			}
		}
	}
}

// cardsAfter reads up to limit cards, with one query for each span of the index. One
// query with $or would be simpler, but servers sort its result in memory.
func (s *Store) cardsAfter(ctx context.Context, p tracker.CardListParams, limit int) (read []tracker.Card, err error) {
	spans, order := cardSpans(p)
	// tracker.Card.Listed leaves out the same fields.
	bare := bson.D{}
	for _, field := range []string{"body", "comments", "files", "pending", "pending_at", "settings", "upstream"} {
		bare = append(bare, bson.E{Key: field, Value: 0})
	}
	for _, span := range spans {
		if len(read) == limit {
			break
		}
		span = append(span, bson.E{Key: "deleted", Value: bson.D{{Key: "$ne", Value: true}}})
		page, err := findAll[tracker.Card](ctx, s, collCards, span, options.Find().SetSort(order).SetLimit(int64(limit-len(read))).SetProjection(bare))
		if err != nil {
			return nil, err
		}
		read = append(read, page...)
	}
	return read, nil
}

// cardSpans returns the filters and the order of a list. After a key there are up to five:
// cards at the same position, the others in its column, those without a position, the other
// columns of its board, and the other boards.
func cardSpans(p tracker.CardListParams) (spans []bson.D, order bson.D) {
	past, dir := "$gt", 1
	if p.Backward {
		past, dir = "$lt", -1
	}
	for _, field := range []string{"board_id", "column_id", "position", "id"} {
		order = append(order, bson.E{Key: field, Value: dir})
	}
	of := bson.D{{Key: "tenant_id", Value: p.TenantID}}
	if p.BotID != "" {
		of = append(of, bson.E{Key: "bot_id", Value: p.BotID})
	}
	span := func(fields ...bson.E) { spans = append(spans, slices.Concat(of, fields)) }
	beyond := func(field string, v any) bson.E { return bson.E{Key: field, Value: bson.D{{Key: past, Value: v}}} }
	board, column := bson.E{Key: "board_id", Value: p.BoardID}, bson.E{Key: "column_id", Value: p.ColumnID}
	if p.After == nil {
		switch {
		case p.BoardID == "":
			board.Value = exists // else servers don't use the partial index
			span(board)
		case p.ColumnID == "":
			span(board)
		default:
			span(board, column)
		}
		return spans, order
	}
	board.Value, column.Value = p.After.BoardID, p.After.ColumnID
	// Cards without a position sort before all others, but $lt and $gt don't find them.
	none := bson.E{Key: "position", Value: nil}
	at, others := bson.E{Key: "position", Value: p.After.Position}, beyond("position", p.After.Position)
	if p.After.Position == "" {
		at, others = none, bson.E{Key: "position", Value: exists}
	}
	switch {
	case p.After.Position == tracker.PositionLast && !p.Backward: // the column has no further card
	case p.After.Position == "" && p.Backward:
		span(board, column, at, beyond("id", p.After.ID))
	default:
		span(board, column, at, beyond("id", p.After.ID))
		span(board, column, others)
	}
	if p.Backward && p.After.Position != "" {
		span(board, column, none)
	}
	if p.ColumnID == "" {
		span(board, beyond("column_id", p.After.ColumnID))
	}
	if p.BoardID == "" {
		span(beyond("board_id", p.After.BoardID))
	}
	return spans, order
}

// CardCount implements tracker.CardStore. It counts index keys, which don't show whether a card is deleted. So it
// leaves out the deleted cards by their ids. They are few, because they are soon removed.
func (s *Store) CardCount(ctx context.Context, tenantID, boardID, columnID string) (int, error) {
	filter := bson.D{{Key: "tenant_id", Value: tenantID}, {Key: "board_id", Value: boardID}}
	if columnID != "" {
		filter = append(filter, bson.E{Key: "column_id", Value: columnID})
	}
	deleted, err := s.cardIDs(ctx, tenantID, indexDeleted, isDeleted)
	if err != nil {
		return 0, err
	}
	if len(deleted) > 0 {
		filter = append(filter, bson.E{Key: "id", Value: bson.D{{Key: "$nin", Value: deleted}}})
	}
	octx, cancel := s.op(ctx)
	defer cancel()
	n, err := s.db.Collection(collCards).CountDocuments(octx, filter, options.Count().SetLimit(tracker.CardCountMax))
	if err != nil {
		return 0, fmt.Errorf("count cards of board %s/%s: %w", tenantID, boardID, err)
	}
	return int(n), nil
}

// CardComments implements tracker.CardStore.
func (s *Store) CardComments(ctx context.Context, tenantID, cardID string) ([]tracker.Comment, error) {
	type card struct {
		Comments []tracker.Comment `json:"comments"`
	}
	got, err := findOne[card](ctx, s, collCards, s.byID(collCards, tenantID, docKey(tenantID, cardID)),
		options.Find().SetProjection(bson.D{{Key: "_id", Value: 1}, {Key: "comments", Value: 1}}))
	if err != nil {
		return nil, fmt.Errorf("comments of card %s/%s: %w", tenantID, cardID, err)
	}
	return got.Comments, nil
}
