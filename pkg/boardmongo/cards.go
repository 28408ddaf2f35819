package boardmongo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// withoutComments is the projection for reads of cards by the engine, which needs no
// comments. CardComments reads them.
var withoutComments = bson.D{{Key: "comments", Value: 0}}

// cardDoc is a new card as it is stored.
type cardDoc struct {
	Key  string       `bson:"_id"`
	Card tracker.Card `bson:",inline"`
	// Address is Card.Address, for its index.
	Address  string            `bson:"address,omitempty"`
	Comments []tracker.Comment `bson:"comments,omitempty"`
}

// CardsGet implements tracker.CardStore.
func (s *Store) CardsGet(ctx context.Context, tenantID string, cardIDs []string) ([]*tracker.Card, error) {
	keys := docKeys(tenantID, cardIDs)
	slices.Sort(keys)
	keys = slices.Compact(keys)
	var cards []tracker.Card
	var err error
	if len(keys) > 0 && len(keys) <= maxShared {
		cards, err = decodeAll[tracker.Card](s.findShared(ctx, lookup{coll: collCards, field: "_id", projection: withoutComments, limited: true}, tenantID, keys...))
	}
	if len(keys) > maxShared || errors.Is(err, errTooLarge) {
		opts := options.Find().SetProjection(withoutComments)
		if bytelimit.IsBare(ctx) {
			opts.SetProjection(bareCard)
		}
		cards, err = findEach(ctx, s, collCards, s.byID(collCards, tenantID, in(keys)), withinLimit(ctx, decodeDoc[tracker.Card]), opts)
	}
	if err != nil {
		return nil, fmt.Errorf("get %d cards of %s: %w", len(cardIDs), tenantID, err)
	}
	out := make([]*tracker.Card, len(cards))
	for i := range cards {
		out[i] = &cards[i]
	}
	return out, nil
}

func docKeys(tenantID string, ids []string) []string {
	keys := make([]string, len(ids))
	for i, id := range ids {
		keys[i] = docKey(tenantID, id)
	}
	return keys
}

// CardsWrite implements tracker.CardStore (E1). A bulk write tells only how many cards it
// wrote. If it left out some of several, it reads which.
func (s *Store) CardsWrite(ctx context.Context, ws ...tracker.CardWrite) []error {
	if len(ws) == 0 {
		return nil
	}
	errs := make([]error, len(ws))
	fail := func(err error, applied ...string) []error {
		for i, w := range ws {
			if !slices.Contains(applied, w.Next.LastWrite) {
				errs[i] = fmt.Errorf("write card %s/%s at rev %d: %w", w.Next.TenantID, w.Next.ID, w.PrevRev, err)
			}
		}
		return errs
	}
	if len(ws) == 1 && ws[0].PrevRev != 0 {
		if err := s.updateCard(ctx, ws[0]); err != nil {
			return fail(err)
		}
		return errs
	}
	if len(ws) == 1 && ws[0].Next.AppKey != "" {
		if err := s.insertKeyedCard(ctx, ws[0]); err != nil {
			return fail(err)
		}
		return errs
	}
	models, err := s.cardWrites(ws)
	if err != nil {
		return fail(err)
	}
	res, err := s.bulkWrite(ctx, collCards, models)
	switch {
	case err != nil && !onlyDuplicates(err):
		return fail(err)
	case err == nil && res.InsertedCount+res.MatchedCount == int64(len(ws)):
		return errs
	case len(ws) == 1:
		return fail(tracker.ErrConflict)
	}
	keys := make([]string, len(ws))
	for i, w := range ws {
		keys[i] = docKey(w.Next.TenantID, w.Next.ID)
	}
	cards, err := findAll[tracker.Card](ctx, s, collCards, s.byKeys(collCards, keys), options.Find().SetProjection(asc("last_write")))
	if err != nil {
		return fail(err)
	}
	last := make([]string, len(cards))
	for i := range cards {
		last[i] = cards[i].LastWrite
	}
	return fail(errNotLatest, last...)
}

// updateCard writes an existing card, in a command that other calls may share.
func (s *Store) updateCard(ctx context.Context, w tracker.CardWrite) error {
	conditions, update, err := cardUpdate(w)
	if err != nil {
		return err
	}
	applied, err := s.updateShared(ctx, cardWrite(w, conditions), update)
	if onlyDuplicates(err) || err == nil && !applied {
		return tracker.ErrConflict
	}
	return err
}

// insertKeyedCard inserts a card, in a command that other calls may share. Such a command can arrive late, so other
// cards can't use it: only a keyed card's tombstone stays long enough to stop the insert (E9, card changes).
func (s *Store) insertKeyedCard(ctx context.Context, w tracker.CardWrite) error {
	insert, err := s.cardInsert(w)
	if err != nil {
		return err
	}
	if _, err = s.write(ctx, insert); onlyDuplicates(err) {
		return tracker.ErrConflict
	}
	return err
}

