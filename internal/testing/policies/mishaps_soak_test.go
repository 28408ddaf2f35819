//go:build soak

package policies

import (
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// realTimes have issues that are old enough for polls not to list them. A comparison and the next sweep take up to
// a minute each, and a drill ends one and a half recoveries after its last mishap.
var realTimes = drillTimes{age: 12 * time.Second, warn: 10 * time.Second, quiet: 10 * time.Second, recovery: 100 * time.Second, crossing: 5 * time.Second}

var realDrills = map[string]drill{
	"a renamed label still protects": {
		rules:     sweepAndTimer,
		plots:     []plot{{label: "pinned"}, {label: "pinned"}},
		incidents: []incident{{kind: pinnedRenamed, at: 3 * time.Second}},
	},
	"lost access closes nothing without a warning": {
		rules:     twoTimers,
		plots:     []plot{{}, {}},
		incidents: []incident{{kind: writesRejected, lasts: 17 * time.Second}},
	},
	"a brief 404 removes no card": {
		rules:     twoTimers,
		plots:     []plot{{}},
		incidents: []incident{{kind: briefNotFound, lasts: 17 * time.Second, requests: 3}},
	},
	"archiving reopens nothing": {
		rules: twoTimers, archives: true,
		plots: []plot{{acts: []act{{time.Second, "+closed"}}}, {}},
	},
}

func TestSoakGiteaHasTheLastWord(t *testing.T) {
	server := giteatest.StartGitea(t)
	var playing sync.WaitGroup // the drills mostly wait, so the limit of parallel tests would only slow them down
	defer playing.Wait()
	for name, d := range realDrills {
		playing.Go(func() {
			t.Run(name, func(t *testing.T) {
				r := prepareOnGitea(t, server, d)
				harms := r.perform()
				expectNoHarm(t, r.drill, harms, r.injected)
			})
		})
	}
	t.Run("a rejected write is its rule's failure", func(t *testing.T) { countsRejectedWrite(t, server) })
}

func prepareOnGitea(t *testing.T, server *giteatest.Server, d drill) *drillRun {
	t.Helper()
	d.tracker = gitea
	d.feed = polls
	r := newDrillRun(t, d, realTimes)
	r.site = giteaSite(t, server, http.DefaultTransport)
	r.prepare()
	return r
}

// countsRejectedWrite checks the figure for which the web UI shows "1 failed" instead of "All applied".
func countsRejectedWrite(t *testing.T, server *giteatest.Server) {
	t.Helper()
	r := prepareOnGitea(t, server, drill{rules: twoTimers, plots: []plot{{label: "pinned"}}})
	r.apply("triggers: [{name: assign, on: {board: team}, if: {labels_all: [urgent]}, outsiders: allow, do: {assign: [" + outsider + "]}}]")

	r.edit(r.issues[0], "+urgent")
	wait.Until(t, "the rejection of the assignee", func() bool { return len(r.endings()[0].failedWrites()) > 0 })

	got := r.Get(t, r.tokens[mona], "/v1/tenants/acme/stats/subscriptions")
	var page struct{ Items []ops.SubscriptionStats }
	require.NoError(t, json.Unmarshal([]byte(got.Body), &page))
	stats := slices.DeleteFunc(page.Items, func(s ops.SubscriptionStats) bool { return s.Name != "assign" })
	require.Len(t, stats, 1)
	require.Equal(t, 1, stats[0].Failed, "the rule's failures\n%s", r.endings()[0].timeline())
}
