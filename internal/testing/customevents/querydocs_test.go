package customevents

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestDocumentedQueriesShowDataAsText(t *testing.T) {
	t.Parallel()
	const data = `{"order":"order-7","city":"Zürich"}`
	store := testdb.Store(t)
	for i, text := range []string{data, `{"order":"order-8"}`, ""} {
		e := trigger.Event{TenantID: "acme", Seq: int64(i + 1), Data: []byte(text)}
		e.EID = e.ID()
		require.NoError(t, store.EventInsertMany(t.Context(), "acme", []trigger.Event{e}))
		row := trigger.Effect{ID: trigger.EffectID(e.ID(), "ship"), TenantID: "acme", State: trigger.StateFailed, EventSeq: e.Seq, Event: e}
		_, err := store.EffectMaterialize(t.Context(), "acme", []trigger.Effect{row})
		require.NoError(t, err)
	}
	const script = `const client = new (require("mongodb").MongoClient)(process.env.MONGO_URI);
		const db = new Proxy({}, {get: (_, name) => client.db(process.env.TRIGGERD_DATABASE).collection(name)});
		%s.finally(() => client.close());`
	printed := make(map[string]string)
	for _, block := range manual.Read(t, "docs/ops/mongodb-queries.md").Blocks {
		if block.Title != "" {
			out, err := program(t, store, "shell.js", fmt.Sprintf(script, block.Text))()
			require.NoError(t, err, out)
			printed[block.Title] = out
		}
	}
	require.Equal(t, map[string]string{"data": data + "\n", "search": "acme/000000000001|ship " + data + "\n"}, printed)
}
