package giteatest

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

// proxyBelow starts a reverse proxy that serves a server under a sub-path and nowhere else, and returns that
// address. With rewrite, it also replaces the server's address in the responses.
func proxyBelow(tb testing.TB, server, subPath string, rewrite bool) (public string) {
	tb.Helper()
	target, err := url.Parse(server)
	require.NoError(tb, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	front := httptest.NewUnstartedServer(http.StripPrefix(subPath, proxy))
	public = "http://" + front.Listener.Addr().String() + subPath
	if rewrite {
		proxy.ModifyResponse = func(r *http.Response) error {
			body, err := io.ReadAll(r.Body)
			_ = r.Body.Close()
			r.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte(server), []byte(public))))
			r.Header.Del("Content-Length")
			return err
		}
	}
	front.Start()
	tb.Cleanup(front.Close)
	return public
}

// Below moves a stand-in under a sub-path, such as /git. Its webhooks keep the former address.
func (s *Server) Below(tb testing.TB, subPath string) *Server {
	tb.Helper()
	s.URL = proxyBelow(tb, s.URL, subPath, true)
	return s
}
