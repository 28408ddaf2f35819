//go:build soak

package postgresphp

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/server/api"
)

func TestMain(m *testing.M) {
	defer chaos.Build()()
	m.Run()
}

var feedSecret = "whsec_" + base64.StdEncoding.EncodeToString([]byte("a secret that only this test has"))

// application is a copy of testdata, with the guide's examples in it, beside a replica.
type application struct {
	t            *testing.T
	dir, address string
	db           *testpg.Database
	owner        *testpg.Conn
	replica      *chaos.Replica
	token        string
	team         testpg.Team
}

func newApplication(t *testing.T) *application {
	t.Helper()
	a := &application{t: t, dir: t.TempDir(), address: freeport.Address(t), db: testpg.New(t)}
	require.NoError(t, os.CopyFS(a.dir, os.DirFS("testdata")))
	for _, block := range manual.Read(t, "docs/your-application-postgres.md").Blocks {
		switch block.Language {
		case "php":
			a.write(block.Title, "<?php\n"+strings.TrimPrefix(block.Text, "<?php"))
		case "sql":
			a.write(block.Title+".sql", block.Text)
		}
	}
	schema, stderr, code := chaos.Run(t, nil, "postgres", "schema")
	require.Zero(t, code, stderr)
	a.write("migration.sql", schema)
	a.write("tables.sql", strings.ReplaceAll(testpg.TablesSQL, "timestamptz", "timestamp"))
	out, err := a.php("migrate.php").CombinedOutput()
	require.NoError(t, err, "%s", out)

	a.owner = a.db.Connect(t, testpg.Owner)
	a.replica = chaos.Serve(t, nil, "replica", "--data", filepath.Join(t.TempDir(), "triggerd.db"), "--public-url=", "--retry-base", "200ms",
		"--application-postgres", a.db.URL(testpg.Reader))
	a.token = a.replica.Printed(t, `(trg_[\w-]+)`)
	a.serve()
	return a
}

func (a *application) write(name, text string) {
	a.t.Helper()
	require.NoError(a.t, os.WriteFile(filepath.Join(a.dir, name), []byte(text), 0o600))
}

func (a *application) php(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(a.t.Context(), "php", args...)
	cmd.Dir = a.dir
	cmd.Env = append(os.Environ(), "DATABASE_URL="+a.db.URL(testpg.Owner), "FEED_SECRET="+feedSecret)
	return cmd
}

func (a *application) serve() {
	a.t.Helper()
	var log strings.Builder
	server := a.php("-S", a.address, "index.php")
	server.Stderr = &log
	require.NoError(a.t, server.Start())
	a.t.Cleanup(func() {
		_ = server.Wait() // the test's context has ended it
		if a.t.Failed() {
			a.t.Log(log.String())
		}
	})
	wait.Until(a.t, "PHP's server", func() bool {
		conn, err := new(net.Dialer).DialContext(a.t.Context(), "tcp", a.address)
		return err == nil && conn.Close() == nil
	})
}

// send returns the response to a request that must succeed.
func (a *application) send(method, address, body string, header http.Header) string {
	a.t.Helper()
	request, err := http.NewRequestWithContext(a.t.Context(), method, "http://"+address, strings.NewReader(body))
	require.NoError(a.t, err)
	request.Header = header
	response, err := http.DefaultClient.Do(request)
	require.NoError(a.t, err)
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	require.NoError(a.t, err)
	require.Equal(a.t, http.StatusOK, response.StatusCode, "%s", text)
	return string(text)
}

// submit sends a user's form to the application.
func (a *application) submit(user, path string, form url.Values) string {
	a.t.Helper()
	form.Set("user", user)
	return a.send(http.MethodPost, a.address+path, form.Encode(), http.Header{"Content-Type": {"application/x-www-form-urlencoded"}})
}

// call sends a request to triggerd's API.
func (a *application) call(method, path, body string) string {
	a.t.Helper()
	return a.send(method, a.replica.Addr+path, body, http.Header{"Authorization": {"Bearer " + a.token}, "Content-Type": {"application/json"}})
}

// provision saves the team's tenant, with its feed and some rules.
func (a *application) provision(rules ...string) {
	a.t.Helper()
	triggers := strings.Join(append(rules, "{name: sync, feed: true, compact: true, bot: app}"), ", ")
	body, err := json.Marshal(api.ApplyBody{
		File: fmt.Sprintf(`tenants: [{id: %q, bots: [{name: app, url: "http://%s/feed/%[1]s", secret: {env: SECRET}}], triggers: [%[3]s]}]`,
			a.team.ID, a.address, triggers),
		Secrets: []api.ApplySecret{{Env: "SECRET", Text: feedSecret}},
	})
	require.NoError(a.t, err)
	a.call(http.MethodPost, "/v1/apply", string(body))
}

