package legacystore

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/service/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file has the methods for cards, the log and rows.

// Deprecated: Use ClockSync.
func (m Methods) Ping(ctx context.Context) error { return m.store.ClockSync(ctx) }

// Deprecated: Use CardsGet.
func (m Methods) CardGet(ctx context.Context, tenantID, id string) (*tracker.Card, error) {
	cards, err := m.store.CardsGet(ctx, tenantID, []string{id})
	if len(cards) == 0 {
		return nil, cmp.Or(err, tracker.ErrNotFound)
	}
	return cards[0], err
}

// Deprecated: Use CardsWrite.
func (m Methods) CardWrite(ctx context.Context, w tracker.CardWrite) error {
	return m.store.CardsWrite(ctx, w)[0]
}

// Deprecated: Use CardsWrite.
func (m Methods) CardWriteMany(ctx context.Context, _ string, writes []tracker.CardWrite) (applied []bool, err error) {
	for _, failed := range m.store.CardsWrite(ctx, writes...) {
		applied = append(applied, failed == nil)
		err = cmp.Or(err, except(failed, tracker.ErrConflict))
	}
	return applied, err
}

// Deprecated: CardPendingRemove removes deleted cards.
func (m Methods) CardBury(ctx context.Context, tenantID, id, incarnation string) (gone bool, err error) {
	card, err := m.CardGet(ctx, tenantID, id)
	switch {
	case err != nil:
		return errors.Is(err, tracker.ErrNotFound), except(err, tracker.ErrNotFound)
	case card.Incarnation != incarnation:
		return true, nil
	case !card.Deleted || len(card.Pending) > 0:
		return false, nil
	}
	err = m.store.CardPendingRemove(ctx, tenantID, []*tracker.Card{card})
	return err == nil, err
}

// Deprecated: Use EventRefs.
func (m Methods) EventSeqs(ctx context.Context, tenantID string, after, upTo int64) (seqs []int64, err error) {
	refs, err := m.store.EventRefs(ctx, tenantID, after, upTo, math.MaxInt32)
	for _, ref := range refs {
		seqs = append(seqs, ref.Seq)
	}
	return seqs, err
}

// Deprecated: Use EventRefs.
func (m Methods) EventsRemovable(ctx context.Context, tenantID string, upTo int64, before time.Time, limit int) ([]trigger.EventRef, error) {
	refs, err := m.store.EventRefs(ctx, tenantID, 0, upTo, limit)
	if at := slices.IndexFunc(refs, func(r trigger.EventRef) bool { return !r.LoggedAt.Before(before) }); at >= 0 {
		refs = refs[:at]
	}
	return refs, err
}

// updateHead saves a head if change returns true. change is called again after a conflict. The next
// drain is at until, or else as it was.
func (m Methods) updateHead(ctx context.Context, tenantID string, until time.Time, change func(*trigger.Head) bool) (bool, error) {
	for range retry.Attempts(ctx) {
		have, err := m.store.HeadGet(ctx, tenantID)
		if err != nil {
			return false, err
		}
		next := *have
		if !change(&next) {
			return false, nil
		}
		wait := max(0, cmp.Or(until, have.DrainAfter).Sub(m.store.Now()))
		if saved, err := m.store.HeadUpdate(ctx, have, &next, wait); saved || err != nil {
			return saved, err
		}
	}
	return false, tracker.ErrConflict
}

// Deprecated: Use HeadUpdate.
func (m Methods) HeadAdvance(ctx context.Context, tenantID string, from, to int64) (bool, error) {
	moved, err := m.updateHead(ctx, tenantID, m.store.Now(), func(h *trigger.Head) bool {
		allowed := h.Cursor == from && from <= to && to <= h.Seq
		h.Cursor = to
		return allowed
	})
	return moved, except(err, tracker.ErrNotFound)
}

// Deprecated: Use HeadUpdate.
func (m Methods) HeadDefer(ctx context.Context, tenantID string, until time.Time) error {
	_, err := m.updateHead(ctx, tenantID, until, func(*trigger.Head) bool { return true })
	return except(err, tracker.ErrNotFound)
}

