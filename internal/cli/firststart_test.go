package cli

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const firstBoard = "boards: [{name: work, columns: [{id: todo}]}]\n"

func atEmptyDatabase(t *testing.T) *operator {
	t.Helper()
	store := testdb.Store(t)
	return &operator{store, []string{"--mongo-uri", testdb.URI(t), "--database", store.Database().Name()}}
}

func atEmptyServer(t *testing.T) *operator {
	t.Helper()
	store := boardmem.New()
	srv := httptest.NewServer(api.New(api.Params{Store: store, Sealer: clitest.NewSealer(t), Logger: zerolog.Nop()}))
	t.Cleanup(srv.Close)
	_, token, err := api.TokenCreate(t.Context(), store, api.TokenParams{Name: "t", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte(token), 0o600))
	return &operator{flags: []string{"--server", srv.URL, "--token-file", file}}
}

// onEmptyTargets runs a test on a server and on MongoDB, both without a tenant.
func onEmptyTargets(t *testing.T, name string, test func(*testing.T, *operator)) {
	t.Helper()
	t.Run(name+" on a server", func(t *testing.T) {
		t.Parallel()
		test(t, atEmptyServer(t))
	})
	t.Run(name+" on a database", func(t *testing.T) {
		t.Parallel()
		test(t, atEmptyDatabase(t))
	})
}

func TestFirstStartCreatesOnlyTheFirstTenant(t *testing.T) {
	t.Parallel()
	file := clitest.WriteTriggers(t, firstBoard)
	for name, args := range map[string][]string{
		"apply":  {"apply", file},
		"create": {"boards", "create", "work", "--column", "todo"},
		"token":  {"tokens", "create", "ci"},
		"invite": {"tokens", "invite", "colleague"},
	} {
		onEmptyTargets(t, name, func(t *testing.T, o *operator) {
			o.ok(t, args...)
			o.ok(t, "tenants", "show", "home")
		})
		onEmptyTargets(t, name+" with a tenant", func(t *testing.T, o *operator) {
			o.ok(t, append(args, "--tenant", "acme")...)
			o.ok(t, "tenants", "show", "acme")
			require.NotZero(t, o.run(t, append(args, "--tenant", "acne")...).code)
			require.NotRegexp(t, "home|acne", o.ok(t, "tenants", "ls"))
		})
	}
	onEmptyTargets(t, "none", func(t *testing.T, o *operator) {
		require.Contains(t, o.ok(t, "apply", file, "--dry-run", "--tenant", "acme"), "+ tenant acme\n+ board work\n")
		require.Contains(t, o.refused(t, "apply", clitest.WriteTriggers(t, "triggers: [{name: a, bot: nobody}]")), ":1: triggers[0].bot")
		require.Contains(t, o.run(t, "launches", "ls").err, "There is no tenant yet")
		o.ok(t, "tokens", "create", "me", "--role", "admin")
		require.NotRegexp(t, "home|acme", o.ok(t, "tenants", "ls"))
	})
}

func TestFirstStartByACommandCreatesTheIndexes(t *testing.T) {
	t.Parallel()
	o := &operator{flags: []string{"--mongo-uri", testdb.URI(t), "--database", testdb.Name(t)}}
	o.ok(t, "apply", "--dry-run", clitest.WriteTriggers(t, firstBoard))
	o.ok(t, "boards", "create", "work", "--column", "todo")
	o.ok(t, "schema", "check")
}

func TestFirstStartNeedsNoTenantFlag(t *testing.T) {
	t.Parallel()
	commands := map[string]int{
		"apply " + clitest.WriteTriggers(t, firstBoard): exit.Done,
		"launches ls":                         exit.Done,
		"cards ls":                            exit.Done,
		"events ls":                           exit.Done,
		"tokens create ci":                    exit.Done,
		"pause --bot agent":                   exit.Done,
		"launches retry --all --state failed": exit.Done,
		"launches show 9/ship":                exit.Missing,
		"launches retry work-9":               exit.Missing,
	}
	onEmptyTargets(t, "commands", func(t *testing.T, o *operator) {
		o.ok(t, "bots", "create", "agent", "--kind", "pull", "--tenant", "acme")
		for line, code := range commands {
			r := o.run(t, strings.Fields(line)...)
			require.Equal(t, code, r.code, "%s: %s", line, r.err)
		}
		require.Contains(t, o.refused(t, "pause"), "a scope is required")
		require.Contains(t, o.ok(t, "audit"), "create-tenant", "the fleet's log")

		o.ok(t, "tenants", "create", "other")
		for line := range commands {
			r := o.run(t, strings.Fields(line)...)
			require.NotZero(t, r.code, line)
			require.Regexp(t, "--tenant.*There are several tenants: acme, other\n", r.err, line)
		}
		o.missing(t, "launches", "show", "acme/000000000009|ship") // a full id names its tenant
		require.Regexp(t, "(?s)id: acme.*id: other", o.ok(t, "export"))
		require.Contains(t, o.ok(t, "pauses"), "agent")
	})
	editor := atServer(t, trigger.RoleEditor)
	require.Contains(t, editor.ok(t, "export"), "id: acme")
	editor.ok(t, "pauses")
}

