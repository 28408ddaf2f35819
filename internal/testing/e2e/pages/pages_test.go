// Package pages_test uses the pages of the built binary in a real browser.
package pages_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/sample/workspace"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/internal/text/urlpath"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestMain(m *testing.M) {
	remove := chaos.Build()
	code := m.Run()
	browser.Close()
	remove()
	os.Exit(code)
}

// site is a new server, as `make start` starts it.
type site struct {
	*chaos.Replica
	URL   string
	Token string // an admin's; "" for the one that the server printed
}

func start(t *testing.T) *site {
	t.Helper()
	return startAt(t, freeport.Address(t), "--in-memory")
}

// publicURL returns the URL of the server that will listen at an address. The soak tests put a proxy there.
var publicURL = func(_ *testing.T, address string) string { return "http://" + address }

func startAt(t *testing.T, address string, args ...string) *site {
	t.Helper()
	tier.Needs(t, "Chromium")
	s := &site{URL: publicURL(t, address)}
	s.Replica = chaos.Serve(t, nil, "pages", append(args, "--sign-in-link", "--listen", address, "--public-url", s.URL)...)
	return s
}

// link returns the link that the server printed.
func (s *site) link(t *testing.T) string {
	t.Helper()
	return s.Printed(t, `(http://\S+/sign-in/\S+)\n`)
}

// api returns a client of the API with the admin's token.
func (s *site) api(t *testing.T) *client.Client {
	t.Helper()
	c, err := client.New(client.Params{URL: s.URL, Token: s.token(t)})
	require.NoError(t, err)
	return c
}

func (s *site) token(t *testing.T) string {
	t.Helper()
	if s.Token != "" {
		return s.Token
	}
	return s.Printed(t, `(trg_\S+)`)
}

// open opens a page of the server in a new browser, signed in as an admin.
func (s *site) open(t *testing.T, path string) *browser.Page {
	t.Helper()
	return browser.Open(t, s.URL+path, s.session(t))
}

// session is the cookie of an admin.
func (s *site) session(t *testing.T) *http.Cookie {
	t.Helper()
	return &http.Cookie{Name: "triggerd", Value: s.token(t)}
}

// filled is a server with the sample workspace.
func filled(t *testing.T) *site {
	t.Helper()
	s := start(t)
	handler, err := workspace.Bots()
	require.NoError(t, err)
	bots := httptest.NewServer(handler)
	t.Cleanup(bots.Close)
	require.NoError(t, workspace.Fill(t.Context(), s.URL, s.token(t), bots.URL))
	return s
}

// failed waits until a launch of the sample workspace has failed, and returns its name in
// addresses.
func (s *site) failed(t *testing.T) (name string) {
	t.Helper()
	require.Eventually(t, func() bool {
		var rows api.Page[trigger.Effect]
		_, err := s.api(t).Get(t.Context(), client.Path("tenants", workspace.Tenant, "effects"), url.Values{"state": {"failed"}}, &rows)
		if err == nil && len(rows.Items) > 0 {
			name = trigger.ShortID(rows.Items[0].ID)
		}
		return name != ""
	}, wait.Deadline, 20*time.Millisecond)
	return name
}

// to returns the path of a page of the sample workspace.
func to(segments ...string) string {
	path := []string{"/w", workspace.Tenant}
	for _, s := range segments {
		path = append(path, urlpath.Segment(s))
	}
	return strings.Join(path, "/")
}
