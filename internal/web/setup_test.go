package web

import (
	"context"
	"crypto/rand"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// site is the pages and the API on a store in memory, with the tenants acme and other.
type site struct {
	*servertest.Bundle
	api    *api.API
	pages  *Pages
	engine *engine.Engine
	// transport is the model for those of visitors.
	transport *http.Transport
	server    *httptest.Server
}

// setup serves the pages. The engine runs only after run.
func setup(t *testing.T) *site {
	t.Helper()
	return setupWith(t, nil)
}

// setupVirtual is setup inside synctest.Test. A test needs it to read what a change has started,
// because a page waits for that only for startedWait.
func setupVirtual(t *testing.T) *site {
	t.Helper()
	s := setup(t)
	s.server.Close() // a wait on a real socket would stop the clock
	s.transport = pipenet.Serve(t, &http.Server{Handler: s.api})
	s.Client.Transport = s.transport
	return s
}

// setupWith is setup with an identity provider, unless that is nil.
func setupWith(t *testing.T, provider *OpenID) *site {
	t.Helper()
	return setupAt(t, "", provider)
}

// setupAt is setupWith for a server with a public URL.
func setupAt(t *testing.T, publicURL string, provider *OpenID) *site {
	t.Helper()
	s := &site{Bundle: servertest.New(t), transport: &http.Transport{}}
	log := zerolog.New(s.Logs)
	s.engine = engine.New(engine.Params{
		Store: s.Store, Sealer: s.Sealer, Logger: log, Name: "replica-1",
		Launcher: servertest.LaunchFunc(func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) { return s.Launch(ctx, r) }),
		Settled:  func(_ trigger.Effect, set trigger.Settle) { s.Settled <- set },
	})
	dead := ops.NewDeadLetters(s.Store, s.engine.Board, log)
	dead.Wake = s.engine.Worker.Wake
	toGitHub := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(toGitHub.Close)
	connector := &githubconnect.Connector{Store: s.Store, Sealer: s.Sealer, Access: access.New(s.Store, s.Sealer, toGitHub, log), Transport: toGitHub}
	s.api = api.New(api.Params{
		GitHub: connector, Store: s.Store, Sealer: s.Sealer, Logger: log, Board: s.engine.Board, Dead: dead, Runs: s.engine.Runs, Fetcher: s.engine.Worker, Streams: s.engine.Streams,
		PublicURL: publicURL,
	})
	s.pages = New(Params{API: s.api, Store: s.Store, Logger: log, NewToken: func(r *http.Request, p api.TokenParams) (string, error) {
		return s.api.SessionStart(r.Context(), p, r.RemoteAddr)
	}, EndToken: func(ctx context.Context, token string) error { return api.SessionEnd(ctx, s.Store, token) }, OpenID: provider, PublicURL: publicURL, Manual: docs})
	for _, prefix := range Prefixes {
		s.api.Handle(prefix, s.pages.ServeHTTP)
	}
	s.server = httptest.NewServer(s.api)
	t.Cleanup(s.server.Close)
	connector.PublicURL = s.server.URL
	s.URL = s.server.URL
	t.Cleanup(s.pages.Stop)
	return s
}

func (s *site) run(t *testing.T) {
	t.Helper()
	require.NoError(t, s.engine.Start(t.Context()))
	t.Cleanup(s.engine.Stop)
}

// token makes a token; a tenant's unless the role is admin.
func (s *site) token(t *testing.T, role trigger.Role) string {
	t.Helper()
	p := api.TokenParams{Name: "mona", Role: role}
	if role != trigger.RoleAdmin {
		p.TenantID = "acme"
	}
	if role == trigger.RoleBot {
		p.BotID = servertest.BotID
	}
	_, text, err := api.TokenCreate(t.Context(), s.Mem, p)
	require.NoError(t, err)
	return text
}

// visitor is a browser without a script. It follows redirects.
type visitor struct {
	s    *site
	http *http.Client
}

// seen is an answer to a visitor.
type seen struct {
	Status int
	Path   string // after redirects
	Header http.Header
	Body   string
}

// visit returns a visitor who is not signed in.
func (s *site) visit(t *testing.T) *visitor {
	t.Helper()
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	transport := s.transport.Clone()
	t.Cleanup(transport.CloseIdleConnections)
	return &visitor{s, &http.Client{Jar: jar, Transport: transport}}
}

// as returns a visitor who is signed in with a role: an admin, or an editor or viewer of acme.
func (s *site) as(t *testing.T, role trigger.Role) *visitor {
	t.Helper()
	v := s.visit(t)
	got := v.post(t, "/sign-in", "token", s.token(t, role))
	require.NotEqual(t, "/sign-in", got.Path, got.Body)
	return v
}

func (v *visitor) get(t *testing.T, path string) seen {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, v.s.URL+path, http.NoBody)
	require.NoError(t, err)
	return v.do(t, req)
}

// post sends a form: pairs of names and values.
func (v *visitor) post(t *testing.T, path string, values ...string) seen {
	t.Helper()
	return v.do(t, v.form(t, path, values...))
}

func (v *visitor) form(t *testing.T, path string, values ...string) *http.Request {
	t.Helper()
	form := url.Values{}
	for i := 0; i+1 < len(values); i += 2 {
		form.Add(values[i], values[i+1])
	}
	if form.Has(formKey) { // a test that sends one page several times means no double click
		form.Set(formKey, rand.Text())
	}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, v.s.URL+path, strings.NewReader(form.Encode()))
	require.NoError(t, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return req
}

func (v *visitor) do(t *testing.T, req *http.Request) seen {
	t.Helper()
	resp, err := v.http.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	v.s.CheckHidden(t, "a page", string(body))
	return seen{resp.StatusCode, resp.Request.URL.Path, resp.Header, string(body)}
}
