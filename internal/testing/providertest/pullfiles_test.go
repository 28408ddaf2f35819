package providertest

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestLabelsFollowChangedPaths(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		labelsFollowPaths(w)
		require.EqualValues(w.t, 4, w.fileReadings.Load())
	})
}

func labelsFollowPaths(w *pullWorld) {
	const branch = `"<b>fix</b>'`
	odd := []string{`docs/"quoted" ü.md`, "docs/<img src=x>*.md", "docs/line\ncode/break.md"}
	w.begin()
	w.labelByPath("docs")
	w.labelByPath("code")
	p := w.propose(proposal{branch: branch, paths: []string{"docs/a.txt"}, outsider: true})
	w.reaches(p.labels, "docs")
	p.push("docs/a.txt", "code/.hidden")
	w.reaches(p.labels, "docs", "code")
	p.push("code/.hidden")
	w.reaches(p.labels, "code")
	p.push(odd...)
	w.reaches(p.labels, "docs")
	require.ElementsMatch(w.t, odd, w.cardOf(p).Files.Paths)
	require.Equal(w.t, branch, w.cardOf(p).PullRequest.Head)
}

func TestPushWaitsForItsFiles(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		w.begin()
		p := w.propose(proposal{paths: []string{"docs/a"}})
		time.Sleep(catchUp)
		require.Nil(w.t, w.cardOf(p).Files)

		w.fires(func() {
			w.on("docs", changesDirectory("docs"), tracker.KindPushed)
			w.sweepByPath()
			time.Sleep(catchUp)
		})
		require.Equal(w.t, &tracker.PullFiles{Paths: []string{"docs/a"}}, w.cardOf(p).Files, "a sweep needs those of quiet pull requests")

		w.filesFail.Store(true)
		w.fires(func() { p.push("docs/b") })
		w.fires(func() { p.push("docs/c") })
		w.fires(func() { p.label("agent") }, "labeled")
		require.Nil(w.t, w.cardOf(p).Files, "those of an earlier head")
		w.fires(func() {
			w.filesFail.Store(false)
			time.Sleep(catchUp)
		}, "docs: pushed")
		require.Equal(w.t, []string{"docs/c"}, w.cardOf(p).Files.Paths)
	})
}

func TestManyPathRulesShareOneReading(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		w.begin()
		for n := range 30 {
			w.on(fmt.Sprint("area", n), changesDirectory(fmt.Sprint("area", n)), tracker.KindPushed)
		}
		var paths []string
		for n := range tracker.PullFilesMax {
			paths = append(paths, fmt.Sprintf("area%d/file%d.go", n%2, n))
		}
		var p *proposedPull
		w.fires(func() { p = w.propose(proposal{paths: paths}) }, "area0: opened", "area1: opened")
		w.fires(func() { p.push(append(paths[1:], "area9/new.go")...) }, "area0: pushed", "area1: pushed", "area9: pushed")
		require.EqualValues(w.t, 2, w.fileReadings.Load())
		require.Len(w.t, w.fired(), 3, "no row has failed")

		p.push(append([]string{"one more"}, paths...)...)
		w.rest()
		require.Equal(w.t, &tracker.PullFiles{TooMany: true}, w.cardOf(p).Files)
	}, byWebhooks)
}

func TestQuietPullsCostFewRequests(t *testing.T) { //nolint:tparallel // the subtests are parallel; the bubbles in them can't be
	t.Parallel()
	for _, forge := range pullForges {
		for _, f := range []feed{byPolls, byWebhooks} {
			t.Run(forge+" by "+string(f), func(t *testing.T) {
				if f == byWebhooks {
					tier.Soak(t)
				}
				t.Parallel()
				issues := idleHourWith(t, forge, f, func(w *pullWorld) { w.open("quiet") })
				pulls := idleHourWith(t, forge, f, func(w *pullWorld) { w.propose(proposal{paths: []string{"docs/a"}}) })
				t.Logf("%d requests for issues, %d for pull requests", issues, pulls)
				require.LessOrEqual(t, pulls, 2*issues)
			})
		}
	}
}

// idleHourWith counts the requests of an idle hour with 200 cards.
func idleHourWith(t *testing.T, forge string, f feed, open func(*pullWorld)) (requests int64) {
	t.Helper()
	const cards = 200
	synctest.Test(t, func(t *testing.T) {
		w := newPullWorld(t, forge, f)
		w.Spec.LinkPullRequests = true
		w.Spec.Blockers = new(false)
		for range cards {
			open(w)
			time.Sleep(time.Minute)
		}
		time.Sleep(time.Hour)
		w.labelByPath("docs")
		w.begin()
		time.Sleep(2 * catchUp)
		count, err := w.Mem.CardCount(t.Context(), tenantID, boardID, "")
		require.NoError(t, err)
		require.Equal(t, cards, count)
		w.requests.Store(0)
		time.Sleep(time.Hour)
		requests = w.requests.Load()
	})
	return requests
}
