package member

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// View is a store as members see it. What is computed from it, such as a sentence, a search or a plan, can't reveal
// anything else. It is for the reads of the API, and not for an engine.
//
// It embeds nothing, so that it doesn't compile until somebody has decided what members see of a new method.
type View struct {
	Store trigger.Store
	// OnlyTheirs restricts the lists of a state's rows to those of members' triggers.
	OnlyTheirs bool
}

var _ trigger.Store = View{}

// errView keeps a partial document from replacing the whole one, and members from the data of other tenants.
var errView = errors.New("a member's view of the store does not allow this call")

// each returns what members see of a list.
func each[T any](list []T, shown func(*T) T) []T {
	out := slices.Clone(list)
	for i := range out {
		out[i] = shown(&list[i])
	}
	return out
}

type table[T any] struct {
	stored trigger.Table[T]
	shown  func(*T) T
}

func (t table[T]) Get(ctx context.Context, tenantID, id string) (*T, error) {
	v, err := t.stored.Get(ctx, tenantID, id)
	if err != nil {
		return nil, err
	}
	return new(t.shown(v)), nil
}

func (t table[T]) List(ctx context.Context, tenantID string) ([]T, error) {
	list, err := t.stored.List(ctx, tenantID)
	return each(list, t.shown), err
}

func (t table[T]) Page(ctx context.Context, tenantID, afterID string, limit int) ([]T, error) {
	list, err := t.stored.Page(ctx, tenantID, afterID, limit)
	return each(list, t.shown), err
}

func (table[T]) Save(context.Context, *T) error { return errView }

func (table[T]) Delete(context.Context, string, string, int64) error { return errView }

// Bots implements trigger.Tables.
func (v View) Bots() trigger.Table[trigger.Bot] { return table[trigger.Bot]{v.Store.Bots(), shownBot} }

// Subscriptions implements trigger.Tables.
func (v View) Subscriptions() trigger.Table[trigger.Subscription] {
	return table[trigger.Subscription]{v.Store.Subscriptions(), Trigger}
}

// Pauses implements trigger.Tables.
func (v View) Pauses() trigger.Table[trigger.Pause] {
	return table[trigger.Pause]{v.Store.Pauses(), shownPause}
}

// EffectGet implements trigger.EffectOutbox.
func (v View) EffectGet(ctx context.Context, tenantID, effectID string) (*trigger.Effect, error) {
	row, err := v.Store.EffectGet(ctx, tenantID, effectID)
	if err != nil {
		return nil, err
	}
	return new(Row(row)), nil
}

// EffectList implements trigger.EffectOutbox.
func (v View) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	q = q.WithMembers()
	if v.OnlyTheirs && q.State != "" {
		q.ByMember = true
	}
	rows, err := v.Store.EffectList(ctx, q)
	for i := range rows { // in place, because a scan has thousands of rows
		rows[i] = Row(&rows[i])
	}
	return rows, err
}

// EventList implements trigger.EventLog.
func (v View) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	events, err := v.Store.EventList(ctx, tenantID, after, upTo)
	return each(events, Event), err
}

// EventListByCard implements trigger.EventLog.
func (v View) EventListByCard(ctx context.Context, tenantID, cardID string, before int64, limit int) ([]trigger.Event, error) {
	events, err := v.Store.EventListByCard(ctx, tenantID, cardID, before, limit)
	return each(events, Event), err
}

// CardsGet implements tracker.CardStore.
func (v View) CardsGet(ctx context.Context, tenantID string, cardIDs []string) ([]*tracker.Card, error) {
	cards, err := v.Store.CardsGet(ctx, tenantID, cardIDs)
	for i, card := range cards {
		if card != nil {
			cards[i] = new(Card(card))
		}
	}
	return cards, err
}

// CardList implements tracker.CardStore.
func (v View) CardList(ctx context.Context, p tracker.CardListParams) (tracker.CardPage, error) {
	page, err := v.Store.CardList(ctx, p)
	page.Cards = each(page.Cards, Card)
	return page, err
}

// CardsWrite implements tracker.CardStore.
func (View) CardsWrite(_ context.Context, writes ...tracker.CardWrite) []error {
	return slices.Repeat([]error{errView}, len(writes))
}

// CardsWithOpenPulls implements trigger.OpenPullIndex. Members' inboxes list no followed pull requests.
func (View) CardsWithOpenPulls(context.Context, string, int) ([]tracker.Card, error) { return nil, nil }

// TenantsOverdue implements trigger.DueIndex. The lag of the replicas is the operator's concern.
func (View) TenantsOverdue(context.Context, string, time.Time, int) ([]trigger.Overdue, error) {
	return nil, nil
}

// EffectsInLine implements trigger.QueueIndex.
func (v View) EffectsInLine(ctx context.Context, tenantID, orderKey string, limit int) ([]trigger.Effect, error) {
	rows, err := v.Store.EffectsInLine(ctx, tenantID, orderKey, limit)
	return each(rows, Row), err
}

// EffectsInLines implements trigger.LineReader.
func (v View) EffectsInLines(ctx context.Context, tenantID string, orderKeys []string, limit int) (map[string][]trigger.Effect, error) {
	lines, err := v.Store.EffectsInLines(ctx, tenantID, orderKeys, limit)
	shown := make(map[string][]trigger.Effect, len(lines))
	for key, rows := range lines {
		shown[key] = each(rows, Row)
	}
	return shown, err
}

// ChangesList implements trigger.ChangeIndex.
func (v View) ChangesList(ctx context.Context, tenantID, subscriptionID string, after time.Time, limit int) ([]trigger.Effect, error) {
	rows, err := v.Store.ChangesList(ctx, tenantID, subscriptionID, after, limit)
	return each(rows, Row), err
}

// RunsList implements trigger.RunIndex.
func (v View) RunsList(ctx context.Context, tenantID, botID, beforeID string, limit int) ([]trigger.Effect, error) {
	rows, err := v.Store.RunsList(ctx, tenantID, botID, beforeID, limit)
	return each(rows, Row), err
}

// RunsWithUsage implements trigger.RunIndex.
func (v View) RunsWithUsage(ctx context.Context, tenantID, botID string, since time.Time) ([]trigger.Effect, error) {
	rows, err := v.Store.RunsWithUsage(ctx, tenantID, botID, since)
	return each(rows, Row), err
}

// RunOutputGet implements trigger.RunOutputs.
func (v View) RunOutputGet(ctx context.Context, tenantID, effectID string) (*trigger.RunOutput, error) {
	row, err := v.Store.EffectGet(ctx, tenantID, effectID)
	if err != nil {
		return nil, err
	}
	if !SeesAll(row) {
		return nil, tracker.ErrNotFound
	}
	return v.Store.RunOutputGet(ctx, tenantID, effectID)
}

// InternalPorts implements trigger.Store. It hides the outboxes, which have the application's documents.
func (View) InternalPorts() trigger.InternalPorts { return nil }

// VisiblePorts implements storeports.View.
func (v View) VisiblePorts() storeports.Ports {
	all := storeports.Of(v.Store)
	visible := storeports.Ports{Counts: all.Counts, Launches: all.Launches, Majority: all.Majority, Timed: all.Timed}
	if all.Histories != nil {
		visible.Histories = histories{all.Histories}
	}
	return visible
}

// histories lists events as members see them.
type histories struct{ stored storeports.HistoryLister }

func (h histories) EventListByCards(ctx context.Context, tenantID string, cardIDs []string, after int64, limit int) ([]trigger.Event, error) {
	events, err := h.stored.EventListByCards(ctx, tenantID, cardIDs, after, limit)
	return each(events, Event), err
}
