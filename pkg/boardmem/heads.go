package boardmem

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func headKey(tenantID string) key { return key{tenant: tenantID} }

// SeqAllocate implements trigger.EventLog.
func (s *store) SeqAllocate(_ context.Context, tenantID string, n int, lost bool) (int64, error) {
	defer s.lockLazily()()
	have := s.heads.get(headKey(tenantID))
	if have == nil {
		return 0, fmt.Errorf("allocate %d seqs of %s: no head: %w", n, tenantID, tracker.ErrNotFound)
	}
	next := *have
	next.Seq += int64(n)
	if !next.Dirty {
		next.Dirty, next.DrainAfter = true, s.Now()
	}
	if lost {
		next.PatienceMS = doubled(next.PatienceMS)
	}
	s.heads.put(headKey(tenantID), next)
	return have.Seq + 1, nil
}

// HeadLift implements trigger.Heads (T4).
func (s *store) HeadLift(_ context.Context, tenantID string) (trigger.Lifted, error) {
	defer s.lock()()
	var lowest, highest, known int64
	if first := s.events.byKey.first(ofTenant(tenantID)); first != nil {
		lowest = first.Seq
		highest = s.events.byKey.last(ofTenant(tenantID)).Seq
	}
	if row := s.effects.byKey.last(ofTenant(tenantID)); row != nil {
		known = row.EventSeq
	}
	for sub := range s.subscriptions.all(tenantID) { // not List: apply asks for each subscription that it enables
		known = max(known, sub.ActiveFromSeq, sub.Guard.FromSeq, sub.Schedule.LastSeq)
	}
	for p := range s.projections.all(tenantID) {
		known = max(known, p.ActiveFromSeq)
	}
	have := s.heads.get(headKey(tenantID))
	next := trigger.LiftHead(have, tenantID, lowest, highest, known)
	out := trigger.Lifted{Created: have == nil, Log: highest > 0, To: next.Seq}
	if have != nil {
		out.From = have.Seq
	}
	if card := s.cards.byNumber.last(prefixed(tenantID)); card != nil {
		next.CardNumber = max(next.CardNumber, card.Number)
	}
	if out.Created || next.Seq != have.Seq || next.Dirty != have.Dirty || next.CardNumber != have.CardNumber {
		next.DrainAfter = s.Now()
		s.heads.put(headKey(tenantID), next)
	}
	return out, nil
}

// HeadGet implements trigger.Heads.
func (s *store) HeadGet(_ context.Context, tenantID string) (*trigger.Head, error) {
	defer s.lock()()
	h := s.heads.get(headKey(tenantID))
	if h == nil {
		return nil, fmt.Errorf("head %s: %w", tenantID, tracker.ErrNotFound)
	}
	return new(*h), nil
}

// HeadsDirty implements trigger.Heads.
func (s *store) HeadsDirty(_ context.Context, now time.Time, limit int) (out []trigger.Head, err error) {
	defer s.lock()()
	for _, head := range s.dirtyHeads.list(upTo(now), limit) {
		out = append(out, trigger.Head{TenantID: head.TenantID, DrainAfter: head.DrainAfter})
	}
	return out, nil
}

// HeadList implements trigger.Heads.
func (s *store) HeadList(_ context.Context, afterTenantID string, limit int) ([]trigger.Head, error) {
	defer s.lock()()
	return copies(s.heads.byKey.list(everything.past(entry("", headKey(afterTenantID)), false), limit)), nil
}

// HeadUpdate implements trigger.Heads.
func (s *store) HeadUpdate(_ context.Context, have, next *trigger.Head, wait time.Duration) (bool, error) {
	hole, poison := next.HoleUpTo != have.HoleUpTo, next.Poison != have.Poison
	lock := s.lockLazily
	countsAlone := next.Metered != nil && next.Cursor == have.Cursor // no repeated batch would count these runs again
	if hole || poison || countsAlone {                               // these count across crashes
		lock = s.lock
	}
	defer lock()()
	stored := s.heads.get(headKey(have.TenantID))
	if stored == nil || stored.Cursor != have.Cursor || next.Cursor < have.Cursor || next.Cursor > stored.Seq {
		return false, nil
	}
	h := *stored
	if hole && h.HoleUpTo != have.HoleUpTo || poison && h.Poison != have.Poison {
		return false, nil
	}
	if hole {
		h.HoleUpTo, h.HoleSince = next.HoleUpTo, next.HoleSince
	}
	if poison {
		h.Poison = next.Poison
	}
	h.MemberUsage = h.MemberUsage.Plus(next.Metered)
	h.Cursor, h.Dirty, h.DrainAfter = next.Cursor, h.Seq > next.Cursor, s.Now().Add(wait)
	s.heads.put(headKey(h.TenantID), h)
	return true, nil
}

// doubled is the patience after one more emitter lost to a void.
func doubled(patienceMS int64) int64 {
	return min(2*max(patienceMS, trigger.HoleWaitDefault.Milliseconds()), trigger.PatienceMax.Milliseconds())
}
