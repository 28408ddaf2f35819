package boardmem

import "context"

// TenantPurge implements trigger.Store.
func (s *store) TenantPurge(_ context.Context, tenantID string, limit int) (n int, err error) {
	defer s.lock()()
	for _, part := range []func(tenantID string, limit int) int{
		s.hooks.purge, s.cardPurge, s.events.purge, s.effects.purge, s.outputs.purge, s.lanes.purge, s.bulks.purge, s.bulkRows.purge, s.receipts.purge, s.usage.purge, s.instances.purge, s.hookStates.purge,
		s.subscriptions.purge, s.projections.purge, s.bots.purge, s.boards.purge, s.boardLists.purge, s.tokenPurge, s.audit.purge, s.heads.purge,
	} {
		if n < limit {
			n += part(tenantID, limit-n)
		}
	}
	return n, nil
}

// tokenPurge deletes up to limit tokens of a tenant. They are stored under none.
func (s *store) tokenPurge(tenantID string, limit int) int {
	return s.tokensByTenant.deleteFirst(prefixed(tenantID), limit)
}

// cardPurge deletes up to limit cards of a tenant, with their comments.
func (s *store) cardPurge(tenantID string, limit int) int {
	found := take(s.cards.byKey.keys(ofTenant(tenantID), false), limit)
	for _, k := range found {
		s.cardDelete(k)
	}
	return len(found)
}
