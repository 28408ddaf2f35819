package enginetest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func auditEntry(tenantID string, at time.Time) trigger.AuditEntry {
	return trigger.AuditEntry{
		TenantID: tenantID, ID: trigger.AuditID(at), Revision: 1, At: at, TokenID: "t1", TokenName: "mona", Role: trigger.RoleEditor, Address: "192.0.2.1",
		Operation: "replay-effect", Method: "POST", Path: "/x", AuditEnd: trigger.AuditEnd{Outcome: trigger.AuditBegun},
	}
}

func (b *Bundle) TestTenantsAreApart(t *testing.T) {
	ctx := t.Context()
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Materialize(t, Effect(1, Lane, b.Real.Now()))
	for name, do := range map[string]func(tn string) error{
		"card": func(tn string) error { _, err := tracker.CardGet(ctx, b.Real, tn, "c1"); return err },
		"effect": func(tn string) error {
			_, err := b.Real.EffectGet(ctx, tn, Effect(1, Lane, b.Real.Now()).ID)
			return err
		},
		"head": func(tn string) error { _, err := b.Real.HeadGet(ctx, tn); return err },
	} {
		require.NoError(t, do(Tenant), name)
		require.ErrorIs(t, do("other"), tracker.ErrNotFound, name)
	}
	events, err := b.Real.EventList(ctx, "other", 0, 10)
	require.NoError(t, err)
	require.Empty(t, events)
}

// reapStore is a store whose steps of a deletion can be watched, and fail.
type reapStore struct {
	trigger.Store
	step func(op string) error
}

// reapTable calls step before each write to a table, as "Save tenant" and the like.
func reapTable[T any](r *reapStore, kind string, table trigger.Table[T]) trigger.Table[T] {
	return intercept.Table(table, func(_ context.Context, call, _ string, do func() error) error {
		if call == "Save" || call == "Delete" {
			if err := r.step(call + " " + kind); err != nil {
				return err
			}
		}
		return do()
	})
}

func (r *reapStore) Tenants() trigger.Table[trigger.Tenant] {
	return reapTable(r, "tenant", r.Store.Tenants())
}

func (r *reapStore) Pauses() trigger.Table[trigger.Pause] {
	return reapTable(r, "pause", r.Store.Pauses())
}

func (r *reapStore) TokensRevoke(ctx context.Context, tenantID string, at time.Time) error {
	if err := r.step("revoke tokens"); err != nil {
		return err
	}
	return r.Store.TokensRevoke(ctx, tenantID, at)
}

func (r *reapStore) Hooks() trigger.Table[trigger.Hook] {
	return reapTable(r, "hook", r.Store.Hooks())
}

func (r *reapStore) Projections() trigger.Table[trigger.Projection] {
	return reapTable(r, "projection", r.Store.Projections())
}

func (r *reapStore) Subscriptions() trigger.Table[trigger.Subscription] {
	return reapTable(r, "subscription", r.Store.Subscriptions())
}

// TenantPurge deletes one document at a time, so that a reaper can die between any two.
func (r *reapStore) TenantPurge(ctx context.Context, tenantID string, limit int) (total int, err error) {
	for total < limit {
		if err := r.step("purge"); err != nil {
			return total, err
		}
		n, err := r.Store.TenantPurge(ctx, tenantID, 1)
		total += n
		if err != nil {
			return total, err
		}
		if n == 0 {
			return total, r.step("purged")
		}
	}
	return total, nil
}

// Reaper returns a reaper that calls step at each of its steps.
func (b *Bundle) Reaper(step func(string) error) *maintenance.Reaper {
	return &maintenance.Reaper{Store: &reapStore{b.Real, step}, Logger: zerolog.Nop(), After: 1, Quiet: 1}
}

// NoStep is a step function for Reaper that never fails.
func NoStep(string) error { return nil }

// TenantDocs is the number of documents that CreateFullTenant creates, without the tenant.
const TenantDocs = 16

