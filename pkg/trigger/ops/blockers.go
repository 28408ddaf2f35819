package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// addBlockerNames sets Blockers in those of a tenant's rows that wait for blockers, and Behind in those that
// await their turn. It gives idle timers the time at which they will fire. It reads nothing if there are none.
func addBlockerNames(ctx context.Context, store trigger.Store, tenantID string, rows ...*trigger.Effect) error {
	_, _, err := nameBlockers(ctx, store, tenantID, 1, rows...)
	return err
}

// nameBlockers is addBlockerNames. It also returns the blocked cards, and their blockers to a depth.
func nameBlockers(ctx context.Context, store trigger.Store, tenantID string, depth int, rows ...*trigger.Effect) ([]*tracker.Card, *board.Blockers, error) {
	if err := nameFirstInLine(ctx, store, tenantID, rows...); err != nil {
		return nil, nil, err
	}
	if err := postponeIdle(ctx, store, tenantID, rows...); err != nil {
		return nil, nil, err
	}
	var ids []string
	byCard := make(map[string][]*trigger.Effect)
	for _, row := range rows {
		if row != nil && row.State == trigger.StateWaiting && row.Reason == trigger.ReasonBlocked {
			ids = append(ids, row.CardID)
			byCard[row.CardID] = append(byCard[row.CardID], row)
		}
	}
	cards, err := board.ReadCards(ctx, bytelimit.BareCards(store), tenantID, ids)
	if err != nil {
		return nil, nil, err
	}
	blockers, err := board.ReadBlockers(ctx, store, depth, cards...)
	if err != nil {
		return nil, nil, err
	}
	for _, card := range cards {
		for _, row := range byCard[card.ID] {
			row.Blockers = cardNames(blockers.Open(card))
		}
	}
	return cards, blockers, nil
}

func cardNames(cards []*tracker.Card) (names []string) {
	for _, c := range cards {
		names = append(names, c.Name())
	}
	return names
}

// cycleOf names the blockers of the rows, and describes a cycle among them; "" if there is none.
func cycleOf(ctx context.Context, store trigger.Store, tenantID string, rows ...*trigger.Effect) (string, error) {
	cards, blockers, err := nameBlockers(ctx, store, tenantID, board.CycleDepth, rows...)
	if err != nil {
		return "", err
	}
	return wording.Cycle(blockers.Cycle(cards...)), nil
}

// cycles reports a cycle of blockers that one of the tenant's newest blocked launches waits for.
func (h *health) cycles(ctx context.Context, tenantID string, subs []trigger.Subscription) error {
	if !slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.WaitForBlockers }) {
		return nil
	}
	rows, err := h.EffectList(ctx, trigger.EffectQuery{
		TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateWaiting, Reason: trigger.ReasonBlocked},
		Newest: true, Limit: causeRows,
	}.Select(trigger.ViewStatus))
	if err != nil {
		return err
	}
	if len(rows) > 0 {
		h.mayChangeAnyTime()
	}
	cycle, err := cycleOf(ctx, h.Store, tenantID, pointersTo(rows)...)
	if cycle != "" {
		h.out.Troubles = append(h.out.Troubles, Trouble{Kind: TroubleBlockerCycle, Tenant: tenantID, Cause: cycle})
	}
	return err
}

// byWait answers with the card's waiting row, or says that it is about to get one. It reports
// whether it has answered.
func (q *question) byWait(ctx context.Context) (bool, error) {
	if !q.sub.Waits() || q.h.card == nil {
		return false, nil
	}
	rows, err := q.cardRows(ctx)
	if err != nil {
		return false, err
	}
	rows = slices.DeleteFunc(slices.Clone(rows), func(row trigger.Effect) bool {
		return row.SubscriptionID != q.sub.ID || !q.sub.Timer.Owns(&row) || row.Job() == trigger.JobThen
	})
	if i := slices.IndexFunc(rows, func(row trigger.Effect) bool { return row.State == trigger.StateWaiting }); i >= 0 {
		row, err := q.store.EffectGet(ctx, q.sub.TenantID, rows[i].ID)
		if err != nil {
			return false, err
		}
		q.see(&row.Event)
		return true, q.byRow(ctx, row)
	}
	if len(rows) > 0 || q.sub.Timer.ID == "" || q.sub.Schedule.Backfill.Done || !q.sim.concerns(new(trigger.TimerEvent(q.sub, q.h.card))) {
		return false, nil
	}
	q.say(AnswerNotRead, "The card meets the conditions, and its time counts from %s. Its launch has not been created yet.", wording.Time(q.sub.Timer.Since))
	return true, nil
}

// nameFirstInLine sets Behind in the rows that await their turn. It reads their lines together.
func nameFirstInLine(ctx context.Context, store trigger.Store, tenantID string, rows ...*trigger.Effect) error {
	rows = slices.DeleteFunc(slices.Clone(rows), func(row *trigger.Effect) bool { return row == nil || !row.AwaitsTurn() })
	if len(rows) == 0 {
		return nil
	}
	keys := make([]string, len(rows))
	for i, row := range rows {
		keys[i] = row.OrderKey
	}
	slices.Sort(keys)
	lines, err := store.EffectsInLines(ctx, tenantID, slices.Compact(keys), 2)
	for _, row := range rows {
		if line := lines[row.OrderKey]; len(line) > 0 && line[0].ID < row.ID {
			row.Behind = line[0].ID
		}
	}
	return err
}

// newestAwaitingTurn returns the tenant's newest rows that wait for an earlier one. If no trigger has an
// order it reads only one row, because many may wait for time or for blockers.
func newestAwaitingTurn(ctx context.Context, store trigger.Store, tenantID string, limit int, view trigger.View) ([]trigger.Effect, error) {
	waiting := trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateWaiting}, Limit: 1}
	if rows, err := store.EffectList(ctx, waiting.Select(view)); err != nil || len(rows) == 0 {
		return nil, err // this spares decoding the triggers
	}
	subs, err := store.Subscriptions().List(ctx, tenantID)
	if err != nil || !slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.Order != "" }) {
		return nil, err
	}
	filter := trigger.EffectFilter{State: trigger.StateWaiting, Reason: trigger.ReasonOrder}
	return store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: filter, Newest: true, Limit: limit}.Select(view))
}
