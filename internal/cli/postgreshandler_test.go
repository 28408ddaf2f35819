package cli

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func TestDoctorTriesTheApplicationsHandler(t *testing.T) {
	t.Parallel()
	db := testpg.Kanban(t)
	routes := http.NewServeMux()
	routes.HandleFunc("POST /transaction/{begin}/{end}", func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		conn, err := pgx.Connect(r.Context(), db.URL(testpg.App))
		if !assert.NoError(t, err) {
			return
		}
		defer func() { _ = conn.Close(r.Context()) }()
		_, began := conn.Exec(r.Context(), r.PathValue("begin"))
		_, received := conn.Exec(r.Context(), "select triggerd.receive($1)", string(body))
		_, ended := conn.Exec(r.Context(), r.PathValue("end"))
		assert.NoError(t, errors.Join(began, received, ended))
	})
	routes.HandleFunc("/protected", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
	routes.HandleFunc("/home", func(http.ResponseWriter, *http.Request) {})
	routes.Handle("/private", http.RedirectHandler("/home", http.StatusFound))
	app := httptest.NewServer(routes)
	defer app.Close()

	for address, says := range map[string]string{
		app.URL + "/transaction/begin/commit?key=s3cret":   "",
		app.URL + "/transaction/begin/rollback?key=s3cret": "returned 200 OK, but didn't commit",
		app.URL + "/protected":                             "CSRF",
		app.URL + "/home":                                  "didn't receive the ticket: check the address",
		app.URL + "/private":                               "redirects are not followed",
		app.URL + "/missing":                               "404 Not Found: check the address",
		"http://" + freeport.Address(t):                    "refused",
	} {
		r := command(t, "doctor", "--application-postgres", db.URL(testpg.Reader), "--application-handler", address)
		text := strings.Join(strings.Fields(r.out+r.err), " ")
		require.Contains(t, text, says)
		require.NotContains(t, text, "s3cret")
		require.Equal(t, says != "", r.code == exit.Troubles, text)
		require.NotContains(t, text, "outside")
	}
	autocommit := command(t, "doctor", "--application-postgres", db.URL(testpg.Reader), "--application-handler", app.URL+"/transaction/select/select")
	require.Contains(t, strings.Join(strings.Fields(autocommit.out), " "), "outside a transaction")
	require.Zero(t, testpg.Value[int](db.Connect(t, testpg.Owner), "select count(*) from triggerd.tickets"))

	require.Contains(t, command(t, "doctor", "--application-handler", app.URL).err, "--application-postgres: is required")
	r := command(t, "serve", "--in-memory", "--application-postgres", db.URL(testpg.Reader), "--application-handler", "app.example/triggerd")
	require.Contains(t, r.err, "--application-handler: must be an http")
}

func TestPostgresImportCreatesTheTenantsThatTriggerdLacks(t *testing.T) {
	t.Parallel()
	db := testpg.Kanban(t)
	app := db.Connect(t, testpg.Owner)
	team := testpg.NewTeam(app, 2)
	app.Do("select triggerd.import($1), triggerd.offer('archive-card', 'Archive the card')", team.ID)
	data := filepath.Join(t.TempDir(), "triggerd.db")
	p := begin(t, "serve", "--data", data, "--listen", "127.0.0.1:0")
	p.out.await(t, "admin token")
	p.interrupt()
	p.end(t)

	r := command(t, "postgres", "import", "--all", "--data", data, "--application-postgres", db.URL(testpg.Reader), "--application-handler", "https://app.example/triggerd")
	require.Equal(t, team.ID+": imported\n", r.out, r.err)
	require.Equal(t, 2, strings.Count(command(t, "cards", "ls", "--data", data).out, " Card"))
	require.Contains(t, command(t, "bots", "ls", "--data", data).out, "archive-card")
}
