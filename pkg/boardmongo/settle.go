package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// alike identifies settles that one update can write together. A database plans and
// executes each update of a command separately, which is most of its work.
type alike struct {
	tenantID  string // set behind a router, where a statement names one tenant
	outcome   trigger.Outcome
	maybeSent bool
	run       bool // the settles have run ids
	recorded  bool // they have exchanges
}

// settleModels returns the updates for the settles: one for each group that is alike, and
// one for each settle that is not plainly done. A group gets the time of its latest settle.
func (s *Store) settleModels(settles []trigger.Settle) []mongo.WriteModel {
	var models []mongo.WriteModel
	groups := make(map[alike][]trigger.Settle)
	for _, st := range settles {
		changesSlot := st.FreesSlot || !st.DoubtUntil.IsZero()
		storesAttempt := st.Error != nil || st.Rendered != "" || st.Heard != nil || st.Busy != nil
		if st.To != trigger.StateDone || st.HandBack || storesAttempt || changesSlot || st.Announce {
			models = append(models, mongo.NewUpdateOneModel().SetHint(indexID).SetFilter(fenceFilter(st.Fence, st.Step())).SetUpdate(update(st.Step())))
			continue
		}
		k := alike{outcome: st.Outcome, maybeSent: st.MaybeSent, run: st.RunID != "", recorded: st.Exchanges != nil}
		if s.isSharded(collEffects) {
			k.tenantID = st.TenantID
		}
		groups[k] = append(groups[k], st)
	}
	for _, group := range groups {
		models = append(models, s.settleAlike(group))
	}
	return models
}

// settleAlike returns the update for a group of settles.
func (s *Store) settleAlike(group []trigger.Settle) mongo.WriteModel {
	all := group[0]
	if len(group) == 1 {
		return mongo.NewUpdateOneModel().SetHint(indexID).SetFilter(fenceFilter(all.Fence, all.Step())).SetUpdate(update(all.Step()))
	}
	var ids, runs []string
	var fences [][]string
	var exchanges []*[]trigger.Exchange
	for _, st := range group {
		ids = append(ids, st.EffectID)
		runs = append(runs, st.RunID)
		exchanges = append(exchanges, st.Exchanges)
		fences = append(fences, []string{st.EffectID, st.TenantID, st.ClaimID})
		if st.At.After(all.At) {
			all.At = st.At
		}
	}
	// Each row is compared with its own fence. Otherwise the settle of a lost claim could change a row
	// that another worker has claimed (W2, fencing).
	index := bson.D{{Key: "$indexOfArray", Value: bson.A{literal(fences), bson.A{"$_id", "$tenant_id", "$claim_id"}}}}
	model := mongo.NewUpdateManyModel().SetHint(indexID).SetFilter(slices.Concat(s.byID(collEffects, all.TenantID, in(ids)), bson.D{
		{Key: "state", Value: in(all.Step().From)},
		{Key: "$expr", Value: bson.D{{Key: "$gte", Value: bson.A{index, 0}}}},
	}))
	// The update is a pipeline, so that each row can get its own run id and exchanges.
	perRow := map[string]bson.A{"run_id": {literal(runs), index}, "exchanges": {literal(exchanges), index}}
	set, unset := fields(all.Step())
	for i := range set {
		set[i].Value = literal(set[i].Value)
		if own, ok := perRow[set[i].Key]; ok {
			set[i].Value = bson.D{{Key: "$arrayElemAt", Value: own}}
		}
	}
	return model.SetUpdate(mongo.Pipeline{{{Key: "$set", Value: set}}, {{Key: "$unset", Value: unset}}})
}

// EffectSettleMany implements trigger.EffectOutbox (W2, fencing).
func (s *Store) EffectSettleMany(ctx context.Context, settles []trigger.Settle) ([]bool, error) {
	if err := trigger.CheckSettles(settles); err != nil || len(settles) == 0 {
		return nil, err
	}
	models := s.settleModels(settles)
	ids := make([]string, len(settles))
	for i, st := range settles {
		ids[i] = st.EffectID
	}
	res, werr := s.bulkWrite(ctx, collEffects, models)
	if werr == nil && (res.MatchedCount == int64(len(settles)) || s.recordOvertaken(ctx, settles)) {
		return slices.Repeat([]bool{true}, len(settles)), nil
	}
	// Some claims were lost, or the answer was. The rows show which settles were applied
	// (Settle.Applied).
	rows, err := s.findRows(ctx, s.byKeys(collEffects, ids),
		options.Find().SetProjection(asc("tenant_id", "claim_id", "state")))
	if err != nil {
		return nil, fmt.Errorf("settle %d rows: read back: %w", len(settles), errors.Join(werr, err))
	}
	byID := make(map[string]trigger.Effect, len(rows))
	for _, row := range rows {
		byID[row.ID] = row
	}
	applied := make([]bool, len(settles))
	for i, st := range settles {
		row := byID[st.EffectID]
		applied[i] = st.Applied(&row)
	}
	if werr != nil && slices.Contains(applied, false) {
		// The server may still apply the missing ones, so they can't be reported as refused.
		return nil, fmt.Errorf("settle %d rows: %w", len(settles), werr)
	}
	return applied, nil
}

// recordOvertaken stores the exchanges of settles whose claims a bot's report has ended first. It reports whether all
// settles count as applied (Settle.Applied). The write then replaces the read that would find that out.
func (s *Store) recordOvertaken(ctx context.Context, settles []trigger.Settle) bool {
	if !slices.ContainsFunc(settles, func(st trigger.Settle) bool { return st.Exchanges != nil }) {
		return false
	}
	models := make([]mongo.WriteModel, len(settles))
	for i, st := range settles {
		applied := slices.DeleteFunc(trigger.States(), func(state trigger.State) bool {
			return !st.Applied(&trigger.Effect{TenantID: st.TenantID, ClaimID: st.ClaimID, State: state})
		})
		step := trigger.SetField("claim_id", st.ClaimID, applied...) // changes nothing, but counts as a match
		if st.Exchanges != nil {
			step = trigger.SetField("exchanges", *st.Exchanges, applied...)
		}
		models[i] = mongo.NewUpdateOneModel().SetHint(indexID).SetFilter(fenceFilter(st.Fence, step)).SetUpdate(update(step))
	}
	res, err := s.bulkWrite(ctx, collEffects, models)
	return err == nil && res.MatchedCount == int64(len(settles))
}
