package boardmongo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/store/bsondoc"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// knownKinds matches the kinds that this version knows (R2, unknown kinds). A row without a
// kind is a launch.
var knownKinds = func() bson.D {
	kinds := bson.A{nil}
	for _, k := range trigger.KnownKinds() {
		kinds = append(kinds, k)
	}
	return bson.D{{Key: "$in", Value: kinds}}
}()

func in[T any](list []T) bson.D { return bson.D{{Key: "$in", Value: list}} }

// EffectMaterialize implements trigger.EffectOutbox (R3).
func (s *Store) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	ids := make([]string, len(rows))
	docs := make([]doc[trigger.Effect], len(rows))
	for i := range rows {
		if rows[i].TenantID != tenantID {
			return nil, fmt.Errorf("materialize %s: row of another tenant", rows[i].ID)
		}
		ids[i] = rows[i].ID
		docs[i] = doc[trigger.Effect]{rows[i].ID, rows[i]}
		docs[i].V.ID = "" // decodeRow reads it from the key
	}
	if len(rows) == 0 {
		return nil, nil
	}
	err := insertShared(ctx, s, write{tenantID: tenantID, coll: collEffects, unordered: true}, docs...)
	switch {
	case err == nil:
		return refsOf(rows), nil
	case onlyDuplicates(err):
		// Some rows exist already, from another replica or from a batch that was not
		// completed. Read them: a duplicate key is no proof that the other row stays (T1,
		// batches).
		refs, err := s.effectRefs(ctx, tenantID, ids)
		if err == nil && len(refs) != len(ids) {
			err = fmt.Errorf("%d of %d rows of %s were found after a duplicate key", len(refs), len(ids), tenantID)
		}
		return refs, err
	}
	return nil, fmt.Errorf("insert %d rows of %s: %w", len(rows), tenantID, err)
}

func (s *Store) effectRefs(ctx context.Context, tenantID string, ids []string) ([]trigger.EffectRef, error) {
	rows, err := s.findRows(ctx, bson.D{{Key: "_id", Value: in(ids)}, {Key: "tenant_id", Value: tenantID}},
		options.Find().SetProjection(asc("lane", "state", "not_before", "claim_id")))
	if err != nil {
		return nil, fmt.Errorf("look up %d rows of %s: %w", len(ids), tenantID, err)
	}
	return refsOf(rows), nil
}

func refsOf(rows []trigger.Effect) []trigger.EffectRef {
	refs := make([]trigger.EffectRef, len(rows))
	for i := range rows {
		r := &rows[i]
		refs[i] = trigger.EffectRef{ID: r.ID, Lane: r.Lane, State: r.State, NotBefore: r.NotBefore, ClaimID: r.ClaimID}
	}
	return refs
}

// dueFilter matches the lane's rows of a state that are due.
func dueFilter(p trigger.ClaimParams, state trigger.State) bson.D {
	return bson.D{
		{Key: "tenant_id", Value: p.TenantID},
		{Key: "lane", Value: p.Lane},
		{Key: "state", Value: state},
		{Key: "not_before", Value: bson.D{{Key: "$lte", Value: p.Now}}},
		{Key: "kind", Value: knownKinds},
	}
}

// findRows reads rows. It decodes each one separately, so that a damaged row does not hide
// the others.
func (s *Store) findRows(ctx context.Context, filter bson.D, opts ...options.Lister[options.FindOptions]) ([]trigger.Effect, error) {
	var previous trigger.Event
	var scratch doc[trigger.Effect]
	return findEach(ctx, s, collEffects, filter, func(cur *mongo.Cursor) (trigger.Effect, error) {
		row := decodeRowIn(&scratch, cur.Current)
		shareTexts(&row.Event, &previous)
		previous = row.Event
		return row, nil
	}, opts...)
}

// decodeRow decodes a row. Its id is only in the key.
func decodeRow(raw bson.Raw) trigger.Effect { return decodeRowIn(new(doc[trigger.Effect]), raw) }

// decodeRowIn is decodeRow for a list, which reuses d for all its rows.
func decodeRowIn(d *doc[trigger.Effect], raw bson.Raw) trigger.Effect {
	*d = doc[trigger.Effect]{}
	if err := bsondoc.Unmarshal(raw, d); err != nil {
		d.V = damagedRow(raw, err)
	}
	d.V.ID, _ = raw.Lookup("_id").StringValueOK()
	return d.V
}

