package explain

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
)

// The stages are in the form that MongoDB 8 reports.
func TestPlansOfMongoDB(t *testing.T) {
	t.Parallel()
	bounds := func(tenant string) bson.E {
		return bson.E{Key: "indexBounds", Value: bson.D{{Key: "tenant_id", Value: bson.A{tenant}}, {Key: "state", Value: bson.A{"[MinKey, MaxKey]"}}}}
	}
	for name, c := range map[string]struct {
		stage bson.D
		want  Plan
	}{
		"by id":            {bson.D{{Key: "stage", Value: "EXPRESS_IXSCAN"}}, Plan{Indexes: []string{"_id_"}}},
		"by another index": {bson.D{{Key: "stage", Value: "EXPRESS_IXSCAN"}, {Key: "indexName", Value: "hash"}}, Plan{Indexes: []string{"hash"}}},
		"a part": {
			bson.D{{Key: "stage", Value: "IXSCAN"}, {Key: "indexName", Value: "live"}, bounds(`["acme", "acme"]`)}, Plan{Indexes: []string{"live"}},
		},
		"all of it": {
			bson.D{{Key: "stage", Value: "IXSCAN"}, {Key: "indexName", Value: "live"}, bounds("[MinKey, MaxKey]")},
			Plan{Indexes: []string{"live"}, Scans: []string{"all of live"}},
		},
	} {
		var p Plan
		p.read(bson.D{{Key: "queryPlanner", Value: bson.D{{Key: "winningPlan", Value: c.stage}}}})
		require.Equal(t, c.want, p, name)
	}
}
