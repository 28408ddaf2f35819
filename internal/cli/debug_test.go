package cli

import (
	"net/http"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
)

// Profiles are served where they were asked for, and nowhere else; nothing else
// is served there.
func TestDebugListen(t *testing.T) {
	t.Parallel()
	p := begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--debug-listen", "127.0.0.1:0")
	p.err.await(t, `"message":"ready"`)
	at := regexp.MustCompile(`"listen":"([^"]+)"`).FindAllStringSubmatch(p.err.String(), -1)
	require.Len(t, at, 2, "%s", p.err)
	profiles, api := "http://"+at[0][1], "http://"+at[1][1]
	for path, says := range map[string]string{
		"/debug/pprof/": "goroutine", "/debug/pprof/goroutine?debug=1": "goroutine profile", "/debug/pprof/cmdline": os.Args[0],
	} {
		status, body := ask(t, http.MethodGet, profiles+path, nil, nil)
		require.Equal(t, http.StatusOK, status, path)
		require.Contains(t, body, says, path)
		status, _ = ask(t, http.MethodGet, api+path, nil, nil)
		require.Equal(t, http.StatusNotFound, status, path)
	}
	for _, path := range []string{"/", "/metrics", "/readyz", "/v1/tenants"} {
		status, _ := ask(t, http.MethodGet, profiles+path, nil, nil)
		require.Equal(t, http.StatusNotFound, status, path)
	}
	p.interrupt()
	p.end(t)
	require.Zero(t, p.result(t).code)

	t.Log("off by default")
	p = begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0")
	p.err.await(t, `"message":"ready"`)
	require.NotContains(t, p.err.String(), "profiles")
	p.interrupt()
	p.end(t)
}

func TestDebugListenIsCheckedAtTheDoor(t *testing.T) {
	t.Parallel()
	r := command(t, "serve", "--debug-listen", ":0", "--mongo-uri", nobody)
	require.Equal(t, exit.Failed, r.code)
	require.Regexp(t, `triggerd: --debug-listen: `, r.err)
	require.NotContains(t, r.err, "MongoDB", "it is refused at the door")
}
