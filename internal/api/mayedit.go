package api

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// mayEditBot reports whether the caller may edit a bot of the call's tenant. bot is nil if it was deleted.
func mayEditBot(ctx context.Context, bot *trigger.Bot) bool {
	return editsTenant(ctx) || (isMember(ctx) && bot != nil && bot.OfMembers())
}

// mayEditTrigger reports whether the caller may edit a trigger of the call's tenant.
func mayEditTrigger(ctx context.Context, sub *trigger.Subscription) bool {
	return editsTenant(ctx) || (isMember(ctx) && sub.ByMember)
}

func editsTenant(ctx context.Context) bool {
	role := caller(ctx).Role
	return role == trigger.RoleAdmin || role == trigger.RoleEditor
}
