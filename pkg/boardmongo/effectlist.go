package boardmongo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// withoutBodies leaves out the request bodies, withoutSnapshots also the cards that the
// rows' events saw, except for the title and the display name: a page may have thousands of rows.
var (
	withoutBodies    = bson.D{{Key: "plan", Value: 0}, {Key: "rendered", Value: 0}, {Key: "exchanges", Value: 0}}
	withoutSnapshots = func() bson.D {
		out := append(slices.Clone(withoutBodies), bson.E{Key: "event.before", Value: 0}, bson.E{Key: "event.body", Value: 0})
		for _, f := range reflect.VisibleFields(reflect.TypeFor[tracker.Snapshot]()) {
			if name, _, _ := strings.Cut(cmp.Or(f.Tag.Get("bson"), f.Tag.Get("json")), ","); name != "title" && name != "display_name" {
				out = append(out, bson.E{Key: "event.after." + name, Value: 0})
			}
		}
		return out
	}()
)

// EffectList implements trigger.EffectOutbox. Each query names its index, because which one
// a server prefers depends on the rows that it has tried.
func (s *Store) EffectList(ctx context.Context, q trigger.EffectQuery) (rows []trigger.Effect, err error) {
	if err = q.Check(); err == nil {
		rows, err = s.listRows(ctx, q)
	}
	if err != nil {
		return nil, fmt.Errorf("list rows of %s: %w", q.TenantID, err)
	}
	return rows, nil
}

func (s *Store) listRows(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	if s.sharesCardRows(ctx, q) {
		if rows, err := s.cardRowsShared(ctx, q); !errors.Is(err, errTooLarge) {
			return rows, err
		}
	}
	filter, opts := effectsFind(q)
	if q.SlotsOf != "" && !q.HeldForPause {
		return s.findSlotted(ctx, filter, q.Limit, opts)
	}
	return s.findDistinctRows(ctx, filter, q.Limit, opts)
}

// findSlotted reads rows by the index on slots, which Shard may replace while this store runs.
func (s *Store) findSlotted(ctx context.Context, filter bson.D, limit int, opts *options.FindOptionsBuilder) ([]trigger.Effect, error) {
	if !s.tenantSlots.Load() {
		rows, err := s.findDistinctRows(ctx, filter, limit, opts, options.Find().SetHint(indexSlot))
		if !hasCode(err, codeBadValue) { // of a hint without an index
			return rows, err
		}
	}
	rows, err := s.findDistinctRows(ctx, filter, limit, opts, options.Find().SetHint(indexTenantSlot))
	s.tenantSlots.Store(!hasCode(err, codeBadValue))
	return rows, err
}

func projectionOf(q trigger.EffectQuery) bson.D {
	if fields := q.Projection(); fields != nil {
		return asc(fields...)
	}
	return withoutSnapshots
}

