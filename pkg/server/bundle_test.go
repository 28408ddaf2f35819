package server

import (
	"bytes"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// logged is how many lines are logged in a minute about deliveries without a valid signature.
const logged = 20

// bundle is a servertest.Bundle with a replica.
type bundle struct {
	*servertest.Bundle
	server *Server
}

// option changes a bundle's parameters before its replica is created.
type option func(*bundle, *Params)

func withTiming(change func(*Timing)) option { return func(_ *bundle, p *Params) { change(&p.Timing) } }

func withLaunch(f servertest.LaunchFunc) option { return func(b *bundle, _ *Params) { b.Launch = f } }

// build creates a replica that does not run yet.
func build(t *testing.T, opts ...option) *bundle {
	t.Helper()
	b := &bundle{Bundle: servertest.New(t)}
	p := Params{
		Store: b.Store, Sealer: b.Sealer, Logger: zerolog.New(b.Logs), Listen: "127.0.0.1:0", Name: "replica-1", Timing: TimingDefault(),
		Settled: func(_ trigger.Effect, s trigger.Settle) { b.Settled <- s },
	}
	for _, o := range opts {
		o(b, &p)
	}
	if p.Launcher == nil {
		p.Launcher = b.Launch
	}
	var err error
	b.server, err = New(p)
	require.NoError(t, err)
	return b
}

// setup creates a replica that serves HTTP. Its engine does not run, so only the test's
// own requests use the store.
func setup(t *testing.T, opts ...option) *bundle {
	t.Helper()
	b := build(t, opts...)
	srv := httptest.NewServer(b.server.http.Handler)
	t.Cleanup(srv.Close)
	b.URL = srv.URL
	return b
}

// start creates and starts a replica.
func start(t *testing.T, opts ...option) *bundle {
	t.Helper()
	b := build(t, opts...)
	require.NoError(t, b.server.Start(t.Context()))
	t.Cleanup(b.server.Stop)
	b.URL = "http://" + b.server.Addr()
	return b
}

// startVirtual starts the replica inside synctest.Test, where b.Client reaches it in memory.
func (b *bundle) startVirtual(t *testing.T) *bundle {
	t.Helper()
	require.NoError(t, b.server.Start(t.Context()))
	require.NoError(t, b.server.listener.Close()) // a wait on a real socket would stop the clock
	require.ErrorIs(t, <-b.server.Failed(), net.ErrClosed)
	serve := pipenet.Serve
	if b.server.p.TLSCert != "" {
		serve = pipenet.ServeTLS
	}
	b.Client.Transport = serve(t, b.server.http)
	t.Cleanup(b.server.Stop)
	b.URL = "http://" + b.server.Addr()
	return b
}

// dial connects to a replica of startVirtual.
func (b *bundle) dial(ctx context.Context, network, address string) (net.Conn, error) {
	return b.Client.Transport.(*http.Transport).DialContext(ctx, network, address)
}

// token creates a viewer's token for the tenant, or an admin's token if tenant is
// empty.
func (b *bundle) token(t *testing.T, tenant string) string {
	t.Helper()
	p := api.TokenParams{Name: "test", Role: trigger.RoleAdmin}
	if tenant != "" {
		p.Role, p.TenantID = trigger.RoleViewer, tenant
	}
	token, text, err := api.TokenCreate(t.Context(), b.Mem, p)
	require.NoError(t, err)
	b.Hidden = append(b.Hidden, token.Hash, text)
	return text
}

// answer is an HTTP response.
type answer servertest.Answer

func (a answer) hook(t *testing.T) (h inbound.Answer) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(a.Body), &h))
	return h
}

// problem decodes the answer, which has to be a problem document with the answer's
// status.
func (a answer) problem(t *testing.T) (p api.Problem) {
	t.Helper()
	require.Equal(t, "application/problem+json", a.Header.Get("Content-Type"))
	require.NoError(t, json.Unmarshal([]byte(a.Body), &p))
	require.Equal(t, a.Status, p.Status)
	require.Equal(t, http.StatusText(a.Status), p.Title)
	return p
}

// do sends a request and checks that the answer contains no secret.
func (b *bundle) do(t *testing.T, req *http.Request) answer {
	t.Helper()
	return answer(b.Do(t, req))
}

// get sends a GET request, with the token unless it is empty.
func (b *bundle) get(t *testing.T, token, path string) answer {
	t.Helper()
	return answer(b.Get(t, token, path))
}

// delivery is an inbound delivery. Empty fields get valid values.
type delivery struct {
	tenant, hook string
	event        string
	id           string
	body         []byte
	secret       string
	// edit changes the request after it was signed.
	edit func(*http.Request)
}

func (b *bundle) request(t *testing.T, d delivery) *http.Request {
	t.Helper()
	or := func(s, def string) string {
		if s == "" {
			return def
		}
		return s
	}
	path := "/v1/tenants/" + or(d.tenant, "acme") + "/hooks/" + or(d.hook, servertest.HookID)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, b.URL+path, bytes.NewReader(d.body))
	require.NoError(t, err)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(githubsync.HeaderEvent, or(d.event, "issues"))
	req.Header.Set(githubsync.HeaderDelivery, or(d.id, uuid.NewString()))
	req.Header.Set(githubsync.HeaderSignature, githubsync.Sign([]byte(or(d.secret, servertest.HookSecret)), d.body))
	if d.edit != nil {
		d.edit(req)
	}
	return req
}

func (b *bundle) deliver(t *testing.T, d delivery) answer {
	t.Helper()
	return b.do(t, b.request(t, d))
}

// send sends a request, with an If-Match header unless match is empty.
func (b *bundle) send(t *testing.T, token, method, path, match, body string) answer {
	t.Helper()
	return answer(b.Send(t, token, method, path, match, body))
}

// as checks the answer's status, and decodes its body.
func as[T any](t *testing.T, status int, a answer) (v T) {
	t.Helper()
	require.Equal(t, status, a.Status, a.Body)
	require.NoError(t, json.Unmarshal([]byte(a.Body), &v))
	return v
}

// editHook changes the hook of the tests.
func (b *bundle) editHook(t *testing.T, edit func(*trigger.Hook)) {
	t.Helper()
	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", servertest.HookID)
	require.NoError(t, err)
	edit(hook)
	hook.Revision++
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), hook))
}
