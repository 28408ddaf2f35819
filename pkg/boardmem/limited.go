package boardmem

import (
	"context"
	"iter"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/clone"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// copiesWithin returns copies of the first n documents, within the bytelimit of a context. strip removes the
// fields that a bare read leaves out.
func copiesWithin[T any](ctx context.Context, stored iter.Seq[*T], n int, strip func(*T)) (out []T) {
	if n <= 0 {
		return nil
	}
	limit := bytelimit.Of(ctx)
	bare := bytelimit.IsBare(ctx)
	for doc := range stored {
		shallow := *doc
		if bare {
			strip(&shallow)
		}
		if limit != nil && !limit.Take(bytelimit.Size(&shallow)) {
			break
		}
		out = append(out, clone.Of(shallow))
		if len(out) == n {
			break
		}
	}
	return out
}

func stripEvent(e *trigger.Event) {
	e.Body = nil
	e.Files = nil
	e.Data = nil
	e.Payload = ""
}

func stripCard(c *tracker.Card) {
	c.Body = ""
	c.Files = nil
}