// CreateFullTenant creates a tenant that has one document of each kind.
func (b *Bundle) CreateFullTenant(t *testing.T, id string) {
	t.Helper()
	ctx, now, s := t.Context(), b.Real.Now(), b.Real
	require.NoError(t, s.Tenants().Save(ctx, &trigger.Tenant{ID: id, Name: id, Revision: 1, UpdatedAt: now}))
	require.NoError(t, s.Boards().Save(ctx, &tracker.Board{TenantID: id, ID: "b1", Revision: 1}))
	require.NoError(t, s.Bots().Save(ctx, &trigger.Bot{TenantID: id, ID: "bot1", BotSpec: trigger.BotSpec{URL: "http://bot.invalid", Replay: trigger.ReplaySafe}, Secret: "s", Revision: 1}))
	require.NoError(t, s.Hooks().Save(ctx, &trigger.Hook{TenantID: id, ID: "h1", HookSpec: trigger.HookSpec{BoardID: "b1"}, Secret: "s", Revision: 1}))
	require.NoError(t, s.Subscriptions().Save(ctx, &trigger.Subscription{
		TenantID: id, ID: "s1", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: "bot1", If: trigger.Conditions{LabelsAll: []string{"x"}}},
	}))
	require.NoError(t, s.Projections().Save(ctx, &trigger.Projection{TenantID: id, ID: "p1", Revision: 1}))
	require.NoError(t, s.Tokens().Save(ctx, &trigger.Token{Revision: 1, ID: "t-" + id, Hash: "h-" + id, Role: trigger.RoleEditor, TenantID: id, CreatedAt: now}))
	entry := auditEntry(id, now)
	require.NoError(t, s.Audit().Save(ctx, &entry))
	require.NoError(t, s.Bulks().Save(ctx, &trigger.Bulk{TenantID: id, ID: "bulk", Revision: 1, CreatedAt: now}))
	require.NoError(t, s.BulkRows().Save(ctx, &trigger.BulkRows{TenantID: id, ID: "bulk", Revision: 1, CreatedAt: now}))
	require.NoError(t, s.Receipts().Save(ctx, &trigger.Receipt{TenantID: id, ID: "h1/d1", Revision: 1, At: now}))
	_, err := b.Board.Change(ctx, id, "c1", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "t"}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona}, nil
	})
	require.NoError(t, err)
	_, err = b.Relay.Card(ctx, id, "c1")
	require.NoError(t, err)
	row := Effect(1, trigger.LaneBot("bot1"), now)
	row.TenantID, row.ID = id, trigger.EffectID(trigger.EventID(id, 1), "s1")
	_, err = s.EffectMaterialize(ctx, id, []trigger.Effect{row})
	require.NoError(t, err)
	require.NoError(t, s.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: id, Lane: row.Lane, Due: now}}))
	require.NoError(t, s.Pauses().Save(ctx, &trigger.Pause{Revision: 1, TenantID: id, BotID: "bot1", At: now}))
}

// MarkDeleted marks a tenant as deleted, as the API does.
func (b *Bundle) MarkDeleted(t *testing.T, id string) {
	t.Helper()
	tn, err := b.Real.Tenants().Get(t.Context(), "", id)
	require.NoError(t, err)
	tn.DeletingAt, tn.Revision = b.Real.Now().Add(-time.Millisecond), tn.Revision+1
	require.NoError(t, b.Real.Tenants().Save(t.Context(), tn))
}

// ExpireReaperLease ends the lease of a reaper that died.
func (b *Bundle) ExpireReaperLease(t *testing.T, id string) {
	t.Helper()
	tn, err := b.Real.Tenants().Get(t.Context(), "", id)
	if errors.Is(err, tracker.ErrNotFound) {
		return
	}
	require.NoError(t, err)
	tn.ReapUntil, tn.Revision = time.Time{}, tn.Revision+1
	require.NoError(t, b.Real.Tenants().Save(t.Context(), tn))
}

// PurgeTenant deletes what a tenant has, and returns how many documents that was.
func (b *Bundle) PurgeTenant(t *testing.T, id string) (total int) {
	t.Helper()
	ctx := t.Context()
	for {
		n, err := b.Real.TenantPurge(ctx, id, 3)
		require.NoError(t, err)
		total += n
		if n < 3 {
			break
		}
	}
	pauses, err := b.Real.Pauses().List(ctx, "")
	require.NoError(t, err)
	for _, p := range pauses {
		if p.TenantID == id {
			require.NoError(t, b.Real.Pauses().Delete(ctx, "", trigger.KeyOf(&p).ID, p.Revision))
			total++
		}
	}
	return total
}

