package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/store/bsondoc"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// SeqAllocate implements trigger.EventLog.
func (s *Store) SeqAllocate(ctx context.Context, tenantID string, n int, lost bool) (int64, error) {
	first, _, err := s.SeqReserve(ctx, tenantID, n, lost, 0)
	return first, err
}

// SeqReserve implements trigger.SeqReserver.
func (s *Store) SeqReserve(ctx context.Context, tenantID string, n int, lost bool, hold time.Duration) (first, cursor int64, err error) {
	set := allocation(n, hold)
	if lost {
		doubled := bson.D{{Key: "$multiply", Value: bson.A{
			bson.D{{Key: "$max", Value: bson.A{bson.D{{Key: "$ifNull", Value: bson.A{"$patience_ms", int64(0)}}}, trigger.HoleWaitDefault.Milliseconds()}}}, int64(2),
		}}}
		set = append(set, bson.E{Key: "patience_ms", Value: bson.D{{Key: "$min", Value: bson.A{doubled, trigger.PatienceMax.Milliseconds()}}}})
	}
	seq, cursor, err := s.advanceSeq(ctx, tenantID, int64(n), set, fmt.Sprintf("allocate %d %d %t", n, hold, lost))
	if err != nil {
		return 0, 0, fmt.Errorf("allocate %d seqs of %s: %w", n, tenantID, err)
	}
	return seq - int64(n) + 1, cursor, nil
}

// allocation returns the fields of a head after n seqs were allocated.
func allocation(n int, hold time.Duration) bson.D {
	return bson.D{
		{Key: "seq", Value: bson.D{{Key: "$add", Value: bson.A{"$seq", int64(n)}}}},
		{Key: "dirty", Value: true},
		{Key: "drain_after", Value: bson.D{{Key: "$cond", Value: bson.A{"$dirty", "$drain_after", fromNow(hold)}}}},
	}
}

// HeadLift implements trigger.Heads (T4, restored heads). It reads the head last: events
// that are appended between the reads then can't make the head look too low.
func (s *Store) HeadLift(ctx context.Context, tenantID string) (trigger.Lifted, error) {
	fail := func(err error) (trigger.Lifted, error) {
		return trigger.Lifted{}, fmt.Errorf("lift head of %s: %w", tenantID, err)
	}
	if batch.InCohort(ctx) { // its caller needs no Lifted.Log of an existing head
		if head := s.soundHead(ctx, tenantID); head != nil {
			return trigger.Lifted{From: head.Seq, To: head.Seq}, nil
		}
	}
	data, err := s.extentOf(ctx, tenantID)
	if err != nil {
		return fail(err)
	}
	for range 10 {
		have, err := s.HeadGet(ctx, tenantID)
		if err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return fail(err)
		}
		next := trigger.LiftHead(have, tenantID, data.firstEvent, data.lastEvent, data.lastMentioned)
		next.CardNumber = max(next.CardNumber, data.lastCard)
		out := trigger.Lifted{Created: have == nil, Log: data.lastEvent > 0, To: next.Seq}
		if have != nil {
			out.From = have.Seq
			if next.Seq == have.Seq && next.Dirty == have.Dirty && next.CardNumber == have.CardNumber {
				return out, nil
			}
		}
		next.DrainAfter = s.Now()
		switch applied, err := s.headPut(ctx, have, next); {
		case err != nil:
			return fail(err)
		case applied:
			return out, nil
		}
	}
	return fail(errors.New("the head is still changing after 10 attempts"))
}

// headPut writes a lifted head unless it has changed since it was read.
func (s *Store) headPut(ctx context.Context, have *trigger.Head, next trigger.Head) (bool, error) {
	if have != nil {
		return s.updateOne(ctx, collHeads, bson.D{
			{Key: "_id", Value: next.TenantID}, {Key: "seq", Value: have.Seq}, {Key: "cursor", Value: have.Cursor},
		}, bson.D{{Key: "$set", Value: bson.D{
			{Key: "seq", Value: next.Seq}, {Key: "cursor", Value: next.Cursor}, {Key: "dirty", Value: next.Dirty}, {Key: "drain_after", Value: next.DrainAfter},
		}}, {Key: "$max", Value: bson.D{{Key: "card_number", Value: next.CardNumber}}}})
	}
	err := insertShared(ctx, s, write{tenantID: next.TenantID, coll: collHeads, alone: true}, doc[trigger.Head]{next.TenantID, next})
	if mongo.IsDuplicateKeyError(err) {
		return false, nil // another replica has created it
	}
	return err == nil, err
}

