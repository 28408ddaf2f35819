package web

import (
	"net/http"
	"testing"
	"time"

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
	board := editorPage.get(t, "/w/acme/boards/work").Body
	require.Contains(t, board, "an open card after 12d without activity fires")
	require.NotContains(t, board, "unless something happens", "the timer is far from its end")
}

func TestABoardShowsTheIdleTimerThatIsNearItsEnd(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token := s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/boards", `{"name":"work","columns":[{"id":"todo"}]}`, nil)
	for name, idle := range map[string]string{"archive": "90d", "remind": "20h", "stale": "60d"} {
		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"`+name+`","on":{"board":"work"},"idle":"`+idle+`","do":{"add_labels":["x"]}}`, nil)
	}
	s.run(t)
	var card struct{ ID string }
	s.do(t, token, http.MethodPost, "/cards", `{"board":"work","column":"todo","title":"Invoice"}`, &card)
	editorPage := s.as(t, trigger.RoleEditor)
	for _, timer := range []string{"archive in 90 days", "remind at ", "stale in 60 days"} {
		editorPage.until(t, "/w/acme/cards/"+card.ID, `<p class="soft">`+timer)
	}
	board := editorPage.get(t, "/w/acme/boards/work").Body
	require.Regexp(t, "remind at .*, unless something happens", board)
	require.NotRegexp(t, "Waiting.*unless something happens", board)
}

func TestIdleNotice(t *testing.T) {
	t.Parallel()
	for idle, days := range map[string]int{"1h": 1, "2d": 1, "12d": 3, "4w": 7, "60d": 7} {
		require.Equal(t, time.Duration(days)*24*time.Hour, idleNotice(idle), idle)
	}
}
