package policies

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

const usualDrills = 12

func TestGeneratedMishaps(t *testing.T) { //nolint:tparallel // the drills add to common counts
	tier.Slow(t)
	t.Parallel()
	first := int(random.Seed(t))
	played := 0
	injected := map[incidentKind]int{}
	harmed := map[string]int{}
	for n := range random.Longer(usualDrills) {
		d := drillOf(first + n)
		t.Run(fmt.Sprintf("%d %s", first+n, d.name()), func(t *testing.T) {
			harms, counts := playDrill(t, d)
			played++
			for kind := range counts {
				injected[kind]++
			}
			for _, h := range harms {
				harmed[h.kind]++
				if harmed[h.kind] == 1 {
					t.Error(shortDrillReport(t, d, h))
				} else {
					t.Errorf("%s: %s", h.title, h.kind)
				}
			}
		})
	}
	t.Logf("%d drills; with each mishap: %v; issues with each harm: %v", played, injected, harmed)
	usualSeeds := first == 1 && played == usualDrills
	if usualSeeds || played >= manyScenes { // in a few other drills, an outage may meet no request
		for _, kind := range incidentKinds {
			assert.Positive(t, injected[kind], "never injected: %s", kind)
		}
	}
}

// shortDrillReport describes a short drill with the same kind of harm.
func shortDrillReport(t *testing.T, d drill, h harm) string {
	t.Helper()
	original := h.title
	candidates := d.simpler()
	for tries := 0; len(candidates) > 0 && tries < 40; tries++ {
		next := candidates[0]
		candidates = candidates[1:]
		harms, _ := playDrill(t, next)
		if i := slices.IndexFunc(harms, func(other harm) bool { return other.kind == h.kind }); i >= 0 {
			d = next
			h = harms[i]
			candidates = d.simpler()
		}
	}
	return fmt.Sprintf("%s: %s\n%s\n%s", original, h.kind, d, h)
}

