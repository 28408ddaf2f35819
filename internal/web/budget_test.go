package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW28_APersonIsToldThatARetryExceedsTheBudget(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	v := s.as(t, trigger.RoleEditor)
	token := s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/bots", `{"name":"coder","kind":"pull","daily_budget":{"cost":5}}`, nil)
	bot, err := s.Mem.Bots().Get(t.Context(), "acme", "coder")
	require.NoError(t, err)
	sub, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "greet")
	require.NoError(t, err)
	sub.BotID = bot.ID
	sub.Revision++
	require.NoError(t, s.Mem.Subscriptions().Save(t.Context(), sub))
	for seq := range int64(2) {
		s.effect(t, seq+1, trigger.StateFailed, func(e *trigger.Effect) {
			e.BotID = bot.ID
			e.Reason = trigger.ReasonRunFailed
			e.Run = &trigger.Run{State: trigger.RunFailed}
		})
	}
	preview := func(action string) string {
		return s.Send(t, token, http.MethodPost, "/v1/tenants/acme/effects/bulk/dry-run", "", `{"action":"`+action+`","filter":{"state":"failed"}}`).Body
	}
	require.NotContains(t, preview("replay"), "exceeds_budget")
	require.NotContains(t, v.post(t, "/w/acme/runs/1,greet/replay").Body, wording.ExceedsBudget)

	s.ran(t, 3, bot.ID, 0, costing(8, "USD"))
	require.Contains(t, preview("replay"), `"exceeds_budget":1`)
	require.NotContains(t, preview("discard"), "exceeds_budget")
	v.get(t, "/w/acme/attention?replay=chosen").shows(t, "1 launch will exceed a bot", "daily budget")
	v.post(t, "/w/acme/runs/2,greet/replay").shows(t, wording.ExceedsBudget)
}
