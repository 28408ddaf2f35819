package pages_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Northwind's ids. They all begin with idPrefix, which no person should read.
const (
	idPrefix = "65f1e2b923ff76bf6fe383"

	websiteBoard = idPrefix + "01"
	inboxColumn  = idPrefix + "10"
	triageColumn = idPrefix + "11"
	doingColumn  = idPrefix + "12"
	reviewColumn = idPrefix + "13"
	doneColumn   = idPrefix + "14"
	bugLabel     = idPrefix + "20"
	adaID        = idPrefix + "30"
	monaID       = idPrefix + "31"
	zoeID        = idPrefix + "32"
)

// The paths at which Northwind's server receives launches. It also stands in for Slack and Zapier.
const (
	feedPath   = "/feed"
	slackPath  = "/services/T0/B0/abcdefgh"
	zapierPath = "/hooks/catch/1/abc"
	deadPath   = "/hooks/catch/1/deleted"
)

// northwind is an application whose customer, the tenant acme, has three declared boards.
type northwind struct {
	*site
	t *testing.T
	// Home is the application's address. Browsers take it for another site than triggerd's.
	Home string
	// FeedIsDown makes the feed respond with 503.
	FeedIsDown atomic.Bool

	versions map[string]int
	mu       sync.Mutex
	bodies   map[string][]string
}

func startNorthwind(t *testing.T) *northwind {
	t.Helper()
	n := &northwind{t: t, versions: make(map[string]int), bodies: make(map[string][]string)}
	routes := http.NewServeMux()
	server := httptest.NewServer(routes)
	t.Cleanup(server.Close)
	n.Home = strings.Replace(server.URL, "127.0.0.1", "localhost", 1)
	n.site = startAt(t, freeport.Address(t), "--in-memory", "--member-networks", "127.0.0.0/8,::1/128",
		"--application-name", "Northwind", "--application-url", n.Home+"/${tenant}/automations")
	admin := n.api(t)
	routes.HandleFunc("POST /", n.receive)
	routes.HandleFunc("POST "+deadPath, http.NotFound)
	routes.HandleFunc("GET /acme/automations", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `<!doctype html><link rel="icon" href="data:,"><h1>Northwind</h1><a href="/enter">Automations</a>`)
	})
	routes.HandleFunc("GET /enter", func(w http.ResponseWriter, r *http.Request) {
		var made api.MadeToken
		body := api.NewTokenBody{Name: adaID, Role: "member", Tenant: "acme", Invitation: true, SessionTTL: "1h"}
		assert.NoError(t, admin.Post(r.Context(), "/v1/tokens", body, &made))
		http.Redirect(w, r, made.Link, http.StatusSeeOther)
	})

	n.post("tenants", `{"id":"acme","name":"Acme"}`)
	n.post("tenants/acme/bots", `{"name":"app","url":%q}`, server.URL+feedPath)
	n.post("tenants/acme/subscriptions", `{"name":"sync","feed":true,"compact":true,"bot":"app"}`)
	for i, title := range []string{"Website", "Support", "Marketing"} {
		n.declare(n.board(i, title))
	}
	return n
}

// board returns the first snapshot of the i-th board.
func (n *northwind) board(i int, title string) tracker.BoardChange {
	return tracker.BoardChange{
		Board: fmt.Sprintf("%s0%d", idPrefix, i+1), Version: 1, Title: title, CardURL: n.Home + "/cards/${card.key}",
		Columns: []tracker.Column{
			{ID: inboxColumn, Name: "Inbox"},
			{ID: triageColumn, Name: "Triage"},
			{ID: doingColumn, Name: "Doing"},
			{ID: reviewColumn, Name: "Review"},
			{ID: doneColumn, Name: "Done", Terminal: true},
		},
		People: []tracker.BoardPerson{{ID: adaID, Name: "Ada Byron"}, {ID: monaID, Name: "Mona Lind"}, {ID: zoeID, Name: "Zoë Miller"}},
		Labels: []tracker.BoardLabel{{ID: bugLabel, Name: "Bug"}},
	}
}

