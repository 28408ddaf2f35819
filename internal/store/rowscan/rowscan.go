// Package rowscan reads the rows of a query in pages, as far as the caller needs them.
package rowscan

import (
	"context"
	"iter"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Lister is the part of a store that a scan reads.
type Lister interface {
	EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error)
}

// Limit ends a scan after a number of pages. A scan with a nil limit reads all rows.
type Limit struct {
	Pages int
	// Reached is set by a scan that has yielded that many full pages, so that further rows may exist.
	Reached bool
}

// Pages yields pages of q.Limit rows. The last page is shorter, and may be empty. The scan ends after an error.
// The caller may change or keep a page.
func Pages(ctx context.Context, store Lister, q trigger.EffectQuery, limit *Limit) iter.Seq2[[]trigger.Effect, error] {
	return func(yield func([]trigger.Effect, error) bool) {
		for n := 0; limit == nil || n < limit.Pages; n++ {
			page, err := store.EffectList(ctx, q)
			if err != nil || len(page) < max(q.Limit, 1) {
				yield(page, err)
				return
			}
			q.AfterID = page[len(page)-1].ID
			if !yield(page, nil) {
				return
			}
		}
		limit.Reached = true
	}
}

// Each yields the rows of Pages one by one.
func Each(ctx context.Context, store Lister, q trigger.EffectQuery, limit *Limit) iter.Seq2[*trigger.Effect, error] {
	return func(yield func(*trigger.Effect, error) bool) {
		for page, err := range Pages(ctx, store, q, limit) {
			if err != nil {
				yield(nil, err)
				return
			}
			for i := range page {
				if !yield(&page[i], nil) {
					return
				}
			}
		}
	}
}
