package ops

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// HookTroubles returns which of a tenant's hooks can't follow their tracker, and which have rejected a
// webhook. What was before the latest edit of a hook does not count.
func HookTroubles(ctx context.Context, store trigger.Store, hooks []trigger.Hook) (out []Trouble, err error) {
	if len(hooks) == 0 {
		return nil, nil
	}
	list, err := store.HookStates().List(ctx, hooks[0].TenantID)
	if err != nil {
		return nil, fmt.Errorf("read the state of the hooks: %w", err)
	}
	states := make(map[string]*trigger.HookState, len(list))
	for i := range list {
		states[list[i].ID] = &list[i]
	}
	for i := range hooks {
		h := &hooks[i]
		if s := states[trigger.HookFollowID(h.ID)]; s != nil && h.HasToken() && s.Follow.Revision == h.Revision && s.Follow.Problem != "" {
			out = append(out, Trouble{Kind: TroubleHook, Tenant: h.TenantID, Hook: h.Name(), Cause: s.Follow.Problem})
		}
		if s := states[trigger.HookDeliveriesID(h.ID)]; s != nil {
			if d := s.Rejected(h, store.Now()); d != nil {
				out = append(out, Trouble{Kind: TroubleWebhook, Tenant: h.TenantID, Hook: h.Name(), Cause: d.Why, Since: &d.At})
			}
		}
	}
	return out, nil
}