// damagedRow returns the readable fields of a row that can't be decoded.
func damagedRow(raw bson.Raw, err error) (row trigger.Effect) {
	elements, _ := raw.Elements()
	for _, e := range elements {
		one, merr := bson.Marshal(bson.D{{Key: e.Key(), Value: e.Value()}})
		var alone trigger.Effect
		if merr == nil && bsondoc.Unmarshal(one, &alone) == nil {
			_ = bsondoc.Unmarshal(one, &row)
		}
	}
	row.Damaged = err.Error()
	row.Errors = []trigger.AttemptError{{At: row.UpdatedAt, Attempt: row.Attempts, Message: "the stored row is damaged: " + row.Damaged}}
	return row
}

// candidates returns some due rows as they are stored, in any order. The claim checks them
// again. With repositories, it reads only their pending rows.
func (s *Store) candidates(ctx context.Context, filter bson.D, limit int, repositories []string) ([]bson.Raw, error) {
	opts := options.Find().SetLimit(int64(limit)).SetProjection(asc("attempts", "claim_id", "delivery_started_at", "errors", "lost", "bulk", "follow_up"))
	if len(repositories) > 0 {
		filter = append(slices.Clip(filter), ofRepositories(repositories))
		opts.SetHint(indexRepository).SetSort(asc("not_before"))
	}
	return findEach(ctx, s, collEffects, filter, rawOf, opts)
}

// update returns the step as an update document.
func update(step trigger.Step) bson.D {
	out := setUnset(fields(step))
	if step.Attempts != 0 {
		out = append(out, bson.E{Key: "$inc", Value: bson.D{{Key: "attempts", Value: step.Attempts}}})
	}
	if step.Error != nil {
		out = append(out, bson.E{Key: "$push", Value: bson.D{{Key: "errors", Value: bson.D{
			{Key: "$each", Value: bson.A{step.Error}}, {Key: "$slice", Value: -trigger.ErrorsKept},
		}}}})
	}
	return out
}

// fields returns the fields that a step sets, and those that it removes.
func fields(step trigger.Step) (set bson.D, unset []string) {
	for field, value := range step.Set {
		if _, number := value.(int); !number && reflect.ValueOf(value).IsZero() {
			unset = append(unset, field)
		} else {
			set = append(set, bson.E{Key: field, Value: value})
		}
	}
	return set, unset
}

// EffectClaim implements trigger.EffectOutbox (W1).
func (s *Store) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	filter := dueFilter(p, trigger.StatePending)
	if p.Slot != "" || p.Slotted {
		filter = append(filter, bson.E{Key: "slot", Value: bson.D{{Key: "$exists", Value: p.Slotted}}})
	}
	if p.Slot != "" {
		p.Limit = 1 + len(p.MoreSlots)
	}
	if p.Tried {
		filter = append(filter, tried)
	}
	if p.CountedOn != "" {
		filter = append(filter, countedFor(p.CountedOn))
	}
	switch {
	case p.Untried && p.OrBusy:
		filter = append(filter, untriedOrBusy)
	case p.Untried:
		filter = append(filter, untried)
	}
	if p.NoBusy {
		filter = append(filter, notBusy)
	}
	if p.NoBulk {
		filter = append(filter, notBulk)
	}
	if len(p.NotCards) > 0 {
		filter = append(filter, bson.E{Key: "card_id", Value: bson.D{{Key: "$nin", Value: slices.Collect(maps.Keys(p.NotCards))}}})
	}
	if p.Routing != nil {
		filter = append(filter, routed(p.Routing))
	}
	found, err := s.nextPending(ctx, filter, p)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	ids := make([]string, len(found))
	for i, raw := range found {
		ids[i], _ = raw.Lookup("_id").StringValueOK()
		if attempts := raw.Lookup("attempts"); !attempts.IsZero() && !attempts.IsNumber() {
			if err := s.mendAttempts(ctx, p.TenantID, ids[i]); err != nil {
				return nil, err
			}
		}
	}
	_, err = s.bulkWrite(ctx, collEffects, claimModels(p, ids, filter))
	if onlyDuplicates(err) && len(ids) == 1 {
		return nil, trigger.ErrSlotTaken
	}
	// After an error the read tells what was claimed. It may not see all of it yet, so the caller
	// gets the error too, and looks again.
	rows, rerr := s.claimedBy(ctx, p, ids)
	if rerr != nil {
		return nil, errors.Join(err, rerr)
	}
	switch slotTaken := onlyDuplicates(err); {
	case slotTaken && len(rows) == 0:
		return nil, trigger.ErrSlotTaken
	case len(rows) < len(ids) && !slotTaken && !contended(err):
		return rows, err
	}
	return rows, nil
}

// claimModels returns the updates that claim rows if they still match the filter: one for all, or one for each slot.
func claimModels(p trigger.ClaimParams, ids []string, filter bson.D) (models []mongo.WriteModel) {
	claim := func(ids ...string) mongo.WriteModel {
		stillFree := append(bson.D{{Key: "_id", Value: in(ids)}}, filter...)
		return mongo.NewUpdateManyModel().SetFilter(stillFree).SetUpdate(update(p.Claim())).SetHint(indexID)
	}
	if p.Slot == "" {
		return []mongo.WriteModel{claim(ids...)}
	}
	slots := append([]string{p.Slot}, p.MoreSlots...)
	for i, id := range ids {
		p.Slot = slots[i]
		models = append(models, claim(id))
	}
	return models
}

