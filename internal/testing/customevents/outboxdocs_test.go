package customevents

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

func outboxBlock(t *testing.T, title string) string {
	t.Helper()
	for _, block := range manual.Read(t, "docs/event-outbox.md").Blocks {
		if block.Title == title {
			return block.Text
		}
	}
	require.FailNow(t, "the page has no "+title)
	return ""
}

// program saves a file in Go or JavaScript, and returns a function that runs it on the store's deployment.
func program(t *testing.T, store *boardmongo.Store, name, text string) func(args ...string) (string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	command := []string{npm.Node(t), path}
	if filepath.Ext(name) == ".go" {
		command = []string{path + ".bin"}
		inputs.GoSources(t)
		out, err := exec.CommandContext(t.Context(), "go", "build", "-o", command[0], path).CombinedOutput()
		require.NoError(t, err, string(out))
	}
	env := append(os.Environ(), "NODE_PATH="+npm.Modules(t), "MONGO_URI="+testdb.URI(t), "TRIGGERD_DATABASE="+store.Database().Name(), "SHOP_DATABASE="+testdb.Name(t))
	return func(args ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), command[0], append(command[1:], args...)...)
		cmd.Env = env
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
}

func TestE7_OutboxExamplesLaunchOnceForACommit(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"pay.go", "pay.js"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := testdb.Store(t)
			pay := program(t, store, name, outboxBlock(t, name))
			payTwice := func(order string) {
				out, err := pay(order)
				require.NoError(t, err, out)
				out, err = pay(order)
				require.Error(t, err)
				require.Contains(t, out, "E11000", "the second transaction aborts after it has inserted its event")
			}
			r := start(t, store, inTenant(outboxBlock(t, "orders.yaml")), "SHIPPER_SECRET")
			r.stop()
			payTwice("while-down")
			require.Equal(t, 1, countOutbox(t, store, bson.M{}))

			r = r.another("two")
			r.another("three")
			require.Contains(t, servertest.Recv(t, r.launched).Body, `"data":{"order":"while-down"}`)
			payTwice("while-up")
			require.Contains(t, servertest.Recv(t, r.launched).Body, `"data":{"order":"while-up"}`)
			awaitOutbox(t, store)
			r.idle()
			require.Empty(t, r.launched)
			require.Zero(t, countOutbox(t, store, bson.M{}))
		})
	}
}

func TestOutboxDocsFixAndRemoveRejectedDocuments(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, inTenant(outboxBlock(t, "orders.yaml")), "SHIPPER_SECRET")
	shell := func(title string) string {
		const script = `const client = new (require("mongodb").MongoClient)(process.env.MONGO_URI);
			const db = {event_outbox: client.db(process.env.TRIGGERD_DATABASE).collection("event_outbox")};
			const result = %s;
			(result.toArray?.() ?? result).then(console.log).finally(() => client.close());`
		out, err := program(t, store, "shell.js", fmt.Sprintf(script, outboxBlock(t, title)))()
		require.NoError(t, err, out)
		return out
	}
	insertOutbox(t, store, bson.M{"_id": "order-7", "tenant_id": tenant, "kind": "paid"}, bson.M{"_id": "order-8", "tenant_id": tenant})
	awaitOutbox(t, store)
	require.Contains(t, shell("list"), "kind: a custom kind is")
	shell("resubmit")
	servertest.Recv(t, r.launched)
	awaitOutbox(t, store)
	require.Contains(t, shell("remove"), "deletedCount: 1")
	require.Empty(t, r.outboxTroubles(r.admin, "/v1/status"))
}
