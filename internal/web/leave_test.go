package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTakingACardBack(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	token := s.token(t, trigger.RoleEditor)
	v := s.as(t, trigger.RoleEditor)
	form := []string{"event", "enters", "on.to", "todo", "bot", "implementer", "name", "ship", "approve", "on", "do", "save", "on_leave"}
	v.post(t, "/w/acme/triggers/new", append(form, "halt")...).shows(t, "keep, cancel")
	v.post(t, "/w/acme/triggers/new", append(form, "cancel")...)
	require.Contains(t, v.get(t, "/w/acme/triggers").Body, "cancel it if the card leaves first")
	require.Contains(t, v.get(t, "/w/acme/triggers/ship").Body, `name="on_leave" value="cancel" checked`)

	id := s.cardIn(t, token, "One", "todo")
	card := "/w/acme/cards/" + id
	v.until(t, card, "Needs approval")
	v.get(t, card+"/moves").shows(t, "Cancels the launch of implementer")
	s.do(t, token, http.MethodPost, "/cards/"+id+"/move", `{"column":"done"}`, nil)
	require.Regexp(t, `Not started: it was canceled because \S+ moved the card to `, v.until(t, card, "Not started").Body)
}

func TestBotForm_RunLimits(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	create := func(duration, retries string) seen {
		return v.post(t, "/w/acme/bots/new", "kind", "pull", "name", "fresh", "max_duration", duration, "retry_runs", retries)
	}
	create("0", "1").shows(t, "must be from 1s to 999d")
	require.Contains(t, create("2h", "11").Body, `id="wrong-retry_runs"`)
	create("1h30m", "2")
	require.Regexp(t, `(?s)value="90m".*value="2"`, v.get(t, "/w/acme/bots/fresh/edit").Body)

	for _, field := range []string{`"max_duration":"2h"`, `"retry_runs":1`} {
		got := s.Send(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/v1/tenants/acme/bots", "", `{"name":"silent","url":"http://127.0.0.1:1",`+field+`}`)
		require.Equal(t, http.StatusUnprocessableEntity, got.Status)
		require.Contains(t, got.Body, "needs `reports: true`")
	}
}
