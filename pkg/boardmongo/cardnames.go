package boardmongo

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// CardNumbersTake implements tracker.CardStore.
func (s *Store) CardNumbersTake(ctx context.Context, tenantID string, n int) (int64, error) {
	head, err := s.advanceHead(ctx, tenantID, "card_number", bson.D{{Key: "$inc", Value: bson.D{{Key: "card_number", Value: int64(n)}}}})
	if err != nil {
		return 0, fmt.Errorf("take %d numbers for cards of %s: %w", n, tenantID, err)
	}
	return head.CardNumber - int64(n) + 1, nil
}

// CardsNamed implements tracker.CardStore. Numbers, addresses and display names have an index each, so
// there is a query for each.
func (s *Store) CardsNamed(ctx context.Context, tenantID string, names []tracker.CardName) (out []tracker.Card, err error) {
	var numbers, addresses, displayNames bson.A
	var endings []string
	for _, name := range names {
		switch {
		case name.DisplayName != "":
			displayNames = append(displayNames, name.DisplayName)
		case name.IsShort():
			endings = append(endings, regexp.QuoteMeta(name.Address))
		case name.Address != "":
			addresses = append(addresses, name.Address)
		default:
			numbers = append(numbers, name.Number)
		}
	}
	if len(endings) > 0 { // this reads the tenant's keys in the index, but only the cards that match
		addresses = append(addresses, bson.Regex{Pattern: "(" + strings.Join(endings, "|") + ")$"})
	}
	nameFields := asc("id", "board_id", "former_boards", "number", "external", "upstream.seen", "created_at", "display_name", "key", "on_declared_board")
	for _, by := range []struct {
		field  string
		values bson.A
		limit  int // 0 for none
	}{{"number", numbers, 0}, {"address", addresses, 0}, {"display_name", displayNames, len(displayNames) * tracker.NamesakesMax}} {
		if len(by.values) == 0 {
			continue
		}
		cards, err := findAll[tracker.Card](ctx, s, collCards, bson.D{
			{Key: "tenant_id", Value: tenantID},
			{Key: by.field, Value: bson.D{{Key: "$exists", Value: true}, {Key: "$in", Value: by.values}}},
			{Key: "deleted", Value: bson.D{{Key: "$ne", Value: true}}},
		}, options.Find().SetProjection(nameFields).SetLimit(int64(by.limit)))
		if err != nil {
			return nil, fmt.Errorf("find cards of %s by %s: %w", tenantID, by.field, err)
		}
		out = append(out, cards...)
	}
	return out, nil
}
