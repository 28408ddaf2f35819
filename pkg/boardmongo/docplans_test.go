package boardmongo_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// unrelated is how many documents of each collection no documented query should read.
const unrelated = 200

// seedUnrelated adds finished rows and old events of the tenants in the docs, and another tenant's configuration.
func seedUnrelated(t *testing.T, store *boardmongo.Store) {
	t.Helper()
	insert := func(tenant string, collections ...string) {
		var docs []bson.M
		for i := range unrelated {
			id := fmt.Sprintf("%s/%012d", tenant, 1000+i)
			docs = append(docs, bson.M{"_id": id, "eid": id, "tenant_id": tenant, "seq": 1000 + i, "card_id": id, "state": "done"})
		}
		for _, name := range collections {
			_, err := store.Database().Collection(name).InsertMany(t.Context(), docs)
			require.NoError(t, err)
		}
	}
	insert("acme", "trigger_effects", "board_events", "event_outbox")
	insert("home", "trigger_effects", "board_events", "event_outbox")
	insert("other", "bots", "hooks", "pauses", "bulk_decisions", "tenant_heads")
}

// explainable returns the command by which the query finds its documents.
func (q *shellQuery) explainable() bson.D {
	if q.method == "aggregate" {
		return bson.D{{Key: "aggregate", Value: q.coll}, {Key: "pipeline", Value: q.args[0]}, {Key: "cursor", Value: bson.D{}}}
	}
	find := bson.D{{Key: "find", Value: q.coll}, {Key: "limit", Value: q.limit}}
	if len(q.args) > 0 {
		find = append(find, bson.E{Key: "filter", Value: q.args[0]})
	}
	if q.sort != nil {
		find = append(find, bson.E{Key: "sort", Value: q.sort})
	}
	return find
}

func requireIndexed(t *testing.T, store *boardmongo.Store, q *shellQuery) {
	t.Helper()
	plan, err := store.Database().RunCommand(t.Context(), bson.D{{Key: "explain", Value: q.explainable()}, {Key: "verbosity", Value: "executionStats"}}).Raw()
	require.NoError(t, err)
	if first, ok := plan.Lookup("stages", "0", "$cursor").DocumentOK(); ok {
		plan = first
	}
	winner := plan.Lookup("queryPlanner", "winningPlan").String()
	require.NotContains(t, winner, "COLLSCAN")
	require.Regexp(t, "IXSCAN|IDHACK", winner)
	require.Less(t, plan.Lookup("executionStats", "totalKeysExamined").AsInt64(), int64(unrelated/10), winner)
}

// Each query on any page uses an index, and only the part of it that has its results.
func TestDocumentedQueriesUseIndexes(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	seedDeadLetters(t, store)
	seedUnrelated(t, store)
	pages := []string{"../../README.md"}
	require.NoError(t, filepath.WalkDir("../../docs", func(path string, _ fs.DirEntry, err error) error {
		if filepath.Ext(path) == ".md" {
			pages = append(pages, path)
		}
		return err
	}))
	queries := regexp.MustCompile(`\bdb\.\w+\s*\.(find|aggregate|count|distinct|update|replace|delete)\w*\(`)
	explained := 0
	for _, page := range pages {
		text, err := os.ReadFile(page)
		require.NoError(t, err)
		for _, at := range queries.FindAllIndex(text, -1) {
			q, err := (&shell{rest: string(text[at[0]:]), now: store.Now()}).query()
			require.NoError(t, err, page)
			t.Run(filepath.Base(page)+"/"+q.coll, func(t *testing.T) {
				t.Parallel()
				requireIndexed(t, store, &q)
			})
			explained++
		}
	}
	require.Greater(t, explained, 20)
}