func effectsFind(q trigger.EffectQuery) (bson.D, *options.FindOptionsBuilder) {
	opts := options.Find().SetProjection(projectionOf(q))
	filter := append(bson.D{{Key: "tenant_id", Value: q.TenantID}}, filterBy(q.EffectFilter)...)
	if q.HeldForPause {
		return append(filter, heldForPause...), opts.SetHint(indexHeld)
	}
	if q.LanePrefix != "" {
		if q.State == "" {
			filter = append(filter, bson.E{Key: "state", Value: in([]trigger.State{trigger.StatePending, trigger.StateClaimed})})
		}
		return append(filter, bson.E{Key: "lane", Value: withPrefix(q.LanePrefix)}), opts.SetHint(indexLive)
	}
	if q.Live {
		return append(filter, bson.E{Key: "state", Value: in([]trigger.State{trigger.StatePending, trigger.StateClaimed})}), opts.SetHint(indexLive)
	}
	if q.SlotsOf != "" {
		prefix := trigger.SlotPrefix(q.TenantID, q.SlotsOf)
		slots := bson.D{{Key: "$exists", Value: true}, {Key: "$gte", Value: prefix}, {Key: "$lt", Value: prefixEnd(prefix)}}
		return append(filter, bson.E{Key: "slot", Value: slots}), opts
	}
	order := 1
	after, before := docKey(q.TenantID, ""), prefixEnd(docKey(q.TenantID, ""))
	switch {
	case !q.Newest:
		after = max(after, q.AfterID)
	case q.AfterID != "":
		order, before = -1, q.AfterID
	default:
		order = -1
	}
	opts.SetSort(bson.D{{Key: "_id", Value: order}})
	switch {
	case q.IDs != nil:
		return append(filter, bson.E{Key: "_id", Value: in(q.IDs)}), opts
	case q.SubscriptionIDs != nil:
		filter = append(filter, bson.E{Key: "subscription_id", Value: in(q.SubscriptionIDs)})
		opts.SetHint(indexSubscription).SetSort(bson.D{{Key: "subscription_id", Value: order}, {Key: "_id", Value: order}})
	case q.HashedKey != "":
		return slices.Concat(filter, bson.D{{Key: "key", Value: q.HashedKey}}, withHashedKey), opts.SetHint(indexHashedKey)
	case q.EventID != "":
		return append(filter, bson.E{Key: "_id", Value: withPrefix(q.EventID + "|")}), opts.SetHint(indexID)
	case q.CardIDs != nil:
		filter = append(filter, bson.E{Key: "card_id", Value: in(q.CardIDs)})
		if !q.WithFeed {
			filter = append(filter, listedWithCard)
		}
		if q.States != nil {
			filter = append(filter, bson.E{Key: "state", Value: in(q.States)})
		}
		opts.SetHint(cardIndexFor(q))
	case q.State == "" && q.SubscriptionID != "":
		opts.SetHint(indexSubscription)
	case q.State == "":
		opts.SetHint(indexID)
	case q.State == trigger.StateDone:
		opts.SetHint(indexOver)
	case q.State == trigger.StateWaiting:
		opts.SetHint(indexWaiting)
	case q.State == trigger.StatePending:
		filter = append(filter, forLists)
		opts.SetHint(indexPending)
	case !q.State.Live():
		opts.SetHint(indexParked)
	}
	return append(filter, idBetween(after, before)...), opts
}

// listedWithCard is trigger.Effect.ListedWithCard.
var listedWithCard = bson.E{Key: "$nor", Value: bson.A{bson.D{isFeed, {Key: "state", Value: bson.D{{Key: "$ne", Value: trigger.StateFailed}}}}}}

// withHashedKey matches the rows of all events but the changes of cards, whose ids begin with "board:".
var withHashedKey = bson.D{{Key: "$or", Value: bson.A{
	bson.D{{Key: "event.eid", Value: bson.D{{Key: "$lt", Value: "board:"}}}},
	bson.D{{Key: "event.eid", Value: bson.D{{Key: "$gte", Value: "board;"}}}},
}}}

// forLists is true of every row. As a part of an index's filter, it keeps claims from using that index.
var forLists = bson.E{Key: "created_at", Value: exists}

func idBetween(after, before string) bson.D {
	return bson.D{{Key: "_id", Value: bson.D{{Key: "$gt", Value: after}, {Key: "$lt", Value: before}}}}
}

// unresolved selects the rows that were not made good.
var unresolved = bson.E{Key: "made_good_by", Value: bson.D{{Key: "$exists", Value: false}}}

// filterBy is the filter, without the tenant.
func filterBy(f trigger.EffectFilter) bson.D {
	var d bson.D
	for _, c := range []struct{ key, value string }{
		{"state", string(f.State)}, {"subscription_id", f.SubscriptionID}, {"bot_id", f.BotID}, {"reason", string(f.Reason)},
	} {
		if c.value != "" {
			d = append(d, bson.E{Key: c.key, Value: c.value})
		}
	}
	if f.ByMember {
		d = append(d, bson.E{Key: "members", Value: bson.D{{Key: "$gt", Value: ""}}})
	}
	if f.Unresolved {
		d = append(d, unresolved)
	}
	var updated bson.D
	if !f.UpdatedBefore.IsZero() {
		updated = append(updated, bson.E{Key: "$lt", Value: f.UpdatedBefore})
	}
	if !f.UpdatedFrom.IsZero() {
		updated = append(updated, bson.E{Key: "$gte", Value: f.UpdatedFrom})
	}
	if updated != nil {
		d = append(d, bson.E{Key: "updated_at", Value: updated})
	}
	return d
}
