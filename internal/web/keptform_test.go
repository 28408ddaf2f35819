package web

import (
	"html"
	"net/http"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// resend presses the button of the page that keeps a form.
func (v *visitor) resend(t *testing.T, kept seen, token string) seen {
	t.Helper()
	require.Equal(t, http.StatusUnauthorized, kept.Status)
	values := []string{keptToken, token}
	for _, field := range regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)">`).FindAllStringSubmatch(kept.Body, -1) {
		values = append(values, html.UnescapeString(field[1]), html.UnescapeString(field[2]))
	}
	action := regexp.MustCompile(`<form method="post" action="([^"]*)"`).FindStringSubmatch(kept.Body)[1]
	return v.post(t, html.UnescapeString(action), values...)
}

func TestAFormOutlivesItsSession(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	token := s.token(t, trigger.RoleEditor)
	s.Hidden = append(s.Hidden, token, "trg_mistyped")
	v := s.visit(t)
	const body = "\n\"one\" & <b>two</b>\nтри"
	page := v.post(t, "/w/acme/boards/work/new-card", "title", "Invoice", "body", body, "column", "ready")

	page = v.resend(t, page, "")
	require.Contains(t, page.Body, "not signed in yet")
	page = v.resend(t, page, "trg_mistyped")
	require.Contains(t, page.Body, "Token is unknown")
	s.Store.Fail("TokenByHash")
	page = v.resend(t, page, token)
	require.Contains(t, page.Body, "could not be checked")
	s.Store.Heal()
	require.Empty(t, s.cardsOfWork(t))

	require.Equal(t, "/w/acme/boards/work", v.resend(t, page, token).Path)
	cards := s.cardsOfWork(t)
	require.Len(t, cards, 1)
	card, err := s.engine.Board.CardGet(t.Context(), "acme", cards[0].ID)
	require.NoError(t, err)
	require.Equal(t, body, card.Body)
}

func TestAKeptFormIsSentAfterASignInElsewhere(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	card := s.newCard(t, "ready", "Invoice")
	v := s.visit(t)
	req := v.form(t, "/w/acme/cards/"+card.ID+"/labels", "add", "")
	req.Header.Set("Referer", s.URL+"/w/acme/runs")
	page := v.do(t, req)
	v.post(t, "/sign-in", "token", s.token(t, trigger.RoleViewer))
	got := v.resend(t, page, "")
	require.Equal(t, "/w/acme/runs", got.Path, "an error leads back to the form's page")
	require.Contains(t, got.Body, "may only read", "the form has the rights of the new session")
}

func TestAKeptFormGoesToThisServerOnly(t *testing.T) {
	t.Parallel()
	s := setupAt(t, "http://board.example/tools", nil)
	v := s.visit(t)
	v.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	require.Contains(t, v.post(t, "/tools/w/acme/new-board").Body, `action="/tools/sign-in/again?to=%2Fw%2Facme%2Fnew-board"`)
	for to, want := range map[string]string{"//example.com": "/tools/", "/w/acme/new-board": "/tools/w/acme/new-board"} {
		got := v.post(t, keptPath+"?to="+to, keptToken, s.token(t, trigger.RoleEditor))
		require.Equal(t, want, got.Header.Get("Location"))
	}
}
