package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestTenants(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	made := b.keyed(t, admin, "/v1/tenants", `{"id":"new","name":"New"}`, "key-1")
	require.Equal(t, 201, made.Status, made.Body)
	require.Equal(t, `"1"`, made.Header.Get("ETag"))
	require.Equal(t, made.Body, b.keyed(t, admin, "/v1/tenants", `{"id":"new","name":"New"}`, "key-1").Body)
	require.Equal(t, 409, b.keyed(t, admin, "/v1/tenants", `{"id":"new","name":"New"}`, "key-2").Status)
	require.Equal(t, 409, b.post(t, admin, "/v1/tenants", `{"id":"acme","name":"New"}`).Status)

	put := func(match, body string) answer {
		return b.do(t, b.requestAs(t, http.MethodPut, "/v1/tenants/new", admin, body, match))
	}
	require.Equal(t, 428, put("", `{"name":"Newer"}`).Status)
	require.Equal(t, 412, put(`"7"`, `{"name":"Newer"}`).Status)
	a := put(b.get(t, admin, "/v1/tenants/new").Header.Get("ETag"), `{"name":"Newer"}`)
	require.Equal(t, 200, a.Status, a.Body)
	require.Contains(t, a.Body, `"Newer"`)
	require.Equal(t, `"2"`, a.Header.Get("ETag"))
}

// The list has every tenant exactly once, including those without a log and those that are
// being deleted.
func TestTenantsAreListedWithoutALog(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	for _, id := range []string{"a-new", "b-gone", "zz-new"} {
		require.Equal(t, 201, b.post(t, admin, "/v1/tenants", `{"id":"`+id+`","name":"x"}`).Status)
	}
	for _, id := range []string{"a-head-alone", "acme"} {
		_, err := b.Mem.HeadLift(t.Context(), id)
		require.NoError(t, err)
	}
	require.Equal(t, 202, b.do(t, b.requestAs(t, http.MethodDelete, "/v1/tenants/b-gone", admin, "", "")).Status)
	for _, limit := range []string{"1", "2", "3", "100"} {
		got := map[string]string{}
		for after := ""; ; {
			var page Page[ops.TenantStatus]
			a := b.get(t, admin, "/v1/tenants?limit="+limit+"&after="+after)
			require.NoError(t, json.Unmarshal([]byte(a.Body), &page), a.Body)
			for _, s := range page.Items {
				require.NotContains(t, got, s.TenantID)
				got[s.TenantID] = s.Status
			}
			if after = page.Next; after == "" {
				break
			}
		}
		for id, is := range map[string]string{"a-new": "active", "b-gone": "deleting", "zz-new": "active", "acme": "active", "a-head-alone": ""} {
			require.Contains(t, got, id, limit)
			require.Equal(t, is, got[id], id)
		}
	}
}

// An event that is not matched yet may have effects, so it prevents a deletion, too.
func TestDeleteTenantWithAnUnmatchedEvent(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	b.Subscribe(t)
	b.merge(t, servertest.Payload(t, "issues.opened"))
	remove := func(query string) answer {
		return b.do(t, b.requestAs(t, http.MethodDelete, "/v1/tenants/acme"+query, admin, "", ""))
	}
	a := remove("")
	require.Equal(t, 409, a.Status)
	require.Contains(t, a.problem(t).Detail, "1 events that are not matched yet")
	require.Equal(t, 202, remove("?discard=true").Status)
}

// A tenant with open effects is deleted only with discard=true. During the deletion other
// calls are refused, and afterwards the id can be used again.
func TestDeleteTenant(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin, editor := b.token(t, ""), b.role(t, trigger.RoleEditor, "acme", "e")
	b.Subscribe(t)
	b.rowIn(t, 1, trigger.StateFailed)
	b.rowIn(t, 2, trigger.StateHeld)
	b.rowIn(t, 3, trigger.StateDone)
	remove := func(query, match string) answer {
		return b.do(t, b.requestAs(t, http.MethodDelete, "/v1/tenants/acme"+query, admin, "", match))
	}
	a := remove("", "")
	require.Equal(t, 409, a.Status)
	require.Contains(t, a.problem(t).Detail, "1 held, 1 failed")
	require.Equal(t, 412, remove("?discard=true", `"9"`).Status)
	require.Equal(t, 200, b.get(t, editor, "/v1/tenants/acme/effects").Status, "nothing has happened")

	a = remove("?discard=true", `"1"`)
	require.Equal(t, 202, a.Status, a.Body)
	require.Equal(t, 202, remove("", "").Status, "again is no error")
	require.Contains(t, b.get(t, admin, "/v1/tenants/acme").Body, `"status":"deleting"`)
	require.Equal(t, 409, b.get(t, admin, "/v1/tenants/acme/effects").Status)
	require.Equal(t, 422, b.post(t, admin, "/v1/tokens", `{"name":"x","role":"viewer","tenant":"acme"}`).Status)
	require.Equal(t, 409, b.post(t, admin, "/v1/tenants", `{"id":"acme","name":"again"}`).Status)
	require.Equal(t, 401, b.get(t, editor, "/v1/tenants/acme/effects").Status, "its tokens are revoked")

	reaper := &maintenance.Reaper{Store: b.Mem, Logger: zerolog.Nop(), After: 1, Quiet: 1}
	require.Eventually(t, func() bool {
		require.NoError(t, reaper.Reap(t.Context()))
		_, err := b.Mem.Tenants().Get(t.Context(), "", "acme")
		return errors.Is(err, tracker.ErrNotFound)
	}, servertest.Wait, 2*time.Millisecond)
	require.Equal(t, 404, b.get(t, admin, "/v1/tenants/acme").Status)
	require.Equal(t, 201, b.post(t, admin, "/v1/tenants", `{"id":"acme","name":"again"}`).Status)
	a = b.get(t, admin, "/v1/tenants/acme/effects")
	require.JSONEq(t, `{"items":[]}`, a.Body)

	t.Log("who deleted it is still told")
	var page Page[AuditEntry]
	require.NoError(t, json.Unmarshal([]byte(b.get(t, admin, "/v1/audit").Body), &page))
	found := 0
	for _, e := range page.Items {
		if e.Operation == "delete-tenant" && e.Path == "/v1/tenants/acme" && e.Outcome == trigger.AuditDone {
			found++
		}
	}
	require.Equal(t, 2, found)
}

