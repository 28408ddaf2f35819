package storeports

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ManyGetter is a trigger.Table whose commands are costly.
type ManyGetter[T any] interface {
	// GetMany is Get for distinct ids. It leaves out the missing documents.
	GetMany(ctx context.Context, tenantID string, ids []string) ([]T, error)
}

// GetMany returns the documents with some ids, in any order and without the missing ones. ids may repeat, or be empty.
func GetMany[T any](ctx context.Context, table trigger.Table[T], tenantID string, ids []string) (found []T, _ error) {
	ids = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(ids))), func(id string) bool { return id == "" })
	if many, ok := table.(ManyGetter[T]); ok && len(ids) > 1 {
		return many.GetMany(ctx, tenantID, ids)
	}
	for _, id := range ids {
		switch v, err := table.Get(ctx, tenantID, id); {
		case err == nil:
			found = append(found, *v)
		case !errors.Is(err, tracker.ErrNotFound):
			return nil, err
		}
	}
	return found, nil
}
