package api

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *bundle) pauses(t *testing.T, token, tenant string) (out PausesPage) {
	t.Helper()
	a := b.get(t, token, "/v1/tenants/"+tenant+"/pauses")
	require.Equal(t, 200, a.Status, a.Body)
	require.NoError(t, json.Unmarshal([]byte(a.Body), &out))
	for i := range out.Items {
		require.False(t, out.Items[i].At.IsZero())
	}
	return out
}

func TestPausesByAPI(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor, admin := b.role(t, trigger.RoleEditor, "acme", "e"), b.role(t, trigger.RoleAdmin, "", "root")
	calls := b.writes(t)
	require.Equal(t, PausesPage{Items: []Pause{}, Subscriptions: []SubscriptionPause{}}, b.pauses(t, editor, "acme"))
	for _, op := range []string{"pause-bot", "pause-tenant", "pause-subscription"} {
		require.Equal(t, 200, b.write(t, editor, calls[op]).Status)
	}
	require.Equal(t, 200, b.write(t, admin, calls["pause-fleet"]).Status)
	require.Equal(t, 200, b.write(t, admin, call{method: http.MethodPut, path: "/v1/tenants/other/pause"}).Status)
	got := b.pauses(t, editor, "acme")
	require.Len(t, got.Items, 3)
	for i, want := range []Pause{
		{Scope: "fleet"}, // by whom, and why, is not the tenant's affair
		{Scope: "tenant", Tenant: "acme", By: "token:e"},
		{Scope: "bot", Tenant: "acme", Bot: servertest.BotID, By: "token:e"},
	} {
		want.At = got.Items[i].At
		require.Equal(t, want, got.Items[i])
	}
	require.Equal(t, []SubscriptionPause{{Name: "greet", Paused: true, By: "token:e", Note: "n"}}, got.Subscriptions)
	got = b.pauses(t, admin, "acme")
	require.Equal(t, "token:root", got.Items[0].By)
	require.Equal(t, "n", got.Items[0].Note)

	// A second pause changes nothing, and shows who paused first.
	a := b.write(t, admin, calls["pause-bot"])
	require.Contains(t, a.Body, `"token:e"`)
	require.NotContains(t, a.Body, `"token:root"`)
	for range 2 { // again is no error
		for _, op := range []string{"resume-bot", "resume-tenant"} {
			require.Equal(t, 204, b.write(t, editor, calls[op]).Status)
		}
	}
	b.rowIn(t, 1, trigger.StateHeld)
	a = b.write(t, editor, calls["resume-subscription"])
	var sub SubscriptionPause
	require.NoError(t, json.Unmarshal([]byte(a.Body), &sub))
	require.Equal(t, SubscriptionPause{Name: "greet", Released: 1}, sub)
	got = b.pauses(t, editor, "acme")
	require.Len(t, got.Items, 1)
	require.Empty(t, got.Subscriptions)

	for _, path := range []string{"/v1/tenants/acme/bots/nobody/pause", "/v1/tenants/nobody/pause", "/v1/tenants/nobody/bots/x/pause"} {
		for _, method := range []string{http.MethodPut, http.MethodDelete} {
			require.Equal(t, 404, b.write(t, admin, call{method: method, path: path}).Status, "%s %s", method, path)
		}
	}
	for _, what := range []string{"pause", "resume"} {
		require.Equal(t, 404, b.post(t, editor, "/v1/tenants/acme/subscriptions/nobody/"+what, "").Status)
	}
}

// A resume releases the held effects, or discards them on request. Any other value is
// refused.
func TestResumeReleasesOrDiscards(t *testing.T) {
	t.Parallel()
	for body, want := range map[string]trigger.State{
		"": trigger.StatePending, "{}": trigger.StatePending, `{"held":"release"}`: trigger.StatePending,
		`{"held":"discard"}`: trigger.StateDiscarded, `{"held":"both"}`: trigger.StateHeld,
	} {
		t.Run(body, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.Subscribe(t)
			_, err := b.api.Dead.SubscriptionPause(t.Context(), "acme", "greet", "x", "")
			require.NoError(t, err)
			row := b.rowIn(t, 1, trigger.StateHeld)
			a := b.write(t, b.role(t, trigger.RoleEditor, "acme", "ops"), call{
				method: http.MethodPost, path: "/v1/tenants/acme/subscriptions/greet/resume", body: body,
			})
			got, err := b.Mem.EffectGet(t.Context(), "acme", row)
			require.NoError(t, err)
			require.Equal(t, want, got.State)
			if want == trigger.StateHeld {
				require.Equal(t, http.StatusUnprocessableEntity, a.Status, a.Body)
				return
			}
			require.Equal(t, http.StatusOK, a.Status, a.Body)
			var out SubscriptionPause
			require.NoError(t, json.Unmarshal([]byte(a.Body), &out))
			require.False(t, out.Paused)
			require.Equal(t, want == trigger.StateDiscarded, out.Discarded == 1)
			require.Equal(t, want == trigger.StatePending, out.Released == 1)
		})
	}
}
