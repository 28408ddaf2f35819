//go:build soak

package e2e_test

import (
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/conda"
	"github.com/triggerd/triggerd/internal/testing/testdb"
)

// failoverDelayMax is how long a launch may wait beyond an election.
const failoverDelayMax = 15 * time.Second

// survive injects a fault under load, and checks how long the launches waited beyond the election, or
// beyond their change if that came later.
func (w *workload) survive(name string, fault func() (elected time.Time)) {
	w.t.Helper()
	began := time.Now()
	elected := fault()
	w.await(30)
	w.mu.Lock()
	defer w.mu.Unlock()
	var longest time.Duration
	for c, at := range w.acknowledged {
		if got := w.accepted[c]; got != nil {
			longest = max(longest, min(got[0].at.Sub(elected), got[0].at.Sub(at)))
		}
	}
	w.t.Logf("%s: no primary for %.1f s, then a launch waited for up to %.1f s", name, elected.Sub(began).Seconds(), longest.Seconds())
	assert.LessOrEqual(w.t, longest, failoverDelayMax, name)
}

// Two replicas with default flags use three members as the documented user.
func TestSoakFailover(t *testing.T) {
	rs := testdb.StartReplicaSet(t, testdb.ReplicaSetParams{Members: 3})
	w := newWorkload(t, chaos.Binary, rs.User("triggerd"))
	w.run(chaos.Binary, "doctor")
	w.serve(chaos.Binary, "one")
	w.serve(chaos.Binary, "two")
	stop := w.start()
	w.await(20)
	w.survive("step-down", rs.StepDown)
	w.survive("kill", rs.KillPrimary)
	w.survive("rollback", rs.Rollback)
	w.survive("lost majority", rs.LoseMajority)
	stop()
	w.check()
}

// The server's version must be the one that the docs name, so that the claim can't change without this test.
func TestSoakOldestMongoDB(t *testing.T) {
	page, err := os.ReadFile("../../../docs/ops/deploy.md")
	require.NoError(t, err)
	claim := regexp.MustCompile(`MongoDB (\d+\.\d+) or later`).FindSubmatch(page)
	require.NotNil(t, claim, "the docs name no oldest version")
	rs := testdb.StartReplicaSet(t, testdb.ReplicaSetParams{Members: 1})
	var build struct{ Version string }
	rs.Run(rs.Primary(), bson.D{{Key: "buildInfo", Value: 1}}, &build)
	require.True(t, strings.HasPrefix(build.Version, string(claim[1])+"."), "MongoDB is %s: set %s=%s", build.Version, conda.EnvMongoVersion, claim[1])

	w := newWorkload(t, chaos.Binary, rs.User("triggerd"))
	w.run(chaos.Binary, "doctor")
	w.serve(chaos.Binary, "one")
	w.serve(chaos.Binary, "two")
	stop := w.start()
	w.await(100)
	stop()
	w.check()
	w.run(chaos.Binary, "status")
}

// A rolling upgrade under load. The bot rejects some first attempts, so each version retries launches of the other.
func TestSoakBesideThePreviousRelease(t *testing.T) {
	previous := chaos.BuildRelease(t, chaos.PreviousRelease)
	rs := testdb.StartReplicaSet(t, testdb.ReplicaSetParams{Members: 1})
	w := newWorkload(t, previous, rs.User("triggerd"))
	w.rejectsFirst = true
	flags := []string{"--retry-base", "500ms", "--retry-cap", "1s"}
	old := w.serve(previous, "old", flags...)
	stop := w.start()
	w.await(30)
	current := w.serve(chaos.Binary, "new", flags...)
	w.await(200)
	w.run(previous, "fsck")

	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+current.Addr+"/metrics", http.NoBody)
	require.NoError(t, err)
	resp, err := client.Do(req)
	require.NoError(t, err)
	metrics, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	assert.Contains(t, string(metrics), "\ntriggerd_fleet_problems{", "the alerts work, whichever replica counts")
	assert.Regexp(t, `\ntriggerd_settles_total [1-9]\d+\n`, string(metrics), "the new replica works beside the old one")

	w.retire(old)
	w.await(60)
	stop()
	byOld := 0
	for _, row := range w.check() {
		if row.Worker == old.Name {
			byOld++
		}
	}
	assert.Greater(t, byOld, 60, "the old replica works beside the new one")
	for _, r := range []*chaos.Replica{old, current} {
		assert.NotContains(t, r.Logged(), `"level":"error"`)
	}
}
