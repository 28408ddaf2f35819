//go:build soak

package postgrestools

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func TestMain(m *testing.M) {
	defer chaos.Build()()
	m.Run()
}

// migration is a copy of testdata, beside a database that has the application's tables.
type migration struct {
	t   *testing.T
	dir string
	db  *testpg.Database
	// schema is the printed file, and guide has the guide's queries, watches and action.
	schema, guide string
}

func newMigration(t *testing.T, schema string) *migration {
	t.Helper()
	m := &migration{t: t, dir: t.TempDir(), db: testpg.New(t), schema: schema}
	require.NoError(t, os.CopyFS(m.dir, os.DirFS("testdata")))
	for _, block := range manual.Read(t, "docs/your-application-postgres.md").Blocks {
		if slices.Contains([]string{"define", "watch", "offer"}, block.Title) {
			m.guide += block.Text
		}
	}
	m.db.Connect(t, testpg.Owner).Do(testpg.TablesSQL)
	return m
}

// files writes each text into a file, and returns the files' names.
func (m *migration) files(texts ...string) (names []string) {
	m.t.Helper()
	for i, text := range texts {
		names = append(names, fmt.Sprintf("part-%d", i))
		require.NoError(m.t, os.WriteFile(filepath.Join(m.dir, names[i]), []byte(text), 0o600))
	}
	return names
}

func (m *migration) run(files []string, command ...string) {
	m.t.Helper()
	cmd := exec.CommandContext(m.t.Context(), command[0], append(command[1:], files...)...)
	cmd.Dir = m.dir
	cmd.Env = append(os.Environ(), "DATABASE_URL="+m.db.URL(testpg.Owner))
	out, err := cmd.CombinedOutput()
	require.NoError(m.t, err, "%s", out)
}

// statements returns the schema, which is one statement, and each of the guide's.
func (m *migration) statements() []string {
	return append([]string{m.schema}, strings.Split(strings.TrimSuffix(m.guide, ";\n"), ";\n")...)
}

// railsMigration has the SQL in its source, so Ruby interprets its backslashes and interpolations.
func (m *migration) railsMigration() string {
	var body strings.Builder
	for _, sql := range []string{m.schema, m.guide} {
		body.WriteString("    execute <<~SQL\n")
		for line := range strings.Lines(sql) {
			body.WriteString("      " + line)
		}
		body.WriteString("    SQL\n")
	}
	return `require "active_record"
ActiveRecord::Base.establish_connection(ENV.fetch("DATABASE_URL"))
ActiveRecord::Migration.verbose = false
class AddTriggerd < ActiveRecord::Migration[6.1]
  def up
` + body.String() + `  end
end
AddTriggerd.migrate(:up)
`
}

// installed is what a migration has left: the source of each function, the watches, and what a team's import sends.
type installed struct {
	Functions, Triggers, Changes []string
}

func (m *migration) installed() installed {
	m.t.Helper()
	owner := m.db.Connect(m.t, testpg.Owner)
	require.Empty(m.t, testpg.Values[string](owner, "select message from triggerd.problems()"))
	team := testpg.NewTeam(owner, 1)
	owner.Do("select triggerd.import($1)", team.ID)
	for testpg.Value[int](owner, "select handled from triggerd.collect()") > 0 {
		require.NoError(m.t, m.t.Context().Err())
	}
	return installed{
		Functions: testpg.Values[string](owner, "select pg_get_functiondef(oid) from pg_proc where pronamespace = 'triggerd'::regnamespace and prokind = 'f' order by 1"),
		Triggers:  testpg.Values[string](owner, "select pg_get_triggerdef(oid) from pg_trigger where not tgisinternal order by 1"),
		Changes: testpg.Values[string](owner, `select concat_ws(' ', kind, fields ->> 'card_url', fields #>> '{import,display_name}')
			from triggerd.read(10, 1000000) order by 1`),
	}
}

// A tool could also alter the SQL without an error, so each result is compared with that of the plain driver.
func TestSoakEachMigrationToolInstallsTheSameSchema(t *testing.T) {
	t.Parallel()
	schema, stderr, code := chaos.Run(t, nil, "postgres", "schema")
	require.Zero(t, code, stderr)
	plain := newMigration(t, schema)
	plain.db.Connect(t, testpg.Owner).Do(plain.schema + plain.guide)
	want := plain.installed()
	require.Len(t, want.Changes, 2)
	require.Contains(t, want.Changes[0], "board https://app.example/tasks/")
	require.Equal(t, "card #1", want.Changes[1])

	for name, migrate := range map[string]func(m *migration){
		"psql": func(m *migration) {
			m.run(m.files(m.schema+m.guide), m.db.Server.Program("psql"), "--no-psqlrc", "--set", "ON_ERROR_STOP=1", "--dbname", m.db.URL(testpg.Owner), "--file")
		},
		"Knex": func(m *migration) {
			m.run(nil, "npm", "ci", "--no-audit", "--no-fund", "--no-update-notifier", "--prefer-offline")
			m.run(m.files(m.schema, m.guide), "node", "migrate.js")
		},
		"PDO prepare": func(m *migration) { m.run(m.files(m.statements()...), "php", "migrate.php", "prepare") },
		"PDO exec":    func(m *migration) { m.run(m.files(m.schema, m.guide), "php", "migrate.php", "exec") },
		"Rails":       func(m *migration) { m.run(m.files(m.railsMigration()), "/usr/bin/ruby") },
		"Django":      func(m *migration) { m.run(m.files(m.schema, m.guide), "/usr/bin/python3", "migrate.py") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMigration(t, schema)
			migrate(m)
			require.Equal(t, want, m.installed())
		})
	}
}
