package boardmem

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/clone"
	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (s *store) putEffect(row trigger.Effect) *trigger.Effect {
	return s.effects.put(key{row.TenantID, row.ID}, row)
}

// EffectMaterialize implements trigger.EffectOutbox.
func (s *store) EffectMaterialize(_ context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	defer s.lock()()
	refs := make([]trigger.EffectRef, 0, len(rows))
	for _, row := range rows {
		if row.TenantID != tenantID {
			return nil, fmt.Errorf("materialize %s: row of another tenant", row.ID)
		}
		have := s.effects.get(key{tenantID, row.ID})
		if have == nil {
			if row.Slot != "" && s.slotTaken(row.Slot) {
				return nil, fmt.Errorf("materialize %s: %w", row.ID, trigger.ErrSlotTaken)
			}
			have = s.putEffect(row)
		}
		refs = append(refs, trigger.EffectRef{ID: have.ID, Lane: have.Lane, State: have.State, NotBefore: have.NotBefore, ClaimID: have.ClaimID})
	}
	return refs, nil
}

// due returns the lane's rows of a state that are due, oldest first.
func (s *store) due(p trigger.ClaimParams, state trigger.State) []*trigger.Effect {
	ofLane := upTo(p.Now, queue(p.TenantID, p.Lane, state, true)...)
	if p.Slotted {
		return selected(p, s.effects.slotted, ofLane)
	}
	if p.Untried {
		return newestSelected(p, s.effects.live, ofLane)
	}
	if p.Slot != "" {
		if first := selected(p, s.effects.followUps, ofLane); len(first) > 0 {
			return first
		}
	}
	if p.NoBulk {
		return selected(p, s.effects.ordinary, ofLane)
	}
	oldest := s.oldestDue(p, state, ofLane)
	if p.BulkLast && slices.ContainsFunc(oldest, func(row *trigger.Effect) bool { return row.Bulk }) {
		if ordinary := selected(p, s.effects.ordinary, ofLane); len(ordinary) > 0 {
			return ordinary
		}
	}
	return oldest
}

// oldestDue is due without priorities.
func (s *store) oldestDue(p trigger.ClaimParams, state trigger.State, ofLane span) []*trigger.Effect {
	repositories := p.Routing.Candidates()
	if len(repositories) == 0 || state != trigger.StatePending {
		return selected(p, s.effects.live, ofLane)
	}
	var out []*trigger.Effect
	for _, repository := range slices.Compact(slices.Sorted(slices.Values(repositories))) {
		out = append(out, selected(p, s.effects.byRepository, upTo(p.Now, p.TenantID, p.Lane, repository))...)
	}
	slices.SortFunc(out, func(a, b *trigger.Effect) int {
		return cmp.Or(a.NotBefore.Compare(b.NotBefore), cmp.Compare(a.ID, b.ID))
	})
	return out[:min(len(out), p.Limit)]
}

// selected returns the first rows of a span that the claim selects.
func selected(p trigger.ClaimParams, ix *index[trigger.Effect], within span) (out []*trigger.Effect) {
	for row := range ix.scan(within, false) {
		if len(out) >= p.Limit {
			break
		}
		if p.Selects(row) {
			out = append(out, row)
		}
	}
	return out
}

// newestSelected returns the last rows of a span that the claim selects.
func newestSelected(p trigger.ClaimParams, ix *index[trigger.Effect], within span) (out []*trigger.Effect) {
	searched := 0
	for row := range ix.scan(within, true) {
		if len(out) >= p.Limit || searched == botpace.ProbeSearch {
			break
		}
		searched++
		if p.Selects(row) {
			out = append(out, row)
		}
	}
	return out
}

func (s *store) slotTaken(slot string) bool { return s.effects.bySlot.first(prefixed(slot)) != nil }

// EffectClaim implements trigger.EffectOutbox (W1).
func (s *store) EffectClaim(_ context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	defer s.lock()()
	if p.Slot != "" {
		p.Limit = 1
		if s.slotTaken(p.Slot) {
			return nil, trigger.ErrSlotTaken
		}
	}
	var out []trigger.Effect
	step := p.Claim()
	for _, row := range s.due(p, trigger.StatePending) {
		out = append(out, clone.Of(*s.putEffect(step.Apply(*row))))
	}
	return out, nil
}

// EffectReclaim implements trigger.EffectOutbox (W4).
func (s *store) EffectReclaim(_ context.Context, p trigger.ClaimParams) (*trigger.Effect, error) {
	defer s.lock()()
	p.Limit, p.Slot, p.Slotted, p.NotCards = 1, "", false, nil
	expired := s.due(p, trigger.StateClaimed)
	if len(expired) == 0 {
		return nil, nil
	}
	step := p.Reclaim(expired[0])
	return new(clone.Of(*s.putEffect(step.Apply(*expired[0])))), nil
}

// EffectSettleMany implements trigger.EffectOutbox (W2).
func (s *store) EffectSettleMany(_ context.Context, settles []trigger.Settle) ([]bool, error) {
	if err := trigger.CheckSettles(settles); err != nil {
		return nil, err
	}
	defer s.lock()()
	stands := make([]bool, len(settles))
	for i, settle := range settles {
		row := s.effects.get(key{settle.TenantID, settle.EffectID})
		if row == nil || row.ClaimID != settle.ClaimID {
			continue
		}
		if step := settle.Step(); step.Allows(row) {
			row = s.putEffect(step.Apply(*row))
		} else if settle.Exchanges != nil && settle.Applied(row) {
			recorded := *row
			recorded.Exchanges = *settle.Exchanges
			row = s.putEffect(recorded)
		}
		stands[i] = settle.Applied(row)
	}
	return stands, nil
}