// requestAs sends a request with If-Match.
func (b *bundle) requestAs(t *testing.T, method, path, token, body, match string) *http.Request {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, b.URL+path, strings.NewReader(body))
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	if match != "" {
		req.Header.Set("If-Match", match)
	}
	return req
}

// A second delete call can overlap with the end of the deletion and the creation of a new
// tenant with the same id. The new tenant is then neither paused nor are its tokens revoked.
func TestDeleteOvertakenByReuse(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ctx := t.Context()
	admin := b.role(t, trigger.RoleAdmin, "", "root")
	require.Equal(t, 202, b.do(t, b.requestAs(t, "DELETE", acme, admin, "", "")).Status)
	tn, err := b.Mem.Tenants().Get(ctx, "", "acme")
	require.NoError(t, err)
	tn.DeletingAt, tn.Revision = tn.DeletingAt.Add(-maintenance.ReapAfterDefault), tn.Revision+1
	require.NoError(t, b.Mem.Tenants().Save(ctx, tn))

	token := ""
	goes := func(context.Context) error {
		if token != "" {
			return nil
		}
		r := &maintenance.Reaper{Store: b.Mem, Logger: zerolog.Nop(), After: 1, Quiet: 1}
		require.Eventually(t, func() bool {
			require.NoError(t, r.Reap(ctx))
			_, err := b.Mem.Tenants().Get(ctx, "", "acme")
			return err != nil
		}, servertest.Wait, 2*time.Millisecond)
		require.NoError(t, b.Mem.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Name: "again", Revision: 1, UpdatedAt: b.Mem.Now()}))
		token = b.role(t, trigger.RoleEditor, "acme", "new")
		require.NoError(t, b.Mem.Hooks().Save(ctx, &trigger.Hook{TenantID: "acme", ID: "new", Revision: 1}))
		return nil
	}
	b.Store.On("PauseSave", goes)
	b.do(t, b.requestAs(t, "DELETE", acme, admin, "", ""))
	require.NoError(t, goes(ctx)) // if it was not yet
	pauses, err := b.Mem.Pauses().List(ctx, "")
	require.NoError(t, err)
	require.Empty(t, pauses)
	require.Equal(t, 200, b.get(t, token, acme+"/boards").Status)
	_, err = b.Mem.Hooks().Get(ctx, "acme", "new")
	require.NotErrorIs(t, err, tracker.ErrNotFound)
}

func TestWhereATenantsLogStands(t *testing.T) {
	t.Parallel()
	b := filled(t)
	viewer, admin := b.token(t, "acme"), b.token(t, "")
	for op, path := range adminCalls() {
		want := http.StatusNotFound
		if strings.HasPrefix(path, "/v1/tenants/acme") {
			want = http.StatusForbidden
		}
		require.Equal(t, want, b.get(t, viewer, path).Status, op)
		require.Equal(t, http.StatusOK, b.get(t, admin, path).Status, op)
	}
	// One event is matched. A hole and another event follow.
	ctx := t.Context()
	have, next := trigger.Head{TenantID: "acme", Cursor: 1}, trigger.Head{TenantID: "acme", Cursor: 2}
	next.Poison = trigger.PoisonWatch{Seq: 3, Tries: 1, Since: b.Mem.Now()}
	_, err := b.Mem.HeadUpdate(ctx, &have, &next, 0)
	require.NoError(t, err)
	_, err = b.Mem.SeqAllocate(ctx, "acme", 2, false)
	require.NoError(t, err)
	require.NoError(t, b.Mem.EventInsertMany(ctx, "acme", []trigger.Event{{
		TenantID: "acme", Seq: 4, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{EID: "board:x", Kind: tracker.KindEdited},
	}}))
	var status ops.TenantStatus
	a := b.get(t, viewer, "/v1/tenants/acme")
	require.NoError(t, json.Unmarshal([]byte(a.Body), &status), a.Body)
	require.EqualValues(t, 4, status.Seq)
	require.EqualValues(t, 2, status.LagEvents)
	require.Equal(t, 1, status.OpenHoles)
	require.NotNil(t, status.Poison)
	require.GreaterOrEqual(t, status.LagSeconds, 0.0)
	var page Page[ops.TenantStatus]
	a = b.get(t, admin, "/v1/tenants?limit=1")
	require.NoError(t, json.Unmarshal([]byte(a.Body), &page), a.Body)
	require.Len(t, page.Items, 1)
	require.Equal(t, "acme", page.Next)
	a = b.get(t, admin, "/v1/tenants?after=acme")
	page = Page[ops.TenantStatus]{}
	require.NoError(t, json.Unmarshal([]byte(a.Body), &page), a.Body)
	require.Len(t, page.Items, 1, "it has no log")
	require.Equal(t, ops.TenantStatus{TenantID: "other", Name: "other", Status: "active"}, page.Items[0])
	require.Empty(t, page.Next)
}
