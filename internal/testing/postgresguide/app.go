//go:build soak

package postgresguide

import (
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// App is a copy of a test's testdata. Each titled block of the guide is a file there, and migration.sql is the printed schema.
type App struct {
	// Dir has the files, and Address is where the application has to listen.
	Dir, Address string
	// Env is added to the environment of the application's commands.
	Env []string
	// Owner is a connection of the tables' owner.
	Owner *testpg.Conn

	t       *testing.T
	url     func(role string) string
	flags   []string // those that serve and doctor share
	replica *chaos.Replica
	token   string
}

// New creates an application. The application and triggerd reach the database at the URL of their role.
func New(t *testing.T, db *testpg.Database, url func(role string) string) *App {
	t.Helper()
	a := &App{t: t, url: url, Dir: t.TempDir(), Address: freeport.Address(t), Owner: db.Connect(t, testpg.Owner)}
	a.Env = []string{"DATABASE_URL=" + url(testpg.Owner)}
	require.NoError(t, os.CopyFS(a.Dir, os.DirFS("testdata")))
	for _, block := range manual.Read(t, "docs/your-application-postgres.md").Blocks {
		switch {
		case block.Title == "":
		case block.Language == "sql":
			a.Write(block.Title+".sql", block.Text)
		default:
			a.Write(block.Title, block.Text)
		}
	}
	schema, stderr, code := chaos.Run(t, nil, "postgres", "schema")
	require.Zero(t, code, stderr)
	a.Write("migration.sql", schema)
	return a
}

// Read returns one of the application's files.
func (a *App) Read(name string) string {
	a.t.Helper()
	text, err := os.ReadFile(filepath.Join(a.Dir, name))
	require.NoError(a.t, err)
	return string(text)
}

// Write saves one of the application's files.
func (a *App) Write(name, text string) {
	a.t.Helper()
	require.NoError(a.t, os.WriteFile(filepath.Join(a.Dir, name), []byte(text), 0o600))
}

func (a *App) command(args []string) *exec.Cmd {
	cmd := exec.CommandContext(a.t.Context(), args[0], args[1:]...) //nolint:gosec // a test's own command
	cmd.Dir = a.Dir
	cmd.Env = append(os.Environ(), a.Env...)
	return cmd
}

// Run runs a command in the application's directory, and returns its standard output.
func (a *App) Run(args ...string) string {
	a.t.Helper()
	var log strings.Builder
	cmd := a.command(args)
	cmd.Stderr = &log
	out, err := cmd.Output()
	require.NoError(a.t, err, "%s%s", out, &log)
	return string(out)
}

// Serve starts the application's server, whose handler is at a path, and a replica. It returns once the schema gives links.
func (a *App) Serve(path string, args ...string) {
	t := a.t
	t.Helper()
	var log strings.Builder
	server := a.command(args)
	server.Stderr = &log
	require.NoError(t, server.Start())
	var exit error
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		exit = server.Wait()
	}()
	t.Cleanup(func() {
		<-exited // the test's context has ended it
		if t.Failed() {
			t.Log(exit, log.String())
		}
	})
	wait.Until(t, "the application's server", func() bool {
		select {
		case <-exited:
			require.FailNow(t, "the application's server has ended")
		default:
		}
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", a.Address)
		return err == nil && conn.Close() == nil
	})

	address := freeport.Address(t)
	a.flags = []string{"--application-postgres", a.url(testpg.Reader), "--application-handler", "http://" + a.Address + path}
	a.replica = chaos.Serve(t, nil, "replica", append([]string{
		"--data", filepath.Join(t.TempDir(), "triggerd.db"), "--listen", address, "--public-url", "http://" + address, "--retry-base", "200ms",
	}, a.flags...)...)
	a.token = a.replica.Printed(t, `(trg_[\w-]+)`)
	a.Env = append(a.Env, "TRIGGERD_SERVER=http://"+address, "TRIGGERD_TOKEN="+a.token)
	wait.Until(t, "the replica's address", func() bool {
		return testpg.Value[bool](a.Owner, "select exists (select from triggerd.reader where public_url is not null)")
	})
}

// send follows redirects. It returns the last response's URL, status and body.
func (a *App) send(client *http.Client, method, address, body string, header http.Header) (last *url.URL, status int, text string) {
	a.t.Helper()
	request, err := http.NewRequestWithContext(a.t.Context(), method, address, strings.NewReader(body))
	require.NoError(a.t, err)
	request.Header = header
	response, err := client.Do(request)
	require.NoError(a.t, err)
	defer func() { _ = response.Body.Close() }()
	content, err := io.ReadAll(response.Body)
	require.NoError(a.t, err)
	return response.Request.URL, response.StatusCode, string(content)
}

// Request sends a user's form to the application. The header X-User stands in for a sign-in.
func (a *App) Request(user, method, path string, form url.Values) (status int, text string) {
	a.t.Helper()
	header := http.Header{"X-User": {user}, "Content-Type": {"application/x-www-form-urlencoded"}}
	_, status, text = a.send(http.DefaultClient, method, "http://"+a.Address+path, form.Encode(), header)
	return status, text
}

// Call sends an admin's request to triggerd's API, and returns the response's body.
func (a *App) Call(method, path, body string) string {
	a.t.Helper()
	return a.callWith(a.token, method, path, body)
}

func (a *App) callWith(token, method, path, body string) string {
	a.t.Helper()
	header := http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	_, status, text := a.send(http.DefaultClient, method, "http://"+a.replica.Addr+path, body, header)
	require.Less(a.t, status, http.StatusMultipleChoices, text)
	return text
}

// SignIn opens an address that is or redirects to a link, and requires that the user arrives at the team's triggers.
func (a *App) SignIn(team testpg.Team, user, address string) {
	a.t.Helper()
	jar, err := cookiejar.New(nil)
	require.NoError(a.t, err)
	browser := &http.Client{Jar: jar}
	link, status, page := a.send(browser, http.MethodGet, address, "", http.Header{"X-User": {user}})
	require.Equal(a.t, http.StatusOK, status, page)
	code := link.RawQuery
	link.RawQuery = ""
	last, status, page := a.send(browser, http.MethodPost, link.String(), code, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}})
	require.Equal(a.t, http.StatusOK, status, page)
	require.Equal(a.t, "/w/"+team.ID+"/triggers", last.Path)
	wait.Until(a.t, "the import", func() bool { return a.IsRead(team) })
}

// IsRead reports whether triggerd has read all of a team's changes.
func (a *App) IsRead(team testpg.Team) bool {
	return !testpg.Value[bool](a.Owner, "select is_pending from triggerd.pending($1)", team.ID)
}
