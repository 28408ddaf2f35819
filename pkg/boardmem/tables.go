package boardmem

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/clone"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Each save to a table of at least sweepFrom documents deletes up to sweepStep expired ones.
const (
	sweepFrom = 1000
	sweepStep = 10
)

// table implements trigger.Table.
type table[T any] struct {
	*docs[T]
	byExpiry *index[T]
}

func newTable[T any](s *store, name string) *table[T] {
	d := newDocs[T](s, name)
	return &table[T]{d, d.index(func(v *T) []string {
		at := trigger.KeyOf(v).ExpireAt
		return termIf(!at.IsZero(), instant(at))
	})}
}

// newLargeTable returns a table whose documents are read from the file on demand.
func newLargeTable[T any](s *store, name string) *table[T] {
	t := newTable[T](s, name)
	t.onDemand("at", "created_at", "resource_id", "retention", "problems") // KeyOf computes ExpireAt from the first four
	return t
}

// Get implements trigger.Table.
func (t *table[T]) Get(_ context.Context, tenantID, id string) (*T, error) {
	defer t.s.lock()()
	v, ok := t.find(tenantID, id)
	if !ok {
		return nil, fmt.Errorf("%T %s/%s: %w", v, tenantID, id, tracker.ErrNotFound)
	}
	return new(clone.Of(*v)), nil
}

// find returns the document with an id or name.
func (t *table[T]) find(tenantID, id string) (*T, bool) {
	place := trigger.PlaceOf[T](id)
	v := t.get(key{tenantID, place})
	return v, v != nil && (id == place || trigger.KeyOf(v).ID == id)
}

// List implements trigger.Table.
func (t *table[T]) List(ctx context.Context, tenantID string) ([]T, error) {
	return t.Page(ctx, tenantID, "", unlimited)
}

// Page implements trigger.Table.
func (t *table[T]) Page(_ context.Context, tenantID, afterID string, limit int) ([]T, error) {
	defer t.s.lock()()
	page := t.byKey.list(ofTenant(tenantID).after(trigger.PlaceOf[T](afterID)), limit)
	return append([]T{}, copies(page)...), nil
}

// Save implements trigger.Table.
func (t *table[T]) Save(_ context.Context, v *T) error {
	defer t.s.lock()()
	next := trigger.KeyOf(v)
	k := key{next.TenantID, trigger.PlaceOf[T](next.ID)}
	have := t.get(k)
	ok := have != nil
	if ok != (next.Revision > 1) || ok && (trigger.KeyOf(have).Revision != next.Revision-1 || trigger.KeyOf(have).ID != next.ID) {
		return fmt.Errorf("save %T %s/%s at revision %d: %w", have, next.TenantID, next.ID, next.Revision, tracker.ErrConflict)
	}
	t.put(k, *v)
	if t.byKey.entries.len >= sweepFrom || hasOwnRetention(v) {
		t.byExpiry.deleteFirst(upTo(t.s.Now()), sweepStep)
	}
	return nil
}

// hasOwnRetention reports whether an operator has chosen how long a document stays. Even a small table is swept then.
func hasOwnRetention(doc any) bool {
	entry, ok := doc.(*trigger.AuditEntry)
	return ok && entry.Retention != 0
}

// Delete implements trigger.Table.
func (t *table[T]) Delete(_ context.Context, tenantID, id string, revision int64) error {
	defer t.s.lock()()
	v, ok := t.find(tenantID, id)
	err := tracker.ErrConflict
	if !ok {
		err = tracker.ErrNotFound
	} else if trigger.KeyOf(v).Revision == revision {
		t.delete(key{tenantID, trigger.PlaceOf[T](id)})
		return nil
	}
	return fmt.Errorf("delete %T %s/%s at revision %d: %w", v, tenantID, id, revision, err)
}

