package boardmem

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"

	bounded "github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/clone"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// projection has the fields that a query decodes, and those that it returns. Both are nil for whole rows.
type projection struct{ read, returned fieldSet }

// projections has the results of projectionOf, which cost more than most queries do. They are never changed.
var projections bounded.Map[string, projection]

const projectionsMax = 32

func projectionOf(q *trigger.EffectQuery) projection {
	if len(q.Fields) == 0 {
		return projection{}
	}
	return projections.GetOrCreate(strings.Join(q.Fields, "\x00"), projectionsMax, func() projection {
		fields := q.Projection()
		return projection{read: newFieldSet(slices.Concat(effectFields, fields)...), returned: newFieldSet(fields...)}
	})
}

// EffectList implements trigger.EffectOutbox.
func (s *store) EffectList(_ context.Context, q trigger.EffectQuery) (out []trigger.Effect, err error) {
	if err := q.Check(); err != nil {
		return nil, err
	}
	fields := projectionOf(&q)
	defer s.lock()()
	for k := range s.effects.candidates(&q) {
		row := s.effects.readFields(k, fields.read)
		if !q.Accepts(row) {
			continue
		}
		if out = append(out, listed(row, fields.returned)); len(out) == q.Limit {
			break
		}
	}
	return out, nil
}

// listed returns a copy of a row with only some fields, or without its bodies and snapshots if fields is nil.
func listed(row *trigger.Effect, fields fieldSet) trigger.Effect {
	if fields != nil {
		return partial(row, fields)
	}
	bare := *row
	bare.Plan, bare.Rendered, bare.Event.Before = nil, "", nil
	bare.Event.Body = nil
	bare.Exchanges = nil
	if bare.Event.After != nil {
		bare.Event.After = &tracker.Snapshot{Title: row.Event.After.Title, DisplayName: row.Event.After.DisplayName}
	}
	return clone.Of(bare)
}

// candidates returns the rows that an index finds for a query, in its order. They may include
// rows that its filter rejects.
func (d *effectDocs) candidates(q *trigger.EffectQuery) iter.Seq[key] {
	scan := func(ix *index[trigger.Effect], fields ...string) iter.Seq[key] {
		s := ofTenant(q.TenantID, fields...)
		if q.AfterID != "" {
			s = s.pastID(q.AfterID, q.Newest)
		}
		return ix.keys(s, q.Newest)
	}
	var found []key
	switch {
	case q.IDs != nil:
		for _, id := range q.IDs {
			if k := (key{q.TenantID, id}); d.has(k) {
				found = append(found, k)
			}
		}
	case q.CardIDs != nil:
		byCard := d.byCard
		onlyUnfinished := q.States != nil && !slices.ContainsFunc(q.States, trigger.State.Over)
		if onlyUnfinished {
			byCard = d.unfinishedByCard
		}
		for _, id := range q.CardIDs {
			found = append(found, take(scan(byCard, id), q.Limit)...)
			if q.WithFeed {
				found = append(found, take(scan(d.feedByCard, id, "false"), q.Limit)...)
			}
			if q.WithFeed && !onlyUnfinished {
				found = append(found, take(scan(d.feedByCard, id, "true"), q.Limit)...)
			}
		}
	case q.SlotsOf != "":
		found = slices.Collect(d.bySlot.keys(beginning(trigger.SlotPrefix(q.TenantID, q.SlotsOf)), false))
		found = slices.DeleteFunc(found, func(k key) bool { return k.tenant != q.TenantID })
	case q.EventID != "":
		return d.byKey.keys(beginning(q.EventID+"|", q.TenantID), q.Newest)
	case q.SubscriptionIDs != nil:
		ids := slices.Compact(slices.Sorted(slices.Values(q.SubscriptionIDs)))
		if q.Newest {
			slices.Reverse(ids)
		}
		for _, id := range ids {
			if len(found) < q.Limit {
				found = append(found, take(scan(d.bySubscription, id), q.Limit-len(found))...)
			}
		}
		return slices.Values(found)
	case q.HashedKey != "":
		return scan(d.byHashedKey, q.HashedKey)
	case q.LanePrefix != "" || q.Live:
		found = d.inLanes(q)
	case q.HeldForPause:
		return scan(d.held, q.SubscriptionID)
	case q.State != "":
		return scan(d.byState, slices.MinFunc(stateTerms(q.EffectFilter), func(a, b []string) int {
			return cmp.Compare(d.byState.count(ofTenant(q.TenantID, a...)), d.byState.count(ofTenant(q.TenantID, b...)))
		})...)
	case q.SubscriptionID != "":
		return scan(d.bySubscription, q.SubscriptionID)
	default:
		return scan(d.byKey)
	}
	slices.SortFunc(found, key.compare)
	if q.Newest {
		slices.Reverse(found)
	}
	return slices.Values(slices.Compact(found))
}

// inLanes returns the live rows for a query by LanePrefix or Live. It skips the queues of another state.
func (d *effectDocs) inLanes(q *trigger.EffectQuery) (found []key) {
	rest := beginning(q.LanePrefix, q.TenantID)
	for row := d.live.first(rest); row != nil; row = d.live.first(rest) {
		if q.State == "" || q.State == row.State {
			found = append(found, take(d.live.keys(queueSpan(row), false), q.Limit-len(found))...)
		}
		rest.from = queueSpan(row).to
	}
	return found
}
