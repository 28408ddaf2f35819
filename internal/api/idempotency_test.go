package api

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const bulkPath = "/v1/tenants/acme/effects/bulk"

func bulkBody(state string) string { return `{"action":"discard","filter":{"state":"` + state + `"}}` }

// keyed sends a create with one or more headers Idempotency-Key.
func (b *bundle) keyed(t *testing.T, token, path, body string, keys ...string) answer {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, b.URL+path, strings.NewReader(body))
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/json")
	req.Header[idempotencyHeader] = keys
	return b.do(t, req)
}

func (a answer) id(t *testing.T) string {
	t.Helper()
	require.Equal(t, http.StatusCreated, a.Status, a.Body)
	path := a.Header.Get("Location")
	return path[strings.LastIndex(path, "/")+1:]
}

// bulks returns the number of bulk decisions.
func (b *bundle) bulks(t *testing.T) int {
	t.Helper()
	all, err := b.Mem.Bulks().List(t.Context(), "acme")
	require.NoError(t, err)
	return len(all)
}

func TestIdempotencyKey(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor, second := b.role(t, trigger.RoleEditor, "acme", "one"), b.role(t, trigger.RoleEditor, "acme", "two")
	first := b.keyed(t, editor, bulkPath, bulkBody("held"), "key-1")
	id := first.id(t)

	t.Log("the same call again is the same thing")
	require.Equal(t, first.Body, b.keyed(t, editor, bulkPath, bulkBody("held"), "key-1").Body)

	t.Log("another key, another caller and none make others")
	ids := map[string]bool{id: true}
	for _, a := range []answer{
		b.keyed(t, editor, bulkPath, bulkBody("held"), "key-2"), b.keyed(t, second, bulkPath, bulkBody("held"), "key-1"),
		b.keyed(t, editor, bulkPath, bulkBody("held")), b.keyed(t, editor, bulkPath, bulkBody("held")),
	} {
		require.False(t, ids[a.id(t)])
		ids[a.id(t)] = true
	}

	t.Log("the same key for another call is rejected")
	for _, c := range [][2]string{{bulkPath, bulkBody("failed")}, {bulkPath, bulkBody("held") + " "}} {
		a := b.keyed(t, editor, c[0], c[1], "key-1")
		require.Equal(t, http.StatusUnprocessableEntity, a.Status, c)
		require.Equal(t, "header."+idempotencyHeader, a.problem(t).Errors[0].Field)
	}

	t.Log("what was refused may come again under its key, mended")
	for _, bad := range []string{`{"action":"s3cret","filter":{"state":"held"}}`, `{"action":"discard"}`} {
		require.Equal(t, http.StatusUnprocessableEntity, b.keyed(t, editor, bulkPath, bad, "key-3").Status)
	}
	mended := b.keyed(t, editor, bulkPath, bulkBody("held"), "key-3").id(t)
	require.Equal(t, mended, b.keyed(t, editor, bulkPath, bulkBody("held"), "key-3").id(t))
}

func TestIdempotencyKeyForm(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "one")
	for _, keys := range [][]string{{""}, {"s3cret x"}, {"schlüssel"}, {strings.Repeat("x", 256)}, {"a", "b"}, {"a", "a"}} {
		a := b.keyed(t, editor, bulkPath, bulkBody("held"), keys...)
		require.Equal(t, http.StatusUnprocessableEntity, a.Status, "%q", keys)
		require.Equal(t, "header."+idempotencyHeader, a.problem(t).Errors[0].Field)
	}
	b.keyed(t, editor, bulkPath, bulkBody("held"), strings.Repeat("~", 255)).id(t)
}

// However the first call ended, the second creates the object if the first did not.
func TestIdempotencyKeyAfterACrash(t *testing.T) {
	t.Parallel()
	for name, break1 := range map[string]func(*bundle){
		"before the reservation":            func(b *bundle) { b.Store.Fail("ReceiptSave") },
		"the reservation's answer was lost": func(b *bundle) { b.Store.Lose("ReceiptSave") },
		"between reserve and create":        func(b *bundle) { b.Store.Fail("BulkRowsSave") },
		"between the list and the rest":     func(b *bundle) { b.Store.Fail("BulkSave") },
		"the create's answer was lost":      func(b *bundle) { b.Store.Lose("BulkSave") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			editor := b.role(t, trigger.RoleEditor, "acme", "one")
			var made []string
			break1(b)
			a := b.keyed(t, editor, bulkPath, bulkBody("held"), "key-1")
			require.Equal(t, http.StatusServiceUnavailable, a.Status)
			require.Equal(t, retryAfter, a.Header.Get("Retry-After"))
			b.Store.Heal()
			for range 3 {
				made = append(made, b.keyed(t, editor, bulkPath, bulkBody("held"), "key-1").id(t))
			}
			require.Equal(t, []string{made[0], made[0], made[0]}, made)
			require.Equal(t, 1, b.bulks(t), "one was made in all")
		})
	}
}

func TestIdempotencyKeyAtOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "one")
	const n = 8
	answers := make([]answer, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() {
			wait.Until(t, "a place among the tenant's four concurrent calls", func() bool {
				answers[i] = b.keyed(t, editor, bulkPath, bulkBody("held"), "key-1")
				return answers[i].Status != http.StatusTooManyRequests
			})
		})
	}
	wg.Wait()
	for _, a := range answers {
		require.Equal(t, answers[0].id(t), a.id(t))
	}
	require.Equal(t, 1, b.bulks(t))
}

// A key stands for one resource, also after that was deleted (T9, names can be used again).
func TestT9_AKeyAfterADeletion(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "one")
	require.Equal(t, http.StatusCreated, b.keyed(t, editor, "/v1/tenants/acme/bots", goodBot, "k").Status)
	first, err := b.Mem.Bots().Get(t.Context(), "acme", "fresh")
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, b.send(t, editor, http.MethodDelete, "/v1/tenants/acme/bots/fresh", "", "").Status)
	again := b.keyed(t, editor, "/v1/tenants/acme/bots", goodBot, "k")
	require.Equal(t, http.StatusConflict, again.Status)
	require.Contains(t, again.Body, "was deleted: use a new key")
	require.Equal(t, http.StatusCreated, b.keyed(t, editor, "/v1/tenants/acme/bots", goodBot, "k2").Status)
	second, err := b.Mem.Bots().Get(t.Context(), "acme", "fresh")
	require.NoError(t, err)
	require.NotEqual(t, first.ID, second.ID)
}