// Not parallel, because it sets variables.
func TestFirstStartWithSeveralTargets(t *testing.T) {
	database := atEmptyDatabase(t)
	database.ok(t, "tenants", "create", "in-database")
	server := atEmptyServer(t)
	server.ok(t, "tenants", "create", "on-server")
	shell := &operator{}

	t.Setenv("TRIGGERD_MONGO_URI", database.flags[1])
	t.Setenv("TRIGGERD_DATABASE", database.flags[3])
	t.Setenv("TRIGGERD_BY", "operator")
	require.Contains(t, server.ok(t, "tenants", "ls"), "on-server")

	t.Setenv("TRIGGERD_SERVER", server.flags[1])
	require.Contains(t, shell.refused(t, "tenants", "ls"), "no token", "it must not fall back to the database")
	shell.ok(t, "tokens", "create", "bootstrap", "--role", "admin")
	require.Contains(t, database.ok(t, "tokens", "ls"), "bootstrap")

	t.Setenv("TRIGGERD_TOKEN_FILE", server.flags[3])
	shell.ok(t, "tokens", "create", "second", "--role", "admin")
	require.Contains(t, server.ok(t, "tokens", "ls"), "second")
	require.Contains(t, shell.ok(t, "tenants", "ls"), "on-server")
	require.Contains(t, database.ok(t, "tenants", "ls"), "in-database")
	require.Contains(t, server.refused(t, "tenants", "ls", "--mongo-uri", database.flags[1]), "unset all but one")
}

func TestFirstStartOfTwoReplicas(t *testing.T) {
	t.Parallel()
	o := atEmptyDatabase(t)
	file := clitest.WriteTriggers(t, firstBoard)
	serve := func(flags ...string) *process {
		args := append([]string{"serve", "--listen", "127.0.0.1:0", "--apply", file}, o.flags...)
		return begin(t, append(args, flags...)...)
	}
	stop := func(p *process) {
		p.interrupt()
		p.end(t)
		require.Zero(t, p.code)
		require.NotContains(t, p.err.String(), api.TokenPrefix)
	}
	asked := serve("--sign-in-link")
	plain := serve()
	asked.out.await(t, "/sign-in/")
	plain.out.await(t, "to use the API, create an admin token")
	link := find(t, asked.out.String(), `(/sign-in/\S+)`)
	base := "http://" + find(t, plain.err.String(), `"listen":"([^"]+)"`)
	stop(asked)
	requireSharedLink(t, o, base, link)
	stop(plain)
	require.NotContains(t, plain.out.String(), api.TokenPrefix)
	require.Contains(t, o.ok(t, "boards", "ls"), "work")

	restart := func() string {
		p := serve("--sign-in-link")
		p.out.await(t, "/sign-in/")
		stop(p)
		return p.out.String()
	}
	hint := find(t, restart(), "`triggerd (tokens create .*)`") // a browser's session is no token for the API
	r := command(t, append(words(hint), "--mongo-uri", testdb.URI(t))...)
	require.Zero(t, r.code, r.err)
	require.NotContains(t, restart(), "create an admin token")
}

// requireSharedLink opens a sign-in link at a replica that did not print it.
func requireSharedLink(t *testing.T, o *operator, base, link string) {
	t.Helper()
	requireExpiry := func(after time.Duration) {
		tokens, err := o.store.Tokens().List(t.Context(), "")
		require.NoError(t, err)
		require.Len(t, tokens, 1)
		require.True(t, tokens[0].Session)
		require.WithinRange(t, tokens[0].ExpiresAt, tokens[0].CreatedAt.Add(after-time.Second), o.store.Now().Add(after+time.Second))
	}
	requireExpiry(10 * time.Minute)
	status, _ := ask(t, http.MethodGet, base+"/v1/me", nil, map[string]string{"Authorization": "Bearer " + filepath.Base(link)})
	require.Equal(t, http.StatusUnauthorized, status, "the code is no token")

	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, base+link, http.NoBody)
	require.NoError(t, err)
	req.Close = true
	resp, err := http.DefaultTransport.RoundTrip(req) // follows no redirect
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	require.Equal(t, http.StatusSeeOther, resp.StatusCode)
	_, page := ask(t, http.MethodGet, base+"/w/home/boards/work", nil, map[string]string{"Cookie": resp.Cookies()[0].String()})
	require.Contains(t, page, ">Sign out")
	requireExpiry(30 * 24 * time.Hour)

	invitation := find(t, o.ok(t, "tokens", "invite", "colleague"), `code=(\S+)`)
	for _, path := range []string{link, link + "%0A%20x", "/sign-in/" + invitation} {
		status, _ := ask(t, http.MethodGet, base+path, nil, nil)
		require.Equal(t, http.StatusGone, status, path)
	}
}