// extent is how far a tenant's data reaches. A field is 0 if there is no such data.
type extent struct {
	firstEvent, lastEvent int64
	lastMentioned         int64 // the highest seq in a row, subscription or projection
	lastCard              int64 // the highest number of a card
}

// extentOf reads a tenant's extent. It takes one command, because a replica that starts needs it for each tenant.
// The seqs of events and rows come from their keys, so a damaged document does no harm.
func (s *Store) extentOf(ctx context.Context, tenantID string) (out extent, err error) {
	prefix := docKey(tenantID, "")
	ends := []struct {
		coll, field string
		order       int
		into        *int64
	}{
		{collEvents, "_id", 1, &out.firstEvent},
		{collEvents, "_id", -1, &out.lastEvent},
		{collEffects, "_id", -1, &out.lastMentioned},
		{collSubscriptions, "active_from_seq", -1, &out.lastMentioned},
		{collSubscriptions, "guard.from_seq", -1, &out.lastMentioned},
		{collSubscriptions, "schedule.last_seq", -1, &out.lastMentioned},
		{collProjections, "active_from_seq", -1, &out.lastMentioned},
		{collCards, "number", -1, &out.lastCard},
	}
	var all mongo.Pipeline
	for i, end := range ends {
		// $gt skips documents whose field is not a number.
		filter := bson.D{{Key: "tenant_id", Value: tenantID}, {Key: end.field, Value: bson.D{{Key: "$gt", Value: 0}}}}
		if end.field == "_id" {
			filter = s.byID(end.coll, tenantID, bson.D{{Key: "$gte", Value: prefix + "0"}, {Key: "$lt", Value: prefixEnd(prefix + "9")}})
		}
		if end.coll == collProjections { // its only index is that of the keys
			filter = append(filter, idsAfter(tenantID, "")...)
		}
		all = append(all, branch(i, end.coll, mongo.Pipeline{
			{{Key: "$match", Value: filter}},
			{{Key: "$sort", Value: bson.D{{Key: end.field, Value: end.order}}}},
			{{Key: "$limit", Value: 1}},
			{{Key: "$project", Value: bson.D{{Key: "_id", Value: "$" + end.field}}}},
		})...)
	}
	docs, err := readEach(ctx, s, collEvents, rawOf, func(ctx context.Context, c *mongo.Collection) (*mongo.Cursor, error) {
		return c.Aggregate(ctx, all)
	})
	if err != nil {
		return extent{}, err
	}
	for _, raw := range docs {
		end := ends[branchOf(raw, len(ends))]
		n, ok := raw.Lookup("_id").AsInt64OK()
		if _, err := fmt.Sscanf(strings.TrimPrefix(textOf(raw, "_id"), prefix), "%d", &n); err != nil && !ok {
			return extent{}, fmt.Errorf("%s: the highest %s is not a whole number: %s", end.coll, end.field, raw.Lookup("_id"))
		}
		*end.into = max(*end.into, n)
	}
	return out, nil
}

// withPrefix is the condition for all keys with a prefix.
func withPrefix(prefix string) bson.D {
	return bson.D{{Key: "$gte", Value: prefix}, {Key: "$lt", Value: prefixEnd(prefix)}}
}

// prefixEnd returns the first key after all keys with an ASCII prefix.
func prefixEnd(prefix string) string {
	last := len(prefix) - 1
	return prefix[:last] + string(prefix[last]+1)
}

// EventInsertMany implements trigger.EventLog (E2, once in the log). It sends one ordered
// insert. Only behind a router, a cohort's events of different cards may be inserted in any order.
func (s *Store) EventInsertMany(ctx context.Context, tenantID string, events []trigger.Event) error {
	docs := make([]doc[trigger.Event], len(events))
	now := s.Now()
	for i := range events {
		events[i].LoggedAt = now
		docs[i] = doc[trigger.Event]{events[i].ID(), events[i]}
	}
	err := insertShared(ctx, s, write{tenantID: tenantID, coll: collEvents, concurrent: areConcurrent(ctx, events)}, docs...)
	if mongo.IsDuplicateKeyError(err) {
		return fmt.Errorf("insert %d events of %s: %w", len(events), tenantID, trigger.ErrEventExists)
	}
	if contended(err) {
		return fmt.Errorf("insert %d events of %s: %w: %w", len(events), tenantID, trigger.ErrContended, err)
	}
	if err != nil {
		return fmt.Errorf("insert %d events of %s: %w", len(events), tenantID, err)
	}
	return nil
}

