// Package kanbanpostgres_test runs docs/examples/kanban-postgres as `make kanban DATABASE=postgres` does.
package kanbanpostgres_test

import (
	"bufio"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

func TestMain(m *testing.M) {
	remove := chaos.Build()
	code := m.Run()
	browser.Close()
	remove()
	os.Exit(code)
}

// example is the running script.
type example struct {
	t      *testing.T
	appURL string
	db     *testpg.Conn
	// triggerdURL and token are the operator's.
	triggerdURL, token string
	// tempDir is the script's TMPDIR, and group is its process group.
	tempDir string
	group   int
	// interrupt presses Ctrl-C, and waits for the end.
	interrupt func()
}

func start(t *testing.T) *example {
	t.Helper()
	return startWith(t, chaos.Binary)
}

// startWith is start with another program as triggerd.
func startWith(t *testing.T, triggerd string) *example {
	t.Helper()
	tier.Needs(t, "PostgreSQL")
	inputs.GoSources(t)
	inputs.Files(t, "scripts/kanban-postgres", "docs/examples/kanban")
	chaos.DependOnBinary(t)
	bin := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-o", bin, "./docs/examples/kanban-postgres", "./internal/testing/testpg/start")
	build.Dir = inputs.Root
	out, err := build.CombinedOutput()
	require.NoError(t, err, string(out))

	e := &example{t: t, tempDir: t.TempDir()}
	cmd := exec.Command(filepath.Join(bin, "start"), "scripts/kanban-postgres", triggerd, filepath.Join(bin, "kanban-postgres"))
	cmd.Dir = inputs.Root
	cmd.Env = append(os.Environ(), "TMPDIR="+e.tempDir)
	// A user's own settings must not reach the example.
	cmd.Env = append(cmd.Env, "PGSSLMODE=require", "TRIGGERD_MONGO_URI=unusable")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	e.group = cmd.Process.Pid
	e.interrupt = sync.OnceFunc(func() {
		require.NoError(t, syscall.Kill(-e.group, syscall.SIGINT))
		_ = cmd.Wait() // the status is that of an interrupted program
	})
	t.Cleanup(e.interrupt)

	lines := bufio.NewScanner(stdout)
	addressAfter := func(prefix string) string {
		for lines.Scan() {
			if rest, ok := strings.CutPrefix(lines.Text(), prefix); ok {
				return strings.Fields(rest)[0]
			}
		}
		require.FailNow(t, "the script has ended", "it hasn't printed %q", prefix)
		return ""
	}
	e.db = testpg.Connect(t, strings.Replace(addressAfter("PostgreSQL runs at "), testpg.Owner, testpg.Admin, 1))
	e.triggerdURL = addressAfter("For the operator's pages, sign in at ")
	_, e.token, _ = strings.Cut(lines.Text(), "with the token ")
	e.appURL = addressAfter("The kanban application runs at ")
	return e
}

// awaitRows waits until a query returns these texts.
func (e *example) awaitRows(query string, want ...string) {
	e.t.Helper()
	wait.Until(e.t, query+" returns "+strings.Join(want, ", "), func() bool {
		return slices.Equal(want, testpg.Values[string](e.db, query))
	})
}

// send makes a request to the application, and returns the response's status and body.
func (e *example) send(method, path, body string, header http.Header) (status int, response string) {
	e.t.Helper()
	request, err := http.NewRequestWithContext(e.t.Context(), method, e.appURL+path, strings.NewReader(body))
	require.NoError(e.t, err)
	request.Header = header
	got, err := http.DefaultClient.Do(request)
	require.NoError(e.t, err)
	defer func() { _ = got.Body.Close() }()
	text, err := io.ReadAll(got.Body)
	require.NoError(e.t, err)
	return got.StatusCode, string(text)
}

// write makes one of the page's requests as Mona.
func (e *example) write(method, path, body string) {
	e.t.Helper()
	status, response := e.send(method, "/teams/northwind/"+path, body, http.Header{"X-User": {"u1"}})
	require.Equal(e.t, http.StatusOK, status, response)
}
