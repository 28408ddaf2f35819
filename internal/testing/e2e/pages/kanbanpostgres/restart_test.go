package kanbanpostgres_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// supervisor stands in for triggerd. It writes the server's pid into a file, removes that file when the server has
// ended, and starts the server again when it reads a line from a FIFO.
const supervisor = `#!/usr/bin/env bash
triggerd=%q
dir=$(dirname "$0")
[ "$1" = serve ] || exec "$triggerd" "$@"
trap 'kill "$pid" 2>/dev/null; wait; exit' TERM
exec 3<>"$dir/restart"
while :; do
	"$triggerd" "$@" &
	pid=$!
	echo "$pid" >"$dir/pid"
	wait "$pid"
	rm "$dir/pid"
	read -r <&3
done
`

// supervised is an example whose triggerd can be restarted.
type supervised struct {
	*example
	dir string
}

func startSupervised(t *testing.T) *supervised {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, syscall.Mkfifo(filepath.Join(dir, "restart"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "triggerd"), fmt.Appendf(nil, supervisor, chaos.Binary), 0o700))
	return &supervised{startWith(t, filepath.Join(dir, "triggerd")), dir}
}

// restart ends triggerd with a signal, calls meanwhile, and starts triggerd again.
func (s *supervised) restart(signal syscall.Signal, meanwhile func()) {
	pidFile := filepath.Join(s.dir, "pid")
	text, err := os.ReadFile(pidFile)
	require.NoError(s.t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	require.NoError(s.t, err)
	require.NoError(s.t, syscall.Kill(pid, signal))
	wait.Until(s.t, "the end of triggerd", func() bool {
		_, err := os.Stat(pidFile)
		return err != nil
	})
	meanwhile()
	require.NoError(s.t, os.WriteFile(filepath.Join(s.dir, "restart"), []byte("\n"), 0o600))
}

// member imports the team, and returns a function that creates a resource as one of its members.
func (e *example) member() (create func(list, body string)) {
	t := e.t
	admin, err := client.New(client.Params{URL: e.triggerdURL, Token: e.token})
	require.NoError(t, err)
	e.db.Do("select triggerd.import('northwind')")
	wait.Until(t, "the team's cards and actions", func() bool {
		var cards api.Page[api.ListedCard]
		_, noCards := admin.Get(t.Context(), client.Path("tenants", "northwind", "cards"), nil, &cards)
		_, noAction := admin.Get(t.Context(), client.Path("tenants", "northwind", "bots", "create-card"), nil, &api.Bot{})
		return noCards == nil && noAction == nil && len(cards.Items) == 5
	})
	var made api.MadeToken
	require.NoError(t, admin.Create(t.Context(), client.Path("tokens"), api.NewTokenBody{Name: "u1", Role: "member", Tenant: "northwind"}, &made))
	member, err := client.New(client.Params{URL: e.triggerdURL, Token: made.Text})
	require.NoError(t, err)
	return func(list, body string) {
		require.NoError(t, member.Create(t.Context(), client.Path("tenants", "northwind", list), json.RawMessage(body), nil))
	}
}

func TestTheApplicationWorksThroughRestartsOfTriggerd(t *testing.T) {
	t.Parallel()
	s := startSupervised(t)
	create := s.member()
	create("subscriptions", `{"name": "m-begin", "on": {"board": "website", "to": "doing"}, "do": {"comment": "Begun"}}`)
	create("subscriptions", `{"name": "m-tidy", "on": {"board": "website", "to": "done"}, "bot": "archive-card"}`)
	const comments = "select card_id::text from comment order by card_id"

	s.restart(syscall.SIGTERM, func() {
		s.write(http.MethodPut, "boards/website/cards/c1", `{"list": "doing"}`)
		s.write(http.MethodPut, "boards/website/cards/c4", `{"list": "done"}`)
		status, page := s.send(http.MethodGet, "/teams/northwind", "", http.Header{"X-User": {"u1"}})
		require.Equal(t, http.StatusOK, status, page)
		require.Empty(t, testpg.Values[string](s.db, comments))
	})
	s.awaitRows(comments, "c1")
	s.awaitRows("select id from card where archived", "c4")

	s.write(http.MethodPut, "boards/website/cards/c2", `{"list": "doing"}`) // the crash may come at any of its steps
	s.restart(syscall.SIGKILL, func() {
		s.write(http.MethodPut, "boards/website/cards/c4", `{"list": "doing", "archived": false}`) // it enters its list
	})
	s.awaitRows(comments, "c1", "c2", "c4")

	s.write(http.MethodPut, "boards/website/cards/c5", `{"list": "doing"}`)
	s.awaitRows(comments, "c1", "c2", "c4", "c5")
	s.awaitRows("select summary from triggerd.member_problems('northwind')")
}

func TestAMembersWebhookCanBeOnTheSameMachine(t *testing.T) {
	t.Parallel()
	received := make(chan string, 10)
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { received <- r.URL.Path }))
	defer webhook.Close()
	e := start(t)
	create := e.member()
	create("bots", `{"name": "m-crm", "url": "`+webhook.URL+`/cards"}`)
	create("subscriptions", `{"name": "m-tell", "on": {"board": "website", "to": "done"}, "bot": "m-crm"}`)
	e.write(http.MethodPut, "boards/website/cards/c4", `{"list": "done"}`)
	require.Equal(t, "/cards", wait.Receive(t, "the webhook's request", received))
}

func TestACommentBeforeTheImportIsActivity(t *testing.T) {
	t.Parallel()
	e := start(t)
	e.db.Do("update card set created_at = now() - interval '90 days', updated_at = now() - interval '60 days' where id in ('c1', 'c2')")
	e.write(http.MethodPost, "cards/c1/comments", `{"text": "Still on it"}`)
	create := e.member()
	create("subscriptions", `{"name": "m-quiet", "on": {"board": "website", "schedule": "0 9 1 6 *"}, "idle": "30d", "do": {"add_labels": ["design"]}}`)

	admin, err := client.New(client.Params{URL: e.triggerdURL, Token: e.token})
	require.NoError(t, err)
	var idle struct{ Cards []struct{ Title string } }
	_, err = admin.Get(t.Context(), client.Path("tenants", "northwind", "subscriptions", "m-quiet", "cards"), nil, &idle)
	require.NoError(t, err)
	require.Len(t, idle.Cards, 1)
	require.Equal(t, "Write the pricing page", idle.Cards[0].Title)
}