// EffectUpdate implements trigger.EffectOutbox (W2).
func (s *store) EffectUpdate(_ context.Context, f trigger.Fence, step trigger.Step) error {
	defer s.lock()()
	row := s.effects.get(key{f.TenantID, f.EffectID})
	if row == nil || !f.Complete() || row.Fence() != f || !step.Allows(row) {
		return fmt.Errorf("effect %s: %w", f.EffectID, trigger.ErrFenceLost)
	}
	s.putEffect(step.Apply(*row))
	return nil
}

// EffectUpdateMany implements trigger.EffectOutbox.
func (s *store) EffectUpdateMany(_ context.Context, rows []trigger.Effect, step trigger.Step) (n int, err error) {
	if err := trigger.CheckUpdates(rows); err != nil {
		return 0, err
	}
	defer s.lock()()
	for i := range rows {
		read := &rows[i]
		row := s.effects.get(key{read.TenantID, read.ID})
		if row != nil && row.Fence() == read.Fence() && row.State == read.State && row.UpdatedAt.Equal(read.UpdatedAt) &&
			row.AnnounceAt.Equal(read.AnnounceAt) && step.Allows(row) {
			if slot, _ := step.Set["slot"].(string); slot != "" && s.slotTaken(slot) {
				return n, trigger.ErrSlotTaken
			}
			s.putEffect(step.Apply(*row))
			n++
		}
	}
	return n, nil
}

// EffectGet implements trigger.EffectOutbox.
func (s *store) EffectGet(ctx context.Context, tenantID, effectID string) (*trigger.Effect, error) {
	effectID, err := trigger.ResolveEffectID(ctx, s, tenantID, effectID)
	if err != nil {
		return nil, err
	}
	defer s.lock()()
	row := s.effects.get(key{tenantID, effectID})
	if row == nil {
		return nil, fmt.Errorf("effect %s: %w", effectID, tracker.ErrNotFound)
	}
	return new(clone.Of(*row)), nil
}

// EffectsHeld implements trigger.EffectOutbox.
func (s *store) EffectsHeld(context.Context) (keys []trigger.SubscriptionKey, err error) {
	defer s.lock()()
	for row := range s.effects.held.firsts(func(row *trigger.Effect) span { return ofTenant(row.TenantID, row.SubscriptionID) }) {
		keys = append(keys, trigger.SubscriptionKey{TenantID: row.TenantID, SubscriptionID: row.SubscriptionID})
	}
	return keys, nil
}

// TenantsParked implements trigger.EffectOutbox.
func (s *store) TenantsParked(_ context.Context, limit int) (ids []string, err error) {
	defer s.lock()()
	for _, row := range take(s.effects.parked.firsts(func(row *trigger.Effect) span { return ofTenant(row.TenantID) }), limit) {
		ids = append(ids, row.TenantID)
	}
	return ids, nil
}

// EffectNextDue implements trigger.EffectOutbox.
func (s *store) EffectNextDue(_ context.Context, tenantID, lane string) (due time.Time, ok bool, err error) {
	defer s.lock()()
	due, ok = s.nextDue(tenantID, lane)
	return due, ok, nil
}

func (s *store) nextDue(tenantID, lane string) (due time.Time, ok bool) {
	for _, state := range []trigger.State{trigger.StatePending, trigger.StateClaimed} {
		row := s.effects.live.first(prefixed(queue(tenantID, lane, state, true)...))
		if row != nil && (!ok || row.NotBefore.Before(due)) {
			due, ok = row.NotBefore, true
		}
	}
	return due, ok
}

// EffectsOver implements trigger.EffectOutbox.
func (s *store) EffectsOver(_ context.Context, tenantID, afterID string, below int64, limit int) ([]trigger.EffectSeq, error) {
	defer s.lock()()
	var out []trigger.EffectSeq
	fields := newFieldSet("id", "event_seq", "updated_at", "event.logged_at")
	for _, k := range take(s.effects.over.keys(ofTenant(tenantID).after(afterID).before(trigger.EventID(tenantID, below)), false), limit) {
		row := s.effects.readFields(k, fields)
		out = append(out, trigger.EffectSeq{ID: row.ID, EventSeq: row.EventSeq, UpdatedAt: row.UpdatedAt, LoggedAt: row.Event.LoggedAt})
	}
	return out, nil
}

// EffectRemoveMany implements trigger.EffectOutbox.
func (s *store) EffectRemoveMany(_ context.Context, tenantID string, ids []string, before time.Time) error {
	defer s.lock()()
	for _, id := range ids {
		k := key{tenantID, id}
		if row := s.effects.get(k); row != nil && row.Kind.Known() && row.State.Over() && row.UpdatedAt.Before(before) {
			s.effects.delete(k)
			s.outputs.delete(k)
		}
	}
	return nil
}

// EffectsUnannounced implements trigger.EffectOutbox.
func (s *store) EffectsUnannounced(_ context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	defer s.lock()()
	var out []trigger.Effect
	for _, row := range s.effects.byAnnounceAt.list(upTo(due), limit) {
		bare := *row
		bare.Plan, bare.Rendered = nil, ""
		bare.Exchanges = nil
		out = append(out, clone.Of(bare))
	}
	return out, nil
}
