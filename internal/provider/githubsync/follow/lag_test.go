package follow

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnItemThatIsListedLateHasMoved(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ late, within time.Duration }{
		{20 * time.Second, 40 * time.Second},
		{50 * time.Second, 70 * time.Second},
		{4 * time.Minute, 10 * time.Minute},
	} {
		t.Run(fmt.Sprint(c.late), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newMem())
			r, p, issue, last := w.polled()
			w.DelayItems(c.late)
			added := issue.Repo.Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })[0]
			r.run(30 * time.Second)
			p.Move("mona", added, "Ready")
			r.run(c.within)
			require.Equal(t, []string{"card.imported by import", "card.moved by mona open → ready"}, w.changes(&last))
			r.run(6 * time.Minute)
			require.Empty(t, w.changes(&last))
		})
	}
}

func TestPollingWithAClockThatIsAhead(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	gitHubNow := func() time.Time { return w.now().Add(-40 * time.Second) }
	w.Clock(gitHubNow)
	repo := w.Repo("octo/hello")
	issue := repo.Open("mona", githubtest.IssueSpec{})
	w.pass(time.Hour)
	w.connect(repositories("octo/hello"))
	r := w.poller()
	r.GitHubNow = func(*trigger.Hook) time.Time { return gitHubNow() }
	r.run(time.Minute)
	_, last := w.events(0)

	issue.Label("lisa", "agent")
	repo.Open("mona", githubtest.IssueSpec{Labels: []string{"agent"}})
	r.run(20 * time.Second)
	require.ElementsMatch(t, []string{"card.labeled by lisa +agent", "card.created by mona", "card.labeled by mona +agent"}, w.changes(&last))
}

func TestAMoveOnAnUnreadableProjectHidesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	r, p, issue, last := w.polled()
	r.as(w.NewToken("robot", "issues:read", "organization_projects:read"))
	w.Project(githubtest.Me, "Mine", "Today").Move(githubtest.Me, issue, "Today")
	p.Move("mona", issue, "Ready")
	r.run(20 * time.Second)
	require.Empty(t, w.follow().Problem)
	require.Equal(t, []string{"card.moved by mona todo → ready"}, w.changes(&last))
}

func TestPollingFindsANewRepository(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.Repo("octo/hello")
	w.connect(repositories("octo/*"))
	r := w.poller()
	r.run(20 * time.Second)
	w.Repo("octo/new").Open("mona", githubtest.IssueSpec{Labels: []string{"agent"}})
	r.run(provider.PollEveryDefault + 20*time.Second)
	events, _ := w.events(0)
	require.Equal(t, []string{"card.created by mona", "card.labeled by mona +agent"}, events)
}

// accept records that the hook has just accepted a webhook.
func (w *world) accept() {
	state, err := trigger.HookStateOf(w.t.Context(), w.store, tenant, trigger.HookDeliveriesID(hookID))
	require.NoError(w.t, err)
	state.Revision++
	state.At = w.now()
	state.Deliveries = []trigger.HookDelivery{{At: w.now(), Status: trigger.DeliveryAccepted}}
	require.NoError(w.t, w.store.HookStates().Save(w.t.Context(), state))
}

// interval returns the time between the hook's latest turn and its next one.
func (w *world) interval() time.Duration { return w.follow().NextAt.Sub(w.follow().AskedAt) }

func TestPollingResumesWhileWebhooksAreLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{})
	w.pass(time.Hour)
	w.connect(repositories("octo/hello"))
	w.accept()
	r := w.poller()
	r.run(time.Minute)
	require.Equal(t, provider.PollEveryDefault, w.interval())

	issue.Label("mona", "first")
	r.run(provider.PollEveryDefault)
	_, last := w.events(0)
	issue.Label("mona", "second")
	r.run(20 * time.Second)
	require.Equal(t, []string{"card.labeled by mona +second"}, w.changes(&last))

	w.accept()
	r.run(20 * time.Second)
	require.Equal(t, provider.PollEveryDefault, w.interval())
}

func TestPollingResumesWithoutAnAddress(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.Repo("octo/hello")
	w.connect(repositories("octo/hello"))
	w.accept()
	w.pass(time.Hour)
	r := w.poller()
	r.scheduler.NoAddress = func(*trigger.Hook) bool { return true }
	r.run(time.Minute)
	require.Equal(t, poll.FastDefault, w.interval())

	w.accept() // through a proxy that the server does not know of
	r.run(20 * time.Second)
	require.Equal(t, provider.PollEveryDefault, w.interval())
}
