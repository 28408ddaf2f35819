package boardmem

import (
	"context"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/clone"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var recordFields = sync.OnceValue(func() fieldSet {
	return newFieldSet(trigger.EffectQuery{}.Select(trigger.ViewRecord).Projection()...)
})

// The first field of a term in the index runs.
const (
	runsOfBot     = "b" // followed by the bot, or "" for all
	runsWithUsage = "u" // followed by the tenant, the bot and the time of the last write
)

func runTerms(e *trigger.Effect) []string {
	if e.Run == nil {
		return nil
	}
	withUsage := termIf(e.Run.Usage != nil, runsWithUsage, e.TenantID, e.BotID, instant(e.UpdatedAt))
	return append(withUsage, term(runsOfBot, ""), term(runsOfBot, e.BotID))
}

// RunsList implements trigger.RunIndex.
func (s *store) RunsList(_ context.Context, tenantID, botID, beforeID string, limit int) ([]trigger.Effect, error) {
	within := ofTenant(tenantID, runsOfBot, botID)
	if beforeID != "" {
		within = within.before(beforeID)
	}
	return s.records(within, limit), nil
}

// RunsWithUsage implements trigger.RunIndex.
func (s *store) RunsWithUsage(_ context.Context, tenantID, botID string, since time.Time) ([]trigger.Effect, error) {
	return s.records(usageSpan(tenantID, botID, since), unlimited), nil
}

// BotUsageSince implements trigger.BudgetSummer.
func (s *store) BotUsageSince(_ context.Context, tenantID, botID string, midnight time.Time) (used *trigger.RunUsage, _ error) {
	defer s.lock()()
	for k := range s.effects.runs.keys(usageSpan(tenantID, botID, midnight), true) {
		used = used.Add(s.effects.readFields(k, recordFields()).Run.UsageSince(midnight))
	}
	return clone.Of(used), nil
}

// usageSpan selects a bot's rows with usage that were last written at or after a time.
func usageSpan(tenantID, botID string, since time.Time) span {
	within := prefixed(runsWithUsage, tenantID, botID)
	within.from = term(runsWithUsage, tenantID, botID, instant(since))
	return within
}

// records returns the last rows of a span of the index runs, backwards.
func (s *store) records(within span, limit int) []trigger.Effect {
	defer s.lock()()
	keys := take(s.effects.runs.keys(within, true), limit)
	rows := make([]trigger.Effect, len(keys))
	for i, k := range keys {
		rows[i] = partial(s.effects.readFields(k, recordFields()), recordFields())
	}
	return rows
}

// CardLinksGet implements trigger.RunIndex.
func (s *store) CardLinksGet(_ context.Context, tenantID string, cardIDs []string) (cards []*tracker.Card, _ error) {
	fields := newFieldSet("id", "deleted", "updated_at", "links", "pulls")
	defer s.lock()()
	for _, id := range cardIDs {
		if k := (key{tenantID, id}); s.cards.has(k) {
			cards = append(cards, new(partial(s.cards.readFields(k, fields), fields)))
		}
	}
	return cards, nil
}
