// Package migrate converts a MongoDB database from format 1 to the current format, in place.
//
// A migration keeps no progress record. Each step recognizes the documents that it has converted,
// and computes the same result from any mixture of converted and unconverted ones. So an interrupted
// migration is simply run again. Until it has finished, the format marker keeps other commands out.
package migrate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/store/storeformat"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// The collections. Their names are those of formats 1 and 2, whatever later formats call them.
const (
	collSchema        = "schema"
	collReplicas      = "replicas"
	collFleet         = "fleet"
	collTenants       = "tenants"
	collTokens        = "api_tokens"
	collPauses        = "pauses"
	collBoards        = "boards"
	collBots          = "bots"
	collHooks         = "hooks"
	collSubscriptions = "trigger_subscriptions"
	collProjections   = "projections"
	collCards         = "cards"
	collEvents        = "board_events"
	collEffects       = "trigger_effects"
	collHeads         = "tenant_heads"
	collLanes         = "lanes"
	collAudit         = "audit"
	collBulks         = "bulk_decisions"
	collBulkRows      = "bulk_rows"
	collReceipts      = "receipts"
	collDeliveries    = "hook_deliveries" // only in format 1
	collCreateKeys    = "idempotency"     // only in format 1
)

// The documents of collSchema.
var (
	format1Marker = bson.M{"_id": "indexes"}
	formatMarker  = bson.M{"_id": "format"}
)

// replicaSilence is how long a replica must have been without a heartbeat to count as stopped. All
// versions write one every two seconds.
const replicaSilence = 10 * time.Second

// Params are the options of Run.
type Params struct {
	// DryRun checks and converts everything, but writes nothing.
	DryRun bool
	// Progress receives a line for each collection, and regularly within a large one.
	Progress func(text string)
	// Warn receives what an operator has to check after the migration.
	Warn func(text string)

	batch int // writes per command; batchDocuments if 0
}

type migration struct {
	Params
	store  *boardmongo.Store
	db     *mongo.Database
	writer *writer
	loaded cache.Map[string, *tenant]
}

// Run migrates the store's database, and reports whether there was anything to migrate. The store
// must come from boardmongo.ConnectToMigrate.
func Run(ctx context.Context, store *boardmongo.Store, p Params) (bool, error) {
	m := &migration{Params: p, store: store, db: store.Database()}
	m.writer = newWriter(m.db, p)
	n, err := m.db.Collection(collSchema).CountDocuments(ctx, bson.M{"$or": bson.A{format1Marker, bson.M{"unfinished": storeformat.Migrate}}})
	if err != nil || n == 0 {
		return false, err
	}
	if err := errors.Join(m.checkReplicas(ctx), m.checkBacklogs(ctx)); err != nil {
		return true, err
	}
	if err := m.run(ctx); err != nil {
		return true, fmt.Errorf("%w. Run `triggerd migrate` again to continue", err)
	}
	return true, nil
}

func (m *migration) run(ctx context.Context) error {
	if !m.DryRun {
		if err := m.begin(ctx); err != nil {
			return fmt.Errorf("begin the migration: %w", err)
		}
	}
	// Cards come before heads, which get their highest number. Rows come before triggers, whose
	// old fields they need.
	for _, step := range []struct {
		coll    string
		convert func(context.Context) error
	}{
		{collCards, m.cards},
		{collEvents, m.events},
		{collEffects, m.rows},
		{collHeads, m.heads},
		{collLanes, m.lanes},
		{collBoards, m.boards},
		{collBots, m.bots},
		{collHooks, m.hooks},
		{collSubscriptions, m.subscriptions},
		{collProjections, m.projections},
		{collPauses, m.pauses},
		{collTokens, m.tokens},
		{collAudit, m.audit},
		{collBulks, m.bulks},
		{collDeliveries, m.deliveries},
		{collCreateKeys, m.createKeys},
		{collTenants, m.tenants},
	} {
		m.writer.begin(step.coll)
		err := step.convert(ctx)
		if err == nil {
			err = m.writer.end(ctx)
		}
		if err == nil {
			err = m.checkReplicas(ctx) // format 1 does not read the marker, so nothing stops its start
		}
		if err != nil {
			return fmt.Errorf("convert %s: %w", step.coll, err)
		}
	}
	if m.DryRun {
		return nil
	}
	if err := m.finish(ctx); err != nil {
		return fmt.Errorf("finish the migration: %w", err)
	}
	return nil
}

