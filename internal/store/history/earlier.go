package history

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Earlier gives a card the comments of a linked pull request that were written before a time. The reviews reach the
// card on another path, which calls it before each review (T12, comments in order).
type Earlier func(card *tracker.Card, before time.Time)

type earlierKey struct{}

// WithEarlier returns the context for applying the reviews of a pull request.
func WithEarlier(ctx context.Context, apply Earlier) context.Context {
	return context.WithValue(ctx, earlierKey{}, apply)
}

// EarlierOf returns the Earlier of a context, or nil.
func EarlierOf(ctx context.Context) Earlier {
	apply, _ := ctx.Value(earlierKey{}).(Earlier)
	return apply
}