// Deprecated: Use HeadUpdate.
func (m Methods) HeadWatchHole(ctx context.Context, tenantID string, cursor, upTo int64, now time.Time) error {
	_, err := m.updateHead(ctx, tenantID, time.Time{}, func(h *trigger.Head) bool {
		idle := h.Cursor == cursor && h.HoleUpTo <= cursor
		h.HoleUpTo = upTo
		h.HoleSince = now.Truncate(time.Millisecond)
		return idle
	})
	return except(err, tracker.ErrNotFound)
}

// Deprecated: Use HeadUpdate.
func (m Methods) HeadWatchPoison(ctx context.Context, tenantID string, seq int64, now time.Time) (watch trigger.PoisonWatch, err error) {
	_, err = m.updateHead(ctx, tenantID, time.Time{}, func(h *trigger.Head) bool {
		if h.Poison.Seq != seq {
			h.Poison = trigger.PoisonWatch{Seq: seq, Since: now.Truncate(time.Millisecond)}
		}
		h.Poison.Tries++
		watch = h.Poison
		return true
	})
	return watch, err
}

// Deprecated: Use trigger.Decide.
func (m Methods) EffectDecide(ctx context.Context, d trigger.Decision) (*trigger.Effect, error) {
	return trigger.Decide(ctx, m.store, d)
}

// Deprecated: Use EffectUpdate.
func (m Methods) EffectPlan(ctx context.Context, f trigger.Fence, plan trigger.LaunchPlan) error {
	return m.store.EffectUpdate(ctx, f, trigger.PlanStep(&plan))
}

// Deprecated: Use EffectUpdate.
func (m Methods) EffectMarkConsumed(ctx context.Context, f trigger.Fence) error {
	return m.store.EffectUpdate(ctx, f, trigger.ConsumeStep())
}

// Deprecated: Use EffectUpdate.
func (m Methods) EffectStart(ctx context.Context, f trigger.Fence, at time.Time, rendered string) error {
	return m.store.EffectUpdate(ctx, f, trigger.StartStep(at, rendered))
}

// Deprecated: Use EffectUpdate.
func (m Methods) EffectTouch(ctx context.Context, f trigger.Fence, at time.Time) error {
	return m.store.EffectUpdate(ctx, f, trigger.TouchStep(at))
}

// Deprecated: Use EffectUpdateMany.
func (m Methods) EffectsAnnounced(ctx context.Context, rows []trigger.Effect, until time.Time) error {
	_, err := m.store.EffectUpdateMany(ctx, rows, trigger.AnnounceAtStep(until))
	return err
}

// Deprecated: Use EffectRemoveMany.
func (m Methods) EffectExpireMany(ctx context.Context, tenantID string, ids []string) error {
	return m.store.EffectRemoveMany(ctx, tenantID, ids, m.store.Now().Add(time.Second))
}

// pageSize is how many rows filter reads at once.
const pageSize = 1000

// filter returns up to limit rows of a query that keep accepts.
func (m Methods) filter(ctx context.Context, q trigger.EffectQuery, limit int, keep func(*trigger.Effect) bool) (rows []trigger.Effect, err error) {
	q.Limit = pageSize
	for row, err := range rowscan.Each(ctx, m.store, q, nil) {
		if err != nil {
			return rows, err
		}
		if len(rows) < limit && keep(row) {
			rows = append(rows, *row)
		}
		if len(rows) == limit {
			break
		}
	}
	return rows, nil
}

// idsWhere returns those of the ids whose rows keep accepts.
func (m Methods) idsWhere(ctx context.Context, tenantID string, ids []string, keep func(*trigger.Effect) bool) (found []string, err error) {
	if len(ids) == 0 {
		return nil, nil
	}
	rows, err := m.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, IDs: ids})
	for i := range rows {
		if keep(&rows[i]) {
			found = append(found, rows[i].ID)
		}
	}
	return found, err
}

// Deprecated: Use EffectList.
func (m Methods) EffectsOpen(ctx context.Context, tenantID string, ids []string) ([]string, error) {
	return m.idsWhere(ctx, tenantID, ids, func(row *trigger.Effect) bool { return !row.State.Over() })
}