// EventFillVoids implements trigger.EventLog.
func (s *Store) EventFillVoids(ctx context.Context, tenantID string, seqs []int64) error {
	docs := make([]doc[trigger.Event], len(seqs))
	now := s.Now()
	for i, seq := range seqs {
		void := trigger.VoidEvent(tenantID, seq)
		void.LoggedAt = now
		docs[i] = doc[trigger.Event]{void.ID(), void}
	}
	err := insertShared(ctx, s, write{tenantID: tenantID, coll: collEvents, alone: true, unordered: true}, docs...)
	if err != nil && !onlyDuplicates(err) {
		return fmt.Errorf("fill %d holes of %s: %w", len(seqs), tenantID, err)
	}
	return nil
}

// EventRefs implements trigger.EventLog.
func (s *Store) EventRefs(ctx context.Context, tenantID string, after, upTo int64, limit int) ([]trigger.EventRef, error) {
	events, err := findAll[loggedRef](ctx, s, collEvents, s.seqRange(tenantID, after, upTo),
		options.Find().SetSort(asc("_id")).SetLimit(int64(limit)).SetProjection(asc("seq", "eid", "logged_at")))
	if err != nil {
		return nil, fmt.Errorf("refer to events of %s after %d: %w", tenantID, after, err)
	}
	refs := make([]trigger.EventRef, len(events))
	for i, e := range events {
		refs[i] = trigger.EventRef{Seq: e.Seq, EID: e.EID}
		refs[i].LoggedAt, _ = e.LoggedAt.TimeOK()
	}
	return refs, nil
}

// loggedRef is a trigger.EventRef whose time may be of another type, if a foreign
// emitter wrote it.
type loggedRef struct {
	Seq      int64         `json:"seq"`
	EID      string        `json:"eid"`
	LoggedAt bson.RawValue `json:"logged_at"`
}

// EventRemoveMany implements trigger.EventLog.
func (s *Store) EventRemoveMany(ctx context.Context, tenantID string, seqs []int64) error {
	ids := make([]string, len(seqs))
	for i, seq := range seqs {
		ids[i] = trigger.EventID(tenantID, seq)
	}
	if err := s.deleteMany(ctx, collEvents, bson.D{{Key: "_id", Value: in(ids)}, {Key: "tenant_id", Value: tenantID}}); err != nil {
		return fmt.Errorf("remove %d events of %s: %w", len(seqs), tenantID, err)
	}
	return nil
}

// seqRange matches a tenant's events with after < seq <= upTo.
func (s *Store) seqRange(tenantID string, after, upTo int64) bson.D {
	return s.byID(collEvents, tenantID, bson.D{{Key: "$gt", Value: trigger.EventID(tenantID, after)}, {Key: "$lte", Value: trigger.EventID(tenantID, upTo)}})
}

// onlyDuplicates reports whether a bulk write failed only because some documents exist
// already.
func onlyDuplicates(err error) bool {
	bulk, ok := errors.AsType[mongo.BulkWriteException](err)
	return ok && bulk.WriteConcernError == nil && len(bulk.WriteErrors) > 0 &&
		!slices.ContainsFunc(bulk.WriteErrors, func(we mongo.BulkWriteError) bool { return !mongo.IsDuplicateKeyError(we.WriteError) })
}

// contended reports whether a write failed only because of a conflict with another write or
// a lack of memory (WriteConflict, TemporarilyUnavailable), so that it can be retried. In an
// ordered write the documents before the failure were written, the others were not.
func contended(err error) bool {
	is := func(code int) bool { return code == 112 || code == 365 }
	if bulk, ok := errors.AsType[mongo.BulkWriteException](err); ok {
		return bulk.WriteConcernError == nil && len(bulk.WriteErrors) > 0 &&
			!slices.ContainsFunc(bulk.WriteErrors, func(we mongo.BulkWriteError) bool { return !is(we.Code) })
	}
	var one mongo.WriteException
	return errors.As(err, &one) && one.WriteConcernError == nil && len(one.WriteErrors) > 0 &&
		!slices.ContainsFunc(one.WriteErrors, func(we mongo.WriteError) bool { return !is(we.Code) })
}

