//go:build soak

package migrate

import (
	"bytes"
	"compress/gzip"
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

const format1Commit = "ced786f5c809dee21b96dd63d98368e1a0916046"

var (
	update    = flag.Bool("update", false, "write "+fixtureFile)
	oldBinary = flag.String("old", "", "the binary of format 1; by default it is built from the git history")
)

// TestSoakFormat1 fills a database with the released binary of format 1, and migrates it as a user
// with the role readWrite, interrupted after each document. To record the fixture again:
//
//	bin/testdb go test -tags soak -run TestSoakFormat1 ./internal/cli/migrate -update
func TestSoakFormat1(t *testing.T) {
	f := record(t)
	if *update {
		text, err := bson.MarshalExtJSON(f, true, false)
		require.NoError(t, err)
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, err = w.Write(text)
		require.NoError(t, err)
		require.NoError(t, w.Close())
		require.NoError(t, os.WriteFile(fixtureFile, packed.Bytes(), 0o644))
	}
	d := f.age().loadInto(t, readWriteUser(t))
	migrateWithCuts(t, d, 1)
	checkServer(t, d, d.open(t))
}

func readWriteUser(t *testing.T) boardmongo.Params {
	t.Helper()
	u, err := url.Parse(testdb.WithAuth(t).URI)
	require.NoError(t, err)
	for _, user := range []struct{ name, role, db string }{{"root", "root", "admin"}, {"triggerd", "readWrite", "triggerd"}} {
		client, err := mongo.Connect(options.Client().ApplyURI(u.String()))
		require.NoError(t, err)
		require.NoError(t, client.Database("admin").RunCommand(t.Context(), bson.D{
			{Key: "createUser", Value: user.name}, {Key: "pwd", Value: "s3cret"}, {Key: "roles", Value: bson.A{bson.M{"role": user.role, "db": user.db}}},
		}).Err())
		require.NoError(t, client.Disconnect(t.Context()))
		u.User = url.UserPassword(user.name, "s3cret")
	}
	return boardmongo.Params{URI: u.String(), Database: "triggerd"}
}

func buildOld(t *testing.T) string {
	t.Helper()
	if *oldBinary != "" {
		return *oldBinary
	}
	dir := t.TempDir()
	build := exec.Command("sh", "-ec", `git -C ../../.. archive "$1" | tar -x -C "$2"; cd "$2"; go build -buildvcs=false -o triggerd ./cmd/triggerd`, "-", format1Commit, dir)
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return filepath.Join(dir, "triggerd")
}

// configuration takes the bots' URL, and a condition and an argument that contain a board's UUID.
const configuration = `
tenants:
  - id: other
    boards: [{name: work, columns: [{id: todo, name: Todo}]}]
  - id: acme
    boards:
      - {name: work, columns: [{id: todo, name: Todo}, {id: ready, name: Ready}, {id: done, name: Done}]}
      - {name: plan, columns: [{id: next, name: Next}, {id: done, name: Done}]}
      - {name: issues, columns: [{id: open, name: Open}, {id: later, name: Later}, {id: closed, name: Closed}]}
    bots:
      - {name: good, url: "%[1]s/good", secret: {env: BOT_SECRET}}
      - {name: down, url: "%[1]s/down", secret: {env: BOT_SECRET}}
      - {name: rejects, url: "%[1]s/rejects", secret: {env: BOT_SECRET}}
      - {name: paused, url: "%[1]s/good", secret: {env: BOT_SECRET}}
    hooks:
      - {name: github, provider: github, board: issues, columns: {open: open, closed: closed}, secret: {env: HOOK_SECRET}}
    projections:
      - {name: mirror, from: work, to: plan, columns: {ready: next, done: done}}
    subscriptions:
      - {name: done, bot: good, if: {labels_all: [done]}, when: 'card.board == "%[2]s"', vars: {team: core},
         args: {here: '${card.board == "%[2]s" ? "yes" : "no"}', board: "%[2]s"}}
      - {name: retry, bot: down, if: {labels_all: [retry]}}
      - {name: spent, bot: down, if: {labels_all: [spent]}, consume: [spent]}
      - {name: failed, bot: rejects, if: {labels_all: [failed]}}
      - {name: held, bot: good, if: {labels_all: [held]}}
      - {name: twice, bot: paused, if: {labels_all: [twice]}, consume: [twice]}
      - {name: first, bot: good, if: {labels_all: [shared]}, consume: [shared]}
      - {name: second, bot: paused, if: {labels_all: [shared]}, consume: [shared], rank: 1}
      - {name: "off", bot: good, if: {labels_all: [done]}, enabled: false}
      - {name: bug, bot: good, on: {board: issues}, if: {labels_all: [bug]}, consume: [bug]}
      - {name: closed, bot: good, on: {board: issues, to: closed}}
      - {name: by-bot, bot: good, on: {board: work, to: todo, actors: [{bot: good}]}}
`

// record has the old binary write every kind of document, and leave launches in every state of waiting.
func record(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{UUIDs: map[string]string{}, Cards: map[string]string{}, Bodies: map[string]string{}}
	var mu sync.Mutex
	bots := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		f.Bodies[r.Header.Get("Idempotency-Key")] = string(body)
		w.Header().Set("Retry-After", "600")
		w.WriteHeader(map[string]int{"/good": 200, "/down": 503, "/rejects": 400}[r.URL.Path])
	}))
	defer bots.Close()
	binary, name := buildOld(t), testdb.Name(t)
	env := []string{"TRIGGERD_MONGO_URI=" + testdb.URI(t), "TRIGGERD_DATABASE=" + name, "TRIGGERD_SEAL_KEY=" + sealKey, "BOT_SECRET=" + botSecret, "HOOK_SECRET=" + hookSecret}
	command := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), binary, args...)
		cmd.Env = env
		return cmd
	}
	run := func(args ...string) string {
		out, err := command(args...).CombinedOutput()
		require.NoError(t, err, "%v: %s", args, out)
		return string(out)
	}
	apply := func(board string) {
		file := filepath.Join(t.TempDir(), "triggers.yaml")
		require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, configuration, bots.URL, board), 0o600))
		run("apply", "-f", file)
	}
	uuidIn := regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`).FindString
	f.Admin = regexp.MustCompile(`trg_\S+`).FindString(run("tokens", "create", "root", "--role", "admin"))
	apply("unknown")
	apply(uuidIn(run("boards", "show", "work", "--tenant", "acme")))
	run("pause", "--tenant", "acme", "--bot", "paused")
	run("pause", "--tenant", "other")
	run("subs", "pause", "held", "--tenant", "acme")

	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	server := command("serve", "--listen", l.Addr().String(), "--retry-base", "10m", "--retry-cap", "10m")
	require.NoError(t, server.Start())
	require.Eventually(t, func() bool {
		resp, err := http.Get("http://" + l.Addr().String() + "/readyz")
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	}, time.Minute, 50*time.Millisecond)
	fill(t, f, client{"http://" + l.Addr().String(), f.Admin})
	require.NoError(t, server.Process.Signal(syscall.SIGTERM))
	require.NoError(t, server.Wait())

	// This discard covers no row, although the row of the retry is older.
	run("subs", "pause", "retry", "--tenant", "acme")
	run("subs", "resume", "retry", "--discard", "--tenant", "acme")
	f.Cards["unread"] = uuidIn(run("cards", "create", "unread", "--tenant", "acme", "--board", "work", "--column", "todo", "--label", "done"))

	store, err := boardmongo.ConnectToMigrate(t.Context(), boardmongo.Params{URI: testdb.URI(t), Database: name})
	require.NoError(t, err)
	defer func() { _ = store.Close(context.Background()) }()
	f.At = time.Now()
	f.Collections = dump(t, store.Database())
	return f
}

func fill(t *testing.T, f *fixture, c client) {
	t.Helper()
	const acme = "/v1/tenants/acme"
	items := func(path string) []any { return c.send(t, "GET", acme+path, nil)["items"].([]any) }
	for _, kind := range []string{"boards", "bots", "hooks", "subscriptions", "projections"} {
		for _, item := range items("/" + kind) {
			f.UUIDs[kind+"/"+item.(object)["name"].(string)] = item.(object)["id"].(string)
		}
	}
	// await waits until the card's rows have these states, in any order. "retry" is pending after an attempt.
	await := func(title string, want ...string) {
		var states []string
		for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
			states = nil
			for _, item := range items("/cards/" + f.Cards[title] + "/effects") {
				state := item.(object)["state"].(string)
				if state == "pending" && item.(object)["attempts"] != 0.0 {
					state = "retry"
				}
				states = append(states, state)
			}
			if slices.Sort(states); slices.Equal(states, want) {
				return
			}
		}
		t.Fatalf("the rows of %s are %v, not %v", title, states, want)
	}
	create := func(title string, want ...string) string {
		f.Cards[title] = c.send(t, "POST", acme+"/cards", newCard(f, title), "Idempotency-Key", "create-"+title)["id"].(string)
		await(title, want...)
		return acme + "/cards/" + f.Cards[title]
	}
	create("done", "done")
	create("retry", "retry")
	create("spent", "retry")
	create("failed", "failed")
	create("held", "held")
	create("shared", "done", "pending")
	twice := create("twice", "pending")
	c.send(t, "POST", twice+"/labels", object{"remove": []string{"twice"}})
	c.send(t, "POST", twice+"/labels", object{"add": []string{"twice"}})
	await("twice", "pending", "pending")
	c.send(t, "DELETE", create("deleted"), nil)
	mirrored := create("mirrored")
	c.send(t, "POST", mirrored+"/comments", object{"body": "A comment"})
	c.send(t, "POST", mirrored+"/move", object{"column_id": "ready"})
	await("mirrored", "done")

	at := time.Now().Add(-time.Hour)
	f.Cards["bug"] = c.deliver(t, f, "delivery-1", "opened", "", issue{1, "bug", "open", []string{"Bug"}, at.Add(-time.Hour), at})["card_id"].(string)
	await("bug", "done")
	c.send(t, "POST", acme+"/cards/"+f.Cards["bug"]+"/labels", object{"add": []string{"local"}})
	// The first sight of this issue fires nothing. Then its card leaves the column for closed issues.
	f.Cards["seen"] = c.deliver(t, f, "delivery-2", "edited", "", issue{2, "seen", "closed", []string{"Bug"}, at.Add(-time.Hour), at})["card_id"].(string)
	c.send(t, "POST", acme+"/cards/"+f.Cards["seen"]+"/move", object{"column_id": "later"})

	c.send(t, "POST", "/v1/tokens", object{"name": "bot", "role": "bot", "ttl": "720h", "tenant_id": "acme", "bot_id": f.UUIDs["bots/good"]})
	c.send(t, "POST", acme+"/effects/bulk", object{"action": "replay", "filter": object{"state": "failed"}})
	require.Eventually(t, func() bool {
		announced := slices.ContainsFunc(items("/events?limit=100"), func(e any) bool { return e.(object)["kind"] == "effect.failed" })
		return announced && c.send(t, "GET", acme, nil)["lag_events"] == 0.0
	}, time.Minute, 50*time.Millisecond)
}

func newCard(f *fixture, title string) object {
	return object{"title": title, "labels": []string{title, "Keep"}, "board_id": f.UUIDs["boards/work"], "column_id": "todo"}
}
