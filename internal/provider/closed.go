package provider

import (
	"context"
	"time"
)

// ClosedItem is a closed issue or pull request that is not locked. Its report has only a snapshot.
type ClosedItem struct {
	Report   *Report
	ClosedAt time.Time
}

// ClosedLister is an optional interface of a Client, for import_closed.
type ClosedLister interface {
	// ClosedItems returns a page of the items that can get cards, and the cursor of the next page; "" after the last.
	// A page may be empty, or repeat items.
	ClosedItems(ctx context.Context, repo, cursor string) (items []ClosedItem, next string, _ error)
}
