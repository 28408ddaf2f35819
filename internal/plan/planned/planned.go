// Package planned shows a store with configuration that is not saved. Only read through it.
package planned

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/plan/handover"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Store is a store in which some resources of one tenant are added or replaced. It hides nothing, so it embeds its
// store, which for a member is a member.View.
type Store struct {
	trigger.Store
	NewBoards      []tracker.Board
	NewBots        []trigger.Bot
	NewHooks       []trigger.Hook
	NewTriggers    []trigger.Subscription
	NewProjections []trigger.Projection
	// Handover is set if the resources come from a policy's file, which may drop or rename triggers.
	Handover *handover.Handover
}

// Boards implements trigger.Tables.
func (s *Store) Boards() trigger.Table[tracker.Board] {
	return table[tracker.Board]{s.Store.Boards(), s.NewBoards}
}

// Bots implements trigger.Tables.
func (s *Store) Bots() trigger.Table[trigger.Bot] {
	return table[trigger.Bot]{s.Store.Bots(), s.NewBots}
}

// Hooks implements trigger.Tables.
func (s *Store) Hooks() trigger.Table[trigger.Hook] {
	return table[trigger.Hook]{s.Store.Hooks(), s.NewHooks}
}

// Subscriptions implements trigger.Tables.
func (s *Store) Subscriptions() trigger.Table[trigger.Subscription] {
	return table[trigger.Subscription]{s.Store.Subscriptions(), s.NewTriggers}
}

// Projections implements trigger.Tables.
func (s *Store) Projections() trigger.Table[trigger.Projection] {
	return table[trigger.Projection]{s.Store.Projections(), s.NewProjections}
}

type table[T any] struct {
	trigger.Table[T]
	planned []T
}

func (t table[T]) Get(ctx context.Context, tenantID, id string) (*T, error) {
	for i := range t.planned {
		if trigger.KeyOf(&t.planned[i]).ID == id {
			return &t.planned[i], nil
		}
	}
	return t.Table.Get(ctx, tenantID, id)
}

func (t table[T]) List(ctx context.Context, tenantID string) ([]T, error) {
	replaced := make(map[string]bool, len(t.planned))
	for i := range t.planned {
		replaced[trigger.KeyOf(&t.planned[i]).ID] = true
	}
	stored, err := t.Table.List(ctx, tenantID)
	stored = slices.DeleteFunc(stored, func(v T) bool { return replaced[trigger.KeyOf(&v).ID] })
	return append(stored, t.planned...), err
}
