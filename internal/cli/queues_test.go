package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/brokertest"
)

// serveQueues starts a server with the board "work", and returns an admin of its tenant.
func serveQueues(t *testing.T) *operator {
	t.Helper()
	p := begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--bot-networks", "127.0.0.0/8")
	p.out.await(t, "admin token")
	p.err.await(t, `"ready"`)
	t.Cleanup(func() {
		p.interrupt()
		p.end(t)
	})
	o := &operator{flags: []string{
		"--server", "http://" + find(t, p.err.String(), `"listen":"([^"]+)"`), "--token-file", queueFile(t, find(t, p.out.String(), `(trg_\S+)`)),
	}}
	o.ok(t, "tenants", "create", "acme")
	o.flags = append(o.flags, "--tenant", "acme")
	o.ok(t, "boards", "create", "work", "--column", "todo", "--column", "ready")
	return o
}

func queueFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (o *operator) awaitOutput(t *testing.T, text string, args ...string) {
	t.Helper()
	require.Eventually(t, func() bool { return strings.Contains(o.run(t, args...).out, text) }, wait, 10*time.Millisecond, text)
}

func TestRoutingAndOrderOnTheCommandLine(t *testing.T) {
	t.Parallel()
	o := serveQueues(t)
	require.Contains(t, o.run(t, "bots", "create", "web", "--url", "http://127.0.0.1:1", "--route", "actor").err, "only for bots of the kind pull")
	o.ok(t, "bots", "create", "me", "--kind", "pull", "--route", "actor")
	require.Contains(t, o.run(t, "triggers", "create", "ship", "--bot", "me", "--to", "ready", "--order", "fifo").err, "card, trigger")
	o.ok(t, "triggers", "create", "ship", "--bot", "me", "--board", "work", "--to", "ready", "--order", "trigger")
	require.Regexp(t, `(?s)route: actor.*order: trigger`, o.ok(t, "export"))
	o.ok(t, "cards", "create", "One", "--board", "work", "--column", "ready")
	o.ok(t, "cards", "create", "Two", "--board", "work", "--column", "ready")
	o.awaitOutput(t, "the launch 1/ship must be sent first", "launches", "ls", "--reason", "order")
	o.awaitOutput(t, "--bot me --for first", "launches", "show", "1/ship")
	require.Contains(t, o.ok(t, "launches", "show", "2/ship"), "1/ship must be sent first")
	require.Contains(t, o.run(t, "triggers", "explain", "--card", "work-2").out, "Waiting: the launch 1/ship")
	require.Contains(t, o.ok(t, "cards", "show", "work-2"), "1/ship must be sent first")

	run := []string{"bots", "run", "--bot", "me", "--exec", "true", "--for"}
	require.Contains(t, o.run(t, append(run, "")...).err, "must name a person")
	require.Contains(t, o.run(t, append(run, "bot:me")...).err, "must name people")
	bot := begin(t, append(append(run, "mona, @First"), o.flags...)...)
	bot.err.await(t, "work-1: done")
	bot.err.await(t, "work-2: done")
	require.Regexp(t, `mona, ?first`, o.ok(t, "bots", "who", "me"))
	bot.interrupt()
	bot.end(t)

	o.ok(t, "triggers", "edit", "ship", "--order", "")
	require.NotContains(t, o.ok(t, "export"), "order:")
}

func TestBrokerOnTheCommandLine(t *testing.T) {
	t.Parallel()
	o := serveQueues(t)
	broker := brokertest.StartStandIn(t)
	create := []string{"bots", "create", "queue", "--kind", "amqp", "--url", broker.URL()}
	password := []string{"--secret-file", queueFile(t, brokertest.Password+"\n")}
	require.Contains(t, o.run(t, append(create, password...)...).err, "is required without an exchange")
	create = append(create, "--routing-key", brokertest.Queue)
	require.Contains(t, o.run(t, create...).err, "secret", "no password is generated")
	o.ok(t, append(create, password...)...)

	require.Contains(t, o.ok(t, "bots", "test", "queue"), "Accepted after")
	var launch struct{ Type string }
	require.NoError(t, json.Unmarshal(broker.Take(t)[0].Body, &launch))
	require.Equal(t, "test", launch.Type)

	o.ok(t, "bots", "edit", "queue", "--exchange", "missing")
	got := o.run(t, "bots", "test", "queue")
	require.NotZero(t, got.code)
	require.Contains(t, got.err, "no exchange 'missing'")
	o.ok(t, "bots", "edit", "queue", "--exchange", "")
	require.Contains(t, o.run(t, "bots", "edit", "queue", "--url", "amqp://triggerd@127.0.0.1:1").err, "secret", "the password goes to no other broker")

	shown := o.ok(t, "export") + o.ok(t, "bots", "show", "queue") + o.ok(t, "bots", "ls")
	require.Contains(t, shown, fmt.Sprint("url: ", broker.URL()))
	require.Contains(t, shown, "routing_key: "+brokertest.Queue)
	require.NotContains(t, shown, brokertest.Password)

	o.ok(t, "triggers", "create", "feed", "--bot", "queue", "--board", "work", "--to", "ready")
	o.ok(t, "cards", "create", "One", "--board", "work", "--column", "ready")
	o.awaitOutput(t, "work-1", "launches", "ls", "--state", "done")
	require.Contains(t, o.ok(t, "launches", "show", "1/feed", "-o", "json"), broker.Take(t)[0].MessageId)
}
