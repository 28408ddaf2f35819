package api

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// entries returns a tenant's audit log, newest first. It waits until the outcomes of all
// earlier calls are saved, which happens after their responses.
func (b *bundle) entries(t *testing.T, tenant string, n int) (out []trigger.AuditEntry) {
	t.Helper()
	require.Eventually(t, func() bool {
		var err error
		out, err = b.Mem.Audit().Page(t.Context(), tenant, "", 1000)
		require.NoError(t, err)
		return len(out) == n && (n == 0 || out[0].Outcome != trigger.AuditBegun)
	}, servertest.Wait, servertest.Tick)
	return out
}

// scope returns the tenant whose audit log has the call.
func (c call) scope() string {
	if rest, ok := strings.CutPrefix(c.path, "/v1/tenants/"); ok {
		tenant, _, _ := strings.Cut(rest, "/")
		return tenant
	}
	return ""
}

// Each operation that changes something is in the audit log with its changes. Others are
// not.
func TestAuditOfEachWrite(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	_, writes := b.operations(t)
	for op, c := range b.writes(t) {
		scope := c.scope()
		if ofAdmins(op) {
			scope = "" // also of a tenant as a whole
		}
		before, err := b.Mem.Audit().Page(t.Context(), scope, "", 1000)
		require.NoError(t, err)
		a := b.write(t, admin, c)
		require.Equal(t, c.status, a.Status, "%s: %s", op, a.Body)
		if mayRead(writes[op], c.method) || op == "fetch-launches" {
			b.entries(t, scope, len(before))
			continue
		}
		e := b.entries(t, scope, len(before)+1)[0]
		require.Equal(t, op, e.Operation)
		require.Equal(t, c.method, e.Method)
		require.Equal(t, strings.Split(c.path, "?")[0], e.Path)
		require.Equal(t, trigger.AuditDone, e.Outcome)
		require.Equal(t, c.status, e.Status)
		require.Equal(t, "test", e.TokenName)
		require.NotEmpty(t, e.TokenID)
		require.Equal(t, trigger.RoleAdmin, e.Role)
		require.Equal(t, "127.0.0.1", e.Address)
		require.False(t, e.EndedAt.Before(e.At))
		if !strings.HasPrefix(op, "resume-") || op == "resume-subscription" { // nothing was paused, maybe
			require.NotEmpty(t, e.Changes, op)
			require.NotEmpty(t, e.Changes[0].ID, op)
			require.NotEmpty(t, e.Changes[0].Kind, op)
			shown := cmp.Or(e.Changes[0].After, e.Changes[0].Before) // of a deletion
			require.True(t, json.Valid([]byte(shown)), op)
		}
		whole, err := json.Marshal(e)
		require.NoError(t, err)
		b.CheckHidden(t, "the audit log", string(whole))
	}
}

// A call is refused if its audit entry can't be saved.
func TestAuditRefusesWhatItCannotEnter(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	calls := b.writes(t)
	before := b.state(t)
	b.Store.Fail("AuditSave")
	for op, c := range calls {
		a := b.write(t, admin, c)
		if tries(op) || op == "fetch-launches" {
			require.Equal(t, 200, a.Status, op)
			continue
		}
		require.Equal(t, http.StatusServiceUnavailable, a.Status, op)
		require.Equal(t, retryAfter, a.Header.Get("Retry-After"))
	}
	require.Equal(t, before, b.state(t))
}

// Failed calls are in the log, too. If the outcome can't be saved, the entry stays begun.
func TestAuditOutcomes(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	n := 0
	one := func(status int, body string) trigger.AuditEntry {
		n++
		a := b.write(t, editor, call{method: http.MethodPut, path: "/v1/tenants/acme/pause", body: body})
		require.Equal(t, status, a.Status, a.Body)
		return b.entries(t, "acme", n)[0]
	}
	require.Equal(t, trigger.AuditRefused, one(422, `{"note":7}`).Outcome)
	b.Store.Fail("PauseSave")
	require.Equal(t, trigger.AuditFailed, one(503, `{}`).Outcome)
	b.Store.Heal()
	done := one(200, `{}`)
	require.Equal(t, trigger.AuditDone, done.Outcome)
	require.Equal(t, trigger.RoleEditor, done.Role)
	saves := 0
	b.Store.On("AuditSave", func(context.Context) error {
		if saves++; saves == 1 {
			return nil
		}
		return servertest.ErrFault
	})
	a := b.write(t, editor, call{method: http.MethodPut, path: "/v1/tenants/acme/pause", body: `{}`})
	require.Equal(t, 200, a.Status, "it is done all the same")
	require.Eventually(t, func() bool { return strings.Contains(b.Logs.String(), "the result of a call could not be recorded") }, servertest.Wait, servertest.Tick)
	all, err := b.Mem.Audit().Page(t.Context(), "acme", "", 10)
	require.NoError(t, err)
	require.Equal(t, trigger.AuditBegun, all[0].Outcome)
	b.Store.Heal()

	t.Log("a call that is not let in is no change")
	require.Equal(t, 403, b.write(t, b.token(t, "acme"), call{method: http.MethodPut, path: "/v1/tenants/acme/pause"}).Status)
	all, err = b.Mem.Audit().Page(t.Context(), "acme", "", 10)
	require.NoError(t, err)
	require.Len(t, all, n+1)
}

