package web

import (
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ran stores a launch of a bot whose run reported some days ago.
func (s *site) ran(t *testing.T, seq int64, botID string, daysAgo int, report trigger.Report) {
	t.Helper()
	h := new(trigger.Effect).Hear(&report, &trigger.BotSpec{Reports: true}, s.Mem.Now().AddDate(0, 0, -daysAgo))
	s.effect(t, seq, h.To, func(e *trigger.Effect) {
		e.BotID = botID
		e.Run = h.Run
		e.CreatedAt = h.Run.HeardAt
		e.UpdatedAt = h.Run.HeardAt
	})
}

func costing(amount float64, currency string) trigger.Report {
	return trigger.Report{State: trigger.RunSucceeded, Usage: &trigger.RunUsage{Cost: &amount, Currency: currency}}
}

func TestOverview_FiguresMeanWhatTheySay(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.ran(t, 1, "coder", 40, costing(100, "USD"))
	s.ran(t, 2, "coder", 9, costing(2.5, "USD"))
	s.ran(t, 3, "coder", 9, costing(4, "EUR"))
	s.ran(t, 4, "script", 3, trigger.Report{State: trigger.RunSucceeded, URL: "https://github.com/octo/hello/pull/7"})
	s.ran(t, 5, "coder", 0, trigger.Report{State: trigger.RunGoing})
	s.ran(t, 6, "coder", 0, trigger.Report{State: trigger.RunNeedsInput})
	s.ran(t, 7, "coder", 0, trigger.Report{State: trigger.RunNeedsInput})
	v := s.as(t, trigger.RoleViewer)
	page := v.get(t, "/w/acme/overview")
	page.shows(t, "Running1", "Waiting for an answer2", "Cost at least 4.00 EUR and 2.50 USD", "no cost for 3 of 5 runs",
		"Merged unknown", "Cost unknown", "Cost by day 4.00 EUR", "Cost by day 2.50 USD")
	require.Contains(t, page.Body, ": unknown for 1 run</title>")
	require.NotContains(t, page.Body, "Merged pull requests by day")
	v.get(t, "/w/acme/overview?since=90d").shows(t, "102.50 USD", "No run from before")
	require.NotContains(t, v.get(t, "/w/acme/overview?since=7d").Body, "USD")
	v.get(t, "/w/acme/overview?since=soon").shows(t, "must be a duration")
}

func TestW28_ALaunchSaysThatItWaitsForTheBudget(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		v := s.as(t, trigger.RoleEditor)
		token := s.token(t, trigger.RoleEditor)
		create := func(cost, currency string) seen {
			return v.post(t, "/w/acme/bots/new", "kind", "pull", "name", "coder", "daily_budget.cost", cost, "daily_budget.currency", currency, "daily_budget.tokens", "5,000")
		}
		require.Regexp(t, `(?s)value="7,50".*id="wrong-daily_budget.cost".*value="5,000"`, create("7,50", "").Body)
		require.Contains(t, create("7.50", "euro").Body, `id="wrong-daily_budget.currency"`)
		create("7.50", "eur")
		v.submit(t, v.get(t, "/w/acme/bots/coder/edit"), "kind").shows(t, "7.50 EUR or 5,000 tokens")
		bot, err := s.Mem.Bots().Get(t.Context(), "acme", "coder")
		require.NoError(t, err)
		s.ran(t, 1, bot.ID, 0, costing(8, "EUR"))
		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"start","bot":"coder","on":{"board":"issues","to":"done"}}`, nil)
		s.run(t)
		card := "/cards/" + s.cardIn(t, token, "One", "todo")

		preview := s.Send(t, token, http.MethodPost, "/v1/tenants/acme"+card+"/preview", "", `{"column":"done"}`)
		require.Contains(t, preview.Body, `"wait":"daily_budget"`)
		s.do(t, token, http.MethodPost, card+"/move", `{"column":"done"}`, nil)
		const waits = "he bot reached its daily budget"
		v.until(t, "/w/acme"+card, waits).shows(t, "8.00 EUR")
		v.get(t, "/w/acme/boards/issues").shows(t, "coder reached its budget")
		v.get(t, "/w/acme/runs").shows(t, waits)
		v.get(t, "/w/acme/overview").shows(t, "coder has reached its daily budget of 7.50 EUR")
		for _, path := range []string{"/status", card + "/explain"} {
			require.Contains(t, s.Send(t, token, http.MethodGet, "/v1/tenants/acme"+path, "", "").Body, waits)
		}
		public := wording.PostOf(&trigger.Effect{State: trigger.StatePending}, wording.Situation{Wait: wording.WaitBudget})
		require.Contains(t, public.Why, waits)
		require.Equal(t, "The launch starts after midnight UTC, or when an editor raises the budget.", public.Next, "a tracker gets no amounts")
	})
}
