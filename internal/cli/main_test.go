package cli

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/build"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	waiting "github.com/triggerd/triggerd/internal/testing/wait"
)

// program is triggerd's name. A link of this name to the tests' binary runs triggerd, so that
// scripts need no other binary.
const program = "triggerd"

func TestMain(m *testing.M) {
	completionWait = wait
	if filepath.Base(os.Args[0]) == program {
		os.Exit(Main(build.Version, nil))
	}
	clitest.Main(m)
}

// wait bounds what a test waits for: far more than it takes.
const wait = waiting.Deadline

// nobody is a database that is not there.
const nobody = "mongodb://u:s3cret@127.0.0.1:1/"

// capture is a stream to read, and to wait on, while it is written.
type capture struct {
	mu      sync.Mutex
	buf     bytes.Buffer
	written chan struct{}
}

func newOutput() *capture { return &capture{written: make(chan struct{}, 1)} }

func (o *capture) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	select {
	case o.written <- struct{}{}:
	default:
	}
	return o.buf.Write(p)
}

func (o *capture) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.buf.String()
}

// await waits until the text was written. One goroutine may wait.
func (o *capture) await(t *testing.T, text string) {
	t.Helper()
	limit := time.After(wait)
	for !strings.Contains(o.String(), text) {
		select {
		case <-o.written:
		case <-limit:
			require.Failf(t, "waited in vain", "for %q in:\n%s", text, o)
		}
	}
}

// result is what a command left.
type result struct {
	code     int
	out, err string
}

// command runs a command to its end.
func command(t *testing.T, args ...string) result {
	t.Helper()
	p := begin(t, args...)
	p.end(t)
	return p.result(t)
}

// process is a command that runs in here.
type process struct {
	std       output.Streams
	out, err  *capture
	interrupt context.CancelFunc
	done      chan int
	code      int
}

func begin(t *testing.T, args ...string) *process {
	t.Helper()
	p := &process{out: newOutput(), err: newOutput(), done: make(chan int, 1)}
	p.std = output.Streams{Out: p.out, Err: p.err}
	ctx, cancel := context.WithCancel(t.Context())
	p.interrupt = cancel
	t.Cleanup(cancel)
	go func() { p.done <- runContext(ctx, args, p.std) }()
	return p
}

// end waits for the command.
func (p *process) end(t *testing.T) {
	t.Helper()
	select {
	case p.code = <-p.done:
	case <-time.After(wait):
		require.Failf(t, "the command does not end", "%s%s", p.out, p.err)
	}
}

func (p *process) result(t *testing.T) result {
	t.Helper()
	r := result{p.code, p.out.String(), p.err.String()}
	require.NotContains(t, r.out+r.err, "s3cret")
	return r
}

func TestVersion(t *testing.T) {
	t.Parallel()
	out, errs := newOutput(), newOutput()
	require.Zero(t, run([]string{"--version"}, output.Streams{Out: out, Err: errs}))
	require.Regexp(t, `^triggerd v\d+\.\d+\.\d+-dev( [0-9a-f]{40})? go1\.\S+\n$`, out.String())
	require.Empty(t, errs.String())
}

func TestHelp(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{}, {"triggers"}, {"help", "triggers"}, {"help", "triggers", "ls"}, {"--help"}, {"serve", "--help"}, {"apply", "-h"}, {"token", "create", "--help"}, {"launches", "ls", "--help"}} {
		r := command(t, args...)
		require.Zero(t, r.code, args)
		require.Contains(t, r.out, "Usage: triggerd")
		require.Empty(t, r.err, args)
	}
	top := command(t, "--help").out
	for _, says := range []string{"serve", "demo", "apply", "launches", "token", "schema", "version", "TRIGGERD_MONGO_URI"} {
		require.Contains(t, top, says)
	}
}