// tables has the tables of a store.
type tables struct {
	boards        *table[tracker.Board]
	boardLists    *table[trigger.BoardList]
	bots          *table[trigger.Bot]
	hooks         *table[trigger.Hook]
	subscriptions *table[trigger.Subscription]
	projections   *table[trigger.Projection]
	audit         *table[trigger.AuditEntry]
	bulks         *table[trigger.Bulk]
	bulkRows      *table[trigger.BulkRows]
	receipts      *table[trigger.Receipt]
	usage         *table[trigger.Usage]
	instances     *table[trigger.Instance]
	hookStates    *table[trigger.HookState]
	tenants       *table[trigger.Tenant]
	tokens        *table[trigger.Token]
	pauses        *table[trigger.Pause]
	replicas      *table[trigger.Replica]
	fleet         *table[trigger.Fleet]

	enabledSubscriptions, pausedSubscriptions, schedules *index[trigger.Subscription]
	alerts                                               *index[trigger.Subscription]
	tokensByHash, tokensByTenant                         *index[trigger.Token]
	hooksWithToken                                       *index[trigger.Hook]
	deletingTenants                                      *index[trigger.Tenant]

	suspects suspectIndexes
}

func newTables(s *store) tables {
	t := tables{
		boards:        newTable[tracker.Board](s, "boards"),
		boardLists:    newLargeTable[trigger.BoardList](s, "board_lists"),
		bots:          newTable[trigger.Bot](s, "bots"),
		hooks:         newTable[trigger.Hook](s, "hooks"),
		subscriptions: newTable[trigger.Subscription](s, "trigger_subscriptions"),
		projections:   newTable[trigger.Projection](s, "projections"),
		audit:         newLargeTable[trigger.AuditEntry](s, "audit"),
		bulks:         newTable[trigger.Bulk](s, "bulk_decisions"),
		bulkRows:      newLargeTable[trigger.BulkRows](s, "bulk_rows"),
		receipts:      newLargeTable[trigger.Receipt](s, "receipts"),
		usage:         newTable[trigger.Usage](s, "usage"),
		instances:     newTable[trigger.Instance](s, "bot_instances"),
		hookStates:    newTable[trigger.HookState](s, "hook_states"),
		tenants:       newTable[trigger.Tenant](s, "tenants"),
		tokens:        newTable[trigger.Token](s, "api_tokens"),
		pauses:        newTable[trigger.Pause](s, "pauses"),
		// What replicas tell each other ends with the process.
		replicas: newTable[trigger.Replica](s, ""),
		fleet:    newTable[trigger.Fleet](s, ""),
	}
	t.enabledSubscriptions = t.subscriptions.index(func(s *trigger.Subscription) []string { return termIf(!s.Disabled) })
	t.pausedSubscriptions = t.subscriptions.index(func(s *trigger.Subscription) []string { return termIf(s.Paused) })
	t.schedules = t.subscriptions.index(func(s *trigger.Subscription) []string {
		return termIf(!s.Schedule.DueAt.IsZero(), instant(s.Schedule.DueAt))
	})
	t.alerts = t.subscriptions.index(func(s *trigger.Subscription) []string {
		return termIf(!s.Disabled && slices.Contains(s.Requires, trigger.FeatureProblems))
	})
	t.tokensByHash = t.tokens.index(func(t *trigger.Token) []string { return []string{term(t.Hash)} })
	t.tokensByTenant = t.tokens.index(func(t *trigger.Token) []string { return []string{term(t.TenantID)} })
	t.hooksWithToken = t.hooks.index(func(h *trigger.Hook) []string { return termIf(h.Token != "" || h.Credential != "") })
	t.deletingTenants = t.tenants.index(func(t *trigger.Tenant) []string { return termIf(!t.DeletingAt.IsZero()) })
	t.suspects = newSuspectIndexes(&t)
	return t
}

// These implement trigger.Tables.

