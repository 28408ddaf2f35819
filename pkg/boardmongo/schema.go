package boardmongo

import (
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The collections (see docs/dev/replica.md).
const (
	collTenants       = "tenants"
	collBoards        = "boards"
	collBoardLists    = "board_lists"
	collCards         = "cards"
	collEvents        = "board_events"
	collHeads         = "tenant_heads"
	collLanes         = "lanes"
	collEffects       = "trigger_effects"
	collSubscriptions = "trigger_subscriptions"
	collBots          = "bots"
	collHooks         = "hooks"
	collProjections   = "projections"
	collPauses        = "pauses"
	collBulks         = "bulk_decisions"
	collBulkRows      = "bulk_rows"
	collReceipts      = "receipts"
	collUsage         = "usage"
	collInstances     = "bot_instances"
	collHookStates    = "hook_states"
	collTokens        = "api_tokens"
	collAudit         = "audit"
	collReplicas      = "replicas"
	collFleet         = "fleet"
	collSchema        = "schema"
)

// schema has the indexes that an apply creates and drops.
type schema struct {
	indexes, retired []index
	// patience is how long an apply waits before it reports what it is waiting for.
	patience time.Duration
}

func currentSchema() schema { return schema{indexes(), retired, 10 * time.Second} }

// retired lists indexes that earlier versions used. An apply drops them.
//
// An index never changes. If it needs other keys or options, it gets a new name, so that
// replicas of the previous version can still use the old index (ADR 12). The old name is
// listed here one release later, when that version no longer runs.
var retired []index

// Indexes that queries name as their hint. If the index is partial, the query must imply the
// index's filter. Otherwise MongoDB silently returns only the documents in the index. From
// a filter with $in it recognizes a query for one of the values, or for the same list.
const (
	indexID           = "_id_"
	indexLive         = "live_tenant_lane"
	indexCard         = "card_id"
	indexCardWaiting  = "waiting_card"
	indexSubscription = "subscription_id"
	indexHashedKey    = "hashed_key"
	indexParked       = "open_tenant_state"
	indexOver         = "over_tenant"
	indexDirty        = "dirty_drain_after"
	indexPaused       = "paused"
	indexHeld         = "held_for"
	indexSlot         = "slot"
	indexSchedule     = "schedule_due_at"
	indexPending      = "pending_tenant"
	indexWaiting      = "waiting"
	indexBlockers     = "tenant_blocked_by"
	indexLinks        = "tenant_links"
	indexDeleted      = "tenant_deleted"
	indexNumber       = "tenant_number"
	indexToken        = "with_token"
	indexEventID      = "tenant_eid"
	indexEventsOfCard = "tenant_card_seq"
	// indexDeleting is read every few seconds. It has only the tenants that are being deleted.
	indexDeleting = "deleting_at"
)

// index is one index of the schema.
type index struct {
	coll    string
	name    string
	keys    bson.D
	unique  bool
	partial bson.D
	expires bool // the server deletes a document at the time in the indexed field
}

// asc returns the fields with the value 1: as a sort order, index keys or a projection.
func asc(fields ...string) bson.D {
	d := make(bson.D, len(fields))
	for i, f := range fields {
		d[i] = bson.E{Key: f, Value: 1}
	}
	return d
}

var exists = bson.D{{Key: "$exists", Value: true}}

var isDeleted = bson.D{{Key: "deleted", Value: true}}

// upTo matches times up to t. The $exists is redundant, but without it some servers don't
// use the partial indexes on times.
func upTo(t time.Time) bson.D {
	return bson.D{{Key: "$exists", Value: true}, {Key: "$lte", Value: t}}
}

func indexes() []index {
	return append([]index{
		{coll: collTenants, name: indexDeleting, keys: asc("deleting_at"), partial: bson.D{{Key: "deleting_at", Value: exists}}},
		{coll: collHooks, name: indexToken, keys: asc("tenant_id", "id", "revision"), partial: bson.D{{Key: "token", Value: exists}}},
		{coll: collHooks, name: "with_credential", keys: asc("provider"), partial: bson.D{{Key: "credential", Value: exists}}},
		{coll: collSubscriptions, name: "tenant_disabled", keys: asc("tenant_id", "disabled", "id", "revision", "updated_at")},
		{coll: collSubscriptions, name: indexPaused, keys: asc("paused", "paused_by"), partial: bson.D{{Key: "paused", Value: exists}}},
		{coll: collSubscriptions, name: indexSchedule, keys: asc("schedule.due_at"), partial: bson.D{{Key: "schedule.due_at", Value: exists}}},
		{coll: collSubscriptions, name: indexAlerts, keys: asc("tenant_id"), partial: alertsFilter},
		{coll: collCards, name: "tenant_bot_board", keys: asc("tenant_id", "bot_id", "board_id", "column_id", "position", "id"), partial: bson.D{{Key: "bot_id", Value: exists}}},
		// Partial, so that only queries for a board use it. Otherwise a server would combine it
		// with pending_at for queries that need only that.
		{coll: collCards, name: "tenant_board_column", keys: asc("tenant_id", "board_id", "column_id", "position", "id"), partial: bson.D{{Key: "board_id", Value: exists}}},
		{coll: collCards, name: indexNumber, keys: asc("tenant_id", "number"), unique: true, partial: bson.D{{Key: "number", Value: exists}}},
		{coll: collCards, name: "tenant_address", keys: asc("tenant_id", "address"), partial: bson.D{{Key: "address", Value: exists}}},
		{coll: collCards, name: "tenant_display_name", keys: asc("tenant_id", "display_name"), partial: bson.D{{Key: "display_name", Value: exists}}},
		{coll: collCards, name: indexBlockers, keys: asc("tenant_id", "blocked_by.card_id"), partial: bson.D{{Key: "blocked_by", Value: exists}}},
		{coll: collCards, name: indexLinks, keys: asc("tenant_id", "links.key"), partial: bson.D{{Key: "links", Value: exists}}},
		{coll: collCards, name: "tenant_open_pulls", keys: asc("tenant_id", "links.state"), partial: bson.D{{Key: "links.state", Value: tracker.PullOpen}}},
		{coll: collCards, name: indexDeleted, keys: asc("tenant_id", "deleted"), partial: isDeleted},
		{coll: collCards, name: "pending_at", keys: asc("pending_at"), partial: bson.D{{Key: "pending_at", Value: exists}}},
		{coll: collEvents, name: indexEventID, keys: asc("tenant_id", "eid"), unique: true},
		{coll: collEvents, name: indexEventsOfCard, keys: asc("tenant_id", "card_id", "seq")},
		{coll: collHeads, name: indexDirty, keys: asc("drain_after"), partial: bson.D{{Key: "dirty", Value: true}}},
		{coll: collLanes, name: "due_at", keys: asc("due_at"), partial: bson.D{{Key: "due_at", Value: exists}}},
		// A row that launches without trouble is in _id_, indexCard, indexSubscription, and first
		// in indexLive, then in indexOver. Each further index slows down every launch (ADR 11).
		{coll: collEffects, name: indexCard, keys: asc("card_id", "_id")},
		{coll: collEffects, name: indexSubscription, keys: asc("subscription_id", "_id")},
		{
			coll: collEffects, name: indexLive, keys: asc("tenant_id", "lane", "state", "not_before"),
			partial: bson.D{{Key: "state", Value: bson.D{{Key: "$in", Value: bson.A{trigger.StatePending, trigger.StateClaimed}}}}},
		},
		// Without it, each change whose cause is a sweep or a timer reads all rows of that trigger.
		{coll: collEffects, name: indexHashedKey, keys: asc("key", "tenant_id"), partial: withHashedKey},
		// Rows that have ended, for the janitor and for lists.
		{coll: collEffects, name: indexOver, keys: asc("tenant_id", "_id"), partial: bson.D{{Key: "state", Value: in(overStates)}}},
		// Rows that run or wait for an operator, and discarded ones. Done rows are left out: there are
		// many, and a server would then sort all of them instead of reading a page by id.
		{
			coll: collEffects, name: indexParked, keys: asc("tenant_id", "state", "_id"),
			partial: bson.D{{Key: "state", Value: in([]trigger.State{trigger.StateRunning, trigger.StateFailed, trigger.StateReconcile, trigger.StateHeld, trigger.StateDiscarded})}},
		},
		{coll: collEffects, name: indexHeld, keys: asc("tenant_id", "subscription_id", "reason"), partial: bson.D{{Key: "state", Value: trigger.StateHeld}}},
		// Without it, a list of pending rows also reads the finished rows of a sweep.
		{coll: collEffects, name: indexPending, keys: asc("state", "tenant_id", "_id"), partial: bson.D{{Key: "state", Value: trigger.StatePending}, forLists}},
		{coll: collEffects, name: indexWaiting, keys: asc("tenant_id", "_id", "reason"), partial: bson.D{{Key: "state", Value: trigger.StateWaiting}}},
		// Without it, each change of a card with timers also reads the card's finished rows.
		{coll: collEffects, name: indexCardWaiting, keys: asc("card_id", "_id", "tenant_id"), partial: bson.D{{Key: "state", Value: trigger.StateWaiting}}},
		{
			coll: collEffects, name: indexLine, keys: asc("tenant_id", "order_key", "_id", "reason"),
			partial: bson.D{{Key: "order_key", Value: exists}, {Key: "state", Value: in(trigger.LineStates())}},
		},
		{coll: collEffects, name: indexRepository, keys: asc("repository", "tenant_id", "lane", "not_before"), partial: bson.D{{Key: "state", Value: trigger.StatePending}}},
		{coll: collEffects, name: indexFollowUp, keys: asc("tenant_id", "lane", "not_before"), partial: bson.D{isFollowUp, {Key: "state", Value: trigger.StatePending}}},
		{coll: collEffects, name: indexBulk, keys: asc("bulk", "tenant_id", "lane", "not_before"), partial: bson.D{{Key: "state", Value: trigger.StatePending}}},
		{coll: collEffects, name: indexSlot, keys: asc("slot"), unique: true, partial: bson.D{{Key: "slot", Value: exists}}},
		{coll: collEffects, name: indexRuns, keys: asc("tenant_id", "_id", "bot_id"), partial: bson.D{{Key: "run", Value: exists}}},
		{coll: collEffects, name: indexUsage, keys: asc("tenant_id", "bot_id", "updated_at"), partial: bson.D{{Key: "run.usage", Value: exists}}},
		{coll: collEffects, name: indexChanges, keys: asc("tenant_id", "subscription_id", "done_at"), partial: bson.D{changedCard}},
		{coll: collEffects, name: indexAnnounce, keys: asc("announce_at"), partial: bson.D{{Key: "announce_at", Value: exists}}},
		// Building it creates the collection, which a transaction across shards can't do.
		{coll: collCardOutbox, name: indexChangesDue, keys: asc(fieldRejected, fieldWaiting, "tenant_id", fieldRetryAt, "_id")},
		{coll: collCardOutbox, name: indexChangesOfCard, keys: asc("tenant_id", "key", "version")},
		{coll: collBoardOutbox, name: indexBoardsDue, keys: asc(fieldRejected, "tenant_id", fieldRetryAt, "_id")},
		{coll: collOutbox, name: indexOutbox, keys: asc(fieldRejected, "tenant_id", "_id")},
		{coll: collAudit, name: "expire_at_ttl", keys: asc("expire_at"), expires: true},
		{coll: collBulks, name: "expire_at_ttl", keys: asc("expire_at"), expires: true},
		{coll: collBulkRows, name: "expire_at_ttl", keys: asc("expire_at"), expires: true},
		{coll: collReceipts, name: "expire_at_ttl", keys: asc("expire_at"), expires: true},
		{coll: collInstances, name: "expire_at_ttl", keys: asc("expire_at"), expires: true},
		{coll: collHookStates, name: "expire_at_ttl", keys: asc("expire_at"), expires: true},
		{coll: collUsage, name: "expire_at_ttl", keys: asc("expire_at"), expires: true},
		{coll: collReplicas, name: "expire_at_ttl", keys: asc("expire_at"), expires: true},
		{coll: collTokens, name: "expire_at_ttl", keys: asc("expire_at"), expires: true},
		{coll: collTokens, name: "hash", keys: asc("hash"), unique: true},
	}, suspectIndexes()...)
}

// id returns "<collection>.<index>", for messages.
func (ix index) id() string { return ix.coll + "." + ix.name }

func (ix index) model() mongo.IndexModel {
	opts := options.Index().SetName(ix.name)
	if ix.unique {
		opts.SetUnique(true)
	}
	if ix.partial != nil {
		opts.SetPartialFilterExpression(ix.partial)
	}
	if ix.expires {
		opts.SetExpireAfterSeconds(0)
	}
	return mongo.IndexModel{Keys: ix.keys, Options: opts}
}
