package web

import (
	"bufio"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// put makes a card on the board "issues", or moves it.
func (s *site) put(t *testing.T, id, column string) {
	t.Helper()
	_, err := s.engine.Board.Change(t.Context(), "acme", id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return &tracker.Card{BoardID: "issues", ColumnID: column, Title: "Card " + id}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}}, nil
		}
		card.ColumnID = column
		return card, &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}}, nil
	})
	require.NoError(t, err)
	_, err = s.engine.Board.Relay.Card(t.Context(), "acme", id)
	require.NoError(t, err)
}

// follow reads a page's stream: lines with the event and its data.
func (v *visitor) follow(t *testing.T, path string) chan string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, v.s.URL+path, http.NoBody)
	require.NoError(t, err)
	resp, err := v.http.Do(req) //nolint:bodyclose // closed by the goroutine
	require.NoError(t, err)
	require.Equal(t, "text/event-stream", resp.Header.Get("Content-Type"))
	news := make(chan string, 100)
	go func() {
		defer close(news)
		defer func() { _ = resp.Body.Close() }()
		event := ""
		for lines := bufio.NewScanner(resp.Body); lines.Scan(); {
			if name, ok := strings.CutPrefix(lines.Text(), "event: "); ok {
				event = name
			}
			if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
				news <- event + " " + data
			}
		}
	}()
	return news
}

// until returns the first news with such an event that has the text.
func until(t *testing.T, news chan string, event, text string) string {
	t.Helper()
	for {
		if n := servertest.Recv(t, news); strings.HasPrefix(n, event+" ") && strings.Contains(n, text) {
			return n
		}
	}
}

func TestLive(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	editorPage, viewer := s.as(t, trigger.RoleEditor), s.as(t, trigger.RoleViewer)
	one, two := editorPage.follow(t, "/w/acme/stream?board=issues&after=0"), viewer.follow(t, "/w/acme/stream?board=issues&after=0")
	s.put(t, "c1", "todo")
	n := until(t, one, "card", "Card c1")
	var part livePart
	require.NoError(t, json.Unmarshal([]byte(strings.TrimPrefix(n, "card ")), &part))
	require.Equal(t, []string{"card-c1", "todo"}, []string{part.ID, part.Column})
	require.Contains(t, part.HTML, `href="/w/acme/cards/`)
	require.Contains(t, part.HTML, "/move")
	require.NotContains(t, until(t, two, "card", "Card c1"), "/move", "viewers change nothing")
	until(t, one, "change", `["c1"]`)

	s.put(t, "c1", "done")
	until(t, one, "column", `class=\"n\"\u003e1`)
	_, err := s.engine.Board.Change(t.Context(), "acme", "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Deleted = true
		return card, &tracker.BoardEvent{Kind: tracker.KindDeleted, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}}, nil
	})
	require.NoError(t, err)
	_, err = s.engine.Board.Relay.Card(t.Context(), "acme", "c1")
	require.NoError(t, err)
	until(t, two, "card", `{"id":"card-c1"}`)

	require.Equal(t, "/sign-in", s.visit(t).get(t, "/w/acme/stream").Path)
	require.Equal(t, http.StatusNotFound, editorPage.get(t, "/w/other/stream").Status)
}

// Two readers see each other's moves, and keep what they are doing.
func TestLiveInABrowser(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	s.put(t, "c1", "todo")
	open := func(role trigger.Role) *browser.Page {
		p := browser.Open(t, s.URL+"/sign-in?to=/w/acme/boards/issues")
		p.Fill("Token", s.token(t, role))
		p.Click("button", "Sign in")
		p.See(".live", "Live")
		return p
	}
	one, two := open(trigger.RoleEditor), open(trigger.RoleViewer)
	one.Fill("Find cards", "card")
	s.put(t, "c2", "todo")
	s.put(t, "c1", "done")
	for _, p := range []*browser.Page{one, two} {
		p.See("[data-column=todo] .card", "Card c2")
		p.See("[data-column=done] .card", "Card c1")
		p.See("[data-column=done] .n", "1")
		p.Gone("[data-column=todo] .card", "Card c1")
	}
	one.Focused("input", "")

	// When the replica stops, the pages say so, and go on where they were when there is one again.
	s.engine.Streams.Stop()
	one.See(".live", "Reconnecting")
	s.put(t, "c3", "todo")
	require.NoError(t, s.engine.Streams.Start(t.Context()))
	one.See(".live", "Live")
	one.See("[data-column=todo] .card", "Card c3")
}

// The page's stream begins after that change, and so would never bring it.
func TestAPanelHasAChangeThatPrecedesTheReadOfItsBoard(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.put(t, "c1", "todo")
	v := s.as(t, trigger.RoleViewer)
	describe := func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Body = "Written meanwhile"
		return card, nil, nil
	}
	api := s.pages.API
	s.pages.API = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/boards/issues/view") {
			_, err := s.engine.Board.Change(r.Context(), "acme", "c1", describe)
			assert.NoError(t, err)
		}
		api.ServeHTTP(w, r)
	})
	require.Contains(t, v.get(t, "/w/acme/cards/c1").Body, "Written meanwhile")
}

func TestALiveUpdateLeavesTheMessageToTheNextPage(t *testing.T) {
	t.Parallel()
	const board = "/w/acme/boards/work"
	s := setup(t)
	s.work(t)
	v := s.as(t, trigger.RoleEditor)
	v.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	require.Equal(t, http.StatusSeeOther, v.post(t, board+"/new-card", "column", "ready", "title", "Call Ana").Status)

	update, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL+board, http.NoBody)
	require.NoError(t, err)
	update.Header.Set("Sec-Fetch-Dest", "empty")
	require.Equal(t, http.StatusOK, v.do(t, update).Status)

	require.Contains(t, v.get(t, board).Body, "Created work-1.")
	require.NotContains(t, v.get(t, board).Body, "Created work-1.")
}
