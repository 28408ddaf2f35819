package sandbox

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/http/httpproxy"
)

func echo(w http.ResponseWriter, r *http.Request) {
	fmt.Fprint(w, r.RequestURI, r.Header.Get("Proxy-Authorization"), r.Header.Get("X-Forwarded-User"))
}

// proxyFor returns a Box for some hosts, and a function that gets a URL through its proxy, or else returns the error.
func proxyFor(t *testing.T, trusted *httptest.Server, hosts ...string) (*Box, func(string) string) {
	t.Helper()
	list, err := parseHosts(hosts)
	require.NoError(t, err)
	b := &Box{Sandbox: &Sandbox{hosts: list, upstream: &httpproxy.Config{}}, open: t.Context(), log: io.Discard}
	server := httptest.NewServer(http.HandlerFunc(b.proxy))
	t.Cleanup(server.Close)
	transport := trusted.Client().Transport.(*http.Transport).Clone()
	transport.Proxy = http.ProxyURL(&url.URL{Scheme: "http", Host: server.Listener.Addr().String()})
	return b, func(address string) string {
		response, err := (&http.Client{Transport: transport}).Get(address)
		if err != nil {
			return err.Error()
		}
		defer func() { _ = response.Body.Close() }()
		body, _ := io.ReadAll(response.Body)
		return string(body)
	}
}

func TestW25_TheProxyReachesOnlyAllowedHosts(t *testing.T) {
	t.Parallel()
	for _, server := range []*httptest.Server{httptest.NewServer(http.HandlerFunc(echo)), httptest.NewTLSServer(http.HandlerFunc(echo))} {
		t.Cleanup(server.Close)
		b, get := proxyFor(t, server, server.URL)
		require.Equal(t, "/@a%2fb?c;d", get(server.URL+"/@a%2fb?c;d"))
		require.Empty(t, b.Refusals())

		_, port, _ := net.SplitHostPort(server.Listener.Addr().String())
		for _, allowed := range []string{"packages.example", "*:" + port} {
			b, get = proxyFor(t, server, allowed)
			for _, name := range []string{"127.0.0.1", "localhost"} {
				require.Regexp(t, "Forbidden|does not allow", get(strings.Replace(server.URL, "127.0.0.1", name, 1)))
				require.Contains(t, b.Refusals(), name+":"+port)
			}
		}
	}
}

func TestACompanysProxy(t *testing.T) {
	t.Parallel()
	const credentials = "Basic dTpw"
	secure := httptest.NewTLSServer(http.HandlerFunc(echo)) // its certificate is for example.com
	defer secure.Close()
	company := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method != http.MethodConnect:
			echo(w, r)
		case r.Host != "example.com:443" || r.Header.Get("Proxy-Authorization") != credentials:
			w.WriteHeader(http.StatusForbidden)
		default:
			far, _ := net.Dial("tcp", secure.Listener.Addr().String())
			near, _, _ := http.NewResponseController(w).Hijack()
			fmt.Fprint(near, "HTTP/1.0 200 Connection established\r\n\r\n")
			join(t.Context(), near, far)
		}
	}))
	defer company.Close()
	b, get := proxyFor(t, secure, "example.com", "blocked.example")
	address := "http://u:p@" + company.Listener.Addr().String()
	b.upstream = &httpproxy.Config{HTTPProxy: address, HTTPSProxy: address}
	require.Equal(t, "/a", get("https://example.com/a"))
	require.Equal(t, "http://example.com/a"+credentials, get("http://example.com/a"))
	require.Contains(t, get("http://other.example/a"), "does not allow other.example.")
	require.NoError(t, b.Unreachable())
	require.Contains(t, get("https://blocked.example/a"), "Bad Gateway")
	require.EqualError(t, b.Unreachable(), "the runner's proxy responded with 403")
}

func TestW25_TheGatewayLeadsOnlyToTheRunsPart(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(echo))
	defer server.Close()
	const report, card = "/r/acme/1/ship/0/code?claim=c", "/v1/tenants/acme/cards/octo%2Fhello%231"
	g := newGateway(server.URL + "/below" + report)
	call := func(path, token string) *httptest.ResponseRecorder {
		request := httptest.NewRequest(http.MethodGet, path, nil)
		request.Header = http.Header{"Authorization": {"Bearer " + token}, "X-Forwarded-User": {"admin"}}
		response := httptest.NewRecorder()
		g.passToServer(response, request)
		return response
	}
	require.Equal(t, "/below"+report, call(report, "").Body.String())
	require.Equal(t, "/below"+card, call(card, g.ReportURL).Body.String())
	require.Equal(t, http.StatusForbidden, call(card, "trg_other").Code)
	for _, path := range []string{"/metrics", "/r/acme/2/ship/0/code", "/v1/tenants/other/cards/a", card + "/../../bots", card + "%2F..%2F..%2F..%2Fbots"} {
		require.Equal(t, http.StatusForbidden, call(path, g.ReportURL).Code, path)
	}
}
