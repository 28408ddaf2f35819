package api

import (
	"context"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	pausePlain     = call{method: http.MethodPut, path: "/v1/tenants/acme/pause"}
	pauseAdminOnly = call{method: http.MethodPut, path: pausePlain.path, body: `{"note":"unpaid","admin_only":true}`}
	resumeTenant   = call{method: http.MethodDelete, path: pausePlain.path}
)

func TestRolesOfAnAdminOnlyPause(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.role(t, trigger.RoleAdmin, "", "root")
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	first := body[Pause](t, b.write(t, editor, pausePlain), http.StatusOK)
	want := Pause{Scope: "tenant", Tenant: "acme", By: "token:root", Note: "unpaid", At: first.At, AdminOnly: true}
	require.Equal(t, want, body[Pause](t, b.write(t, admin, pauseAdminOnly), http.StatusOK))

	grants := &trigger.Grants{{Tenant: "acme", Role: trigger.RoleEditor}}
	for role, token := range map[string]string{
		"editor":            editor,
		"editor by a grant": b.tokenAs(t, TokenParams{Name: "s", Role: trigger.RoleViewer, TenantID: "other", OtherTenants: grants}),
		"viewer":            b.token(t, "acme"),
		"bot":               b.tokenAs(t, TokenParams{Name: "b", Role: trigger.RoleBot, TenantID: "acme", BotID: servertest.BotID}),
	} {
		require.Equal(t, http.StatusForbidden, b.write(t, token, pauseAdminOnly).Status, role)
		require.Equal(t, http.StatusForbidden, b.write(t, token, resumeTenant).Status, role)
	}
	for op, c := range b.writes(t) {
		b.write(t, editor, c)
		require.Contains(t, b.pauses(t, editor, "acme").Items, want, op)
	}
	require.Equal(t, want, body[Pause](t, b.write(t, admin, pausePlain), http.StatusOK), "a repeated pause keeps the protection")
	require.Equal(t, http.StatusNoContent, b.write(t, admin, resumeTenant).Status)
	require.NotContains(t, b.pauses(t, editor, "acme").Items, want)
}

func TestAnAdminOnlyPauseIsForAWholeTenant(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, path := range []string{"/v1/pause", "/v1/tenants/acme/bots/" + servertest.BotID + "/pause"} {
		a := b.send(t, b.token(t, ""), http.MethodPut, path, "", pauseAdminOnly.body)
		require.True(t, a.names(t, "body.admin_only"), a.Body)
	}
	for _, p := range []trigger.Pause{{AdminOnly: true}, {TenantID: "acme", BotID: servertest.BotID, AdminOnly: true}} {
		_, err := b.api.Dead.Pause(t.Context(), p)
		require.ErrorContains(t, err, "admin_only")
	}
}

func TestADelayedResumeEndsNoAdminOnlyPause(t *testing.T) {
	t.Parallel()
	for _, resumesFirst := range []bool{false, true} {
		b := setup(t)
		editor := b.role(t, trigger.RoleEditor, "acme", "e")
		b.write(t, editor, pausePlain)
		b.Store.On("PauseDelete", func(ctx context.Context) error {
			b.Store.Heal()
			if resumesFirst {
				if _, err := b.api.Dead.Resume(ctx, "acme", ""); err != nil {
					return err
				}
			}
			_, err := b.api.Dead.Pause(ctx, trigger.Pause{TenantID: "acme", By: "root", AdminOnly: true})
			return err
		})
		require.Equal(t, http.StatusForbidden, b.write(t, editor, resumeTenant).Status)
		require.Len(t, b.pauses(t, editor, "acme").Items, 1)
	}
}