// Deprecated: Use EffectList.
func (m Methods) EffectsToAnnounce(ctx context.Context, tenantID string, ids []string) ([]string, error) {
	return m.idsWhere(ctx, tenantID, ids, func(row *trigger.Effect) bool { return !row.AnnounceAt.IsZero() })
}

// Deprecated: Use EffectList.
func (m Methods) EffectListByEvent(ctx context.Context, tenantID, eventID string) ([]trigger.Effect, error) {
	return m.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EventID: eventID})
}

// Deprecated: Use EffectList.
func (m Methods) EffectListByCard(ctx context.Context, tenantID, cardID string, after trigger.EffectKey, limit int) ([]trigger.Effect, error) {
	afterID := cmp.Or(after.ID, trigger.EventID(tenantID, after.EventSeq))
	return m.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, CardIDs: []string{cardID}, Newest: true, AfterID: afterID, Limit: limit})
}

// Deprecated: Use EffectList.
func (m Methods) EffectListBySubscription(ctx context.Context, tenantID, subscriptionID string, before int64, limit int) ([]trigger.Effect, error) {
	of := trigger.EffectFilter{SubscriptionID: subscriptionID}
	return m.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: of, Newest: true, AfterID: trigger.EventID(tenantID, before), Limit: limit})
}

// Deprecated: Use EffectList.
func (m Methods) EffectCount(ctx context.Context, tenantID string, state trigger.State, most int) (int, error) {
	rows, err := m.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: state}, Limit: most}.Select(trigger.ViewStatus))
	return len(rows), err
}

// Deprecated: Use EffectList.
func (m Methods) EffectHeldCount(ctx context.Context, tenantID, subscriptionID string, upTo int64) (int, error) {
	q := trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateHeld, SubscriptionID: subscriptionID}}
	rows, err := m.filter(ctx, q, math.MaxInt, func(row *trigger.Effect) bool { return row.EventSeq <= upTo })
	return len(rows), err
}

// Deprecated: Use EffectList.
func (m Methods) EffectsOfCards(ctx context.Context, p trigger.CardEffectsParams) ([]trigger.Effect, error) {
	if len(p.CardIDs) == 0 {
		return nil, nil
	}
	return m.filter(ctx, trigger.EffectQuery{TenantID: p.TenantID, CardIDs: p.CardIDs, Newest: true}, p.Limit, func(row *trigger.Effect) bool {
		return row.Job().ForBot() && !row.ClaimedAt.Before(p.ClaimedSince)
	})
}

// Deprecated: Use EffectList.
func (m Methods) EffectMatches(ctx context.Context, p trigger.MatchesParams) (matches []trigger.Match, err error) {
	q := trigger.EffectQuery{TenantID: p.TenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: p.SubscriptionID}, AfterID: trigger.EventID(p.TenantID, p.AfterSeq+1)}
	rows, err := m.filter(ctx, q, math.MaxInt, func(row *trigger.Effect) bool {
		return row.EventSeq <= p.UpToSeq && row.Outcome != trigger.OutcomeLoopCut && !row.Event.At.Before(p.Since)
	})
	for i := range rows {
		e := &rows[i].Event
		matches = append(matches, trigger.Match{Seq: rows[i].EventSeq, At: e.At, Unit: cmp.Or(e.Bulk, e.EID)})
	}
	return matches, err
}

// Deprecated: Use EffectsOver.
func (m Methods) EffectsSettledBefore(ctx context.Context, tenantID string, before time.Time, afterID string, limit int) (settled []trigger.EffectSeq, err error) {
	rows, err := m.filter(ctx, trigger.EffectQuery{TenantID: tenantID, AfterID: afterID}, limit, func(row *trigger.Effect) bool {
		return row.Job() != trigger.JobUnknown && row.State.Over() && row.UpdatedAt.Before(before)
	})
	for i := range rows {
		settled = append(settled, trigger.EffectSeq{ID: rows[i].ID, EventSeq: rows[i].EventSeq, UpdatedAt: rows[i].UpdatedAt, LoggedAt: rows[i].Event.LoggedAt})
	}
	return settled, err
}
