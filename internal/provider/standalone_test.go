package provider_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// The second list is that of this test's own binary, which shows what TestTrackersWorkAlone runs on.
func TestNothingDependsOnTheServer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	inputs.GoSources(t)
	for _, packages := range [][]string{{"./..."}, {"-test", "."}} {
		deps, err := exec.CommandContext(t.Context(), "go", append([]string{"list", "-deps"}, packages...)...).CombinedOutput()
		require.NoError(t, err, "%s", deps)
		require.Contains(t, string(deps), "/internal/provider/inbound\n")
		require.NotRegexp(t, `/triggerd/(pkg/server|internal/(api|web|manage))`, string(deps))
	}
}

func TestTheRunnerDoesNotDependOnTheEngine(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	inputs.GoSources(t)
	deps, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "../runner/...").CombinedOutput()
	require.NoError(t, err, "%s", deps)
	require.Contains(t, string(deps), "/internal/provider/providers\n")
	// A tracker's client keeps to its rate limits with the package pace, which imports no other part of the engine.
	require.NotRegexp(t, `/triggerd/(pkg/trigger/engine|internal/engine/)`, strings.ReplaceAll(string(deps), "/internal/engine/pace\n", "\n"))
}

const secret = "standalone-secret-0123456789abcdef"

// subject is a stand-in for a tracker.
type subject struct {
	spec  trigger.HookSpec
	token string // empty if it has no API
	// open opens an issue. Its webhooks are sent to url, unless that is empty.
	open func(title, url string)
}

func gitea(t *testing.T) subject {
	repo := giteatest.StandIn(t, time.Now).Repo(t)
	return subject{
		spec:  trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}},
		token: repo.Token(t, giteatest.Owner, giteatest.Scopes...),
		open:  func(title, _ string) { repo.Open(t, giteatest.Writer, title) }, // it uses the webhook that Connect creates
	}
}

func linear(t *testing.T) subject {
	s := lineartest.New(t)
	return subject{
		spec:  trigger.HookSpec{Provider: "linear", Server: s.URL, Repositories: []string{"ENG"}},
		token: lineartest.Token,
		open: func(title, url string) {
			s.Open("ENG", title)
			var send []func()
			s.Flush(secret, func(header http.Header, body []byte) { send = append(send, func() { post(t, url, header, body) }) })
			for _, f := range send { // Flush locks the stand-in, which a look-up calls
				if url != "" {
					f()
				}
			}
		},
	}
}

func jira(t *testing.T) subject {
	return subject{
		spec: trigger.HookSpec{Provider: "jira", Server: "https://jira.example.com", Repositories: []string{"ENG"}},
		open: func(title, url string) {
			now := time.Now()
			body := fmt.Appendf(nil, `{"webhookEvent": "jira:issue_created", "timestamp": %d, "user": {"key": "1", "name": "mona"},
				"issue": {"id": "7", "key": "ENG-7", "fields": {"summary": %q, "project": {"id": "1", "key": "ENG"}, "created": %[3]q, "updated": %[3]q,
				"creator": {"key": "1", "name": "mona"}, "status": {"id": "1", "name": "Backlog", "statusCategory": {"key": "new"}}}}}`,
				now.UnixMilli(), title, now.Format("2006-01-02T15:04:05.000-0700"))
			mac := hmac.New(sha256.New, []byte(secret))
			mac.Write(body)
			post(t, url, http.Header{"X-Hub-Signature": {"sha256=" + hex.EncodeToString(mac.Sum(nil))}}, body)
		},
	}
}

func post(t *testing.T, url string, header http.Header, body []byte) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, bytes.NewReader(body))
	require.NoError(t, err)
	request.Header = header
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Less(t, response.StatusCode, 300, "%s", text)
}

// trackerConn is a hook, with the parts of internal/provider that serve it.
type trackerConn struct {
	hook      *trigger.Hook
	store     trigger.Store
	handler   *inbound.Handler
	scheduler *poll.Scheduler
	checker   *connection.Checker
	logs      bytes.Buffer // of the scheduler
}