// mendAttempts sets a row's attempts to 0 if they are no number. Otherwise this row would
// make the claim of all rows fail.
func (s *Store) mendAttempts(ctx context.Context, tenantID, id string) error {
	_, err := s.updateOne(ctx, collEffects,
		append(s.byID(collEffects, tenantID, id), bson.E{Key: "attempts", Value: bson.D{{Key: "$not", Value: bson.D{{Key: "$type", Value: "number"}}}}}),
		bson.D{{Key: "$set", Value: bson.D{{Key: "attempts", Value: 0}}}})
	return err
}

func (s *Store) claimedBy(ctx context.Context, p trigger.ClaimParams, ids []string) ([]trigger.Effect, error) {
	rows, err := s.findRows(ctx, bson.D{
		{Key: "_id", Value: in(ids)}, {Key: "tenant_id", Value: p.TenantID}, {Key: "claim_id", Value: p.ClaimID},
	})
	slices.SortFunc(rows, func(a, b trigger.Effect) int { return cmp.Compare(a.ID, b.ID) })
	return rows, err
}

// EffectReclaim implements trigger.EffectOutbox (W4).
func (s *Store) EffectReclaim(ctx context.Context, p trigger.ClaimParams) (*trigger.Effect, error) {
	found, err := s.candidates(ctx, dueFilter(p, trigger.StateClaimed), 1, nil)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	row := decodeRow(found[0])
	filter := append(bson.D{{Key: "_id", Value: row.ID}}, dueFilter(p, trigger.StateClaimed)...)
	for _, field := range []string{"claim_id", "attempts", "delivery_started_at"} {
		var was any // null matches a missing field, too
		if v := found[0].Lookup(field); !v.IsZero() {
			was = v
		}
		filter = append(filter, bson.E{Key: field, Value: bson.D{{Key: "$eq", Value: was}}})
	}
	// Write whole values instead of changes, which repairs damaged fields. The filter makes
	// sure that the row is as it was read.
	step := p.Reclaim(&row)
	next := step.Apply(row)
	next.ClaimID = cmp.Or(next.ClaimID, p.ClaimID)
	step.Set["claim_id"], step.Set["attempts"] = next.ClaimID, next.Attempts
	if step.Error != nil {
		step.Set["errors"] = next.Errors
	}
	step.Attempts, step.Error, p.ClaimID = 0, nil, next.ClaimID
	_, err = s.updateOne(ctx, collEffects, filter, update(step))
	rows, rerr := s.claimedBy(ctx, p, []string{row.ID})
	if rerr != nil {
		return nil, errors.Join(err, rerr)
	}
	if len(rows) == 0 || (!row.DeliveryStartedAt.IsZero() && rows[0].State != trigger.StateReconcile) {
		return nil, err // it was settled, or another replica reclaimed it
	}
	return &rows[0], nil
}

// unsent is the condition of trigger.Step.Unsent.
var unsent = bson.E{Key: "delivery_started_at", Value: bson.D{{Key: "$exists", Value: false}}}

// fenceFilter matches the row only while the claim is held and allows the step (W2).
func fenceFilter(f trigger.Fence, step trigger.Step) bson.D {
	filter := bson.D{
		{Key: "_id", Value: f.EffectID},
		{Key: "tenant_id", Value: f.TenantID},
		{Key: "claim_id", Value: f.ClaimID},
		{Key: "state", Value: in(step.From)},
	}
	if step.Unsent {
		filter = append(filter, unsent)
	}
	return filter
}

// EffectUpdate implements trigger.EffectOutbox (W2).
func (s *Store) EffectUpdate(ctx context.Context, f trigger.Fence, step trigger.Step) error {
	held, err := f.Complete(), error(nil)
	if held && s.addFirstPlan(ctx, f, step) {
		return nil
	}
	if held {
		held, err = s.updateOne(ctx, collEffects, fenceFilter(f, step), update(step))
	}
	if err == nil && !held {
		err = trigger.ErrFenceLost
	}
	if err != nil {
		return fmt.Errorf("effect %s: %w", f.EffectID, err)
	}
	return nil
}

