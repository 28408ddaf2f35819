package boardmongo

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/store/bsondoc"
	"github.com/triggerd/triggerd/internal/store/pagereads"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// table implements trigger.Table on a collection.
type table[T any] struct {
	s    *Store
	coll string
}

// saved is a document of a table. A TTL index deletes it at ExpireAt.
type saved[T any] struct {
	Key      string    `bson:"_id"`
	ExpireAt time.Time `bson:"expire_at,omitempty"`
	V        T         `bson:",inline"`
}

func byKey(tenantID, id string) bson.D { return bson.D{{Key: "_id", Value: docKey(tenantID, id)}} }

// idsAfter matches a tenant's documents, from the first id after afterID.
func idsAfter(tenantID, afterID string) bson.D {
	prefix := docKey(tenantID, "")
	return bson.D{{Key: "_id", Value: bson.D{{Key: "$gt", Value: prefix + afterID}, {Key: "$lt", Value: prefixEnd(prefix)}}}}
}

// filter matches the document with an id or name.
func (t table[T]) filter(tenantID, id string) bson.D {
	place := trigger.PlaceOf[T](id)
	f := byKey(tenantID, place)
	if place != id {
		f = append(f, bson.E{Key: "id", Value: id})
	}
	return f
}

// findOncePerPage is findShared for a lookup that most API calls of a web page repeat. It leaves out what the tail
// needs to be current, such as the triggers.
func (s *Store) findOncePerPage(ctx context.Context, l lookup, tenantID, value string) ([]bson.Raw, error) {
	read := func() ([]bson.Raw, error) { return s.findShared(ctx, l, tenantID, value) }
	switch l.coll {
	case collTokens, collTenants, collBoards, collBots:
		return pagereads.Once(ctx, pagereads.Key{Collection: l.coll, Field: l.field, Value: value}, read)
	}
	return read()
}

// Get implements trigger.Table.
func (t table[T]) Get(ctx context.Context, tenantID, id string) (*T, error) {
	place := trigger.PlaceOf[T](id)
	docs, err := t.s.findOncePerPage(ctx, lookup{coll: t.coll, field: "_id"}, tenantID, docKey(tenantID, place))
	if len(docs) > 0 && place != id && textOf(docs[0], "id") != id {
		docs = nil // another resource has the name now (T9)
	}
	return decodeOne[T](t.coll, docs, err)
}

// GetMany implements storeports.ManyGetter.
func (t table[T]) GetMany(ctx context.Context, tenantID string, ids []string) (found []T, _ error) {
	for some := range slices.Chunk(ids, maxShared) {
		keys := make([]string, len(some))
		for i, id := range some {
			keys[i] = docKey(tenantID, trigger.PlaceOf[T](id))
		}
		slices.Sort(keys)
		docs, err := t.s.findShared(ctx, lookup{coll: t.coll, field: "_id"}, tenantID, slices.Compact(keys)...)
		docs = slices.DeleteFunc(slices.Clone(docs), func(doc bson.Raw) bool { // another resource has the name now (T9)
			id := textOf(doc, "id")
			return !slices.Contains(some, id) && !slices.Contains(some, trigger.PlaceOf[T](id))
		})
		decoded, err := decodeAll[T](docs, err)
		if err != nil {
			return nil, err
		}
		found = append(found, decoded...)
	}
	return found, nil
}

// List implements trigger.Table.
func (t table[T]) List(ctx context.Context, tenantID string) ([]T, error) {
	return decodeAll[T](t.s.findOncePerPage(ctx, lookup{coll: t.coll, field: keyPrefix}, tenantID, tenantID))
}

// Page implements trigger.Table. The limit 0 is none.
func (t table[T]) Page(ctx context.Context, tenantID, afterID string, limit int) ([]T, error) {
	return findAll[T](ctx, t.s, t.coll, idsAfter(tenantID, trigger.PlaceOf[T](afterID)), options.Find().SetSort(asc("_id")).SetLimit(int64(limit)).SetHint(indexID))
}