// checkReplicas fails if a replica of any version is running.
func (m *migration) checkReplicas(ctx context.Context) error {
	var replica struct {
		Name string `bson:"_id"`
	}
	found, err := findOne(ctx, m, collReplicas, bson.M{"at": bson.M{"$gt": m.store.Now().Add(-replicaSilence)}}, nil, &replica)
	if found {
		return fmt.Errorf("the replica %s is running: stop all replicas first. One that was killed counts as running for %v", replica.Name, replicaSilence)
	}
	return err
}

// checkBacklogs fails if a trigger owes launches that have no rows. Format 1 stopped writing rows
// for a paused trigger at 10,000, and the current format has no such state.
func (m *migration) checkBacklogs(ctx context.Context) error {
	var all error
	err := each(ctx, m, collSubscriptions, bson.M{"enabled": true, "guard.held_from": bson.M{"$gt": 0}}, func(_ *tenant, _ bson.Raw, s *oldSubscription) error {
		all = errors.Join(all, fmt.Errorf("the trigger %s/%s holds more launches than format 1 has stored. "+
			"With the old version, resume it or discard its launches, and let a replica run for a minute. Then migrate", s.V.TenantID, s.Name))
		return nil
	})
	return errors.Join(all, err)
}

// oldIndexes are dropped first. The unique ones would reject converted documents, and the others
// would slow down the writes or delete documents.
var oldIndexes = map[string][]string{
	collBoards:        {"tenant_name"},
	collBots:          {"tenant_name"},
	collHooks:         {"tenant_name"},
	collProjections:   {"tenant_name"},
	collSubscriptions: {"tenant_name", "tenant_enabled", "held_from"},
	collBulks:         {"created_at_ttl"},
	collAudit:         {"at_ttl"},
	collCards:         {"tenant_bot"},
	collEvents:        {"tenant_seq"},
	collEffects: {
		"tenant_state_updated", "parked_tenant_state", "held", "subscription_seq", "tenant_card_claimed",
		"tenant_subscription_at", "expire_at_ttl",
	},
}

func (m *migration) begin(ctx context.Context) error {
	mark := bson.M{"$set": bson.M{"format": storeformat.Current, "unfinished": storeformat.Migrate}}
	if _, err := m.db.Collection(collSchema).UpdateOne(ctx, formatMarker, mark, options.UpdateOne().SetUpsert(true)); err != nil {
		return err
	}
	for coll, names := range oldIndexes {
		for _, name := range names {
			if err := m.dropIndex(ctx, coll, name); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *migration) finish(ctx context.Context) error {
	if err := m.dropIndex(ctx, collEffects, "tenant_card_seq"); err != nil { // the cards needed it
		return err
	}
	for _, coll := range []string{collDeliveries, collCreateKeys, collFleet, collReplicas} {
		if err := m.db.Collection(coll).Drop(ctx); err != nil {
			return err
		}
	}
	m.Progress("building indexes")
	if err := m.store.SchemaApply(ctx, m.Progress); err != nil {
		return err
	}
	if _, err := m.db.Collection(collSchema).DeleteOne(ctx, format1Marker); err != nil {
		return err
	}
	_, err := m.db.Collection(collSchema).UpdateOne(ctx, formatMarker, bson.M{"$unset": bson.M{"unfinished": ""}})
	return err
}

// dropIndex drops an index if it exists.
func (m *migration) dropIndex(ctx context.Context, coll, name string) error {
	const namespaceNotFound, indexNotFound = 26, 27
	err := m.db.Collection(coll).Indexes().DropOne(ctx, name)
	if e, ok := errors.AsType[mongo.CommandError](err); ok && (e.Code == namespaceNotFound || e.Code == indexNotFound) {
		return nil
	}
	return err
}

func (m *migration) warnf(format string, args ...any) { m.Warn(fmt.Sprintf(format, args...)) }
