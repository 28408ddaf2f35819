package cli

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func TestDoctorNamesTheCauseAndTheNextStepForPostgreSQL(t *testing.T) {
	t.Parallel()
	db := testpg.New(t)
	owner := db.Connect(t, testpg.Owner)
	url := db.URL(testpg.Reader)
	doctor := func(url string, code int, says ...string) {
		t.Helper()
		r := command(t, "doctor", "--application-postgres", url)
		text := strings.Join(strings.Fields(r.out+r.err), " ")
		require.Equal(t, code, r.code, text)
		require.NotContains(t, text, testpg.Password)
		for _, part := range says {
			require.Contains(t, text, part)
		}
	}

	doctor(fmt.Sprintf("postgres://reader:%s@%s/app", testpg.Password, freeport.Address(t)), exit.Troubles, "can't be reached", "refused", "Check that the database runs")
	doctor(strings.Replace(url, db.Name, "mistyped", 1), exit.Troubles, `"mistyped" does not exist`, "Check the database's name")
	doctor(strings.Replace(url, testpg.Reader, "nobody", 1), exit.Troubles, "rejects the login", "Check the user and the password")
	doctor(strings.Replace(url, testpg.Reader+":", testpg.Reader+"%3A", 1), exit.Failed, "not the colon before it")
	doctor(url, exit.Troubles, "has no schema triggerd", "`triggerd postgres schema`")

	printed := command(t, "postgres", "schema")
	require.Zero(t, printed.code, printed.err)
	owner.Do(printed.out)
	doctor(url, exit.Troubles, "lacks a grant", "select triggerd.grant_reader('"+testpg.Reader+"')")

	owner.Do("select triggerd.grant_reader($1)", testpg.Reader)
	doctor(url, exit.Troubles, "The query of the cards is missing", "triggerd.define")

	owner.Do(testpg.KanbanSQL)
	owner.Do("drop trigger triggerd_card on task_label")
	doctor(url, exit.Troubles, "task_label has lost its watch")
	owner.Do("select triggerd.unwatch('task_label')")
	doctor(url, exit.Done, "task_label", "triggerd.watch")
	doctor(url+"&schema=public&connection_limit=1&pool_timeout=20&pgbouncer=true", exit.Done, "task_label") // as Prisma has it

	owner.Do("alter table task rename column title to name")
	doctor(url, exit.Troubles, "The query of the cards fails", "title", "triggerd.define")

	owner.Do(fmt.Sprintf("create or replace function triggerd.version() returns integer language sql as 'select %d'", schema.Version+1))
	doctor(url, exit.Troubles, fmt.Sprintf("has version %d", schema.Version+1), "upgrade triggerd")
}

