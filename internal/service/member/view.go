package member

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/service/capability"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// View is a store as members see it. What is computed from it, such as a sentence, a search or a plan, can't reveal
// anything else. It is for the reads of the API, and not for an engine.
type View struct {
	trigger.Store
	// OnlyTheirs restricts the lists of a state's rows to those of members' triggers.
	OnlyTheirs bool
}

// errView keeps a partial document from replacing the whole one.
var errView = errors.New("a member's view of the store can't be written")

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
	return each(rows, Row), err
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

// Capabilities is for capability.Of. It forwards the optional interfaces that return only ids and counts, and wraps
// the needed others.
func (v View) Capabilities() capability.Set {
	all := capability.Of(v.Store)
	out := capability.Set{
		Blockers: all.Blockers, BoardLists: all.BoardLists, Links: all.Links, Launches: all.Launches, Majority: all.Majority, Timed: all.Timed, SingleProcess: all.SingleProcess,
	}
	wrapped := optional{all, v.Store}
	if all.Queues != nil {
		out.Queues = wrapped
	}
	if all.Outputs != nil {
		out.Outputs = wrapped
	}
	if all.Changes != nil {
		out.Changes = wrapped
	}
	if all.Runs != nil {
		out.Runs = runIndex{all.Runs}
	}
	if all.Histories != nil {
		out.Histories = wrapped
	}
	return out
}

// optional has the optional interfaces of a View.
type optional struct {
	all   capability.Set
	store trigger.Store
}

func (o optional) EffectsInLine(ctx context.Context, tenantID, orderKey string, limit int) ([]trigger.Effect, error) {
	rows, err := o.all.EffectsInLine(ctx, tenantID, orderKey, limit)
	return each(rows, Row), err
}

func (o optional) ChangesList(ctx context.Context, tenantID, subscriptionID string, after time.Time, limit int) ([]trigger.Effect, error) {
	rows, err := o.all.Changes.ChangesList(ctx, tenantID, subscriptionID, after, limit)
	return each(rows, Row), err
}

func (o optional) EventListByCards(ctx context.Context, tenantID string, cardIDs []string, after int64, limit int) ([]trigger.Event, error) {
	events, err := o.all.Histories.EventListByCards(ctx, tenantID, cardIDs, after, limit)
	return each(events, Event), err
}

func (o optional) RunOutputGet(ctx context.Context, tenantID, effectID string) (*trigger.RunOutput, error) {
	row, err := o.store.EffectGet(ctx, tenantID, effectID)
	if err != nil {
		return nil, err
	}
	if !SeesAll(row) {
		return nil, tracker.ErrNotFound
	}
	return o.all.RunOutputGet(ctx, tenantID, effectID)
}

func (optional) RunOutputPut(context.Context, *trigger.RunOutput) error { return errView }

// runIndex forwards the usage for daily budgets, which only members' bots have in a View.
type runIndex struct{ trigger.RunIndex }

func (x runIndex) RunsList(ctx context.Context, tenantID, botID, beforeID string, limit int) ([]trigger.Effect, error) {
	rows, err := x.RunIndex.RunsList(ctx, tenantID, botID, beforeID, limit)
	return each(rows, Row), err
}
