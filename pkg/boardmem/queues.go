package boardmem

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// lineFields are the fields that trigger.QueueIndex names.
var lineFields = newFieldSet("id", "tenant_id", "state", "reason", "lane", "claim_id", "updated_at", "announce_at",
	"kind", "subscription_id", "bot_id", "card_id", "slot", "bulk")

// EffectsInLine implements trigger.QueueIndex.
func (s *store) EffectsInLine(_ context.Context, tenantID, orderKey string, limit int) (out []trigger.Effect, err error) {
	defer s.lock()()
	for _, row := range s.effects.inLine.list(ofTenant(tenantID, orderKey), limit) {
		out = append(out, partial(row, lineFields))
	}
	return out, nil
}
