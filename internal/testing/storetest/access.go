package storetest

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func auditEntry(tenantID string, at time.Time) trigger.AuditEntry {
	return trigger.AuditEntry{
		TenantID: tenantID, ID: trigger.AuditID(at), Revision: 1, At: at, TokenID: "t1", TokenName: "mona", Role: trigger.RoleEditor, Address: "192.0.2.1",
		Operation: "replay-effect", Method: "POST", Path: "/x", AuditEnd: trigger.AuditEnd{Outcome: trigger.AuditBegun},
	}
}

// TestAudit_Pages: newest first, and each that was there once, whatever is
// entered between pages.
func (b *suite) TestAudit_Pages(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	var want []string
	for i := range 25 {
		e := auditEntry("", now.Add(time.Duration(i/5)*time.Minute)) // several at one time
		e.Path = strconv.Itoa(i / 5)
		require.NoError(t, b.store.Audit().Save(ctx, &e))
		mine := auditEntry(tenant, now)
		require.NoError(t, b.store.Audit().Save(ctx, &mine))
		want = append(want, e.ID)
	}
	var seen, times []string
	for after := ""; ; {
		page, err := b.store.Audit().Page(ctx, "", after, 4)
		require.NoError(t, err)
		later := auditEntry("", now.Add(time.Hour))
		require.NoError(t, b.store.Audit().Save(ctx, &later))
		for _, e := range page {
			seen, times = append(seen, e.ID), append(times, e.Path)
		}
		if len(page) < 4 {
			break
		}
		after = page[3].ID
	}
	require.ElementsMatch(t, want, seen)
	require.IsDecreasing(t, dedup(times))
}

// dedup leaves one of several in a row.
func dedup(in []string) (out []string) {
	for i, s := range in {
		if i == 0 || s != in[i-1] {
			out = append(out, s)
		}
	}
	return out
}

func (b *suite) TestTokens_ByHash(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	token := &trigger.Token{
		ID: "t1", Hash: "aa", Name: "ci", Role: trigger.RoleViewer, TenantID: tenant, Revision: 1, CreatedAt: now, ExpiresAt: now.Add(time.Hour), RevokedAt: now,
	}
	require.NoError(t, b.store.Tokens().Save(ctx, token))
	require.NoError(t, b.store.Tokens().Save(ctx, &trigger.Token{ID: "t2", Hash: "bb", Revision: 1}))
	got, err := b.store.TokenByHash(ctx, "aa")
	require.NoError(t, err)
	require.Equal(t, token, got)
	_, err = b.store.TokenByHash(ctx, "t1")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	some, err := b.store.TokensGet(ctx, []string{"t1", "t3"})
	require.NoError(t, err)
	require.Equal(t, []trigger.Token{*token}, some)
}

func (b *suite) TestHooksWithToken(t *testing.T) {
	ctx := t.Context()
	with := trigger.Hook{TenantID: "acme-2", ID: "h~1", Revision: 1, Token: "sealed"}
	require.NoError(t, b.store.Hooks().Save(ctx, &with))
	require.NoError(t, b.store.Hooks().Save(ctx, &trigger.Hook{TenantID: tenant, ID: "h~2", Revision: 1}))
	refs, err := b.store.HooksWithToken(ctx)
	require.NoError(t, err)
	require.Equal(t, []trigger.HookRef{{TenantID: "acme-2", ID: "h~1", Revision: 1}}, refs)
	with.Revision, with.Token = 2, ""
	require.NoError(t, b.store.Hooks().Save(ctx, &with))
	refs, err = b.store.HooksWithToken(ctx)
	require.NoError(t, err)
	require.Empty(t, refs)
}

func (b *suite) TestHooksConnected(t *testing.T) {
	ctx := t.Context()
	other := trigger.HookSpec{Provider: "gitea"}
	for _, h := range []trigger.Hook{{ID: "a~1", Token: "sealed"}, {ID: "b~2", HookSpec: other, Credential: "sealed"}, {ID: "c~3", HookSpec: other}} {
		h.TenantID = tenant
		h.Revision = 1
		require.NoError(t, b.store.Hooks().Save(ctx, &h))
	}
	github := trigger.HookRef{TenantID: tenant, ID: "a~1", Revision: 1}
	refs, err := b.store.HooksConnected(ctx)
	require.NoError(t, err)
	require.ElementsMatch(t, []trigger.HookRef{github, {TenantID: tenant, ID: "b~2", Revision: 1}}, refs)
	refs, err = b.store.HooksWithToken(ctx)
	require.NoError(t, err)
	require.Equal(t, []trigger.HookRef{github}, refs)
}

func (b *suite) TestTenantsDeleting(t *testing.T) {
	ctx := t.Context()
	going := trigger.Tenant{ID: "acme-2", Name: "x", Revision: 1, DeletingAt: b.store.Now()}
	require.NoError(t, b.store.Tenants().Save(ctx, &trigger.Tenant{ID: tenant, Name: "x", Revision: 1}))
	require.NoError(t, b.store.Tenants().Save(ctx, &going))
	got, err := b.store.TenantsDeleting(ctx)
	require.NoError(t, err)
	require.Equal(t, []trigger.Tenant{going}, got)
}
