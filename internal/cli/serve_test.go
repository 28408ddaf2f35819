package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/clitest"
)

// find returns the first group of what the expression finds.
func find(t *testing.T, text, expression string) string {
	t.Helper()
	m := regexp.MustCompile(expression).FindStringSubmatch(text)
	require.NotNil(t, m, "%s in:\n%s", expression, text)
	return m[1]
}

// ask sends a request on a connection of its own.
func ask(t *testing.T, method, url string, body []byte, header map[string]string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, bytes.NewReader(body))
	require.NoError(t, err)
	for k, v := range header {
		req.Header.Set(k, v)
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, string(text)
}

func TestServe(t *testing.T) {
	t.Parallel()
	file := clitest.WriteTriggers(t, clitest.GoodTriggers)
	key := filepath.Join(t.TempDir(), "key")
	require.NoError(t, os.WriteFile(key, []byte(seal.NewKey()), 0o600))
	p := begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--seal-key-file", key, "--apply", file, "--name", "replica-7")
	p.err.await(t, `"message":"ready"`)
	p.out.await(t, "admin token")
	require.Contains(t, p.err.String(), "IN MEMORY")
	require.Equal(t, "warn", find(t, p.err.String(), `"level":"(\w+)".*IN MEMORY`))
	base := "http://" + find(t, p.err.String(), `"listen":"([^"]+)"`)
	token := find(t, p.out.String(), `admin token, shown only once: (trg_\S+)`)
	hook := find(t, p.out.String(), `POST (/v1/tenants/acme/hooks/\S+)`)

	for _, path := range []string{"/healthz", "/readyz"} {
		status, _ := ask(t, http.MethodGet, base+path, nil, nil)
		require.Equal(t, http.StatusOK, status, path)
	}
	status, body := ask(t, http.MethodGet, base+"/v1/tenants/acme/events", nil, map[string]string{"Authorization": "Bearer " + token})
	require.Equal(t, http.StatusOK, status)
	require.JSONEq(t, `{"items":[]}`, body)
	status, body = ask(t, http.MethodPost, base+hook, []byte("{}"), map[string]string{
		"Content-Type": "application/json", githubsync.HeaderEvent: "ping", githubsync.HeaderDelivery: "1",
		githubsync.HeaderSignature: githubsync.Sign([]byte(clitest.FileHookSecret), []byte("{}")),
	})
	require.Equal(t, http.StatusOK, status)
	require.JSONEq(t, `{"status":"pong"}`, body)

	t.Log("a second one on its port fails, and says which")
	addr := strings.TrimPrefix(base, "http://")
	r := command(t, "serve", "--in-memory", "--listen", addr)
	require.Equal(t, 1, r.code)
	require.Contains(t, r.err, addr)
	require.Contains(t, r.err, "choose another address with --listen")

	p.interrupt()
	p.end(t)
	r = p.result(t)
	require.Zero(t, r.code, "an interrupt is no failure")
	lines := strings.Split(strings.TrimSpace(r.err), "\n")
	for _, line := range lines {
		require.True(t, json.Valid([]byte(line)), line)
	}
	require.Contains(t, lines[len(lines)-1], `"message":"stopped"`)
	require.Contains(t, lines[len(lines)-1], "replica-7")
}

// Without a database, everything is in one file that outlives the server: settings,
// secrets and tokens. Commands work on it while no server has it.
func TestServeKeepsEverything(t *testing.T) {
	t.Parallel()
	data := filepath.Join(t.TempDir(), "triggerd.db")
	serve := func(args ...string) (p *process, url string) {
		p = begin(t, append([]string{"serve", "--data", data, "--listen", "127.0.0.1:0"}, args...)...)
		p.err.await(t, `"message":"ready"`)
		return p, "http://" + find(t, p.err.String(), `"listen":"([^"]+)"`)
	}
	stop := func(p *process) {
		p.interrupt()
		p.end(t)
		require.Zero(t, p.code)
	}
	taken, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	r := command(t, "serve", "--data", data, "--listen", taken.Addr().String())
	require.NoError(t, taken.Close())
	require.Equal(t, exit.Failed, r.code)
	require.Contains(t, r.out, "data is stored in "+data+" (new, empty)\n")
	require.NotContains(t, r.out, "trg_", "the next start prints the token")

	p, _ := serve("--apply", clitest.WriteTriggers(t, clitest.GoodTriggers))
	p.out.await(t, "admin token")
	require.Contains(t, p.out.String(), "data is stored in "+data+"\n")
	token := find(t, p.out.String(), `(trg_\S+)`)
	hook := find(t, p.out.String(), `POST (/v1/tenants/acme/hooks/\S+)`)
	r = command(t, "tokens", "ls", "--data", data)
	require.Equal(t, exit.Failed, r.code)
	require.Contains(t, r.err, data+": another process has the file open. If that is a server, stop it first, or connect to it: set TRIGGERD_SERVER")
	r = command(t, "serve", "--data", data)
	require.Equal(t, exit.Failed, r.code)
	require.Contains(t, r.err, "another process has the file open. Stop that process")
	stop(p)

	r = command(t, "tokens", "create", "second", "--role", "admin", "--data", data)
	require.Zero(t, r.code, r.err)
	for _, path := range []string{data, data + ".key"} {
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.Equal(t, os.FileMode(0o600), info.Mode())
	}

	p, url := serve()
	require.Contains(t, p.out.String(), "data is stored in "+data+"\n")
	require.NotContains(t, p.err.String(), "NO SEAL KEY")
	require.NotContains(t, p.out.String(), "trg_", "a restart makes no further token")
	for _, token := range []string{token, strings.TrimSpace(r.out)} {
		status, body := ask(t, http.MethodGet, url+"/v1/tenants/acme/bots", nil, map[string]string{"Authorization": "Bearer " + token})
		require.Equal(t, http.StatusOK, status)
		require.Contains(t, body, "implementer")
	}
	status, _ := ask(t, http.MethodPost, url+hook, []byte("{}"), map[string]string{
		"Content-Type": "application/json", githubsync.HeaderEvent: "ping", githubsync.HeaderDelivery: "1",
		githubsync.HeaderSignature: githubsync.Sign([]byte(clitest.FileHookSecret), []byte("{}")),
	})
	require.Equal(t, http.StatusOK, status, "the hook's secret opens")
	stop(p)

	require.NoError(t, os.Remove(data+".key"))
	p, _ = serve()
	require.Contains(t, p.err.String(), "NO SEAL KEY", "a new key could not open the secrets")
	require.NoFileExists(t, data+".key")
	stop(p)
}