func newConnection(t *testing.T, s subject) *trackerConn {
	t.Helper()
	store := boardmem.New()
	sealer, err := seal.Parse(seal.NewKey())
	require.NoError(t, err)
	columns := tracker.BoardSpec{Columns: tracker.ColumnsFor([]string{"Backlog", "Done"})}
	require.NoError(t, store.Boards().Save(t.Context(), &tracker.Board{TenantID: "acme", ID: "work", Revision: 1, BoardSpec: columns}))
	hook := &trigger.Hook{TenantID: "acme", ID: "work", HookSpec: s.spec, Revision: 1, UpdatedAt: store.Now()}
	hook.BoardID = "work"
	hook.Columns = trigger.HookColumns{Open: "backlog", Closed: "done"}
	for field, text := range map[*trigger.Sealed]string{&hook.Secret: secret, hook.TokenField(): s.token} {
		if text != "" {
			*field, err = sealer.Seal(hook.Owner(), []byte(text))
			require.NoError(t, err)
		}
	}
	require.NoError(t, store.Hooks().Save(t.Context(), hook))

	transport := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(transport.Close)
	c := &trackerConn{hook: hook, store: store}
	c.handler = inbound.New(inbound.Params{Cards: inbound.Cards{Store: store, Board: engine.NewBoard(store, zerolog.Nop())}, Sealer: sealer, Transport: transport})
	mux := http.NewServeMux()
	mux.Handle("POST "+inbound.Route, c.handler)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	c.scheduler = poll.New(poll.Params{Store: store, Logger: zerolog.New(&c.logs), Name: "replica", Trackers: c.handler.Poll})
	c.checker = &connection.Checker{Store: store, Sealer: sealer, Transport: transport, PublicURL: server.URL, Cache: new(connection.Cache)}
	return c
}

func (c *trackerConn) titles(t *testing.T) (titles []string) {
	t.Helper()
	page, err := c.store.CardList(t.Context(), tracker.CardListParams{TenantID: "acme", BoardID: "work", Limit: 10})
	require.NoError(t, err)
	for _, card := range page.Cards {
		titles = append(titles, card.Title)
	}
	return titles
}

// states returns the names of the steps, by their state.
func states(steps []provider.Step) map[provider.State][]string {
	names := make(map[provider.State][]string)
	for _, s := range steps {
		names[s.State] = append(names[s.State], s.Name)
	}
	return names
}

func TestTrackersWorkAlone(t *testing.T) {
	t.Parallel()
	for name, standIn := range map[string]func(*testing.T) subject{"gitea": gitea, "linear": linear, "jira": jira} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := standIn(t)
			var titles []string
			working := []string{"deliveries"}
			if s.token != "" {
				s.open("imported", "")
				titles = []string{"imported"}
				working = append(working, "repositories", "webhook", "import")
			}
			c := newConnection(t, s)
			steps, err := c.checker.Connect(t.Context(), c.hook, "")
			require.NoError(t, err)
			require.Empty(t, states(steps)[provider.Failed], "%+v", steps)
			require.Contains(t, states(steps)[provider.Waits], "deliveries")

			require.NoError(t, c.scheduler.Round(t.Context()))
			require.Equal(t, titles, c.titles(t))
			require.EqualValues(t, len(titles), c.scheduler.Imported()+c.scheduler.Missed()) // an issue from the second of the connection is a change

			s.open("delivered", c.checker.Address(c.hook, ""))
			require.ElementsMatch(t, slices.Concat(titles, []string{"delivered"}), c.titles(t))

			c.handler.Flush(t.Context())
			steps, err = c.checker.Check(t.Context(), c.hook)
			require.NoError(t, err)
			require.Empty(t, states(steps)[provider.Failed], "%+v", steps)
			require.Subset(t, states(steps)[provider.OK], working, "%+v", steps)
			require.Empty(t, c.logs.String())
		})
	}
}

func TestAFailedPollNamesOnlyItsOwnTracker(t *testing.T) {
	t.Parallel()
	s := gitea(t)
	s.token = "revoked"
	c := newConnection(t, s)
	require.NoError(t, c.scheduler.Round(t.Context()))
	require.Contains(t, c.logs.String(), "Gitea no longer accepts the token")
	require.NotRegexp(t, "(?i)github", c.logs.String())
}

func TestAHandlerWithoutGitHubAsksForARedelivery(t *testing.T) {
	t.Parallel()
	c := newConnection(t, subject{spec: trigger.HookSpec{Provider: "github"}})
	mac := hmac.New(sha256.New, []byte(secret))
	request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", nil)
	request.Header.Set("X-Hub-Signature-256", "sha256="+hex.EncodeToString(mac.Sum(nil)))
	request.SetPathValue("tenant", "acme")
	request.SetPathValue("hook", "work")
	response := httptest.NewRecorder()
	c.handler.ServeHTTP(response, request)
	require.Equal(t, http.StatusServiceUnavailable, response.Code)
}