// card is a card of triggerd's API.
type card struct {
	Key, Column, Due string
	Labels           []string
}

// isRead reports whether triggerd has read all of the team's changes.
func (a *application) isRead() bool {
	return !testpg.Value[bool](a.owner, "select is_pending from triggerd.pending($1)", a.team.ID)
}

// awaitCards waits until triggerd has read everything, and has some cards in the same state.
func (a *application) awaitCards(keys []string, column, due, label string) {
	a.t.Helper()
	wait.Until(a.t, fmt.Sprintf("the cards %v in the column %s, due on %s", keys, column, due), func() bool {
		var page struct{ Items []card }
		require.NoError(a.t, json.Unmarshal([]byte(a.call(http.MethodGet, "/v1/tenants/"+a.team.ID+"/cards?limit=100", "")), &page))
		others := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
			return slices.ContainsFunc(page.Items, func(c card) bool {
				return c.Key == key && c.Column == column && c.Due == due && slices.Equal(c.Labels, []string{label})
			})
		})
		return len(others) == 0 && a.isRead()
	})
}

// awaitComments waits until the application has as many comments as wanted, and requires those. Each begins with its card's key.
func (a *application) awaitComments(want []string) {
	a.t.Helper()
	var got []string
	wait.Until(a.t, fmt.Sprintf("the comments %q", want), func() bool {
		got = testpg.Values[string](a.owner, "select task_id || ' ' || body from comment")
		return len(got) >= len(want)
	})
	require.ElementsMatch(a.t, want, got)
}

func TestSoakPHPFollowsTheGuide(t *testing.T) {
	a := newApplication(t)
	a.team = testpg.NewTeam(a.owner, 20)
	team := a.team
	ann, bo, cy := team.People[0], team.People[1], team.People[2]
	fresh, checked := team.Labels[0], team.Labels[1]
	a.provision()
	a.owner.Do("select triggerd.import($1)", team.ID)
	wait.Until(t, "the import", a.isRead)
	a.provision(
		`{name: greet, on: {kinds: [card.created]}, do: {comment: "Created by ${actor.id}."}}`,
		fmt.Sprintf(`{name: check, on: {board: %q, to: %q}, do: {move: %q, add_labels: [%q], remove_labels: [%q], assign: [%q], due: "2031-01-02",
			comment: "Checked for ${actor.id}."}}`, team.Board, team.Review, team.Done, checked, fresh, cy),
		fmt.Sprintf(`{name: reopen, on: {board: %q, kinds: [card.commented]}, when: 'actor.kind == "human"',
			do: {move: %q, comment: "Reopened by ${actor.id}."}}`, team.Board, team.Doing),
	)

	// Each of these times is on March 15 in the team's zone, Tokyo, and the first two are on March 14 in UTC.
	var tasks, comments []string
	for _, hour := range []string{"00:00", "08:30", "12:00", "17:00", "23:30"} {
		id := a.submit(ann, "/tasks", url.Values{"list": {team.Todo}, "title": {hour}, "label": {fresh}, "due": {"2031-03-15 " + hour}})
		require.Equal(t, id, testpg.Value[string](a.owner, "select id::text from task where title = $1", hour), "lastInsertId()")
		tasks = append(tasks, id)
		comments = append(comments, id+" Created by "+ann+".")
	}
	require.ElementsMatch(t, tasks, testpg.Values[string](a.owner, "select task_id::text from task_label"))
	a.awaitComments(comments)
	a.awaitCards(tasks, team.Todo, "2031-03-15", fresh)

	// One request commits five times.
	require.Equal(t, "5", a.submit(bo, "/moves", url.Values{"list": {team.Review}, "tasks[]": tasks}))
	for _, id := range tasks {
		comments = append(comments, id+" Checked for "+bo+".")
	}
	a.awaitComments(comments)
	a.awaitCards(tasks, team.Done, "2031-01-02", checked)
	const stored = "select id::text from task where list_id = $1 and assignee_id = $2 and due_at = '2031-01-02 03:00'"
	require.ElementsMatch(t, tasks, testpg.Values[string](a.owner, stored, team.Done, cy))

	// Only a person's comment reopens a card, and no rule's.
	a.submit(cy, "/comments", url.Values{"task": {tasks[0]}, "text": {"Not yet."}})
	a.awaitComments(append(comments, tasks[0]+" Not yet.", tasks[0]+" Reopened by "+cy+"."))
	a.awaitCards(tasks[:1], team.Doing, "2031-01-02", checked)
	a.awaitCards(tasks[1:], team.Done, "2031-01-02", checked)

	require.Empty(t, testpg.Values[string](a.owner, "select message from triggerd.problems() union all select error from triggerd.stuck_keys()"))
	require.NotContains(t, a.replica.Logged(), testpg.Password)
}