func TestNoErrorRepeatsAPartOfAPostgresPassword(t *testing.T) {
	t.Parallel()
	address := freeport.Address(t)
	host, port, _ := strings.Cut(address, ":")
	urls := []string{
		"mysql://reader:s3cret@" + address + "/app",
		"postgres://reader:s3cret@" + address + "/app?sslmode=sometimes",
		"postgres://reader@" + address + "/app?password=s3cret&sslmode=sometimes",
		"postgres://reader@" + address + "/app?password=s3cret",
		"host=" + host + " port=" + port + " user=reader password=s3cret",
		"host=" + host + " port=" + port + " password='s3cret",
	}
	// The user is an address, because a parser may take it for the host.
	for _, password := range []string{"s3cret", "a@s3cret", "s3cret/a", port + "/s3cret", port + "#s3cret", port + "?s3cret", "s3cret%zz", "s3cret a"} {
		urls = append(urls, "postgres://"+host+":"+password+"@"+address+"/app")
	}
	for _, url := range urls {
		r := command(t, "doctor", "--application-postgres", url) // it checks the output for the password
		require.NotZero(t, r.code, url)
		require.Contains(t, r.out+r.err, "--application-postgres", url)
	}
	r := command(t, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--application-postgres", urls[0])
	require.Equal(t, exit.Failed, r.code)
	require.Contains(t, r.err, "--application-postgres: must be a PostgreSQL URL")
}

func TestServeStaysReadyWithoutItsPostgreSQL(t *testing.T) {
	t.Parallel()
	p := begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--application-postgres", "postgres://reader:s3cret@"+freeport.Address(t)+"/app")
	p.err.await(t, "the application's changes can't be read")
	p.err.await(t, `"message":"ready"`)
	status, _ := ask(t, http.MethodGet, "http://"+find(t, p.err.String(), `"listen":"([^"]+)"`)+"/readyz", nil, nil)
	require.Equal(t, http.StatusOK, status)
	p.interrupt()
	p.end(t)
	require.Contains(t, p.result(t).err, "Check that the database runs")
}

func TestPostgresImportRepairsARestore(t *testing.T) {
	t.Parallel()
	db := testpg.Kanban(t)
	app := db.Connect(t, testpg.Owner)
	team := testpg.NewTeam(app, 2)
	never := testpg.NewTeam(app, 1)
	dump := db.Dump(t) // before the import, so the restored schema lacks the tenant
	app.Do("insert into task (list_id, title) values ($1, 'Later')", team.Todo)
	app.Do("update task set title = 'Renamed' where id = $1", team.Cards[0])
	laterBoard := testpg.Value[string](app, "insert into board (team_id, title) values ($1, 'Later') returning id::text", team.ID)
	app.Do("insert into list (board_id, name) values ($1, 'Ideas')", laterBoard)

	// Without a server, the command reads PostgreSQL itself.
	dir := t.TempDir()
	data := filepath.Join(dir, "triggerd.db")
	serve := func(args ...string) *process {
		p := begin(t, append([]string{"serve", "--data", data, "--listen", "127.0.0.1:0"}, args...)...)
		p.err.await(t, `"message":"ready"`)
		return p
	}
	p := serve()
	p.out.await(t, "admin token")
	tokenFile := filepath.Join(dir, "token")
	require.NoError(t, os.WriteFile(tokenFile, []byte(find(t, p.out.String(), `shown only once: (trg_\S+)`)), 0o600))
	target := []string{"--server", "http://" + find(t, p.err.String(), `"listen":"([^"]+)"`), "--token-file", tokenFile}
	run := func(code int, args ...string) result {
		t.Helper()
		r := command(t, slices.Concat(args, target)...)
		require.Equal(t, code, r.code, "%v: %s%s", args, r.out, r.err)
		return r
	}
	run(exit.Done, "tenants", "create", team.ID)
	run(exit.Done, "tenants", "create", never.ID)
	require.Contains(t, run(exit.Failed, "postgres", "import", "--all").err, "give the server --application-postgres")
	p.interrupt()
	p.end(t)

	target = []string{"--data", data}
	require.Contains(t, run(exit.Usage, "postgres", "import").err, "--tenant=ID or --all")
	require.Contains(t, run(exit.Failed, "postgres", "import", "--all").err, "--application-postgres")
	require.Contains(t, run(exit.Missing, "postgres", "import", "--tenant", "ghost", "--application-postgres", db.URL(testpg.Reader)).err, "there is no tenant ghost")
	r := run(exit.Done, "postgres", "import", "--tenant", team.ID, "--application-postgres", db.URL(testpg.Reader))
	require.Equal(t, team.ID+": imported\n", r.out)
	require.Contains(t, r.err, "importing: 0 of 1 tenant done")
	cards := run(exit.Done, "cards", "ls", "--tenant", team.ID).out
	require.Contains(t, cards, "Later")
	require.Contains(t, cards, "Renamed")

	restored := testpg.New(t)
	restored.Load(t, dump)
	restored.Connect(t, testpg.Owner).Do("update triggerd.verified set server = triggerd.server()") // or the reader would find the differences first
	p = serve("--application-postgres", restored.URL(testpg.Reader))
	target = []string{"--server", "http://" + find(t, p.err.String(), `"listen":"([^"]+)"`), "--token-file", tokenFile}
	require.Equal(t, team.ID+": imported; cards and boards that only triggerd had: 2\n", run(exit.Done, "postgres", "import", "--all").out)
	cards = run(exit.Done, "cards", "ls", "--tenant", team.ID).out
	require.NotContains(t, cards, "Later")
	require.NotContains(t, cards, "Renamed")
	require.Equal(t, 2, strings.Count(cards, " Card"), cards)
	require.Contains(t, run(exit.Done, "boards", "show", laterBoard, "--tenant", team.ID, "-o", "json").out, `"retired": true`)

	app = restored.Connect(t, testpg.Owner)
	app.Do("update team set zone = 'No such zone'")
	app.Do("update task set due_at = now() where id = $1", team.Cards[0])
	require.Contains(t, run(exit.Troubles, "postgres", "import", "--tenant", team.ID).out, "stuck: 1")
	p.interrupt()
	p.end(t)
	require.NotContains(t, p.result(t).err, testpg.Password)

	// The reader's documents belong to no tenant.
	target = []string{"--data", data}
	archive := filepath.Join(dir, "backup.gz")
	run(exit.Done, "fsck")
	run(exit.Done, "backup", archive)
	target = []string{"--data", filepath.Join(dir, "restored.db"), "--seal-key-file", data + ".key"}
	run(exit.Done, "restore", archive)
}
