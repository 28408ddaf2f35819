package links

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// EndedAt returns when a linked pull request was merged or closed; zero if it is open, or the time is unknown. If
// the link lacks the time, the pull request's receipt has it for some weeks.
func (l Links) EndedAt(ctx context.Context, tenantID string, link *tracker.Link) (time.Time, error) {
	if !link.EndedAt.IsZero() {
		return link.EndedAt, nil
	}
	known, err := pullReceipt(ctx, l.Store, tenantID, link.Value, "")
	if err != nil {
		return time.Time{}, fmt.Errorf("read the state of %s: %w", link.Value, err)
	}
	if known.Pull == nil || known.Pull.State != link.State {
		return time.Time{}, nil
	}
	return known.Pull.EndedAt(), nil
}
