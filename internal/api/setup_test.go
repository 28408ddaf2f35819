package api

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	launcher "github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// bundle is the API with its dependencies.
type bundle struct {
	*servertest.Bundle
	api *API
	// engine runs only after start.
	engine *engine.Engine
}

// setup serves the API for the tenants acme and other. No engine runs, so only the test's
// requests change the store.
func setup(t *testing.T) *bundle {
	t.Helper()
	b := &bundle{Bundle: servertest.New(t)}
	log := zerolog.New(b.Logs)
	launch := servertest.LaunchFunc(func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) { return b.Launch(ctx, r) })
	b.engine = engine.New(engine.Params{
		Store: b.Store, Launcher: launch, Sealer: b.Sealer, Logger: log, Name: "replica-1",
		Settled: func(_ trigger.Effect, s trigger.Settle) { b.Settled <- s },
	})
	dead := ops.NewDeadLetters(b.Store, b.engine.Board, log)
	dead.Wake = b.engine.Worker.Wake
	toGitHub := launcher.NewHTTP(launcher.HTTPParams{Networks: launcher.Loopback})
	t.Cleanup(toGitHub.Close)
	connector := &githubconnect.Connector{Store: b.Store, Sealer: b.Sealer, Access: access.New(b.Store, b.Sealer, toGitHub, log), Transport: toGitHub}
	b.api = New(Params{GitHub: connector, Store: b.Store, Sealer: b.Sealer, Logger: log, Board: b.engine.Board, Dead: dead, Runs: b.engine.Runs, Fetcher: b.engine.Worker, Streams: b.engine.Streams})
	b.api.Postgres = quietPostgres{}
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-GitHub-Event") == "" { // webhooks are accepted, and nothing comes of them
			b.api.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(srv.Close)
	b.URL, connector.PublicURL = srv.URL, srv.URL
	return b
}

// start is setup with a running engine.
func start(t *testing.T) *bundle {
	t.Helper()
	b := setup(t)
	b.run(t)
	return b
}

func (b *bundle) run(t *testing.T) {
	t.Helper()
	require.NoError(t, b.engine.Start(t.Context()))
	t.Cleanup(b.engine.Stop)
}

// merge applies a webhook from GitHub to its card.
func (b *bundle) merge(t *testing.T, body []byte) *tracker.BoardEvent {
	t.Helper()
	d, err := githubsync.ParseIssue(body)
	require.NoError(t, err)
	merge := mirror.Merge(mirror.Mapping{HookID: servertest.HookID, BoardID: "issues", OpenColumn: "todo", ClosedColumn: "done"}, d.Change(uuid.NewString()))
	changed, err := b.engine.Board.Change(t.Context(), "acme", d.CardID("acme"), merge)
	require.NoError(t, err)
	_, err = b.engine.Board.Relay.Card(t.Context(), "acme", d.CardID("acme"))
	require.NoError(t, err)
	return changed.Event
}

// token creates a token: a viewer's for a tenant, or an admin's if tenant is empty.
func (b *bundle) token(t *testing.T, tenant string) string {
	t.Helper()
	p := TokenParams{Name: "test", Role: trigger.RoleAdmin}
	if tenant != "" {
		p.Role, p.TenantID = trigger.RoleViewer, tenant
	}
	token, text, err := TokenCreate(t.Context(), b.Mem, p)
	require.NoError(t, err)
	b.Hidden = append(b.Hidden, token.Hash, text)
	return text
}

// answer is a response.
type answer servertest.Answer

// problem checks that the response is a Problem with the same status, and returns it.
func (a answer) problem(t *testing.T) (p Problem) {
	t.Helper()
	require.Equal(t, "application/problem+json", a.Header.Get("Content-Type"))
	require.NoError(t, json.Unmarshal([]byte(a.Body), &p))
	require.Equal(t, a.Status, p.Status)
	require.Equal(t, http.StatusText(a.Status), p.Title)
	return p
}

// do sends a request and checks that the response contains no secrets.
func (b *bundle) do(t *testing.T, req *http.Request) answer {
	t.Helper()
	return answer(b.Do(t, req))
}

// get sends a GET, without a token if that is empty.
func (b *bundle) get(t *testing.T, token, path string) answer {
	t.Helper()
	return answer(b.Get(t, token, path))
}

// send sends a request, with If-Match unless that is empty.
func (b *bundle) send(t *testing.T, token, method, path, match, body string) answer {
	t.Helper()
	return answer(b.Send(t, token, method, path, match, body))
}