func TestWrongCalls(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		args []string
		says []string
	}{
		"no such command":            {[]string{"sreve"}, []string{"sreve", "--help"}},
		"unknown flag":               {[]string{"serve", "--leese", "1s"}, []string{"--leese", "--lease"}},
		"a flag of another command":  {[]string{"version", "--lease", "1s"}, []string{"--lease"}},
		"no duration":                {[]string{"serve", "--lease", "fast"}, []string{"--lease", "duration"}},
		"no number":                  {[]string{"serve", "--slots", "many"}, []string{"--slots"}},
		"no network":                 {[]string{"serve", "--bot-networks", "10.0.0.5"}, []string{"--bot-networks"}},
		"no such level":              {[]string{"serve", "--log-level", "loud"}, []string{"--log-level", "debug"}},
		"no such role":               {[]string{"token", "create", "x", "--role", "root", "--mongo-uri", nobody}, []string{"--role", "viewer"}},
		"apply without a file":       {[]string{"apply", "--mongo-uri", nobody}, []string{"--file"}},
		"no effect":                  {[]string{"launches", "show", "--mongo-uri", nobody}, []string{"<launch>"}},
		"schema without a database":  {[]string{"schema", "apply"}, []string{"--mongo-uri"}},
		"a URI in the wrong place":   {[]string{"serve", nobody}, []string{"unexpected argument mongodb://***@127.0.0.1:1/"}},
		"a URI for a duration":       {[]string{"serve", "--store-timeout", nobody}, []string{"--store-timeout: must be a duration, such as 90m, 24h, 30d or 1w\n"}},
		"a URI with an odd password": {[]string{"serve", "mongodb://u:s3cret@s3cret@h/"}, []string{"mongodb://***@h/"}},
	} {
		r := command(t, c.args...)
		require.Equal(t, exit.Usage, r.code, name)
		require.Empty(t, r.out, name)
		for _, s := range append(c.says, "triggerd: ", " --help`") {
			require.Contains(t, r.err, s, name)
		}
	}
}

