package giteatest

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// StartGiteaBehindProxy is StartGitea behind a reverse proxy that replaces the Date header with its own time, as nginx
// does. shiftDate sets how far the proxy's clock is ahead.
func StartGiteaBehindProxy(tb testing.TB) (_ *Server, shiftDate func(time.Duration)) {
	tb.Helper()
	var ahead atomic.Int64
	server := startGitea(tb, func(server string) string {
		target, err := url.Parse(server)
		require.NoError(tb, err)
		proxy := httputil.NewSingleHostReverseProxy(target)
		proxy.ModifyResponse = func(r *http.Response) error {
			r.Header.Set("Date", time.Now().Add(time.Duration(ahead.Load())).UTC().Format(http.TimeFormat))
			return nil
		}
		front := httptest.NewServer(proxy)
		tb.Cleanup(front.Close)
		return front.URL
	})
	return server, func(d time.Duration) { ahead.Store(int64(d)) }
}
