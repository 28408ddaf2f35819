package pages_test

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/freeport"
)

// practice makes the workspace home with a practice board.
func (s *site) practice(t *testing.T) {
	t.Helper()
	require.NoError(t, s.api(t).Create(t.Context(), client.Path("tenants"), api.NewTenantBody{ID: "home", Name: "Home"}, nil))
	require.NoError(t, s.api(t).Post(t.Context(), client.Path("tenants", "home", "practice"), nil, nil))
}

// move moves a card of the workspace home by the API.
func (s *site) move(t *testing.T, card, column string) {
	t.Helper()
	require.NoError(t, s.api(t).Post(t.Context(), client.Path("tenants", "home", "cards", card, "move"), api.MoveBody{Column: column}, nil))
}

// A trigger is written as a sentence, saved, and fires for the next card.
func TestBuilder(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.practice(t)
	p := s.open(t, "/w/home/triggers/new")
	p.Fill("What happens", "a card enters")
	p.See(`[name="on.to"]`, "")
	p.Fill("Column", "Done")
	p.Fill("What it does", "launch echo")
	p.See("#says", "would have fired for no card")
	p.Click("button", "Save")
	p.At("/w/home/triggers")
	p.See("tbody tr", "Done")

	p.Go(s.URL + "/w/home/boards/practice")
	p.Click(`[aria-label="Move Say hello to…"]`, "")
	p.See(".moves button", "Launches echo")
	p.Click(".moves button", "Done")
	p.See(`[data-column="done"] .card .state`, "Done")
}

// A launch that failed waits with its cause, and is sent again when the bot is well.
func TestFailedLaunchIsSentAgain(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.practice(t)
	var well atomic.Bool
	bot := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !well.Load() {
			http.Error(w, "the repository is archived", http.StatusUnprocessableEntity)
		}
	}))
	t.Cleanup(bot.Close)
	home := client.Path("tenants", "home")
	require.NoError(t, s.api(t).Create(t.Context(), home+"/bots", map[string]string{"name": "fixer", "url": bot.URL}, nil))
	require.NoError(t, s.api(t).Create(t.Context(), home+"/subscriptions", map[string]any{"name": "fix", "bot": "fixer", "on": map[string]string{"board": "practice", "to": "done"}}, nil))
	p := s.open(t, "/w/home/attention")
	p.See(".nothing", "Nothing needs attention")
	s.move(t, "practice-1", "done")
	p.See(".cause", "the repository is archived")
	well.Store(true)
	p.Click(".cause button", "Retry 1")
	p.Click(".panel button", "Retry")
	p.Gone(".cause", "")
	p.Go(s.URL + "/w/home/runs")
	p.See("tbody tr", "Started")
}

// Two people see each other's moves without a reload.
func TestTwoBrowsers(t *testing.T) {
	t.Parallel()
	t.Logf("a move shows after %s", watchMoves(t))
}

// Another person moves the card while its menu is open.
func TestMoveMenuSurvivesAnUpdate(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.practice(t)
	p := s.open(t, "/w/home/boards/practice")
	p.Click(`[aria-label="Move Say hello to…"]`, "")
	p.See(".moves button", "Review")
	s.move(t, "practice-1", "done")
	p.See(`[data-column="done"] .n`, "1") // the update has arrived

	p.Click(".moves button", "Review")
	p.See(`[data-column="review"] .card`, "Say hello")
	p.See(`[data-column="done"] .n`, "0")
	p.See(`[data-column="backlog"] .n`, "0")
	p.Count(1, ".card")

	// After the menu, the card follows updates again.
	p.Click(`[aria-label="Move Say hello to…"]`, "")
	p.See(".moves button", "Done")
	s.move(t, "practice-1", "backlog")
	p.Press("Escape")
	p.See(`[data-column="backlog"] .card`, "Say hello")
}

// The card changes between the press and the release of the mouse button.
func TestAClickOnACardSurvivesAnUpdate(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.practice(t)
	p := s.open(t, "/w/home/boards/practice")
	release := p.Hold(`[aria-label="Move Say hello to…"]`, "")
	s.move(t, "practice-1", "done")
	p.See(`[data-column="done"] .n`, "1") // the update has arrived
	// The page also reads a card again after the reader's own move, at a moment that a test can't choose.
	p.Eval(`refresh(document.querySelector('.card').dataset.card).then(() => say('Read again.'))`)
	p.See("#say", "Read again.")
	release()
	p.See(".moves button", "Review")

	p.Press("Escape")
	p.See(`[data-column="done"] .card`, "Say hello")
}

// watchMoves moves a card in one browser, and returns the median time until another one shows that.
func watchMoves(t *testing.T) time.Duration {
	t.Helper()
	s := start(t)
	s.practice(t)
	const board = "/w/home/boards/practice"
	a, b := s.open(t, board), s.open(t, board)
	var took []time.Duration
	for _, to := range []string{"Done", "Backlog", "Done", "Backlog", "Done"} {
		column := map[string]string{"Done": "done", "Backlog": "backlog"}[to]
		a.Click(`[aria-label="Move Say hello to…"]`, "")
		a.Click(".moves button", to)
		began := time.Now()
		b.See(`[data-column="`+column+`"] .card`, "Say hello")
		took = append(took, time.Since(began))
		a.See(`[data-column="`+column+`"] .card`, "Say hello")
	}
	slices.Sort(took)
	return took[len(took)/2]
}

// The replica of an open page is killed. The page says so, and catches up when the replica
// is back.
func TestReplicaIsKilled(t *testing.T) {
	t.Parallel()
	address, data := freeport.Address(t), filepath.Join(t.TempDir(), "triggerd.db")
	s := startAt(t, address, "--data", data)
	s.practice(t)
	token := s.token(t)
	p := s.open(t, "/w/home/boards/practice")
	p.See(".live", "Live")
	p.Allow("ERR_") // its stream breaks, and its first tries find no server
	s.Kill()
	p.See(".live", "Reconnecting")
	again := startAt(t, address, "--data", data)
	again.Token = token
	again.move(t, "practice-1", "done")
	p.See(`[data-column="done"] .card`, "Say hello")
	p.See(".live", "Live")
}

// Forms work without JavaScript, from the first to the last page.
func TestWithoutScript(t *testing.T) {
	t.Parallel()
	s := start(t)
	p := browser.OpenWithoutScript(t, s.URL+"/sign-in")
	p.Fill("Token", s.token(t))
	p.Click("button", "Sign in")
	p.Click("button", "practice board")
	p.At("/w/home/boards/practice")
	p.Click(`[aria-label="Move Say hello to…"]`, "")
	p.Click("button", "Ready")
	p.See(".card", "Say hello") // it may be in progress already
	p.Gone(`[data-column="backlog"] .card`, "")
	p.Click("a", "New card")
	p.Fill("Title", "Second")
	p.Click("button", "Create")
	p.See(".card", "Second")
	p.Click(".card a", "Second")
	p.Fill("Comment", "Is it so?")
	p.Click("button", "Comment")
	p.See(".log", "Is it so?")
	p.Go(s.URL + "/w/home/triggers/new")
	p.Fill("Label", "bug")
	p.Fill("What it does", "launch echo")
	p.Click("button", "Save")
	p.See("tbody tr", "bug")
	p.Click("button", "Pause")
	p.See("button", "Resume")
}
