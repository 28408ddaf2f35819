package boardmongo

import (
	"context"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/store/bsondoc"
	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Under load, calls share commands anyway, and a chain that stops would make the later calls of its command wait
// for another. So a store sends no chains from these limits on.
const (
	// crowdedCalls is the limit for the calls of an average command.
	crowdedCalls = 5
	// crowdedChains is the limit for the chains in flight, which shows a burst before the average does.
	crowdedChains = 8
	// crowdedDuration is the limit for the duration of an average command, which shows a starved database.
	crowdedDuration = 150 * time.Millisecond
)

var _ chain.Provider = (*Store)(nil)

// Chained lets the engine send dependent writes in one command. It is not meant for other callers.
func (s *Store) Chained(outer chain.Provider) chain.Store {
	// Behind a router, the writes reach several shards, of which one could roll back an earlier write.
	possible := s.hasBulkWrite.Load() && !s.router.Load()
	crowded := s.writes.Load.Calls() >= crowdedCalls || s.chainsInFlight.Load() >= crowdedChains
	starved := s.writes.Load.Recent() >= crowdedDuration
	if outer != s || !possible || crowded || starved {
		return nil
	}
	return chainStore{s}
}

// chainStore implements chain.Store.
type chainStore struct{ s *Store }

func (c chainStore) MoveRead(ctx context.Context, tenantID, cardID, boardID string) (chain.MoveState, error) {
	return c.s.readMove(ctx, tenantID, cardID, boardID, []string{tenantID})
}

func (c chainStore) BatchRead(ctx context.Context, q trigger.MatchConfigQuery) (trigger.MatchConfig, *trigger.Tenant, error) {
	return c.s.readConfig(ctx, q, []string{docKey("", q.TenantID)})
}

func (c chainStore) MoveWrite(ctx context.Context, w chain.MoveWrite) chain.Progress {
	links, err := c.moveLinks(w)
	if err != nil {
		return 0
	}
	if w.Event == nil || c.s.seqs.taken(w.Event.TenantID, w.Event.Seq) {
		return chain.Progress(c.s.writeChained(ctx, links[:chain.CardWritten]...))
	}
	var allocated int64
	_, _, end := c.s.seqs.begin(w.Event.TenantID, 1)
	defer func() { end(allocated) }()
	progress := chain.Progress(c.s.writeChained(ctx, links...))
	if progress >= chain.SeqAllocated {
		allocated = w.Event.Seq
	}
	return progress
}

// moveLinks returns the writes of a move, in the order of chain.Progress.
func (c chainStore) moveLinks(w chain.MoveWrite) ([]write, error) {
	k := trigger.KeyOf(w.Entry)
	entry, err := insertOf(write{tenantID: k.TenantID, coll: collAudit}, saved[trigger.AuditEntry]{docKey(k.TenantID, k.ID), k.ExpireAt, *w.Entry})
	if err != nil {
		return nil, err
	}
	card, err := cardLink(w.Card)
	if err != nil || w.Event == nil {
		return []write{entry, card}, err
	}
	w.Event.LoggedAt = c.s.Now()
	event, err := insertOf(write{tenantID: w.Event.TenantID, coll: collEvents}, doc[trigger.Event]{w.Event.ID(), *w.Event})
	return []write{entry, card, seqLink(w), event}, err
}

// cardLink returns the update of a card. If no card matches, the upsert tries to change its own key, which is an error.
func cardLink(w tracker.CardWrite) (write, error) {
	conditions, update, err := cardUpdate(w)
	if err != nil {
		return write{}, err
	}
	raw, err := bsondoc.Marshal(append(update, bson.E{Key: "$setOnInsert", Value: bson.D{{Key: "_id", Value: ""}}}))
	link := cardWrite(w, conditions)
	link.update = bson.Raw(raw)
	link.orFail = link.update
	return link, err
}

// seqLink returns the allocation of the event's seq. If the head is missing or has another seq, the update tries to
// replace the head by a string, which is an error.
func seqLink(w chain.MoveWrite) write {
	isNext := bson.D{{Key: "$eq", Value: bson.A{"$seq", w.Event.Seq - 1}}}
	proof := newProof()
	set := allocation(1, w.Hold)
	link := headWrite(w.Event.TenantID, proof, set, isNext)
	choice := bson.A{isNext, nextHead(proof, set), "the seq is taken"}
	link.orFail = mongo.Pipeline{{{Key: "$replaceWith", Value: bson.D{{Key: "$cond", Value: choice}}}}}
	return link
}