// Save implements trigger.Table.
func (t table[T]) Save(ctx context.Context, v *T) error {
	k := trigger.KeyOf(v)
	key := docKey(k.TenantID, trigger.PlaceOf[T](k.ID))
	// Other documents can be deleted, or written identically by two callers, so their writes can't be resent.
	w := write{tenantID: k.TenantID, coll: t.coll, alone: t.coll != collAudit}
	ctx, cancel := t.s.op(ctx)
	defer cancel()
	var err error
	// Two writers of one name may block each other. The server then aborts one of them,
	// and the next attempt finds the name taken.
	for {
		switch doc := (saved[T]{key, k.ExpireAt, *v}); {
		case k.Revision == 1:
			err = insertShared(ctx, t.s, w, doc)
		case t.coll == collAudit:
			err = t.replace(ctx, w, &doc)
		default:
			err = t.update(ctx, w, key, v)
		}
		if !contended(err) || ctx.Err() != nil {
			break
		}
		time.Sleep(rand.N(100 * time.Millisecond)) //nolint:gosec // jitter is no secret
	}
	if isConfirmedDuplicate(err) {
		err = tracker.ErrConflict
	}
	if err != nil {
		return fmt.Errorf("save %s %s at revision %d: %w", t.coll, key, k.Revision, err)
	}
	return nil
}

// update replaces the previous revision of v, or returns tracker.ErrConflict.
func (t table[T]) update(ctx context.Context, w write, key string, v *T) error {
	k := trigger.KeyOf(v)
	set, unset, err := edit(v)
	if err != nil {
		return err
	}
	if k.ExpireAt.IsZero() {
		unset = append(unset, "expire_at") // an accepted invitation no longer expires
	} else {
		set = append(set, bson.E{Key: "expire_at", Value: k.ExpireAt})
	}
	w.keys = []string{key}
	w.conditions = t.filter(k.TenantID, k.ID)[1:]
	w.conditions = append(w.conditions, bson.E{Key: "revision", Value: k.Revision - 1})
	applied, err := t.s.updateShared(ctx, w, setUnset(set, unset))
	if err == nil && !applied {
		return tracker.ErrConflict
	}
	return err
}

// replace is update for a document that only its creator saves again, so that it has no fields of a newer version.
func (t table[T]) replace(ctx context.Context, w write, doc *saved[T]) error {
	raw, err := bsondoc.Marshal(doc)
	if err != nil {
		return err
	}
	next := literal(bson.Raw(raw))
	w.keys = []string{doc.Key}
	w.update = replaceIf(next, numberIs("revision", trigger.KeyOf(&doc.V).Revision-1))
	w.proof = bson.D{{Key: "$expr", Value: bson.D{{Key: "$eq", Value: bson.A{"$$ROOT", next}}}}}
	applied, err := t.s.write(ctx, w)
	if err == nil && !applied {
		return tracker.ErrConflict
	}
	return err
}

// Delete implements trigger.Table.
func (t table[T]) Delete(ctx context.Context, tenantID, id string, revision int64) error {
	octx, cancel := t.s.op(ctx)
	defer cancel()
	res, err := t.s.db.Collection(t.coll).DeleteOne(octx, append(t.filter(tenantID, id), bson.E{Key: "revision", Value: revision}))
	if err == nil && res.DeletedCount == 0 {
		// It has another revision, or is gone.
		if _, err = findOne[struct{}](ctx, t.s, t.coll, t.filter(tenantID, id)); err == nil {
			err = tracker.ErrConflict
		}
	}
	if err != nil {
		return fmt.Errorf("delete %s %s/%s at revision %d: %w", t.coll, tenantID, id, revision, err)
	}
	return nil
}

// tables has the tables of a store.
type tables struct{ s *Store }

// These implement trigger.Tables.

func (t tables) Boards() trigger.Table[tracker.Board] { return table[tracker.Board]{t.s, collBoards} }
func (t tables) Bots() trigger.Table[trigger.Bot]     { return table[trigger.Bot]{t.s, collBots} }
func (t tables) Hooks() trigger.Table[trigger.Hook]   { return table[trigger.Hook]{t.s, collHooks} }
func (t tables) Subscriptions() trigger.Table[trigger.Subscription] {
	return table[trigger.Subscription]{t.s, collSubscriptions}
}

func (t tables) Projections() trigger.Table[trigger.Projection] {
	return table[trigger.Projection]{t.s, collProjections}
}

func (t tables) Audit() trigger.Table[trigger.AuditEntry] {
	return table[trigger.AuditEntry]{t.s, collAudit}
}
func (t tables) Bulks() trigger.Table[trigger.Bulk] { return table[trigger.Bulk]{t.s, collBulks} }
func (t tables) BulkRows() trigger.Table[trigger.BulkRows] {
	return table[trigger.BulkRows]{t.s, collBulkRows}
}

