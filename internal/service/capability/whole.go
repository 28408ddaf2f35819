package capability

import (
	"context"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Whole has the parts of a trigger.Store that are behind some narrow ports. Released types and functions that take
// such ports need more of the store than their signatures can demand. A field is nil if no port has the part.
type Whole struct {
	Store     trigger.Store
	Tables    trigger.Tables
	Schedules trigger.Schedules
	Keys      trigger.KeyResolver
	Cards     CardCounter
	CardLists CardLister

	hooks hookStore
}

// CardCounter is the part of a trigger.Store that counts cards.
type CardCounter interface {
	CardCount(ctx context.Context, tenantID, boardID, columnID string) (int, error)
}

// CardLister is the part of a trigger.Store that lists cards.
type CardLister interface {
	CardList(ctx context.Context, p tracker.CardListParams) (tracker.CardPage, error)
}

type hookStore interface {
	Hooks() trigger.Table[trigger.Hook]
}

// Behind takes each part from the first port that has it, so that a wrapper around one port turns no guard off. The
// ports must be those of one store, or nil.
func Behind(ports ...any) Whole {
	return Whole{
		Store:     first[trigger.Store](ports),
		Tables:    first[trigger.Tables](ports),
		Schedules: first[trigger.Schedules](ports),
		Keys:      first[trigger.KeyResolver](ports),
		Cards:     first[CardCounter](ports),
		CardLists: first[CardLister](ports),
		hooks:     first[hookStore](ports),
	}
}

func first[T any](ports []any) (none T) {
	for _, port := range ports {
		if part, ok := port.(T); ok {
			return part
		}
	}
	return none
}

// HasHooks reports whether one of the ports stores connections.
func (w Whole) HasHooks() bool { return w.hooks != nil }

// Hooks returns a tenant's hooks; none if no port stores them.
func (w Whole) Hooks(ctx context.Context, tenantID string) ([]trigger.Hook, error) {
	if w.hooks == nil {
		return nil, nil
	}
	return w.hooks.Hooks().List(ctx, tenantID)
}

// Statuses returns the known statuses of a hook's tracker; none if no port stores the states of hooks.
func (w Whole) Statuses(ctx context.Context, hook *trigger.Hook) ([]trigger.HookStatus, error) {
	if w.Tables == nil {
		return nil, nil
	}
	state, err := trigger.HookStateOf(ctx, w.Tables, hook.TenantID, trigger.HookFollowID(hook.ID))
	if err != nil || state.Follow == nil {
		return nil, err
	}
	return state.Follow.Statuses, nil
}