// EventSeqsByEID implements trigger.EventLog.
func (s *Store) EventSeqsByEID(ctx context.Context, tenantID string, eids []string) (map[string]int64, error) {
	events, err := findAll[trigger.Event](ctx, s, collEvents, bson.D{
		{Key: "tenant_id", Value: tenantID}, {Key: "eid", Value: bson.D{{Key: "$in", Value: eids}}},
	}, options.Find().SetProjection(asc("eid", "seq")))
	if err != nil {
		return nil, fmt.Errorf("look up %d events of %s: %w", len(eids), tenantID, err)
	}
	out := make(map[string]int64, len(events))
	for _, e := range events {
		out[e.EID] = e.Seq
	}
	return out, nil
}

// EventList implements trigger.EventLog.
func (s *Store) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	events, err := s.eventsBetween(ctx, tenantID, after, upTo)
	if err != nil {
		return nil, fmt.Errorf("list events of %s after %d: %w", tenantID, after, err)
	}
	return events, nil
}

// eventsBetween reads a few events by their keys, in a command that other tenants share. It reads more, and large
// ones, as a range.
func (s *Store) eventsBetween(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	if after >= 0 && upTo > after && upTo-after <= maxShared {
		if events, err := s.eventsShared(ctx, tenantID, after, upTo); !errors.Is(err, errTooLarge) {
			return events, err
		}
	}
	return s.eventsFind(ctx, tenantID, s.seqRange(tenantID, after, upTo), options.Find().SetSort(asc("_id")))
}

func (s *Store) eventsShared(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	keys := make([]string, upTo-after)
	for i := range keys {
		keys[i] = trigger.EventID(tenantID, after+1+int64(i))
	}
	docs, err := s.findShared(ctx, lookup{coll: collEvents, field: "_id", limited: true}, tenantID, keys...)
	if err != nil {
		return nil, err
	}
	events := make([]trigger.Event, len(docs))
	for i, raw := range docs {
		if events[i], err = decodeEvent(tenantID, raw); err != nil {
			return nil, err
		}
	}
	return events, nil
}

// EventListByCard implements trigger.EventLog.
func (s *Store) EventListByCard(ctx context.Context, tenantID, cardID string, before int64, limit int) ([]trigger.Event, error) {
	events, err := s.eventsFind(ctx, tenantID, bson.D{
		{Key: "tenant_id", Value: tenantID}, {Key: "card_id", Value: cardID}, {Key: "seq", Value: bson.D{{Key: "$lt", Value: before}}},
	}, options.Find().SetSort(bson.D{{Key: "seq", Value: -1}}).SetLimit(int64(limit)))
	if err != nil {
		return nil, fmt.Errorf("list events of card %s/%s before %d: %w", tenantID, cardID, before, err)
	}
	for i := range events {
		events[i].CardID = cardID // of one that can't be decoded, too
	}
	return events, nil
}

// EventListByCards returns up to limit events of some cards with seq > after. Each card's newest event comes first.
// An event that can't be decoded has no card.
func (s *Store) EventListByCards(ctx context.Context, tenantID string, cardIDs []string, after int64, limit int) ([]trigger.Event, error) {
	events, err := s.eventsFind(ctx, tenantID, bson.D{
		{Key: "tenant_id", Value: tenantID}, {Key: "card_id", Value: in(cardIDs)}, {Key: "seq", Value: bson.D{{Key: "$gt", Value: after}}},
	}, options.Find().SetSort(bson.D{{Key: "card_id", Value: -1}, {Key: "seq", Value: -1}}).SetLimit(int64(limit)))
	if err != nil {
		return nil, fmt.Errorf("list events of %d cards of %s after %d: %w", len(cardIDs), tenantID, after, err)
	}
	return events, nil
}

// eventsFind reads events. It decodes each separately. If it can't decode an event,
// it returns the event with Undecodable set, and the others as usual (T5, poison events).
func (s *Store) eventsFind(ctx context.Context, tenantID string, filter bson.D, opts *options.FindOptionsBuilder) ([]trigger.Event, error) {
	if bytelimit.IsBare(ctx) {
		opts.SetProjection(bareEvent)
	}
	decode := func(cur *mongo.Cursor) (trigger.Event, error) { return decodeEvent(tenantID, cur.Current) }
	return findEach(ctx, s, collEvents, filter, withinLimit(ctx, decode), opts)
}

func decodeEvent(tenantID string, raw bson.Raw) (trigger.Event, error) {
	var d doc[trigger.Event]
	if err := bsondoc.Unmarshal(raw, &d); err != nil {
		seq, ok := raw.Lookup("seq").AsInt64OK()
		if !ok {
			return d.V, fmt.Errorf("decode an event without a seq: %w", err)
		}
		d.V = trigger.Event{TenantID: tenantID, Seq: seq, Undecodable: err.Error()}
	}
	return d.V, nil
}