func (n *northwind) declare(board tracker.BoardChange) {
	n.t.Helper()
	require.NoError(n.t, n.api(n.t).Post(n.t.Context(), "/v1/tenants/acme/board-changes", board, nil))
}

func (n *northwind) receive(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil || (r.URL.Path == feedPath && n.FeedIsDown.Load()) {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.bodies[r.URL.Path] = append(n.bodies[r.URL.Path], string(body))
}

func (n *northwind) post(path, format string, args ...any) {
	n.t.Helper()
	require.NoError(n.t, n.api(n.t).Post(n.t.Context(), "/v1/"+path, json.RawMessage(fmt.Sprintf(format, args...)), nil))
}

// keyOf returns the key of the card that people call NW-number.
func keyOf(number int) string { return fmt.Sprintf("%s%d", idPrefix, number) }

// change sends the next change of a card, which Mona has made. fields are members of a JSON object.
func (n *northwind) change(number int, fields string) {
	n.t.Helper()
	key := keyOf(number)
	n.versions[key]++
	n.post("tenants/acme/card-changes", `{"key":%q,"version":%d,"actor":%q,%s}`, key, n.versions[key], monaID, fields)
}

// importCard adds a card to the website's inbox. fields are further members of the import.
func (n *northwind) importCard(number int, title string, fields ...string) {
	n.t.Helper()
	card := fmt.Sprintf(`"board":%q,"column":%q,"display_name":"NW-%d","title":%q`, websiteBoard, inboxColumn, number, title)
	n.change(number, `"import":{`+strings.Join(append(fields, card), ",")+`}`)
}

// received waits for a request to a path whose body contains all of the texts, and returns that body.
func (n *northwind) received(path string, texts ...string) (found string) {
	n.t.Helper()
	wait.Until(n.t, fmt.Sprintf("%q at %s", texts, path), func() bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		for _, body := range n.bodies[path] {
			if !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(body, text) }) {
				found = body
				return true
			}
		}
		return false
	})
	return found
}

// result is what the application reads in a launch of the feed.
type result struct {
	State struct {
		Column    string
		Assignees []string
	}
	Comment struct {
		Text     string
		Mentions []string
	}
}

// result waits for a launch of the feed for a card that contains a text.
func (n *northwind) result(number int, text string) (r result) {
	n.t.Helper()
	require.NoError(n.t, json.Unmarshal([]byte(n.received(feedPath, keyOf(number), text)), &r))
	return r
}

// slackText waits for a message that contains a text.
func (n *northwind) slackText(text string) string {
	n.t.Helper()
	var message struct{ Text string }
	require.NoError(n.t, json.Unmarshal([]byte(n.received(slackPath, text)), &message))
	return message.Text
}

// endSessions ends the sessions of members, as their expiry does.
func (n *northwind) endSessions() {
	n.t.Helper()
	var tokens api.Page[api.Token]
	_, err := n.api(n.t).Get(n.t.Context(), "/v1/tokens", nil, &tokens)
	require.NoError(n.t, err)
	for _, token := range tokens.Items {
		if token.Role == "member" && token.Status == "active" {
			require.NoError(n.t, n.api(n.t).Post(n.t.Context(), client.Path("tokens", token.ID, "revoke"), nil, nil))
		}
	}
}

// awaitFailedAttempt waits until triggerd has stored the error of a launch.
func (n *northwind) awaitFailedAttempt() {
	n.t.Helper()
	wait.Until(n.t, "a failed attempt", func() bool {
		var rows api.Page[api.Effect]
		_, err := n.api(n.t).Get(n.t.Context(), "/v1/tenants/acme/effects", nil, &rows)
		require.NoError(n.t, err)
		return slices.ContainsFunc(rows.Items, func(e api.Effect) bool { return len(e.Errors) > 0 })
	})
}
