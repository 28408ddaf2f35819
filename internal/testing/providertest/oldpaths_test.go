package providertest

import (
	"net/http"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// sweepByPath saves a schedule that reads the paths, and is not due during a test.
func (w *pullWorld) sweepByPath() {
	on := trigger.EventFilter{BoardID: boardID, Cards: trigger.CardsPullRequests, Schedule: "0 0 1 7 *"}
	w.subscribe("sweep", trigger.SubscriptionSpec{BotID: servertest.BotID, On: on, When: changesDirectory("docs")})
}

func (w *pullWorld) runForAll(name string) (cards int) {
	w.t.Helper()
	by := tracker.Actor{Kind: tracker.ActorHuman, ID: writer}
	ran, err := ops.RunAll(w.t.Context(), w.Mem, nil, ops.RunParams{TenantID: tenantID, SubscriptionID: name, Actor: by, ID: "1", Asked: time.Now()})
	require.NoError(w.t, err)
	return ran.Cards
}

func TestOldPathsAreReadForARunForAllCards(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		docs, code := w.propose(proposal{paths: []string{"docs/a"}}), w.propose(proposal{paths: []string{"code/a"}})
		time.Sleep(time.Hour)
		w.labelByPath("docs")
		w.begin()
		docs.comment("Any news?")
		time.Sleep(catchUp)
		require.Zero(w.t, w.fileReadings.Load())

		preview, err := ops.NewExplainer(w.Mem).Matching(w.t.Context(), tenantID, "add-docs")
		require.NoError(w.t, err)
		require.Equal(w.t, 2, preview.Total)
		require.True(w.t, preview.Cards[0].Undecided)
		require.Regexp(w.t, "incomplete: the changed paths of 2 pull requests", preview.Forecast)
		require.Equal(w.t, 2, w.runForAll("add-docs"), "both may match")
		time.Sleep(catchUp)
		require.Equal(w.t, []string{"docs"}, docs.labels())
		require.Empty(w.t, code.labels())
		require.EqualValues(w.t, 2, w.fileReadings.Load())
	})
}

func TestUnreadablePathsDelayARunForAllCardsOnlyBriefly(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		w.propose(proposal{paths: []string{"docs/a"}})
		time.Sleep(time.Hour)
		w.on("docs", changesDirectory("docs"), tracker.KindPushed)
		w.begin()
		w.fires(func() { w.propose(proposal{paths: []string{"docs/b"}}) }, "docs: opened")
		w.filesFail.Store(true)
		w.fires(func() {
			w.runForAll("docs")
			time.Sleep(time.Minute)
			require.Contains(w.t, w.follow().Problem, "the pull request")
			time.Sleep(3 * time.Minute)
		}, "docs")
	}, byPolls)
}

// Other programs leave a quarter of the limit for ten minutes.
func TestOldPathsAndLinksWaitForALeftoverWhilePollsContinue(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, gh := gitHubPullWorld(t)
		w.Spec.LinkPullRequests = true
		w.open("one")
		old := w.propose(proposal{body: "Fixes #1", paths: []string{"docs/a"}})
		time.Sleep(time.Hour)
		next, reset := w.transport, time.Now().Add(10*time.Minute)
		w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			response, err := next.RoundTrip(r)
			if err == nil && time.Now().Before(reset) {
				response.Header.Set("X-RateLimit-Remaining", "1250")
				response.Header.Set("X-RateLimit-Reset", strconv.FormatInt(reset.Unix(), 10))
			}
			return response, err
		})
		w.sweepByPath()
		w.labelByPath("docs")
		w.begin()
		w.reaches(w.propose(proposal{paths: []string{"docs/b"}}).labels, "docs")
		time.Sleep(time.Until(reset) - soon)
		assert.Nil(t, w.cardOf(old).Files)
		assert.Zero(t, gh.Count("checks/list-for-ref"))

		time.Sleep(2 * soon)
		assert.Equal(t, &tracker.PullFiles{Paths: []string{"docs/a"}}, w.cardOf(old).Files)
		assert.NotZero(t, gh.Count("checks/list-for-ref"))
	})
}
