package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/store/majority"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func setupReplicated(t *testing.T) (*bundle, *servertest.Replicated) {
	t.Helper()
	b := setup(t)
	store := &servertest.Replicated{Store: b.Store}
	b.api.Store = store
	return b, store
}

func TestStatusNamesAMissingMajority(t *testing.T) {
	t.Parallel()
	b, store := setupReplicated(t)
	b.api.As = &trigger.Token{Name: "cli", Role: trigger.RoleAdmin}
	b.rowIn(t, 1, trigger.StateFailed)
	kinds := func() (out []ops.TroubleKind) {
		for _, trouble := range body[ops.HealthReport](t, b.get(t, "", "/v1/status"), http.StatusOK).Troubles {
			out = append(out, trouble.Kind)
		}
		return out
	}
	require.Equal(t, []ops.TroubleKind{ops.TroubleNoReplica, ops.TroubleFailed}, kinds())
	store.Stalled.Store(true)
	require.Equal(t, []ops.TroubleKind{ops.TroubleNoMajority, ops.TroubleFailed}, kinds())
	b.Store.Fail("PauseList")
	require.Equal(t, []ops.TroubleKind{ops.TroubleNoMajority}, kinds())
}

func TestA503NamesAMissingMajority(t *testing.T) {
	t.Parallel()
	b, store := setupReplicated(t)
	admin := b.token(t, "")
	b.Store.Fail("TokenByHash")
	require.Empty(t, b.get(t, admin, "/v1/status").problem(t).Code)
	store.Down.Store(true)
	got := b.get(t, admin, "/v1/status").problem(t)
	require.Equal(t, majority.Code, got.Code)
	require.Equal(t, majority.ErrMissing.Error(), got.Detail)
}

func TestE1_AnUndoContinuesOnlyWithAMajority(t *testing.T) {
	t.Parallel()
	const path = "/v1/tenants/acme/subscriptions/greet/undo"
	b, store := setupReplicated(t)
	b.Subscribe(t)
	admin := b.token(t, "")
	first := body[undo.Summary](t, b.post(t, admin, path, "{}"), http.StatusOK)
	next := path + "?continue=" + newCursor("undo", asJSON(undo.Place{ID: b.entries(t, "acme", 1)[0].ID, Since: first.Since}))
	require.Equal(t, http.StatusOK, b.post(t, admin, next, "{}").Status)
	store.Stalled.Store(true)
	require.Equal(t, http.StatusServiceUnavailable, b.post(t, admin, next, "{}").Status)
}
