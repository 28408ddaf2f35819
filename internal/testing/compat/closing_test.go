package compat_test

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// closingReleases are those whose closings wait for their warning, and that lock pull requests.
var closingReleases = []release{release080, release090, release0100, release0110, release0120}

// closing is an installation of testdata/closing.yaml with a waiting closing and a locked pull request.
type closing struct {
	*installation
	github      *githubtest.GitHub
	issue, pull *githubtest.Issue
	// acceptsLabels is false while GitHub rejects the warning.
	acceptsLabels atomic.Bool
}

// This version closes an issue only after the warning that a release still owed, and knows the release's lock.
func TestCompat_StoredClosing(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	buildBinary()
	for _, r := range closingReleases {
		for _, store := range []string{"file", "mongo"} {
			t.Run(store+"/"+string(r), func(t *testing.T) {
				t.Parallel()
				in := &installation{t: t}
				left := restore(in, recording{r, "closing", store}, time.Minute, readClosing)
				c := newClosing(in, left.Pull.OpenedAt)
				c.github.Clock(func() time.Time { return left.Pull.UpdatedAt })
				c.pull.SetLock(githubtest.Me, true)
				c.github.Clock(time.Now)
				c.serve(chaos.Binary, "new")
				c.finish(left)
			})
		}
	}
}

// newClosing gives an installation its GitHub, with the issue and the pull request.
func newClosing(in *installation, openedAt time.Time) *closing {
	c := &closing{installation: in, github: in.newGitHub()}
	c.extraEnv = append(c.extraEnv, "TRIGGERD_RETRY_BASE=2s", "TRIGGERD_RETRY_CAP=5s")
	c.github.Clock(func() time.Time { return openedAt })
	repo := c.github.Repo("octo/hello")
	c.issue = repo.Open(githubtest.Me, githubtest.IssueSpec{Title: "Crash"})
	c.pull = repo.OpenPull(githubtest.Me, githubtest.IssueSpec{Title: "Fix"})
	c.github.Clock(time.Now)
	c.github.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if r.Operation == addLabels && !c.acceptsLabels.Load() {
			return &githubtest.Answer{Status: http.StatusServiceUnavailable}
		}
		return nil
	})
	return c
}

// waitingClosing is what a release has left. The baselines have its JSON, so it may only gain fields.
type waitingClosing struct {
	Triggers    []trigger.Subscription
	Issue, Pull *tracker.Card
	Closing     trigger.Effect
	Rows        []trigger.Effect
}

// readClosing fails unless the closing waits for its warning, and the pull request's card is locked.
func readClosing(t *testing.T, store trigger.Store) (left waitingClosing) {
	t.Helper()
	ctx := t.Context()
	var err error
	left.Triggers, err = store.Subscriptions().List(ctx, tenant)
	require.NoError(t, err)
	left.Rows, err = store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, Limit: 100})
	require.NoError(t, err)
	for _, row := range left.Rows {
		switch tracker.NameOf(row.SubscriptionID) {
		case "close":
			left.Closing = row
			left.Issue, err = tracker.CardGet(ctx, store, tenant, row.CardID)
		case "lock":
			left.Pull, err = tracker.CardGet(ctx, store, tenant, row.CardID)
		}
		require.NoError(t, err)
	}
	require.Equal(t, trigger.ReasonUnwarned, left.Closing.Reason)
	require.True(t, left.Pull.Locked, "the pull request's card is locked")
	return left
}

// finish lets GitHub accept the warning, awaits the closing, and has a trigger unlock the pull request.
func (c *closing) finish(left waitingClosing) {
	t := c.t
	rejected := c.github.Count(addLabels)
	wait.Until(t, "another attempt of the warning", func() bool { return c.github.Count(addLabels) > rejected })
	assert.Empty(t, c.cardIDs("board=hello&column=done"), "the closing still waits for its warning")

	c.acceptsLabels.Store(true)
	wait.Until(t, "the closing", c.issue.Closed)
	assert.Equal(t, []string{"stale"}, c.issue.Labels())
	assert.Equal(t, []string{left.Issue.ID}, c.cardIDs("board=hello&column=done"))

	assert.True(t, c.pull.Locked(), "the upgrade keeps the lock")
	c.call(http.MethodPost, "subscriptions/unlock/run", `{"all":true}`, nil)
	wait.Until(t, "the end of the lock", func() bool { return !c.pull.Locked() })
	c.replica.Stop(t)
	c.run(chaos.Binary, "fsck")
}
