package providertest

import (
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const ciBot = "ci[bot]"

// oldPull is a pull request of a private repository that predates the connection.
type oldPull struct {
	*githubtest.Issue
	gh         *githubtest.GitHub
	requestsIn func(time.Duration) int64
}

// withOldPull opens and warns a pull request, calls afterWarning, and lets a bot comment. It then connects, and calls
// test a minute before the closing is due.
func withOldPull(t *testing.T, afterWarning func(oldPull), test func(*testing.T, oldPull)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newVirtualWorld(t, gitHubStandIn, byWebhooks)
		gh, ok := w.transport.(*githubtest.GitHub)
		require.True(t, ok)
		repo := gh.Repo("octo/hello")
		repo.MakePrivate()
		p := oldPull{Issue: repo.OpenPull(writer, githubtest.IssueSpec{Title: "A change"}), gh: gh, requestsIn: w.countRequests()}
		for _, step := range []func(){
			func() { p.Push(writer) },
			func() { p.Label(ciBot, "seen") },
			func() { afterWarning(p) },
			func() { p.Comment(ciBot, "Coverage is unchanged.") },
		} {
			time.Sleep(time.Hour)
			step()
		}
		w.Spec.PullRequests = true
		w.connectLate()
		w.addPolicy(trigger.SubscriptionSpec{For: "13m"})
		time.Sleep(12 * time.Minute)
		test(t, p)
	})
}

func (p oldPull) denyRuns() {
	failOperation(p.gh, "actions/list-workflow-runs-for-repo", http.StatusForbidden, "Resource not accessible by integration")
}

func TestW33_ABotsEntryHidesNoPushBeforeTheImport(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		afterWarning func(oldPull)
		answered     bool
	}{
		"a push":           {func(p oldPull) { p.Push(writer) }, true},
		"an old commit":    {func(p oldPull) { p.PushDated(writer, time.Now().AddDate(0, 0, -1)) }, true},
		"no workflows":     {func(p oldPull) { p.Repo.Quiet(); p.ForcePush(writer, "a") }, true},
		"a bot's fix":      {func(p oldPull) { p.Push(writer); p.Push(ciBot) }, true},
		"only a bot":       {func(p oldPull) { p.Push(ciBot) }, false},
		"no push, no runs": {oldPull.denyRuns, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withOldPull(t, c.afterWarning, func(t *testing.T, p oldPull) {
				time.Sleep(3 * time.Minute)
				require.Equal(t, !c.answered, p.Closed())
				require.Equal(t, !c.answered, slices.Contains(p.Labels(), "seen"))
			})
		})
	}
}

func TestW33_AClosingWaitsForTheCommits(t *testing.T) {
	t.Parallel()
	withOldPull(t, func(oldPull) {}, func(t *testing.T, p oldPull) {
		failOperation(p.gh, "pulls/list-commits", http.StatusBadGateway, "Server Error")
		time.Sleep(2 * time.Minute)
		require.False(t, p.Closed())
		p.gh.Intercept(func(githubtest.Request) *githubtest.Answer { return nil })
		time.Sleep(20 * time.Minute)
		require.True(t, p.Closed())
	})
}

func TestW33_TheRequestsOfAnOldPullRequestsClosing(t *testing.T) {
	t.Parallel()
	withOldPull(t, func(oldPull) {}, func(t *testing.T, p oldPull) {
		requests := p.requestsIn(2 * time.Minute)
		require.True(t, p.Closed())
		require.EqualValues(t, 10, requests)
	})
}
