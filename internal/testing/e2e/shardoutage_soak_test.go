//go:build soak

package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// outageTenants gives each shard more tenants than the driver's default pool has connections, and more due timers
	// than the announcer reads at once.
	outageTenants = 300
	// tenantsPerFile is the most that apply accepts.
	tenantsPerFile = 100
	// outageTimer is long enough for all timers to start before the first is due.
	outageTimer = 30 * time.Second
	// outageDelayMax is how late a timer of the healthy shard may be.
	outageDelayMax = 30 * time.Second

	tenantWithTimer = `  - id: %s
    boards: [{name: work, columns: [{id: todo}, {id: ready}]}]
    bots: [{name: bot, url: %q, secret: {env: E2E_SECRET}}]
    triggers: [{name: timer, on: {board: work, to: ready}, for: %s, bot: bot}]
`
)

// timerFleet has tenants whose cards come through the outbox, and start a timer.
type timerFleet struct {
	t       *testing.T
	db      *mongo.Database
	tenants []string

	mu       sync.Mutex
	launched map[string][]time.Time // by the card's title
}

// Each tenant has a timer that comes due during the outage, and sends a second card during the outage.
func TestSoakShardsWhileOneIsDown(t *testing.T) {
	cluster := testdb.StartCluster(t, 1, 1)
	first, second := cluster.Shards[0], cluster.Shards[1]
	cluster.Run(bson.D{{Key: "enableSharding", Value: "triggerd"}, {Key: "primaryShard", Value: first.Name}})
	w := &workload{t: t, env: []string{"TRIGGERD_MONGO_URI=" + cluster.User("triggerd"), "TRIGGERD_SEAL_KEY=" + seal.NewKey(), "E2E_SECRET=" + secret}}
	w.run(chaos.Binary, "schema", "shard", "--mongo-uri", cluster.User("triggerd", "clusterManager"))
	f := newTimerFleet(w, cluster.Root.Database("triggerd"))
	w.serve(chaos.Binary, "one")
	w.serve(chaos.Binary, "two")

	f.send("before")
	chaos.Eventually(t, "all timers to start", func() bool {
		n, err := f.db.Collection("trigger_effects").CountDocuments(t.Context(), bson.M{"state": "waiting"})
		return err == nil && n == outageTenants
	})
	started := map[string]time.Time{"before": time.Now()}
	healthy, stopped := f.divide(second.Connect(second.Primary()).Database("triggerd"))
	second.Members[0].Kill()
	require.Zero(t, f.count(f.tenants, "before"), "a timer was due before the outage")
	f.send("during")
	started["during"] = time.Now()

	out, errOut, code := chaos.Run(t, w.env, "status", "--fleet")
	assert.Equal(t, 3, code, errOut)
	assert.Contains(t, out, "a shard of the database doesn't respond")
	for key, at := range started {
		chaos.Eventually(t, "the timers of the first shard", func() bool { return f.count(healthy, key) == len(healthy) })
		delay := f.latest(healthy, key).Sub(at.Add(outageTimer))
		t.Logf("the timers of %d tenants that began %s the outage were at most %s late", len(healthy), key, delay)
		assert.Less(t, delay, outageDelayMax, key)
		assert.Zero(t, f.count(stopped, key))
	}

	require.NoError(t, second.Members[0].Start(t.Context()))
	chaos.Eventually(t, "all rows to end", func() bool {
		n, err := f.db.Collection("trigger_effects").CountDocuments(t.Context(), bson.M{"state": "done"})
		return err == nil && n >= 2*outageTenants
	})
	for key := range started {
		for _, tenant := range f.tenants {
			assert.Equal(t, 1, f.count([]string{tenant}, key), "%s %s", tenant, key)
		}
	}
	out, _, _ = chaos.Run(t, w.env, "status", "--fleet")
	assert.NotContains(t, out, "shard")
	w.run(chaos.Binary, "fsck")
}

func newTimerFleet(w *workload, db *mongo.Database) *timerFleet {
	f := &timerFleet{t: w.t, db: db, launched: make(map[string][]time.Time)}
	var bot *chaos.Bot
	bot = chaos.NewBot(f.t, func(_ *http.Request, key string, nth int) int {
		var launch trigger.LaunchBody
		if err := json.Unmarshal([]byte(bot.Of(key)[nth-1]), &launch); err != nil {
			return http.StatusBadRequest
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		f.launched[launch.Card.Title] = append(f.launched[launch.Card.Title], time.Now())
		return http.StatusOK
	})
	for i := range outageTenants {
		f.tenants = append(f.tenants, fmt.Sprint("tenant-", i))
	}
	for tenants := range slices.Chunk(f.tenants, tenantsPerFile) {
		config := []byte("tenants:\n")
		for _, tenant := range tenants {
			config = fmt.Appendf(config, tenantWithTimer, tenant, bot.URL, outageTimer)
		}
		file := filepath.Join(f.t.TempDir(), "triggers.yaml")
		require.NoError(f.t, os.WriteFile(file, config, 0o600))
		w.run(chaos.Binary, "apply", "-f", file)
	}
	return f
}

// send creates a card in each tenant, and starts its timer.
func (f *timerFleet) send(key string) {
	var changes []bson.M
	for _, tenant := range f.tenants {
		changes = append(changes,
			bson.M{"tenant_id": tenant, "key": key, "version": 1, "create": bson.M{"board": "work", "column": "todo", "title": tenant + " " + key}},
			bson.M{"tenant_id": tenant, "key": key, "version": 2, "actor": "mona", "move": "ready"},
		)
	}
	_, err := f.db.Collection("card_outbox").InsertMany(f.t.Context(), changes)
	require.NoError(f.t, err)
}

// divide returns the tenants without and with documents on a shard.
func (f *timerFleet) divide(shard *mongo.Database) (elsewhere, there []string) {
	for _, coll := range shardedCollections {
		var ids []string
		require.NoError(f.t, shard.Collection(coll).Distinct(f.t.Context(), "tenant_id", bson.D{}).Decode(&ids))
		there = append(there, ids...)
	}
	elsewhere = slices.DeleteFunc(slices.Clone(f.tenants), func(id string) bool { return slices.Contains(there, id) })
	require.NotEmpty(f.t, elsewhere)
	require.NotEmpty(f.t, there)
	return elsewhere, there
}

// launches returns when the bot was launched for a card of some tenants.
func (f *timerFleet) launches(tenants []string, key string) (times []time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, tenant := range tenants {
		times = append(times, f.launched[tenant+" "+key]...)
	}
	return times
}

func (f *timerFleet) count(tenants []string, key string) int { return len(f.launches(tenants, key)) }

func (f *timerFleet) latest(tenants []string, key string) time.Time {
	return slices.MaxFunc(f.launches(tenants, key), time.Time.Compare)
}
