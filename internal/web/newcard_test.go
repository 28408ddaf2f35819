package web

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (s *site) cardsOfWork(t *testing.T) []tracker.Card {
	t.Helper()
	page, err := s.Mem.CardList(t.Context(), tracker.CardListParams{TenantID: "acme", BoardID: "work", Limit: 200})
	require.NoError(t, err)
	return page.Cards
}

func (s *site) titlesOfWork(t *testing.T) (titles []string) {
	t.Helper()
	for _, card := range s.cardsOfWork(t) {
		titles = append(titles, card.Title)
	}
	return titles
}

func TestEachLineBecomesACard(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	v := s.as(t, trigger.RoleEditor)
	send := func(lines string) seen {
		return v.post(t, "/w/acme/boards/work/new-card", "column", "ready", "title", "joined", "lines", lines)
	}
	for lines, want := range map[string]string{
		"fine\n\n" + strings.Repeat("я", 513): "line 3 is longer",
		strings.Repeat("fine\n", linesMax+1):  "there are 101",
		"\t\n":                                "there are 0",
	} {
		got := send(lines)
		require.Contains(t, got.Body, want)
		require.Contains(t, got.Body, lines+"</textarea>")
	}
	require.Empty(t, s.titlesOfWork(t))

	got := send("- [ ] Call Ana\r\n\r\n  2. Invoice\t42\r\n-5 °C in the <b>hall</b>\r\n2027. A plan\r\n")
	require.Contains(t, got.Body, "Created 4 cards.")
	require.NotContains(t, got.Body, "No issue", "the board has no tracker")
	require.Equal(t, []string{"Call Ana", "Invoice 42", "-5 °C in the <b>hall</b>", "2027. A plan"}, s.titlesOfWork(t))
	require.Contains(t, send(strings.Repeat("more\n", linesMax)).Body, "Created 100 cards.")
}

func TestAnInterruptedListKeepsItsOtherLines(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	s.pages.API = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			body, _ := io.ReadAll(r.Body)
			if strings.Contains(string(body), "second") {
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			r.Body = io.NopCloser(strings.NewReader(string(body)))
		}
		s.api.ServeHTTP(w, r)
	})
	got := s.as(t, trigger.RoleEditor).post(t, "/w/acme/boards/work/new-card", "column", "ready", "lines", "first\nsecond\nthird")
	require.Contains(t, got.Body, "created 1 card, and stopped")
	require.Contains(t, got.Body, ">\nsecond\nthird</textarea>")
	require.Equal(t, []string{"first"}, s.titlesOfWork(t))
}

func TestAConnectedBoardSaysThatACardStaysLocal(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	v := s.as(t, trigger.RoleEditor)
	for _, page := range []string{"", "/new-card"} {
		require.Contains(t, v.get(t, "/w/acme/boards/issues"+page).Body, "stays local: it creates no issue on GitHub")
		require.NotContains(t, v.get(t, "/w/acme/boards/work"+page).Body, "stays local")
	}
	require.Contains(t, v.post(t, "/w/acme/boards/issues/new-card", "column", "todo", "title", "Invoice").Body, "No issue was created on GitHub.")
}

func TestAPastedListLosesItsBullets(t *testing.T) {
	t.Parallel()
	titles, err := titlesInLines("+ one\n– two\n☐ three\n- \n- [ ]\n+1 button")
	require.NoError(t, err)
	require.Equal(t, []string{"one", "two", "three", "+1 button"}, titles)
}
