package server

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// tenantWithRow creates a tenant that has one launch.
func tenantWithRow(tb testing.TB, store trigger.Store, id string, state trigger.State, reason trigger.Reason) {
	tb.Helper()
	require.NoError(tb, store.Tenants().Save(tb.Context(), &trigger.Tenant{ID: id, Revision: 1}))
	_, err := store.EffectMaterialize(tb.Context(), id, []trigger.Effect{{
		ID: trigger.EffectID(trigger.EventID(id, 1), "ship"), TenantID: id, State: state, Reason: reason, SubscriptionID: "ship", BotID: "fixer", UpdatedAt: store.Now(),
	}})
	require.NoError(tb, err)
}

// databaseCost is what MongoDB's profiler has recorded.
type databaseCost struct{ Commands, Documents, Keys float64 }

func profiled(tb testing.TB, db *mongo.Database, work func()) databaseCost {
	tb.Helper()
	ctx := tb.Context()
	profile := db.Collection("system.profile")
	require.NoError(tb, profile.Drop(ctx))
	require.NoError(tb, db.CreateCollection(ctx, profile.Name(), options.CreateCollection().SetCapped(true).SetSizeInBytes(64<<20)))
	require.NoError(tb, db.RunCommand(ctx, bson.M{"profile": 2}).Err())
	work()
	require.NoError(tb, db.RunCommand(ctx, bson.M{"profile": 0}).Err())
	sums, err := profile.Aggregate(ctx, []bson.M{{"$group": bson.M{
		"_id": nil, "commands": bson.M{"$sum": 1}, "documents": bson.M{"$sum": "$docsExamined"}, "keys": bson.M{"$sum": "$keysExamined"},
	}}})
	require.NoError(tb, err)
	var costs []databaseCost
	require.NoError(tb, sums.All(ctx, &costs))
	return costs[0]
}

// BenchmarkFleet measures one count for the metrics, with its health check. Each tenant has a held launch, and one
// more has a failed launch.
func BenchmarkFleet(b *testing.B) {
	for _, tenants := range []int{100, 1000} {
		b.Run(fmt.Sprint(tenants, " tenants"), func(b *testing.B) {
			store := testdb.Store(b)
			require.NoError(b, store.SchemaApply(b.Context()))
			for i := range tenants {
				tenantWithRow(b, store, fmt.Sprint("held-", i), trigger.StateHeld, trigger.ReasonApproval)
			}
			tenantWithRow(b, store, "zoo", trigger.StateFailed, trigger.ReasonPermanent)
			s, err := New(Params{Store: store, Sealer: seal.Missing{}, Launcher: servertest.LaunchFunc(nil), Logger: zerolog.Nop(), Listen: "127.0.0.1:0", Name: "one", Timing: TimingDefault()})
			require.NoError(b, err)
			fleet := s.engine.Fleet
			fleet.Every = time.Nanosecond
			count := func() { require.NoError(b, fleet.Look(b.Context())) }
			for b.Loop() {
				count()
			}
			cost := profiled(b, store.Database(), count)
			numbers, _ := fleet.Latest()
			require.Equal(b, []string{"zoo"}, numbers.Check.Alerting)
			b.ReportMetric(cost.Commands, "commands")
			b.ReportMetric(cost.Documents, "documents")
			b.ReportMetric(cost.Keys, "keys")
		})
	}
}
