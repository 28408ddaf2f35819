package web

import (
	"context"
	"html"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/model/problemkind"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// The table of problems has every kind that `status` can report, so a new kind joins this test by itself. Each is
// injected into the health check, with each severity and with each owner that decides about its alert.
func TestNeedsAttentionShowsEveryKindOfProblem(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	launch := s.effect(t, 1, trigger.StateDone, nil)
	v := s.as(t, trigger.RoleAdmin)
	var injected ops.Trouble
	health := s.api.Health()
	health.Config = func(context.Context, string) ([]ops.Trouble, error) { return []ops.Trouble{injected}, nil }
	s.pages.API = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/effects/causes") {
			s.api.ServeHTTP(w, r)
			return
		}
		report, err := health.CheckBesideInbox(r.Context(), "acme")
		if err != nil {
			t.Error(err)
			return
		}
		var list ops.CauseList
		list.AddTroubles(report.Troubles)
		httpcall.WriteJSON(w, http.StatusOK, list)
	})
	for _, kind := range append([]problemkind.Kind{problemkind.Of("of_a_later_release")}, problemkind.Table...) {
		for _, severity := range kind.Severities {
			for _, bot := range []string{"", "implementer"} {
				injected = ops.Trouble{
					Kind: ops.TroubleKind(kind.Code), Severity: ops.Severity(severity), Tenant: "acme", Bot: bot, Count: 1,
					Since: new(time.Now()), Effect: launch, Cause: "because-" + kind.Code,
				}
				status, err := health.Check(t.Context(), "acme")
				require.NoError(t, err)
				require.Equal(t, []ops.Trouble{injected}, status.Troubles)
				page := v.get(t, attentionPage).Body
				require.Contains(t, page, injected.Cause, "%s, %s, of the bot %q", kind.Code, severity, bot)
				require.NotContains(t, page, "Nothing needs attention")
			}
		}
	}
}

func TestNeedsAttentionHasTheProblemsOfStatus(t *testing.T) {
	t.Parallel()
	for name, path := range map[string]string{
		"all tenants": "PUT /v1/pause",
		"the tenant":  "PUT /v1/tenants/acme/pause",
		"a bot":       "PUT /v1/tenants/acme/bots/implementer/pause",
		"a trigger":   "POST /v1/tenants/acme/subscriptions/greet/pause",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := setup(t)
			s.Subscribe(t)
			s.effect(t, 1, trigger.StatePending, func(e *trigger.Effect) { e.NotBefore = s.Mem.Now() })
			method, path, _ := strings.Cut(path, " ")
			require.Equal(t, http.StatusOK, s.Send(t, s.token(t, trigger.RoleAdmin), method, path, "", `{"note":"the-reason"}`).Status)
			viewer := s.token(t, trigger.RoleViewer)
			var status ops.HealthReport
			s.do(t, viewer, http.MethodGet, "/status", "", &status)
			require.NotEmpty(t, status.Troubles)

			v := s.as(t, trigger.RoleViewer)
			page := html.UnescapeString(v.get(t, attentionPage).Body)
			for _, trouble := range status.Troubles {
				require.Contains(t, page, wording.Capital(trouble.Title()))
			}
			require.NotContains(t, page, "Nothing needs attention")
			require.Contains(t, v.get(t, attentionPage+"/count").Body, `"count":"1"`)
			if name == "all tenants" {
				require.NotContains(t, page+s.Get(t, viewer, "/v1/tenants/acme/inbox").Body, "the-reason", "only admins see it")
			}
		})
	}
}

func TestStatusOmitsATenantThatIsBeingDeleted(t *testing.T) {
	t.Parallel()
	s := setup(t)
	admin := s.token(t, trigger.RoleAdmin)
	for _, tenant := range []string{"acme", "other"} {
		require.Equal(t, http.StatusOK, s.Send(t, admin, http.MethodPut, "/v1/tenants/"+tenant+"/pause", "", "{}").Status)
	}
	tenant, err := s.Mem.Tenants().Get(t.Context(), "", "other")
	require.NoError(t, err)
	tenant.DeletingAt = s.Mem.Now()
	tenant.Revision++
	require.NoError(t, s.Mem.Tenants().Save(t.Context(), tenant))
	status := s.Get(t, admin, "/v1/status").Body
	require.Contains(t, status, `"tenant":"acme"`)
	require.NotContains(t, status, `"tenant":"other"`, "nobody can resume it")
}
