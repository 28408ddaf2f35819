package web

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW20_ALaunchSaysThatItWaitsForItsBase(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/bots", `{"name":"coder","kind":"pull"}`, nil)
	bot, err := s.Mem.Bots().Get(t.Context(), "acme", "coder")
	require.NoError(t, err)
	const cause = "fails on the base, main"
	until := s.Mem.Now().Add(30 * time.Minute)
	s.effect(t, 1, trigger.StatePending, func(e *trigger.Effect) {
		e.Event.BoardID = "issues"
		e.BotID = bot.ID
		e.NotBefore = until
		e.Run = &trigger.Run{Text: "the check " + cause, Steps: []trigger.RunStep{{N: 1, State: trigger.RunDeferred}}}
		e.Run.Deferral = &trigger.Deferral{Since: e.UpdatedAt, Until: until, RedBase: "abc", RedSince: e.UpdatedAt}
	})
	explained := s.Send(t, s.token(t, trigger.RoleViewer), http.MethodGet, "/v1/tenants/acme/cards/card-1/explain", "", "").Body
	require.Contains(t, explained, "it continues when the base branch is fixed: the check "+cause)
	require.NotContains(t, explained, "{due}")

	v := s.as(t, trigger.RoleEditor)
	v.get(t, "/w/acme/boards/issues").shows(t, "waits for the base branch")
	v.get(t, "/w/acme/cards/card-1").shows(t, cause, "Check again")
	v.get(t, "/w/acme/attention").shows(t, cause, "Fix the base branch.", "triggerd bots run --dry-run")
}
