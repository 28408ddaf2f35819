package boardmongo

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// CardsBlockedBy implements trigger.BlockerIndex.
func (s *Store) CardsBlockedBy(ctx context.Context, tenantID string, cardIDs []string) ([]string, error) {
	return s.cardIDs(ctx, tenantID, indexBlockers, bson.D{{Key: "blocked_by", Value: exists}, {Key: "blocked_by.card_id", Value: in(cardIDs)}})
}

// CardsLinked implements trigger.LinkIndex.
func (s *Store) CardsLinked(ctx context.Context, tenantID, key string) ([]string, error) {
	return s.cardIDs(ctx, tenantID, indexLinks, bson.D{{Key: "links", Value: exists}, {Key: "links.key", Value: key}})
}

// CardsWithOpenPulls implements trigger.OpenPullIndex.
func (s *Store) CardsWithOpenPulls(ctx context.Context, tenantID string, limit int) ([]tracker.Card, error) {
	filter := bson.D{
		{Key: "tenant_id", Value: tenantID},
		{Key: "links.state", Value: tracker.PullOpen},
		{Key: "deleted", Value: bson.D{{Key: "$ne", Value: true}}},
	}
	fields := asc("id", "board_id", "column_id", "links", "pulls.key", "pulls.author", "pulls.reviewed")
	cards, err := findAll[tracker.Card](ctx, s, collCards, filter, options.Find().SetProjection(fields).SetLimit(int64(limit)))
	if err != nil {
		return nil, fmt.Errorf("find the cards of %s with open pull requests: %w", tenantID, err)
	}
	return cards, nil
}

// cardIDs returns the ids of the tenant's cards that a filter finds in an index.
func (s *Store) cardIDs(ctx context.Context, tenantID, index string, filter bson.D) (ids []string, err error) {
	filter = append(bson.D{{Key: "tenant_id", Value: tenantID}}, filter...)
	cards, err := findAll[tracker.Card](ctx, s, collCards, filter, options.Find().SetProjection(asc("id")).SetHint(index))
	if err != nil {
		return nil, fmt.Errorf("find cards of %s in %s: %w", tenantID, index, err)
	}
	for i := range cards {
		ids = append(ids, cards[i].ID)
	}
	return ids, nil
}
