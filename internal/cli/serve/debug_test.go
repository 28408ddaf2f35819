package serve

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

// Profiles are for this machine alone.
func TestDebugListenCheck(t *testing.T) {
	t.Parallel()
	for addr, ok := range map[string]bool{
		"": true, "127.0.0.1:0": true, "127.8.9.1:6060": true, "[::1]:6060": true, "[::ffff:127.0.0.1]:6060": true, "localhost:6060": true,
		":6060": false, "0.0.0.0:6060": false, "[::]:6060": false, "10.0.0.7:6060": false, "localhost.example.org:6060": false,
		"2130706433:6060": false, "s3cret": false, "::1:6060": false, "[fe80::1%lo]:6060": false,
	} {
		err := debugFlags{DebugListen: addr}.checkDebug()
		if ok {
			require.NoError(t, err, addr)
			continue
		}
		require.ErrorContains(t, err, "--debug-listen", addr)
		require.NotContains(t, err.Error(), "s3cret")
	}
}

func TestProfilesRejectAForeignHost(t *testing.T) {
	t.Parallel()
	for host, code := range map[string]int{"localhost:6060": 200, "[::1]:6060": 200, "evil.example:6060": 403, "": 403} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/debug/pprof/cmdline", http.NoBody)
		r.Host = host
		profiles().ServeHTTP(w, r)
		require.Equal(t, code, w.Code, "a web page whose name leads to this machine: %q", host)
	}
}