func (t *tables) Boards() trigger.Table[tracker.Board]               { return t.boards }
func (t *tables) Bots() trigger.Table[trigger.Bot]                   { return t.bots }
func (t *tables) Hooks() trigger.Table[trigger.Hook]                 { return t.hooks }
func (t *tables) Subscriptions() trigger.Table[trigger.Subscription] { return t.subscriptions }
func (t *tables) Projections() trigger.Table[trigger.Projection]     { return t.projections }
func (t *tables) Audit() trigger.Table[trigger.AuditEntry]           { return t.audit }
func (t *tables) Bulks() trigger.Table[trigger.Bulk]                 { return t.bulks }
func (t *tables) BulkRows() trigger.Table[trigger.BulkRows]          { return t.bulkRows }
func (t *tables) Receipts() trigger.Table[trigger.Receipt]           { return t.receipts }
func (t *tables) Usage() trigger.Table[trigger.Usage]                { return t.usage }
func (t *tables) Instances() trigger.Table[trigger.Instance]         { return t.instances }
func (t *tables) HookStates() trigger.Table[trigger.HookState]       { return t.hookStates }
func (t *tables) Tenants() trigger.Table[trigger.Tenant]             { return t.tenants }
func (t *tables) Tokens() trigger.Table[trigger.Token]               { return t.tokens }
func (t *tables) Pauses() trigger.Table[trigger.Pause]               { return t.pauses }
func (t *tables) Replicas() trigger.Table[trigger.Replica]           { return t.replicas }
func (t *tables) Fleet() trigger.Table[trigger.Fleet]                { return t.fleet }

// SubscriptionRefs implements trigger.Tables.
func (s *store) SubscriptionRefs(_ context.Context, tenantID string) (refs []trigger.SubscriptionRef, err error) {
	defer s.lock()()
	for sub := range s.enabledSubscriptions.scan(ofTenant(tenantID), false) {
		refs = append(refs, trigger.SubscriptionRef{ID: sub.ID, Revision: sub.Revision, UpdatedAt: sub.UpdatedAt})
	}
	return refs, nil
}

// TenantsAlerted implements trigger.AlertIndex.
func (s *store) TenantsAlerted(context.Context) (ids []string, err error) {
	defer s.lock()()
	for sub := range s.alerts.scan(everything, false) {
		ids = append(ids, sub.TenantID)
	}
	return slices.Compact(ids), nil
}

// TokenByHash implements trigger.Tables.
func (s *store) TokenByHash(_ context.Context, hash string) (*trigger.Token, error) {
	defer s.lock()()
	if t := s.tokensByHash.first(prefixed(hash)); t != nil {
		return new(clone.Of(*t)), nil
	}
	return nil, fmt.Errorf("token: %w", tracker.ErrNotFound)
}

// TokensGet implements trigger.Tables.
func (s *store) TokensGet(_ context.Context, ids []string) (out []trigger.Token, err error) {
	defer s.lock()()
	for _, id := range ids {
		if t := s.tokens.get(key{"", id}); t != nil {
			out = append(out, clone.Of(*t))
		}
	}
	return out, nil
}

// TokensRevoke implements trigger.Tables.
func (s *store) TokensRevoke(_ context.Context, tenantID string, at time.Time) error {
	defer s.lock()()
	for _, t := range s.tokensByTenant.list(prefixed(tenantID), unlimited) {
		if t.RevokedAt.IsZero() {
			next := *t
			next.RevokedAt, next.Revision = at, next.Revision+1
			s.tokens.put(key{"", t.ID}, next)
		}
	}
	return nil
}

// HooksWithToken implements trigger.Tables.
func (s *store) HooksWithToken(context.Context) ([]trigger.HookRef, error) {
	return s.hookRefs(false), nil
}

// HooksConnected implements trigger.ConnectedHooks.
func (s *store) HooksConnected(context.Context) ([]trigger.HookRef, error) {
	return s.hookRefs(true), nil
}

func (s *store) hookRefs(withCredential bool) (refs []trigger.HookRef) {
	defer s.lock()()
	for h := range s.hooksWithToken.scan(everything, false) {
		if withCredential || h.Token != "" {
			refs = append(refs, trigger.HookRef{TenantID: h.TenantID, ID: h.ID, Revision: h.Revision})
		}
	}
	return refs
}

// TenantsDeleting implements trigger.Tables.
func (s *store) TenantsDeleting(context.Context) ([]trigger.Tenant, error) {
	defer s.lock()()
	return copies(s.deletingTenants.list(everything, unlimited)), nil
}