// EffectUpdateMany implements trigger.EffectOutbox. Rows of one write, such as those of
// a batch of events, are alike and share a statement. All replicas write in one order,
// as in LaneMarkMany.
func (s *Store) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	if err := trigger.CheckUpdates(rows); err != nil {
		return 0, err
	}
	rows = slices.DeleteFunc(slices.Clone(rows), func(row trigger.Effect) bool { return !step.Allows(&row) })
	if len(rows) == 0 {
		return 0, nil
	}
	if s.sharesEnding(ctx, rows, step) {
		return s.endRowsShared(ctx, rows, step)
	}
	alike := func(a, b trigger.Effect) int {
		return cmp.Or(cmp.Compare(a.TenantID, b.TenantID), cmp.Compare(a.State, b.State), cmp.Compare(a.ClaimID, b.ClaimID),
			a.UpdatedAt.Compare(b.UpdatedAt), a.AnnounceAt.Compare(b.AnnounceAt))
	}
	slices.SortFunc(rows, func(a, b trigger.Effect) int { return cmp.Or(alike(a, b), cmp.Compare(a.ID, b.ID)) })
	var models []mongo.WriteModel
	for left := rows; len(left) > 0; {
		row, ids := left[0], []string(nil)
		for len(left) > 0 && alike(row, left[0]) == 0 {
			ids, left = append(ids, left[0].ID), left[1:]
		}
		filter := append(bson.D{{Key: "_id", Value: in(ids)}, {Key: "tenant_id", Value: row.TenantID}}, rowAsRead(&row, step)...)
		models = append(models, mongo.NewUpdateManyModel().SetUpdate(update(step)).SetFilter(filter))
	}
	res, err := s.bulkWrite(ctx, collEffects, models)
	if onlyDuplicates(err) {
		err = trigger.ErrSlotTaken
	}
	if err != nil {
		return 0, fmt.Errorf("update %d rows: %w", len(rows), err)
	}
	return int(res.MatchedCount), nil
}

// rowAsRead matches a row that has not changed since it was read, and allows the step.
func rowAsRead(row *trigger.Effect, step trigger.Step) bson.D {
	conditions := bson.D{
		{Key: "state", Value: row.State},
		{Key: "claim_id", Value: claimAsRead(row.ClaimID)},
		{Key: "updated_at", Value: timeAsRead(row.UpdatedAt)},
		{Key: "announce_at", Value: timeAsRead(row.AnnounceAt)},
	}
	if step.Unsent {
		conditions = append(conditions, unsent)
	}
	return conditions
}

// claimAsRead matches the claim id that was read. A missing or damaged id is read as "".
func claimAsRead(id string) any {
	if id == "" {
		return bson.D{{Key: "$not", Value: bson.D{{Key: "$gt", Value: ""}}}}
	}
	return id
}

// timeAsRead matches the time that was read. Fields that hold no date also match, because a
// repair by hand may have left other types: a text is read as a time, the rest as zero.
func timeAsRead(at time.Time) any {
	same := bson.D{{Key: "$not", Value: bson.D{{Key: "$type", Value: "date"}, {Key: "$ne", Value: at}}}}
	if !at.IsZero() {
		same = append(same, bson.E{Key: "$exists", Value: true})
	}
	return same
}

// EffectGet implements trigger.EffectOutbox.
func (s *Store) EffectGet(ctx context.Context, tenantID, effectID string) (*trigger.Effect, error) {
	effectID, err := trigger.ResolveEffectID(ctx, s, tenantID, effectID)
	if err != nil {
		return nil, err
	}
	rows, err := s.findRows(ctx, bson.D{{Key: "_id", Value: effectID}, {Key: "tenant_id", Value: tenantID}})
	if err == nil && len(rows) == 0 {
		err = tracker.ErrNotFound
	}
	if err != nil {
		return nil, fmt.Errorf("get effect %s: %w", effectID, err)
	}
	return &rows[0], nil
}

// EffectNextDue implements trigger.EffectOutbox. It reads one row, however many are due.
func (s *Store) EffectNextDue(ctx context.Context, tenantID, lane string) (time.Time, bool, error) {
	row, err := findOne[struct {
		NotBefore time.Time `json:"not_before"`
	}](ctx, s, collEffects, bson.D{
		{Key: "tenant_id", Value: tenantID},
		{Key: "lane", Value: lane},
		{Key: "state", Value: in([]trigger.State{trigger.StatePending, trigger.StateClaimed})},
		{Key: "kind", Value: knownKinds},
		{Key: "not_before", Value: bson.D{{Key: "$gt", Value: time.Unix(0, 0)}}}, // a damaged row may have no time
	}, options.Find().SetSort(asc("not_before")).SetProjection(asc("not_before")).SetHint(indexLive))
	if errors.Is(err, tracker.ErrNotFound) {
		return time.Time{}, false, nil
	}
	if err != nil {
		return time.Time{}, false, fmt.Errorf("next due row of %s/%s: %w", tenantID, lane, err)
	}
	return row.NotBefore.UTC(), true, nil
}