// What can be refused without a database is.
func TestRefusedBeforeTheDatabase(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		args []string
		says []string
	}{
		"lease":               {[]string{"serve", "--lease", "1s", "--mongo-uri", nobody}, []string{"--lease", "--attempt-deadline"}},
		"lease, no mongo":     {[]string{"serve", "--lease", "1s"}, []string{"--lease", "--attempt-deadline"}},
		"HTTP timeout":        {[]string{"serve", "--http-timeout", "2m", "--mongo-uri", nobody}, []string{"--http-timeout", "--attempt-deadline"}},
		"retries":             {[]string{"serve", "--retry-base", "1h", "--mongo-uri", nobody}, []string{"--retry-base", "--retry-cap"}},
		"slots":               {[]string{"serve", "--slots", "0", "--mongo-uri", nobody}, []string{"--slots"}},
		"tenant":              {[]string{"launches", "ls", "--tenant", "A B", "--mongo-uri", nobody}, []string{"--tenant", "[A-Za-z0-9_-]"}},
		"limit":               {[]string{"launches", "ls", "--tenant", "acme", "--limit", "0", "--mongo-uri", nobody}, []string{"--limit", "10000"}},
		"an effect's id":      {[]string{"launches", "show", "nonsense here", "--mongo-uri", nobody}, []string{"12/ship", "launches ls"}},
		"dry run of nothing":  {[]string{"triggers", "dry-run", "--tenant", "acme", "--mongo-uri", nobody}, []string{"--file"}},
		"dry run of two":      {[]string{"triggers", "dry-run", "x", "-f", "y", "--tenant", "acme", "--mongo-uri", nobody}, []string{"--file"}},
		"last of a dry run":   {[]string{"triggers", "dry-run", "x", "--last", "1001", "--tenant", "acme", "--mongo-uri", nobody}, []string{"--last", "1000"}},
		"before of a dry run": {[]string{"triggers", "dry-run", "x", "--before=-1", "--tenant", "acme", "--mongo-uri", nobody}, []string{"--before"}},
		"no such draft":       {[]string{"triggers", "dry-run", "-f", "/nowhere/draft.yaml", "--tenant", "acme", "--mongo-uri", nobody}, []string{"/nowhere/draft.yaml"}},
		"tenant of a dry run": {[]string{"triggers", "dry-run", "x", "--tenant", "A B", "--mongo-uri", nobody}, []string{"--tenant"}},
		"explain's tenant":    {[]string{"triggers", "explain", "--card", "x", "--tenant", "A B", "--mongo-uri", nobody}, []string{"--tenant"}},
		"limit of a log":      {[]string{"triggers", "log", "x", "--limit", "0", "--tenant", "acme", "--mongo-uri", nobody}, []string{"--limit"}},
		"nowhere":             {[]string{"launches", "ls", "--tenant", "acme"}, []string{"TRIGGERD_SERVER", "TRIGGERD_TOKEN", "TRIGGERD_MONGO_URI"}},
		"two places":          {[]string{"launches", "ls", "--tenant", "acme", "--server", "https://h", "--mongo-uri", nobody}, []string{"--server", "--mongo-uri"}},
		"a token over http":   {[]string{"launches", "ls", "--tenant", "acme", "--server", "http://h"}, []string{"--server", "https", "--insecure-http"}},
		"http as asked for":   {[]string{"launches", "ls", "--tenant", "acme", "--server", "http://h", "--insecure-http"}, []string{"TRIGGERD_TOKEN"}},
		"no token":            {[]string{"launches", "ls", "--tenant", "acme", "--server", "https://h"}, []string{"TRIGGERD_TOKEN", "--token-file"}},
		"no token file":       {[]string{"launches", "ls", "--tenant", "acme", "--server", "https://h", "--token-file", "/nowhere/t"}, []string{"--token-file", "/nowhere/t"}},
		"a token file alone":  {[]string{"launches", "ls", "--tenant", "acme", "--mongo-uri", nobody, "--token-file", "/nowhere/t"}, []string{"--token-file", "--server"}},
		"who, of a server":    {[]string{"pauses", "--server", "https://h", "--by", "me"}, []string{"--by", "--server"}},
		"log's tenant":        {[]string{"triggers", "log", "x", "--tenant", "A B", "--mongo-uri", nobody}, []string{"--tenant"}},
		"seal key file":       {[]string{"serve", "--seal-key-file", "/nowhere/key", "--mongo-uri", nobody}, []string{"seal key file", "/nowhere/key"}},
		"no such file":        {[]string{"apply", "-f", "/nowhere/triggers.yaml", "--mongo-uri", nobody}, []string{"/nowhere/triggers.yaml"}},
		"no such file, serve": {[]string{"serve", "--apply", "/nowhere/triggers.yaml", "--mongo-uri", nobody}, []string{"/nowhere/triggers.yaml"}},
	} {
		r := command(t, c.args...)
		require.Equal(t, 1, r.code, name)
		require.Empty(t, r.out, name)
		require.NotContains(t, r.err, "MongoDB", name)
		for _, s := range c.says {
			require.Contains(t, r.err, s, name)
		}
	}
}