func TestSignInLink(t *testing.T) {
	t.Parallel()
	p := begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--sign-in-link")
	p.out.await(t, "/sign-in/")
	link := find(t, p.out.String(), `(http://localhost:\d+/sign-in/\S+)\n`)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, link, http.NoBody)
	require.NoError(t, err)
	resp, err := http.DefaultTransport.RoundTrip(req) // follows no redirect
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	require.Equal(t, http.StatusSeeOther, resp.StatusCode)
	require.Equal(t, "/w/home/boards/practice", resp.Header.Get("Location"), "a new server begins with a practice board")
	status, _ := ask(t, http.MethodGet, strings.Split(link, "/sign-in/")[0]+"/workspaces", nil, map[string]string{"Cookie": resp.Cookies()[0].String()})
	require.Equal(t, http.StatusOK, status)
	status, _ = ask(t, http.MethodGet, link, nil, nil)
	require.Equal(t, http.StatusGone, status)
	p.interrupt()
	p.end(t)
	require.NotContains(t, p.err.String(), filepath.Base(link), "the log")
}

func TestLogFlags(t *testing.T) {
	t.Parallel()
	p := begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--log-format", "console")
	p.err.await(t, "ready")
	p.interrupt()
	p.end(t)
	require.NotContains(t, p.result(t).err, "{")
	require.NotContains(t, p.result(t).err, "\x1b", "no colours")

	p = begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--log-level", "error")
	p.out.await(t, "admin token")
	p.interrupt()
	p.end(t)
	require.Zero(t, p.code)
	require.Empty(t, p.result(t).err)
}

// Not parallel, as it is the process's environment. Variables that are meant for another program
// cause a warning, and serve continues.
func TestUnsupportedTracingIsOnlyAWarning(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:1")
	for name, value := range map[string]string{
		"OTEL_EXPORTER_OTLP_PROTOCOL": "grpc", "OTEL_TRACES_EXPORTER": "otlp,console",
		"OTEL_SERVICE_NAME": "boards", "OTEL_TRACES_SAMPLER": "xray", "OTEL_EXPORTER_OTLP_TIMEOUT": "0",
	} {
		t.Setenv(name, value)
		r := command(t, "serve", "--mongo-uri", "mongodb://127.0.0.1:1/?serverSelectionTimeoutMS=10", "--store-timeout", "100ms")
		require.Equal(t, exit.Failed, r.code)
		require.Contains(t, r.err, "127.0.0.1:1", "it goes on to the database, and stops what it began")
		if name != "OTEL_EXPORTER_OTLP_PROTOCOL" && name != "OTEL_TRACES_EXPORTER" { // the library takes its default
			require.NotContains(t, r.err, "tracing: disabled")
		} else {
			require.Regexp(t, name+`: must be .*tracing: disabled`, r.err)
		}
		t.Setenv(name, "")
	}
}

// All lines of a replica say whose they are, those too that are before it starts
// and after it has stopped; and none says it twice.
func TestServeLogsItsName(t *testing.T) {
	t.Parallel()
	p := begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--debug-listen", "127.0.0.1:0", "--name", "replica-9")
	p.err.await(t, `"message":"ready"`)
	p.interrupt()
	p.end(t)
	require.Zero(t, p.result(t).code)
	for _, message := range []string{"IN MEMORY", "serving profiles", "ready", "stopping", "stopped"} {
		require.Contains(t, p.err.String(), message)
	}
	for line := range strings.Lines(p.err.String()) {
		require.Equal(t, 1, strings.Count(line, `"replica":"replica-9"`), line)
	}
}