// Reap reaps until the tenant is gone.
func (b *Bundle) Reap(t *testing.T, r *maintenance.Reaper, id string) {
	t.Helper()
	for range 50 {
		require.NoError(t, r.Reap(t.Context()))
		if _, err := b.Real.Tenants().Get(t.Context(), "", id); errors.Is(err, tracker.ErrNotFound) {
			return
		}
		time.Sleep(2 * time.Millisecond) // the store's clock is of milliseconds
	}
	require.Fail(t, "the tenant does not go")
}

// TestReaper_RemovesAllOfOneTenant: all of the tenant goes and nothing of another, not too early; its
// id may be used again, and starts clean.
func (b *Bundle) TestReaper_RemovesAllOfOneTenant(t *testing.T) {
	ctx := t.Context()
	b.CreateFullTenant(t, Tenant)
	b.CreateFullTenant(t, "acme-2") // begins with the same letters
	b.MarkDeleted(t, Tenant)
	early := b.Reaper(NoStep)
	early.After = time.Hour
	require.NoError(t, early.Reap(ctx))
	token, err := b.Real.Tokens().Get(ctx, "", "t-"+Tenant)
	require.NoError(t, err)
	require.False(t, token.RevokedAt.IsZero(), "it stops at once")
	sub, err := b.Real.Subscriptions().Get(ctx, Tenant, "s1")
	require.NoError(t, err)
	require.True(t, sub.Disabled)
	hooks, err := b.Real.Hooks().List(ctx, Tenant)
	require.NoError(t, err)
	require.Empty(t, hooks)
	_, err = tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.NoError(t, err, "what is under way may still end")
	pending, err := b.Real.EffectList(ctx, trigger.EffectQuery{TenantID: Tenant, EffectFilter: trigger.EffectFilter{State: trigger.StatePending}, Limit: 10})
	require.NoError(t, err)
	require.Len(t, pending, 1)

	b.ExpireReaperLease(t, Tenant)
	b.Reap(t, b.Reaper(NoStep), Tenant)
	require.Zero(t, b.PurgeTenant(t, Tenant))
	b.CreateFullTenant(t, Tenant)
	_, err = b.Real.HeadGet(ctx, Tenant)
	require.NoError(t, err)
	require.Equal(t, TenantDocs, b.PurgeTenant(t, Tenant), "the deletion's pause went too")
}

// TestReaper_DeletingTenantsAreApart: nothing of another tenant is deleted.
func (b *Bundle) TestReaper_DeletingTenantsAreApart(t *testing.T) {
	b.CreateFullTenant(t, Tenant)
	b.CreateFullTenant(t, "acme-2")
	b.MarkDeleted(t, Tenant)
	b.Reap(t, b.Reaper(NoStep), Tenant)
	require.Equal(t, TenantDocs, b.PurgeTenant(t, "acme-2"))
}

// TestReaper_CrashAtEveryStep: whichever step a reaper dies before, another one finishes.
func (b *Bundle) TestReaper_CrashAtEveryStep(t *testing.T) {
	died := errors.New("died")
	for n := 0; n < 500; n += b.stride() {
		b.CreateFullTenant(t, Tenant)
		b.MarkDeleted(t, Tenant)
		steps := 0
		dying := b.Reaper(func(string) error {
			if steps++; steps > n {
				return died
			}
			return nil
		})
		var err error
		for range 5 { // passes until it dies, or is through
			if err = dying.Reap(t.Context()); err != nil {
				break
			}
			time.Sleep(2 * time.Millisecond)
		}
		b.ExpireReaperLease(t, Tenant)
		if err == nil {
			require.Greater(t, n, TenantDocs+10, "it died before the deletion of each document, and before other writes of three passes")
			require.Zero(t, b.PurgeTenant(t, Tenant))
			return
		}
		b.Reap(t, b.Reaper(NoStep), Tenant)
		require.Zero(t, b.PurgeTenant(t, Tenant), "after a crash before step %d", n)
	}
}
