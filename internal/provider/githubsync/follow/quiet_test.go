package follow

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// `init` gives each repository a connection of its own.
func TestFiveRepositoriesShareAToken(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, connections := range tier.First(1, []int{5, 1}) {
		w := newWorld(t, newMem())
		names := make([][]string, connections)
		for n := range 5 {
			repo := w.Repo(fmt.Sprint("octo/r", n))
			names[n%connections] = append(names[n%connections], repo.Name)
			for range 10 {
				repo.OpenPull("mona", closing("Fixes "+repo.Open("mona", githubtest.IssueSpec{}).URL())).Status("test", "success")
			}
		}
		for n := range names {
			require.NoError(t, w.store.Hooks().Save(t.Context(), &trigger.Hook{
				TenantID: tenant, ID: strings.Repeat("other-", n) + hookID, Revision: 1, UpdatedAt: w.now(), Token: "sealed", HookSpec: trigger.HookSpec{
					Provider: "github", BoardID: "b~1", Columns: trigger.HookColumns{Open: "open", Closed: "done"}, Server: w.URL,
					Repositories: names[n], Comments: new(true), Blockers: new(true), LinkPullRequests: true,
				},
			}))
		}
		r := w.poller()
		r.run(5 * time.Minute)
		linked, err := r.CardsWithOpenPulls(t.Context(), tenant, 0)
		require.NoError(t, err)
		require.Len(t, linked, 50)

		requestsBefore, pointsBefore := w.Used()
		r.run(10 * time.Minute) // the costs repeat after that
		requests, points := w.Used()
		requests = 6 * (requests - requestsBefore)
		points = 6 * (points - pointsBefore)
		t.Logf("%d connections: %d requests and %d points an hour", connections, requests, points)
		require.Less(t, max(requests, points), 5000/3)
		require.Empty(t, w.follow().Problem)
	}
}

func TestAQuietRepositoryIsNoSlower(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	v := newReviewing(t, fineGrained)
	issue := v.repo.Open("mona", githubtest.IssueSpec{})
	within := func(d time.Duration, change func()) []string {
		v.r.run(5 * time.Minute)
		for queries := v.Count("graphql"); queries == v.Count("graphql"); { // the worst moment is just after a full poll
			v.r.run(time.Second)
		}
		v.changes(&v.last)
		change()
		v.r.run(d)
		return v.changes(&v.last)
	}
	require.Contains(t, within(poll.FastDefault, func() { issue.Label("lisa", "agent") }), "card.labeled by lisa +agent")
	require.Contains(t, within(poll.FastDefault, func() { issue.Comment("lisa", "Yes") }), "card.commented by lisa")
	require.Contains(t, within(poll.FastDefault, func() { v.pull.Review("lisa", "approved", "") }), "pull_request.approved by lisa")
	require.Contains(t, within(fullEvery+poll.FastDefault, func() { v.repo.MoveBase(v.pull) }), conflicted)
	v.pull.Push("mona")
	v.pull.Status("test", "pending")
	v.r.run(10 * time.Minute)
	require.Contains(t, within(poll.FastDefault, func() { v.pull.Status("test", "failure") }), checksFailed)
}

func TestPollsObserveTheBackoff(t *testing.T) {
	t.Parallel()
	v := newReviewing(t, fineGrained)
	v.r.Backoff = func(*trigger.Hook) time.Duration { return 40 * time.Second }
	v.r.run(poll.FastDefault)
	require.Equal(t, 40*time.Second, v.follow().NextAt.Sub(v.follow().AskedAt))
	require.Empty(t, v.follow().Problem)
}
