package plan

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var errReadOnly = errors.New("a plan changes no configuration")

// table is a read-only copy of a tenant's table.
type table[T any] struct {
	all  []T
	byID map[string]*T
}

func (t *table[T]) add(values ...T) {
	if t.byID == nil {
		t.byID = make(map[string]*T)
	}
	for _, v := range values {
		t.all = append(t.all, v)
		t.byID[trigger.KeyOf(&v).ID] = &v
	}
}

func (t *table[T]) Get(_ context.Context, _, id string) (*T, error) {
	if v := t.byID[id]; v != nil {
		return v, nil
	}
	return nil, tracker.ErrNotFound
}

func (t *table[T]) List(context.Context, string) ([]T, error) { return slices.Clone(t.all), nil }

func (t *table[T]) Page(context.Context, string, string, int) ([]T, error) {
	return nil, errors.ErrUnsupported
}

func (t *table[T]) Save(context.Context, *T) error                      { return errReadOnly }
func (t *table[T]) Delete(context.Context, string, string, int64) error { return errReadOnly }

func (s *sandbox) readConfig(ctx context.Context, tenantID string) error {
	boards, err := s.source.Boards().List(ctx, tenantID)
	if err != nil {
		return err
	}
	s.boards.add(boards...)
	projections, err := s.source.Projections().List(ctx, tenantID)
	if err != nil {
		return err
	}
	s.projections.add(projections...)
	bots, err := s.source.Bots().List(ctx, tenantID)
	for i := range bots { // without their URLs, headers and secrets, no step or error can reveal those
		s.bots.add(trigger.Bot{TenantID: tenantID, ID: bots[i].ID, BotSpec: trigger.BotSpec{Kind: bots[i].Kind, ForMembers: bots[i].ForMembers}})
	}
	return err
}

// useConnections copies the connections with their statuses. Their polls are never late.
func (s *sandbox) useConnections(planner *editplan.Planner) {
	s.hooks.add(planner.Hooks...)
	for hookID, follow := range planner.Follows {
		if follow == nil {
			continue
		}
		punctual := new(*follow)
		punctual.Problem = ""
		punctual.NextAt = s.source.Now().Add(2 * DaysMax * duration.Day)
		s.hookStates.add(trigger.HookState{ID: trigger.HookFollowID(hookID), Follow: punctual})
	}
}

func (s *sandbox) Boards() trigger.Table[tracker.Board]               { return &s.boards }
func (s *sandbox) Bots() trigger.Table[trigger.Bot]                   { return &s.bots }
func (s *sandbox) Hooks() trigger.Table[trigger.Hook]                 { return &s.hooks }
func (s *sandbox) HookStates() trigger.Table[trigger.HookState]       { return &s.hookStates }
func (s *sandbox) Subscriptions() trigger.Table[trigger.Subscription] { return &s.subs }
func (s *sandbox) Projections() trigger.Table[trigger.Projection]     { return &s.projections }

// The other tables are empty.

func (*sandbox) Audit() trigger.Table[trigger.AuditEntry]   { return &table[trigger.AuditEntry]{} }
func (*sandbox) Bulks() trigger.Table[trigger.Bulk]         { return &table[trigger.Bulk]{} }
func (*sandbox) BulkRows() trigger.Table[trigger.BulkRows]  { return &table[trigger.BulkRows]{} }
func (*sandbox) Fleet() trigger.Table[trigger.Fleet]        { return &table[trigger.Fleet]{} }
func (*sandbox) Instances() trigger.Table[trigger.Instance] { return &table[trigger.Instance]{} }
func (*sandbox) Pauses() trigger.Table[trigger.Pause]       { return &table[trigger.Pause]{} }
func (*sandbox) Receipts() trigger.Table[trigger.Receipt]   { return &table[trigger.Receipt]{} }
func (*sandbox) Replicas() trigger.Table[trigger.Replica]   { return &table[trigger.Replica]{} }
func (*sandbox) Tenants() trigger.Table[trigger.Tenant]     { return &table[trigger.Tenant]{} }
func (*sandbox) Tokens() trigger.Table[trigger.Token]       { return &table[trigger.Token]{} }
func (*sandbox) Usage() trigger.Table[trigger.Usage]        { return &table[trigger.Usage]{} }

// BoardLists returns the stored people and labels of declared boards, which a plan may only read.
func (s *sandbox) BoardLists() trigger.Table[trigger.BoardList] { return &storedLists{box: s} }

func (*sandbox) BoardsDeclaredCount(context.Context, string) (int, error) {
	return 0, errors.ErrUnsupported
}

type storedLists struct {
	table[trigger.BoardList]
	box *sandbox
}

func (l *storedLists) Get(ctx context.Context, tenantID, id string) (*trigger.BoardList, error) {
	list, err := l.box.source.BoardLists().Get(ctx, tenantID, id)
	return list, l.box.failed(err)
}
