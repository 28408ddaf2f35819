package web

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestAChangeThatStaysOnTheBoardSaysSo(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	id := s.newCard(t, "ready", "Issue").ID
	v := s.as(t, trigger.RoleEditor)
	notes := func() int {
		return strings.Count(v.post(t, "/w/acme/cards/"+id+"/comments", "body", "Hello").Body, "The comment is only on the board: ")
	}
	require.Zero(t, notes(), "a local card")
	s.changeCard(t, id, func(card *tracker.Card) {
		card.External = &tracker.External{Provider: "github", Repo: "octo/hello", Number: 1, URL: "https://github.com/octo/hello/issues/1"}
	})
	require.Equal(t, 2, notes(), "the message, and the history")
}

func TestAnExpressionsErrorIsItsTriggersFailure(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"fourth","on":{"kinds":["card.created"]},"when":"card.labels[3] == 'x'","do":{"comment":"Hello"}}`, nil)
	s.cardIn(t, token, "Invoice", "todo")
	v.until(t, "/w/acme/triggers", "1 failed")
	require.Regexp(t, `(?s)What it did.*Invoice.*could not be processed`, v.get(t, "/w/acme/triggers/fourth").Body)
	var log api.Page[ops.LogEntry]
	s.do(t, token, http.MethodGet, "/subscriptions/fourth/log", "", &log)
	require.Len(t, log.Items, 1)
	require.Contains(t, log.Items[0].LastError, "out of")
}
