//go:build soak

package postgresdjango

import (
	"net"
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

func TestMain(m *testing.M) {
	defer chaos.Build()()
	m.Run()
}

// project is a copy of the application, with the guide's examples in it.
type project struct {
	t   *testing.T
	dir string
	env []string
}

func newProject(t *testing.T) *project {
	t.Helper()
	p := &project{t: t, dir: t.TempDir(), env: []string{"DJANGO_SETTINGS_MODULE=settings", "MASTER_SECRET=example"}}
	require.NoError(t, os.CopyFS(p.dir, os.DirFS("testdata")))
	for _, block := range manual.Read(t, "docs/your-application-postgres.md").Blocks {
		switch block.Language {
		case "python":
			p.write("kanban/"+block.Title, block.Text)
		case "sql":
			p.write(block.Title+".sql", block.Text)
		}
	}
	return p
}

func (p *project) write(name, text string) {
	p.t.Helper()
	require.NoError(p.t, os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600))
}

// python returns a command of Debian's Python, which has Debian's Django.
func (p *project) python(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(p.t.Context(), "/usr/bin/python3", args...)
	cmd.Dir = p.dir
	cmd.Env = append(os.Environ(), p.env...)
	return cmd
}

func (p *project) run(args ...string) {
	p.t.Helper()
	out, err := p.python(args...).CombinedOutput()
	require.NoError(p.t, err, "%s", out)
}

func (p *project) serve(address string) {
	p.t.Helper()
	var log strings.Builder
	server := p.python("-m", "django", "runserver", "--noreload", address)
	server.Stderr = &log
	require.NoError(p.t, server.Start())
	p.t.Cleanup(func() {
		_ = server.Wait() // the test's context has ended it
		if p.t.Failed() {
			p.t.Log(log.String())
		}
	})
	wait.Until(p.t, "Django's server", func() bool {
		conn, err := new(net.Dialer).DialContext(p.t.Context(), "tcp", address)
		return err == nil && conn.Close() == nil
	})
}

// Both the application and triggerd connect through PgBouncer.
func TestSoakDjangoFollowsTheGuide(t *testing.T) {
	db := testpg.New(t)
	pooler := db.StartPgBouncer(t)
	p := newProject(t)
	p.env = append(p.env, "DATABASE_URL="+pooler.URL(testpg.Owner))
	schema, stderr, code := chaos.Run(t, nil, "postgres", "schema")
	require.Zero(t, code, stderr)
	p.write("migration.sql", schema)
	p.run("-m", "django", "makemigrations", "kanban")
	require.NoError(t, os.Rename(filepath.Join(p.dir, "0002_triggerd.py"), filepath.Join(p.dir, "kanban/migrations/0002_triggerd.py")))
	p.run("-m", "django", "migrate")
	owner := db.Connect(t, testpg.Owner)
	owner.Do(manual.Example(t, "docs/your-application-postgres.md", "grant_reader"))

	replica := chaos.Serve(t, nil, "replica", "--data", filepath.Join(t.TempDir(), "triggerd.db"), "--public-url=", "--retry-base", "200ms",
		"--application-postgres", pooler.URL(testpg.Reader))
	address := freeport.Address(t)
	p.env = append(p.env, "APP_URL=http://"+address, "TRIGGERD_SERVER=http://"+replica.Addr, "TRIGGERD_TOKEN="+replica.Printed(t, `(trg_[\w-]+)`))
	p.serve(address)
	p.run("story.py")

	require.Equal(t, []string{"unwatched_table public.person"}, testpg.Values[string](owner, "select code || ' ' || subject from triggerd.advice()"))
	require.Empty(t, testpg.Values[string](owner, "select message from triggerd.problems() union all select error from triggerd.stuck_keys()"))
	require.NotContains(t, replica.Logged(), testpg.Password)
}