// knownDrills have ended wrong. make test plays each in its own setting, and the other settings are further variants.
var knownDrills = map[string]drill{
	"a renamed label still protects": {
		tracker: gitea, feed: polls, rules: twoSweeps,
		plots:     []plot{{label: "pinned"}},
		incidents: []incident{{kind: pinnedRenamed, at: 10 * time.Second, lasts: 10 * time.Second}},
	},
	"a rejected warning closes nothing": {
		tracker: gitea, feed: polls, rules: sweepAndTimer,
		plots:     []plot{{}},
		incidents: []incident{{kind: writesRejected, lasts: 90 * time.Second}},
	},
	"a brief 404 removes no card": {
		tracker: gitea, feed: polls, rules: twoTimers,
		plots:     []plot{{}},
		incidents: []incident{{kind: briefNotFound, lasts: 3 * time.Minute, requests: 3}},
	},
	"a card returns after a long 404": {
		tracker: gitea, feed: webhooks, rules: twoTimers,
		plots:     []plot{{}},
		incidents: []incident{{kind: issueNotFound, at: 100 * time.Second, lasts: 7 * time.Minute}},
	},
	"an issue that is opened during its 404 gets a card": {
		tracker: github, feed: polls, rules: twoSweeps,
		plots:     []plot{{acts: []act{{99 * time.Second, opens}}}},
		incidents: []incident{{kind: issueNotFound, at: 4 * time.Second, lasts: 5 * time.Minute}},
	},
	"a new issue whose timeline gets 404 is retried": {
		tracker: gitea, feed: polls, rules: twoTimers,
		plots:     []plot{{acts: []act{{20 * time.Second, opens}}}},
		incidents: []incident{{kind: issueNotFound, at: 4 * time.Second, lasts: 5 * time.Minute}},
	},
	"archiving reopens nothing": {
		tracker: github, feed: webhooks, rules: twoTimers, archives: true,
		plots: []plot{{acts: []act{{10 * time.Second, "+closed"}}}, {}},
	},
	"archiving hides no rejected close": {
		tracker: linear, feed: webhooks, rules: twoTimers, archives: true,
		plots:     []plot{{}},
		incidents: []incident{{kind: writesRejected, at: 140 * time.Second, lasts: 850 * time.Second}}, // also if the close comes late
	},
	"a close overtakes no label": {
		tracker: gitea, feed: polls, rules: twoTimers,
		plots:     []plot{{acts: []act{{20 * time.Second, "+confirmed"}, {32 * time.Second, "+closed"}}}},
		incidents: []incident{{kind: serverDown, at: 10 * time.Second, lasts: 45 * time.Second}},
	},
	"a brief 404 hides no label from a close": {
		tracker: github, feed: webhooks, rules: twoTimers,
		plots: []plot{
			{acts: []act{{222180 * time.Millisecond, "+confirmed"}, {302180 * time.Millisecond, "+closed"}}},
			{acts: []act{{310 * time.Second, opens}}}, // so that each tracker gets a write
		},
		incidents: []incident{
			{kind: serverDown, at: 830 * time.Millisecond, lasts: 5 * time.Minute},
			{kind: briefNotFound, at: 5 * time.Minute, lasts: 5 * time.Minute, requests: 4},
		},
	},
	"a late action spares a later label": {
		tracker: linear, feed: polls, rules: twoTimers,
		plots:     []plot{{label: "needs info", acts: []act{{20 * time.Second, comments}, {32 * time.Second, "-needs info, +waiting"}}}},
		incidents: []incident{{kind: serverDown, at: 10 * time.Second, lasts: 45 * time.Second}},
	},
	"an unseen reopening is activity": {
		tracker: gitea, feed: polls, rules: twoSweeps,
		plots:     []plot{{acts: []act{{190 * time.Second, "+closed"}, {270 * time.Second, "-closed"}}}},
		incidents: []incident{{kind: serverDown, at: 100 * time.Second, lasts: 5 * time.Minute}},
	},
	"the wait counts from a retried, earlier warning": {
		tracker: github, feed: webhooks, rules: twoTimers,
		plots:     []plot{{acts: []act{{131 * time.Second, comments}}}},
		incidents: []incident{{kind: tokenRejected, at: 16 * time.Second, lasts: 150 * time.Second}},
	},
	"a 404 hides no reopening": {
		tracker: gitea, feed: webhooks, rules: sweepAndTimer,
		plots:     []plot{{acts: []act{{45 * time.Second, "+closed"}, {57 * time.Second, archivesCard}, {137 * time.Second, "-closed"}}}},
		incidents: []incident{{kind: issueNotFound, at: 97 * time.Second, lasts: 5 * time.Minute}},
	},
	"a reopened issue's card returns to an open column": {
		tracker: gitea, feed: polls, rules: twoSweeps,
		plots:     []plot{{acts: []act{{237 * time.Second, archivesCard}, {240 * time.Second, "-closed"}}}},
		incidents: []incident{{kind: issueNotFound, at: 150 * time.Second, lasts: 150 * time.Second}},
	},
	"timers continue after a repository's 404": {
		tracker: gitea, feed: polls, rules: sweepAndTimer,
		plots: []plot{{label: "bug"}},
		incidents: []incident{
			{kind: allNotFound, at: 113 * time.Second, lasts: 5 * time.Minute},
			{kind: bugRenamed, at: 114 * time.Second, lasts: 70 * time.Second},
		},
	},
	"a repository that was not found at a restart is read again": {
		tracker: github, feed: webhooks, rules: twoTimers,
		plots: []plot{{acts: []act{{20 * time.Second, "+confirmed"}}}},
		incidents: []incident{
			{kind: serverDown, at: 10 * time.Second, lasts: 5 * time.Minute},
			{kind: allNotFound, at: 5 * time.Minute, lasts: 45 * time.Second},
		},
	},
	"an unlisted reply keeps its issue open": {
		tracker: github, feed: polls, rules: twoTimers,
		plots:     []plot{{acts: []act{{150 * time.Second, comments}}}},
		incidents: []incident{{kind: listsFail, at: 140 * time.Second, lasts: 5 * time.Minute}},
	},
}

func TestKnownMishaps(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, known := range knownDrills {
		for _, setting := range drillSettings {
			t.Run(name+" on "+setting.name(), func(t *testing.T) {
				tier.SoakUnless(t, setting.name() == known.name())
				t.Parallel()
				d := known
				d.tracker = setting.tracker
				d.feed = setting.feed
				harms, injected := playDrill(t, d)
				expectNoHarm(t, d, harms, injected)
			})
		}
	}
}

func expectNoHarm(t *testing.T, d drill, harms []harm, injected map[incidentKind]int) {
	t.Helper()
	for _, h := range harms {
		t.Errorf("%s%s", h, d)
	}
	for _, i := range d.incidents {
		assert.Positive(t, injected[i.kind], "never injected: %s", i.kind)
	}
}
