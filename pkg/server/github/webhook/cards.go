package webhook

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Cards changes cards as GitHub reports it.
type Cards struct {
	Store trigger.Store
	Board *engine.Board
}

func (c *Cards) shared() *inbound.Cards { return (*inbound.Cards)(c) }

// mapping returns how the hook's issues become cards.
func (c *Cards) mapping(ctx context.Context, hook *trigger.Hook) (github.Mapping, error) {
	if hook.Project == "" {
		return github.NewMapping(hook, nil), nil
	}
	state, err := trigger.HookStateOf(ctx, c.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
	if err != nil {
		return github.Mapping{}, fmt.Errorf("look up the project of hook %s: %w", hook.ID, err)
	}
	return github.NewMapping(hook, state.Follow), nil
}

// former returns the look-up of the hook's migrated cards.
func (c *Cards) former(hook *trigger.Hook) github.FormerCards {
	return github.FormerCards{Cards: c.Store, Hook: hook}
}

// Apply changes the card of an issue, and returns the last event. It makes the card if there is none,
// whatever the hook's list of repositories says. The event may still be on the card.
func (c *Cards) Apply(ctx context.Context, hook *trigger.Hook, deliveryID string, d *github.IssueDelivery) (*tracker.BoardEvent, error) {
	m, err := c.mapping(ctx, hook)
	if err != nil {
		return nil, err
	}
	changed, err := c.apply(ctx, hook.TenantID, m, deliveryID, d)
	return changed.Event, err
}

// apply is Apply with a mapping. The result has no card if the issue has none.
func (c *Cards) apply(ctx context.Context, tenantID string, m github.Mapping, deliveryID string, d *github.IssueDelivery) (tracker.Changed, error) {
	return c.shared().Apply(ctx, tenantID, d.CardID(tenantID), mirror.Mapping(m), d.Change(deliveryID))
}

// Gone reports whether a card belonged to an issue that was deleted or transferred.
func (c *Cards) Gone(ctx context.Context, tenantID, cardID string) (bool, error) {
	return c.shared().Gone(ctx, tenantID, cardID)
}
