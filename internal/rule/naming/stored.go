package naming

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Tables are the tables that Stored reads.
type Tables interface {
	Boards() trigger.Table[tracker.Board]
	Bots() trigger.Table[trigger.Bot]
	Subscriptions() trigger.Table[trigger.Subscription]
}

// Stored is the Config of a store, for one request or attempt. After a failed read it finds nothing, so a caller that
// stores or sends a text must check Err first. It is not safe for concurrent use.
type Stored struct {
	ctx      context.Context
	tables   Tables
	tenantID string

	// triggers and bots have nil for what is missing.
	triggers map[string]*trigger.Subscription
	bots     map[string]*trigger.Bot
	oneBoard *bool
	err      error
}

// InStore returns the resources of a tenant.
func InStore(ctx context.Context, tables Tables, tenantID string) *Stored {
	return &Stored{ctx: ctx, tables: tables, tenantID: tenantID}
}

// Err returns the first error of a read.
func (s *Stored) Err() error { return s.err }

// Trigger implements Config.
func (s *Stored) Trigger(id string) *trigger.Subscription {
	return readOnce(s, s.tables.Subscriptions(), &s.triggers, id)
}

// Bot implements Config.
func (s *Stored) Bot(id string) *trigger.Bot { return readOnce(s, s.tables.Bots(), &s.bots, id) }

// HasOneBoard implements Config.
func (s *Stored) HasOneBoard() bool {
	if s.oneBoard == nil {
		boards, err := s.tables.Boards().List(s.ctx, s.tenantID)
		s.note(err)
		boards = slices.DeleteFunc(slices.Clone(boards), func(b tracker.Board) bool { return b.IsRetired() })
		s.oneBoard = new(len(boards) == 1)
	}
	return *s.oneBoard
}

func readOnce[T any](s *Stored, table trigger.Table[T], known *map[string]*T, id string) *T {
	if *known == nil {
		*known = make(map[string]*T)
	}
	found, asked := (*known)[id]
	if !asked {
		var err error
		found, err = table.Get(s.ctx, s.tenantID, id)
		s.note(err)
		(*known)[id] = found
	}
	return found
}

func (s *Stored) note(err error) {
	if s.err == nil && !errors.Is(err, tracker.ErrNotFound) {
		s.err = err
	}
}
