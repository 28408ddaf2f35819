package web

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestEditorChangesATitleAndKeepsTheTimers(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	planBoard(t, s, v)
	s.applyFile(t, token, `triggers: [{name: quiet, on: {board: plan}, idle: 1d, do: {comment: "Anyone?"}}]`)
	v.post(t, "/w/acme/boards/plan/new-card", "title", "Invoice", "column", "ready")
	const card = "/w/acme/cards/plan-1"
	v.until(t, card, "quiet at ")
	timers := func() (due []string) {
		var page api.Page[api.Effect]
		s.do(t, token, http.MethodGet, "/effects?state=waiting", "", &page)
		for _, e := range page.Items {
			due = append(due, e.ID+e.NotBefore.String())
		}
		return due
	}
	before := timers()
	require.Len(t, before, 1)

	e := v.edit(t, "quiet")
	e.page.shows(t, "A file manages this trigger. The next triggerd apply of that file reverts what you change here", "the next apply restores what the file says")
	require.Regexp(t, `id="wrong-title">.*Title[^<]* 100`, v.edit(t, "quiet").set("title", strings.Repeat("x", 101)).send("").Body)
	e.set("title", "Ask <again>").send("").shows(t, "Saved Ask &lt;again&gt;. A file manages this trigger")
	page := v.get(t, "/w/acme/triggers/quiet")
	page.shows(t, "Triggers / Ask &lt;again&gt;", "Its name is quiet.", "A file manages this trigger.")
	require.NotContains(t, page.Body, "can only be edited in YAML")
	v.get(t, card).shows(t, "Ask &lt;again&gt; at ")
	v.get(t, "/w/acme/boards/plan").shows(t, "Ask &lt;again&gt; at ")
	v.get(t, "/w/acme/boards/plan/delete").shows(t, "1 trigger: Ask &lt;again&gt;.")
	wait.Until(t, "the scheduler has seen the edit", func() bool {
		stored, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "quiet")
		return err == nil && !stored.Schedule.Refresh
	})
	require.Equal(t, before, timers())

	require.Contains(t, v.get(t, "/w/acme/triggers/new?copy=quiet").Body, `name="title" value=""`)
	v.edit(t, "quiet").set("title", "").send("").shows(t, "Saved quiet.")
}

func TestProblemsPreferTitlesAndKeepTheirIDs(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/subscriptions", shipTrigger, nil)
	stored, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "ship")
	require.NoError(t, err)
	stored.Paused = true
	stored.PausedBy = trigger.StormGuard
	stored.Revision++
	require.NoError(t, s.Mem.Subscriptions().Save(t.Context(), stored))
	incident := func() ops.Incident {
		list, err := s.api.Health().Incidents(t.Context(), "acme", nil)
		require.NoError(t, err)
		require.Len(t, list, 1)
		return list[0]
	}
	before := incident()
	require.Contains(t, before.Summary, "trigger ship is paused")
	v.edit(t, "ship").set("title", "Ship it").send("")
	require.Contains(t, incident().Summary, "trigger “Ship it” is paused")
	require.Equal(t, before.ID, incident().ID)
}

func TestTextsGetTheColumnsName(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	planBoard(t, s, v)
	v.submit(t, v.get(t, planColumns), "add", "name:ready", "Next up")
	var saved api.Subscription
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"note","on":{"board":"plan","to":"ready"},"do":{"comment":"Now in ${card.column_name}"}}`, &saved)
	require.Contains(t, saved.Requires, "column_name")
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"tell","on":{"board":"plan","to":"ready"},"bot":"implementer","args":{"text":"${card.column}: ${card.column_name}"}}`, nil)
	v.post(t, "/w/acme/boards/plan/new-card", "title", "Late", "column", "ready")
	require.Contains(t, wait.Receive(t, "a launch", s.Launched).Body, `"text":"ready: Next up"`)
	v.until(t, "/w/acme/cards/plan-1", "Now in Next up")
	editor := v.get(t, withForecast("/w/acme/triggers/note"))
	editor.shows(t, "For plan-1: Now in Next up")
	require.Contains(t, editor.Body, `value="card.column_name" data-placeholder="‹column name›" data-scopes="text"`)

	bot := s.Send(t, token, http.MethodPost, "/v1/tenants/acme/bots", "", `{"name":"own","url":"https://bot.example","body":{"in":"${card.column_name}"}}`)
	require.Equal(t, http.StatusUnprocessableEntity, bot.Status)
	require.Contains(t, bot.Body, "one of the trigger's args")
}
