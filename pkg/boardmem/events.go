package boardmem

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// eventDocs is the collection of events, with its indexes.
type eventDocs struct {
	*docs[trigger.Event]
	byEID, byCard *index[trigger.Event]
}

func newEventDocs(s *store) eventDocs {
	d := newDocs[trigger.Event](s, "board_events").onDemand("eid", "card_id")
	return eventDocs{
		docs:   d,
		byEID:  d.index(func(e *trigger.Event) []string { return []string{term(e.EID)} }),
		byCard: d.index(func(e *trigger.Event) []string { return []string{term(e.CardID)} }),
	}
}

// seqSpan returns the span of byKey with after < seq <= upTo.
func seqSpan(tenantID string, after, upTo int64) span {
	return ofTenant(tenantID).after(eventKey(tenantID, after).id).before(eventKey(tenantID, upTo).id + "\x00")
}

func eventKey(tenantID string, seq int64) key { return key{tenantID, fmt.Sprintf("%012d", seq)} }

// EventInsertMany implements trigger.EventLog.
func (s *store) EventInsertMany(_ context.Context, tenantID string, events []trigger.Event) error {
	defer s.lock()()
	for i := range events {
		if e := &events[i]; !s.insertEvent(e) {
			return fmt.Errorf("insert event %s (%s): %w", e.ID(), e.EID, trigger.ErrEventExists)
		}
	}
	return nil
}

// insertEvent sets LoggedAt and stores the event. It reports false, and does nothing, if the event's seq or EID is taken.
func (s *store) insertEvent(e *trigger.Event) bool {
	if s.events.has(eventKey(e.TenantID, e.Seq)) || s.events.byEID.first(ofTenant(e.TenantID, e.EID)) != nil {
		return false
	}
	e.LoggedAt = s.Now()
	s.events.put(eventKey(e.TenantID, e.Seq), *e)
	return true
}

// EventFillVoids implements trigger.EventLog.
func (s *store) EventFillVoids(_ context.Context, tenantID string, seqs []int64) error {
	defer s.lock()()
	for _, seq := range seqs {
		s.insertEvent(new(trigger.VoidEvent(tenantID, seq)))
	}
	return nil
}

// EventRefs implements trigger.EventLog.
func (s *store) EventRefs(_ context.Context, tenantID string, after, upTo int64, limit int) ([]trigger.EventRef, error) {
	defer s.lock()()
	var out []trigger.EventRef
	fields := newFieldSet("seq", "eid", "logged_at")
	for _, k := range take(s.events.byKey.keys(seqSpan(tenantID, after, upTo), false), limit) {
		e := s.events.readFields(k, fields)
		out = append(out, trigger.EventRef{Seq: e.Seq, EID: e.EID, LoggedAt: e.LoggedAt})
	}
	return out, nil
}

// EventRemoveMany implements trigger.EventLog.
func (s *store) EventRemoveMany(_ context.Context, tenantID string, seqs []int64) error {
	defer s.lock()()
	for _, seq := range seqs {
		s.events.delete(eventKey(tenantID, seq))
	}
	return nil
}

// EventSeqsByEID implements trigger.EventLog.
func (s *store) EventSeqsByEID(_ context.Context, tenantID string, eids []string) (map[string]int64, error) {
	defer s.lock()()
	out := make(map[string]int64)
	for _, eid := range eids {
		if e := s.events.byEID.first(ofTenant(tenantID, eid)); e != nil {
			out[eid] = e.Seq
		}
	}
	return out, nil
}

// EventList implements trigger.EventLog.
func (s *store) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	defer s.lock()()
	return copiesWithin(ctx, s.events.byKey.scan(seqSpan(tenantID, after, upTo), false), unlimited, stripEvent), nil
}

// EventListByCard implements trigger.EventLog.
func (s *store) EventListByCard(ctx context.Context, tenantID, cardID string, before int64, limit int) ([]trigger.Event, error) {
	defer s.lock()()
	earlier := ofTenant(tenantID, cardID).before(eventKey(tenantID, before).id)
	return copiesWithin(ctx, s.events.byCard.scan(earlier, true), limit, stripEvent), nil
}