func TestAuditIsBounded(t *testing.T) {
	t.Parallel()
	big := strings.Repeat("x", auditMaxBytes/2)
	end := auditEnd(200, []change{{"card", "c1", big, nil}, {"card", "c2", big, big}, {"card", "c3", nil, "small"}})
	require.True(t, end.Truncated)
	require.Len(t, end.Changes, 3)
	require.NotEmpty(t, end.Changes[0].Before)
	require.Empty(t, end.Changes[1].Before+end.Changes[1].After)
	require.JSONEq(t, `"small"`, end.Changes[2].After)
	many := auditEnd(200, make([]change, auditMaxChanges+1))
	require.True(t, many.Truncated)
	require.Len(t, many.Changes, auditMaxChanges)
	require.False(t, auditEnd(200, make([]change, auditMaxChanges)).Truncated)
}

// Only admins can read the audit log.
func TestAuditPages(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin, editor := b.token(t, ""), b.role(t, trigger.RoleEditor, "acme", "e")
	for range 5 {
		require.Equal(t, 200, b.write(t, editor, call{method: http.MethodPut, path: "/v1/tenants/acme/pause", body: `{"note":"n"}`}).Status)
		require.Equal(t, 200, b.write(t, admin, call{method: http.MethodPut, path: "/v1/pause"}).Status)
	}
	b.entries(t, "acme", 5)
	b.entries(t, "", 5)
	for _, path := range []string{"/v1/tenants/acme/audit", "/v1/audit"} {
		var seen []AuditEntry
		for after := ""; ; {
			a := b.get(t, admin, path+"?limit=2&after="+after)
			require.Equal(t, 200, a.Status, a.Body)
			var page Page[AuditEntry]
			require.NoError(t, json.Unmarshal([]byte(a.Body), &page))
			seen = append(seen, page.Items...)
			if after = page.Next; after == "" {
				break
			}
		}
		require.Len(t, seen, 5)
		for i := range seen[1:] {
			require.False(t, seen[i].At.Before(seen[i+1].At), "newest first")
		}
		require.Equal(t, trigger.AuditDone, seen[0].Outcome)
		require.Contains(t, string(seen[0].Changes[0].After), `"scope"`)
	}
	require.Equal(t, 403, b.get(t, editor, "/v1/tenants/acme/audit").Status)
	require.Equal(t, 404, b.get(t, editor, "/v1/audit").Status)
	require.Equal(t, 404, b.get(t, editor, "/v1/tenants/other/audit").Status)
	mine := newCursor("audit/acme", "x")
	require.Equal(t, 422, b.get(t, admin, "/v1/tenants/other/audit?after="+mine).Status, "another list's cursor")
	require.Contains(t, b.get(t, admin, "/v1/tenants/other/audit").Body, `"items":[]`)
}

// Commands that work on the database are in the audit log with their user.
func TestAuditOfACommand(t *testing.T) {
	t.Parallel()
	b := setup(t)
	api := New(Params{Store: b.Store, Sealer: b.Sealer, As: &trigger.Token{Name: "cli", Role: trigger.RoleAdmin}})
	w := httptest.NewRecorder()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "/v1/tenants/acme/pause", http.NoBody)
	require.NoError(t, err)
	api.ServeHTTP(w, req)
	require.Equal(t, 200, w.Code, w.Body)
	e := b.entries(t, "acme", 1)[0]
	require.Equal(t, "cli", e.TokenName)
	require.Empty(t, e.TokenID)
	require.Equal(t, "pause-tenant", e.Operation)
}

// The path of a refused call is cut to the length of the longest valid path.
func TestAuditOfALongPath(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	long := "/v1/tenants/acme/cards/" + strings.Repeat("x", 20_000)
	require.Equal(t, 422, b.write(t, editor, call{method: http.MethodDelete, path: long}).Status)
	e := b.entries(t, "acme", 1)[0]
	require.Equal(t, trigger.AuditRefused, e.Outcome)
	require.Len(t, e.Path, auditMaxPath)
	require.True(t, e.Truncated)
	require.True(t, strings.HasPrefix(long, e.Path))
}

func TestAuditStoresNoTokenFromAPath(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	for _, text := range []string{admin, strings.ReplaceAll(admin, "_", "%5F")} {
		got := b.write(t, admin, call{method: http.MethodPost, path: "/v1/tokens/" + text + "/revoke"})
		require.Equal(t, 422, got.Status)
		require.Contains(t, got.Body, "not its secret value")
		require.Equal(t, 404, b.write(t, admin, call{method: http.MethodDelete, path: "/v1/tenants/" + text + "/cards/c1"}).Status, "it has the form of an id")
		require.Equal(t, 422, b.write(t, admin, call{method: http.MethodDelete, path: "/v1/tenants/" + text + "=/cards/c1"}).Status)
	}
	for tenant, path := range map[string]string{"": "/v1/tokens/***/revoke", "***=": "/v1/tenants/***=/cards/c1"} {
		for _, e := range b.entries(t, tenant, 2) {
			require.Equal(t, path, e.Path)
		}
	}
	b.entries(t, admin, 0)
}

// An application's random id can begin as a token does.
func TestAuditOfATenantWhoseIDResemblesAToken(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const id = "sk-Ab3dEf6hIj9kLm2nOp"
	require.NoError(t, b.Mem.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Name: "Acme", Revision: 1}))
	b.write(t, b.token(t, ""), call{method: http.MethodDelete, path: "/v1/tenants/" + id + "/cards/c1"})
	require.Equal(t, "delete-card", b.entries(t, id, 1)[0].Operation)
}
