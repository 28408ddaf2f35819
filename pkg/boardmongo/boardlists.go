package boardmongo

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// BoardLists implements trigger.BoardListStore.
func (s *Store) BoardLists() trigger.Table[trigger.BoardList] {
	return table[trigger.BoardList]{s, collBoardLists}
}

// BoardsDeclaredCount implements trigger.BoardListStore.
func (s *Store) BoardsDeclaredCount(ctx context.Context, tenantID string) (int, error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	filter := append(idsAfter(tenantID, ""), bson.E{Key: "declared", Value: exists}, bson.E{Key: "declared.retired", Value: nil})
	n, err := s.db.Collection(collBoards).CountDocuments(ctx, filter, options.Count().SetHint(indexID))
	if err != nil {
		return 0, fmt.Errorf("count the declared boards of %s: %w", tenantID, err)
	}
	return int(n), nil
}
