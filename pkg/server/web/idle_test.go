package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestACardSaysWhenItWillBeIdle(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token := s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/boards", `{"name":"work","columns":[{"id":"todo"}]}`, nil)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"stale","on":{"board":"work"},"idle":"12d","do":{"add_labels":["stale"]}}`, nil)
	s.run(t)
	var card struct{ ID string }
	s.do(t, token, http.MethodPost, "/cards", `{"board":"work","column":"todo","title":"Invoice"}`, &card)
	const says = "stale in 12 days, unless something happens"
	editorPage := s.as(t, trigger.RoleEditor)
	editorPage.until(t, "/w/acme/cards/"+card.ID, `<p class="soft">`+says)
	board := editorPage.until(t, "/w/acme/boards/work", says).Body
	require.Contains(t, board, "an open card after 12d without activity fires")
	require.NotRegexp(t, "Waiting.*"+says, board)
}