// A database that is not there is named, without its password, within seconds.
func TestNoDatabase(t *testing.T) {
	t.Parallel()
	file := clitest.WriteTriggers(t, clitest.GoodTriggers)
	for name, args := range map[string][]string{
		"serve":            {"serve", "--listen", "127.0.0.1:0"},
		"demo":             {"demo"},
		"apply":            {"apply", "-f", file},
		"dry run":          {"apply", "-f", file, "--dry-run"},
		"token create":     {"token", "create", "x", "--tenant", "acme"},
		"token ls":         {"token", "ls"},
		"token revoke":     {"token", "revoke", "x"},
		"launches ls":      {"launches", "ls", "--tenant", "acme"},
		"launches show":    {"launches", "show", "acme/000000000001|x"},
		"replay":           {"launches", "retry", "acme/000000000001|x"},
		"bulk":             {"launches", "discard", "--all", "--tenant", "acme", "--state", "failed"},
		"resolve":          {"launches", "resolve", "acme/000000000001|x", "--confirmed"},
		"pause":            {"pause", "--fleet"},
		"resume":           {"resume", "--fleet"},
		"pauses":           {"pauses"},
		"triggers ls":      {"triggers", "ls", "--tenant", "acme"},
		"triggers pause":   {"triggers", "pause", "x", "--tenant", "acme"},
		"triggers resume":  {"triggers", "resume", "x", "--tenant", "acme"},
		"triggers explain": {"triggers", "explain", "--card", "x", "--tenant", "acme"},
		"triggers dry-run": {"triggers", "dry-run", "x", "--tenant", "acme"},
		"triggers log":     {"triggers", "log", "x", "--tenant", "acme"},
		"schema apply":     {"schema", "apply"},
		"schema check":     {"schema", "check"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := command(t, append(args, "--mongo-uri", nobody+"?serverSelectionTimeoutMS=3600000", "--store-timeout", "300ms")...)
			require.Equal(t, 1, r.code)
			require.Contains(t, r.err, "127.0.0.1:1")
			require.Empty(t, r.out)
		})
	}
	for name, uri := range map[string]string{
		"no scheme": "u:s3cret@127.0.0.1:1", "another scheme": "postgres://u:s3cret@127.0.0.1:1/", "a bad port": "mongodb://u:s3cret@127.0.0.1:99999/",
		"no host": "mongodb://u:s3cret@/", "a bad option": "mongodb://u:s3cret@127.0.0.1:1/?w=-1",
	} {
		r := command(t, "serve", "--mongo-uri", uri, "--store-timeout", "300ms")
		require.Equal(t, 1, r.code, name)
		require.Contains(t, r.err, "URI is not valid", name)
	}
}

// A misspelt variable must not start a server on a new, empty store.
func TestUnknownVariables(t *testing.T) {
	t.Setenv("TRIGGERD_MONGO_URL", nobody)
	r := command(t, "serve")
	require.Equal(t, exit.Usage, r.code)
	require.Contains(t, r.err, "TRIGGERD_MONGO_URL is unknown: did you mean TRIGGERD_MONGO_URI?")
	require.NoError(t, os.Unsetenv("TRIGGERD_MONGO_URL"))
	for _, name := range []string{
		"TRIGGERD_SERVICE_HOST", "TRIGGERD_SERVICE_PORT_HTTP", "TRIGGERD_PORT", "TRIGGERD_PORT_8080_TCP_ADDR",
		"TRIGGERD_MONGODB_SERVICE_HOST", "TRIGGERD_MONGODB_PORT_27017_TCP", "TRIGGERD_TEST_SEED",
	} {
		t.Setenv(name, "x")
	}
	r = command(t, "version")
	require.Zero(t, r.code, r.err)
	for name, closest := range map[string]string{"TRIGGERD_LSITEN": "TRIGGERD_LISTEN", "TRIGGERD_SLOT": "TRIGGERD_SLOTS", "TRIGGERD_SEALKEY": "TRIGGERD_SEAL_KEY"} {
		t.Setenv(name, "")
		require.Contains(t, command(t, "version").err, "did you mean "+closest+"?")
		require.NoError(t, os.Unsetenv(name))
	}
}

// Flags win over the environment, and that over the defaults. (It sets the
// environment, so that it runs alone.)
func TestEnvironment(t *testing.T) {
	t.Setenv("TRIGGERD_MONGO_URI", nobody)
	t.Setenv("TRIGGERD_TENANT", "A B")
	r := command(t, "launches", "ls")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.err, "--tenant")
	r = command(t, "launches", "ls", "--tenant", "acme", "--limit", "0")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.err, "--limit")
	t.Setenv("TRIGGERD_LEASE", "1s")
	r = command(t, "serve")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.err, "--lease")
	t.Setenv("TRIGGERD_SEAL_KEY", "s3cret")
	r = command(t, "serve", "--lease", "2m")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.err, "TRIGGERD_SEAL_KEY")
	t.Setenv("TRIGGERD_LEASE", "s3cret")
	r = command(t, "version")
	require.Zero(t, r.code)
}
