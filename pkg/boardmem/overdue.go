package boardmem

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

var overdueFields = newFieldSet("announce_at", "updated_at")

// EffectsDue implements trigger.DueIndex.
func (s *store) EffectsDue(_ context.Context, due time.Time, exceptTenants []string, limit int) (out []trigger.Effect, _ error) {
	defer s.lock()()
	for k := range s.effects.byAnnounceAt.keys(upTo(due), false) {
		if len(out) == limit {
			break
		}
		if !slices.Contains(exceptTenants, k.tenant) {
			out = append(out, trigger.Effect{TenantID: k.tenant, ID: k.id})
		}
	}
	return out, nil
}

// TenantsOverdue implements trigger.DueIndex.
func (s *store) TenantsOverdue(_ context.Context, tenantID string, due time.Time, limit int) ([]trigger.Overdue, error) {
	defer s.lock()()
	found := make(map[string]trigger.Overdue)
	left := limit
	add := func(id string, times ...time.Time) {
		since := slices.MaxFunc(times, time.Time.Compare)
		if since.After(due) {
			return
		}
		if earlier, ok := found[id]; ok && earlier.Since.Before(since) {
			since = earlier.Since
		}
		found[id] = trigger.Overdue{TenantID: id, Count: found[id].Count + 1, Since: since}
		left--
	}
	counts := func(id string) bool { return left > 0 && (tenantID == "" || id == tenantID) }
	for k := range s.effects.byAnnounceAt.keys(upTo(due), false) {
		if counts(k.tenant) {
			row := s.effects.readFields(k, overdueFields)
			add(k.tenant, row.AnnounceAt, row.UpdatedAt)
		}
	}
	left = limit
	for sub := range s.schedules.scan(upTo(due), false) {
		if counts(sub.TenantID) {
			add(sub.TenantID, sub.Schedule.DueAt, sub.UpdatedAt)
		}
	}
	return slices.Collect(maps.Values(found)), nil
}
