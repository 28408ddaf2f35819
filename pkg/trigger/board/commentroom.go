package board

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// makeRoom has a write drop comments if its new comment exceeds the card's limits. The comments are
// read after the card, so the write conflicts if they have changed since.
func (b *Board) makeRoom(ctx context.Context, w *tracker.CardWrite) error {
	if w.Comment == nil || !w.Next.TooManyComments() {
		return nil
	}
	stored, err := b.Cards.CardComments(ctx, w.Next.TenantID, w.Next.ID)
	if err != nil {
		return fmt.Errorf("make room for a comment: %w", err)
	}
	if keep, fits := w.Next.MakeRoom(stored, w.Comment); fits {
		w.KeepComments = &keep
	} else {
		w.Comment = nil
	}
	return nil
}
