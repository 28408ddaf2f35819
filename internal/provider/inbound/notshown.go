package inbound

import (
	"context"
	"net/http"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// ErrNotShown is why a poll skips an issue that the tracker has listed, and then does not find.
var ErrNotShown = &trigger.LaunchError{Message: "the issue was not found", Status: http.StatusNotFound, Permanent: true, Definite: true}

// checkGone returns ErrNotShown for an issue that still has its card. One response proves no deletion, so polls
// retry the issue until it returns, or its card is removed.
func (c *Cards) checkGone(ctx context.Context, hook *trigger.Hook, issue *tracker.External) error {
	cards, err := board.ReadCards(ctx, c.Store, hook.TenantID, []string{provider.CardID(hook, issue.ID)})
	if len(cards) > 0 {
		return ErrNotShown
	}
	return err
}
