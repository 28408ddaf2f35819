package cli

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

func TestSchemaCommands(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	name := testdb.Name(t)
	schema := func(args ...string) result {
		return command(t, append(append([]string{"schema"}, args...), "--mongo-uri", testdb.URI(t), "--database", name)...)
	}
	r := schema("check")
	require.Equal(t, 1, r.code)
	require.Regexp(t, `board_events +tenant_eid +missing`, r.out)
	require.Contains(t, r.err, "run `triggerd schema apply`")

	r = schema("apply")
	require.Zero(t, r.code)
	require.Contains(t, r.out, "api_tokens.hash")
	require.Contains(t, r.out, " applied\n")
	r = schema("check")
	require.Zero(t, r.code)
	require.Regexp(t, `: all \d+ indexes are ready\n$`, r.out)
	require.Empty(t, r.err)

	store, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(t), Database: name})
	require.NoError(t, err)
	t.Cleanup(func() { storage.CloseStore(store) })
	require.NoError(t, store.Database().Collection("board_events").Indexes().DropOne(ctx, "tenant_eid"))
	r = schema("check", "-o", "json")
	require.Equal(t, 1, r.code)
	var indexes []boardmongo.SchemaIndex
	require.NoError(t, json.Unmarshal([]byte(r.out), &indexes))
	require.Contains(t, indexes, boardmongo.SchemaIndex{Collection: "board_events", Index: "tenant_eid", Status: boardmongo.SchemaMissing})

	t.Log("serve creates it again")
	p := begin(t, "serve", "--listen", "127.0.0.1:0", "--mongo-uri", testdb.URI(t), "--database", name)
	p.err.await(t, `"message":"ready"`)
	p.interrupt()
	p.end(t)
	require.Contains(t, p.result(t).err, "schema: created the indexes board_events.tenant_eid")
	require.Zero(t, schema("check").code)
}
