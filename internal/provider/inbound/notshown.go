package inbound

import (
	"context"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// ErrNotShown is why a poll skips an issue that the tracker has listed, and then does not find.
var ErrNotShown = &trigger.LaunchError{Message: "the issue was not found", Status: http.StatusNotFound, Permanent: true, Definite: true}

// CardlessFor is how long polls retry a listed issue that is not found and has no card. No comparison would create one.
const CardlessFor = time.Hour

// cardlessPrefix begins the id of the receipt that says since when that is so.
const cardlessPrefix = "cardless/"

// checkGone returns ErrNotShown for an issue that may still exist. One response proves no deletion, so polls retry the
// issue until it returns, or its card is removed.
func (c *Cards) checkGone(ctx context.Context, hook *trigger.Hook, issue *tracker.External) error {
	cardID := provider.CardID(hook, issue.ID)
	cards, err := board.ReadCards(ctx, c.Store, hook.TenantID, []string{cardID})
	if len(cards) > 0 {
		return ErrNotShown
	}
	onlyLinked := issue.PullRequest && !hook.PullRequests
	if err != nil || onlyLinked {
		return err
	}
	return c.checkCardless(ctx, hook.TenantID, cardID)
}

// checkCardless is checkGone for an issue without a card.
func (c *Cards) checkCardless(ctx context.Context, tenantID, cardID string) error {
	if gone, err := c.Gone(ctx, tenantID, cardID); gone || err != nil {
		return err
	}
	if deleted, err := DeletedSince(ctx, c.Store, tenantID, cardID); !deleted.IsZero() || err != nil {
		return err
	}
	if err := c.Remember(ctx, tenantID, cardlessPrefix+cardID, ""); err != nil {
		return err
	}
	first, err := c.receipt(ctx, tenantID, cardlessPrefix+cardID)
	if err == nil && c.Store.Now().Sub(first.At) < CardlessFor {
		return ErrNotShown
	}
	return err
}