func (t tables) Receipts() trigger.Table[trigger.Receipt] {
	return table[trigger.Receipt]{t.s, collReceipts}
}

func (t tables) Usage() trigger.Table[trigger.Usage] { return table[trigger.Usage]{t.s, collUsage} }

func (t tables) Instances() trigger.Table[trigger.Instance] {
	return table[trigger.Instance]{t.s, collInstances}
}

func (t tables) HookStates() trigger.Table[trigger.HookState] {
	return table[trigger.HookState]{t.s, collHookStates}
}

func (t tables) Tenants() trigger.Table[trigger.Tenant] {
	return table[trigger.Tenant]{t.s, collTenants}
}

func (t tables) Tokens() trigger.Table[trigger.Token] { return table[trigger.Token]{t.s, collTokens} }

func (t tables) Pauses() trigger.Table[trigger.Pause] { return table[trigger.Pause]{t.s, collPauses} }

func (t tables) Replicas() trigger.Table[trigger.Replica] {
	return table[trigger.Replica]{t.s, collReplicas}
}
func (t tables) Fleet() trigger.Table[trigger.Fleet] { return table[trigger.Fleet]{t.s, collFleet} }

// SubscriptionRefs implements trigger.Tables.
func (s *Store) SubscriptionRefs(ctx context.Context, tenantID string) ([]trigger.SubscriptionRef, error) {
	q := enabledSubscriptions(tenantID)
	return decodeAll[trigger.SubscriptionRef](s.findShared(ctx, q.lookup, tenantID, q.values...))
}

func enabledSubscriptions(tenantID string) query {
	return query{lookup{
		coll: collSubscriptions, field: "tenant_id", and: bson.D{{Key: "disabled", Value: false}},
		projection: append(asc("tenant_id", "id", "revision", "updated_at"), bson.E{Key: "_id", Value: 0}),
	}, []string{tenantID}}
}

// TokenByHash implements trigger.Tables.
func (s *Store) TokenByHash(ctx context.Context, hash string) (*trigger.Token, error) {
	docs, err := s.findOncePerPage(ctx, lookup{coll: collTokens, field: "hash", unique: true}, "", hash)
	return decodeOne[trigger.Token](collTokens, docs, err)
}

// TokensGet implements trigger.Tables.
func (s *Store) TokensGet(ctx context.Context, ids []string) ([]trigger.Token, error) {
	return findAll[trigger.Token](ctx, s, collTokens, bson.D{{Key: "_id", Value: in(docKeys("", ids))}})
}

// TokensRevoke implements trigger.Tables. It decodes no token, so that a damaged one holds
// up no deletion of a tenant.
func (s *Store) TokensRevoke(ctx context.Context, tenantID string, at time.Time) error {
	octx, cancel := s.op(ctx)
	defer cancel()
	_, err := s.db.Collection(collTokens).UpdateMany(octx, bson.D{{Key: "tenant_id", Value: tenantID}, {Key: "revoked_at", Value: nil}},
		bson.D{{Key: "$set", Value: bson.D{{Key: "revoked_at", Value: at}}}, {Key: "$inc", Value: bson.D{{Key: "revision", Value: 1}}}})
	if err != nil {
		return fmt.Errorf("revoke the tokens of %s: %w", tenantID, err)
	}
	return nil
}

// HooksWithToken implements trigger.Tables.
func (s *Store) HooksWithToken(ctx context.Context) ([]trigger.HookRef, error) {
	return findAll[trigger.HookRef](ctx, s, collHooks, bson.D{{Key: "token", Value: exists}},
		options.Find().SetProjection(bson.D{{Key: "_id", Value: 0}, {Key: "tenant_id", Value: 1}, {Key: "id", Value: 1}, {Key: "revision", Value: 1}}).SetHint(indexToken))
}

// TenantsDeleting implements trigger.Tables.
func (s *Store) TenantsDeleting(ctx context.Context) ([]trigger.Tenant, error) {
	return findAll[trigger.Tenant](ctx, s, collTenants, bson.D{{Key: "deleting_at", Value: exists}}, options.Find().SetHint(indexDeleting))
}