func (s *Store) cardInsert(w tracker.CardWrite) (write, error) {
	insert, err := insertOf(write{tenantID: w.Next.TenantID, coll: collCards, losesProof: true}, s.newCardDoc(w))
	insert.proof = bson.D{{Key: "last_write", Value: w.Next.LastWrite}}
	return insert, err
}

// cardWrite returns the write of an existing card, without its update.
func cardWrite(w tracker.CardWrite, conditions bson.D) write {
	return write{
		tenantID: w.Next.TenantID, coll: collCards, keys: []string{docKey(w.Next.TenantID, w.Next.ID)},
		conditions: conditions, proof: bson.D{{Key: "last_write", Value: w.Next.LastWrite}},
	}
}

// errNotLatest says that a card was not written, or written over since.
var errNotLatest = errors.New("another write came later")

// cardWrites returns the commands, in the order of the cards: so no two bulk writes
// wait for each other.
func (s *Store) cardWrites(ws []tracker.CardWrite) ([]mongo.WriteModel, error) {
	ws = slices.SortedFunc(slices.Values(ws), func(a, b tracker.CardWrite) int { return cmp.Compare(a.Next.ID, b.Next.ID) })
	models := make([]mongo.WriteModel, len(ws))
	for i, w := range ws {
		if w.PrevRev == 0 {
			models[i] = mongo.NewInsertOneModel().SetDocument(s.newCardDoc(w))
			continue
		}
		conditions, update, err := cardUpdate(w)
		if err != nil {
			return nil, err
		}
		filter := append(s.byID(collCards, w.Next.TenantID, docKey(w.Next.TenantID, w.Next.ID)), conditions...)
		models[i] = mongo.NewUpdateOneModel().SetFilter(filter).SetUpdate(update).SetHint(indexID)
	}
	return models, nil
}

func (s *Store) newCardDoc(w tracker.CardWrite) cardDoc {
	card := *w.Next
	card.Pending, card.PendingAt = nil, time.Time{}
	if w.Event != nil {
		card.Pending, card.PendingAt = []tracker.BoardEvent{*w.Event}, s.Now()
	}
	return cardDoc{docKey(card.TenantID, card.ID), card, card.Address(), comments(w)}
}

// comments returns all comments of a card that the write creates, or whose comments it replaces.
func comments(w tracker.CardWrite) (all []tracker.Comment) {
	if w.KeepComments != nil {
		all = slices.Clone(*w.KeepComments)
	}
	if w.Comment != nil {
		all = append(all, *w.Comment)
	}
	return all
}

// cardUpdate returns the conditional update of an existing card.
func cardUpdate(w tracker.CardWrite) (conditions, update bson.D, err error) {
	// Pending events are only added and removed one by one, since the relay removes some
	// concurrently.
	set, unset, err := edit(w.Next, "pending", "pending_at")
	if err == nil && w.Prev != nil && w.Prev.Incarnation == w.Next.Incarnation {
		set, unset, err = withoutUnchanged(w.Prev, set, unset)
	}
	if err != nil {
		return nil, nil, err
	}
	if address := w.Next.Address(); address != "" {
		set = append(set, bson.E{Key: "address", Value: address})
	} else {
		unset = append(unset, "address")
	}
	var push bson.D
	switch made := w.Next.Incarnation != w.PrevIncarnation; {
	case made && w.Comment == nil:
		unset = append(unset, "comments") // those of the deleted card
	case made, w.KeepComments != nil:
		set = append(set, bson.E{Key: "comments", Value: comments(w)})
	case w.Comment != nil:
		push = append(push, bson.E{Key: "comments", Value: w.Comment})
	}
	update = setUnset(set, unset)
	if w.Event != nil {
		push = append(push, bson.E{Key: "pending", Value: w.Event})
		update = append(update, bson.E{Key: "$currentDate", Value: bson.D{{Key: "pending_at", Value: true}}})
	}
	if len(push) > 0 {
		update = append(update, bson.E{Key: "$push", Value: push})
	}
	return bson.D{
		{Key: "incarnation", Value: w.PrevIncarnation},
		{Key: "rev", Value: w.PrevRev},
	}, update, nil
}

