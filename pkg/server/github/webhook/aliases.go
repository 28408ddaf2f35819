package webhook

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file forwards released names to package inbound.

// Route is the path of a hook.
const Route = inbound.Route

// New returns a handler for Route, for the hooks of all providers. Start lets it write the list of the latest
// deliveries.
func New(p Params) *Handler {
	return Attach(inbound.New(inbound.Params{
		Cards: *p.shared(), Sealer: p.Sealer, Logger: p.Logger, Tracer: p.Tracer, Trust: p.Trust, Transport: p.Transport, Wake: p.Wake,
	}), p)
}

// Answer is the response to a delivery.
type Answer inbound.Answer

// ErrGone says that an issue gets no card, because it has left its repository.
var ErrGone = inbound.ErrGone

// DeletedSince returns since when an issue has no card because that was deleted, as a whole second. It
// returns zero if there was no card, or if the log no longer tells.
func DeletedSince(ctx context.Context, store trigger.Store, tenantID, cardID string) (time.Time, error) {
	return inbound.DeletedSince(ctx, store, tenantID, cardID)
}

// Apply changes the card of an issue, and returns the last event. It makes the card if there is none,
// whatever the hook's list of repositories says. The event may still be on the card.
func (c *Cards) Apply(ctx context.Context, hook *trigger.Hook, deliveryID string, d *github.IssueDelivery) (*tracker.BoardEvent, error) {
	m, err := c.mapping(ctx, hook)
	if err != nil {
		return nil, err
	}
	changed, err := c.shared().Apply(ctx, hook.TenantID, d.CardID(hook.TenantID), mirror.Mapping(m), d.Change(deliveryID))
	return changed.Event, err
}

// Gone reports whether a card belonged to an issue that was deleted or transferred.
func (c *Cards) Gone(ctx context.Context, tenantID, cardID string) (bool, error) {
	return c.shared().Gone(ctx, tenantID, cardID)
}