// CardPendingRemove implements tracker.CardStore (E3, E4).
func (s *Store) CardPendingRemove(ctx context.Context, tenantID string, cards []*tracker.Card) error {
	if len(cards) == 0 {
		return nil
	}
	// One statement serves all cards, because an event id is unique in its tenant (E5).
	var keys, deleted []string
	eids := []string{}
	for _, card := range cards {
		keys = append(keys, docKey(tenantID, card.ID))
		for i := range card.Pending {
			eids = append(eids, card.Pending[i].EID)
		}
		if card.Deleted {
			deleted = append(deleted, docKey(tenantID, card.ID))
		}
	}
	// Between a light load and saturation, the removal would only delay the writes that precede a launch.
	crowded := s.SharingDelay() > 0 || batch.InCohort(ctx)
	shared := s.Chained(s) != nil || crowded
	w := write{tenantID: tenantID, coll: collCards, keys: keys, many: true, alone: !shared, update: withoutPending(literal(eids))}
	w = mergeIn(ctx, w, template{kind: "pending", values: bson.A{eids}, update: func(v bson.A) mongo.Pipeline { return withoutPending(v[0]) }})
	if _, err := s.write(ctx, w); err != nil {
		return fmt.Errorf("remove pending events from %d cards of %s: %w", len(keys), tenantID, err)
	}
	if len(deleted) == 0 {
		return nil
	}
	err := s.deleteMany(ctx, collCards, slices.Concat(s.byID(collCards, tenantID, in(deleted)), bson.D{
		{Key: "deleted", Value: true},
		{Key: "pending.0", Value: bson.D{{Key: "$exists", Value: false}}},
	}))
	if err != nil {
		return fmt.Errorf("remove %d deleted cards of %s: %w", len(deleted), tenantID, err)
	}
	return nil
}

// withoutPending returns the update that removes some pending events. eids is the expression for their ids.
func withoutPending(eids any) mongo.Pipeline {
	left := bson.D{{Key: "$filter", Value: bson.D{
		{Key: "input", Value: bson.D{{Key: "$ifNull", Value: bson.A{"$pending", bson.A{}}}}},
		{Key: "as", Value: "e"},
		{Key: "cond", Value: bson.D{{Key: "$not", Value: bson.A{bson.D{{Key: "$in", Value: bson.A{"$$e.eid", eids}}}}}}},
	}}}
	// pending_at is removed with the last event. A deleted card keeps it, so that the
	// sweeper finds the card if its document is not removed below.
	settled := bson.D{{Key: "$and", Value: bson.A{
		bson.D{{Key: "$eq", Value: bson.A{"$pending", bson.A{}}}},
		bson.D{{Key: "$ne", Value: bson.A{"$deleted", true}}},
	}}}
	return mongo.Pipeline{
		{{Key: "$set", Value: bson.D{{Key: "pending", Value: left}}}},
		{{Key: "$set", Value: bson.D{{Key: "pending_at", Value: bson.D{{Key: "$cond", Value: bson.A{settled, "$$REMOVE", "$pending_at"}}}}}}},
	}
}

// CardsPending implements tracker.CardStore.
func (s *Store) CardsPending(ctx context.Context, before time.Time, limit int) ([]tracker.PendingCard, error) {
	cards, err := findAll[tracker.PendingCard](ctx, s, collCards,
		bson.D{{Key: "pending_at", Value: upTo(before)}},
		options.Find().SetSort(asc("pending_at")).SetLimit(int64(limit)).SetProjection(asc("tenant_id", "id", "pending_at")))
	if err != nil {
		return nil, fmt.Errorf("list cards with pending events: %w", err)
	}
	return cards, nil
}

// CardPendingTouch implements tracker.CardStore (E3, nothing is lost).
func (s *Store) CardPendingTouch(ctx context.Context, p tracker.PendingCard, now time.Time) (bool, error) {
	return s.updateOne(ctx, collCards,
		append(s.byID(collCards, p.TenantID, docKey(p.TenantID, p.CardID)), bson.E{Key: "pending_at", Value: p.PendingAt}),
		bson.D{{Key: "$set", Value: bson.D{{Key: "pending_at", Value: now}}}})
}

// CardPendingEIDs implements tracker.CardStore (R4, retention).
func (s *Store) CardPendingEIDs(ctx context.Context, tenantID string, eids []string) ([]string, error) {
	cards, err := findAll[tracker.Card](ctx, s, collCards, bson.D{
		{Key: "pending_at", Value: exists}, {Key: "tenant_id", Value: tenantID}, {Key: "pending.eid", Value: in(eids)},
	}, options.Find().SetProjection(asc("pending.eid")))
	if err != nil {
		return nil, fmt.Errorf("find pending events of %s: %w", tenantID, err)
	}
	var out []string
	for i := range cards {
		for _, e := range cards[i].Pending {
			if slices.Contains(eids, e.EID) {
				out = append(out, e.EID)
			}
		}
	}
	return out, nil
}
