package follow

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// poller returns a replica with the server's default intervals.
func (w *world) poller() *process {
	r := w.replica("r1", forever)
	r.scheduler.Fast = poll.FastDefault
	return r
}

// run lets time pass in steps of a second, while the replica does what is due.
func (p *process) run(d time.Duration) {
	for range d / time.Second {
		p.w.pass(time.Second)
		p.rounds()
	}
}

// changes returns the events after last, and advances last.
func (w *world) changes(last *int64) (events []string) {
	events, *last = w.events(*last)
	return events
}

func TestPollingAProjectIsCheapAndQuick(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p := w.Project("octo", "Plan", "Todo", "Ready", "Done")
	var issues []*githubtest.Issue
	for i := range 4 {
		issues = append(issues, w.Repo(fmt.Sprint("octo/r", i)).Fill(125, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })...)
	}
	p.Fill(issues, func(int) string { return "Todo" })
	w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
	r := w.poller()
	r.run(30 * time.Second)
	require.Len(t, w.cards(), 500)
	_, last := w.events(0)

	// The costs repeat every five minutes, with the full read.
	before := w.Points()
	r.run(5 * time.Minute)
	hourly := 12 * (w.Points() - before)
	t.Logf("idle polling of 500 items in 4 repositories costs %d points an hour", hourly)
	require.LessOrEqual(t, hourly, 1000)
	require.Empty(t, w.changes(&last))

	// The worst moment for a change is just too late to count as settled in the next poll.
	r.run(w.follow().NextAt.Sub(w.now()) - window.History + time.Second)
	p.Move("mona", issues[499], "Ready")
	issues[0].Label("lisa", "agent")
	r.run(20 * time.Second)
	require.ElementsMatch(t, []string{"card.moved by mona todo → ready", "card.labeled by lisa +agent"}, w.changes(&last))

	added := w.Repo("octo/r0").Open("mona", githubtest.IssueSpec{}) // begins a sixth page
	p.Move("mona", added, "Ready")
	r.run(20 * time.Second)
	require.Equal(t, []string{"card.created by mona", "card.moved by mona open → ready"}, w.changes(&last))
	require.Empty(t, w.follow().Problem)
}

func TestOnlyHooksWithoutWebhooksArePolled(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		owner, delivery string
		poll, want      time.Duration
	}{
		"no webhook":            {"octo", "", poll.FastDefault, poll.FastDefault},
		"a rejected webhook":    {"octo", trigger.DeliveryRefused, poll.FastDefault, poll.FastDefault},
		"an accepted webhook":   {"octo", trigger.DeliveryAccepted, poll.FastDefault, provider.PollEveryDefault},
		"a person's project":    {githubtest.Me, trigger.DeliveryAccepted, poll.FastDefault, poll.FastDefault},
		"an explicit interval ": {"octo", "", 0, provider.PollEveryDefault},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newMem())
			w.connect(func(h *trigger.HookSpec) { h.Project = w.Project(c.owner, "Plan", "Todo").URL })
			if c.delivery != "" {
				require.NoError(t, w.store.HookStates().Save(t.Context(), &trigger.HookState{
					TenantID: tenant, ID: trigger.HookDeliveriesID(hookID), Revision: 1, At: w.now(), Deliveries: []trigger.HookDelivery{{Status: c.delivery}},
				}))
			}
			r := w.poller()
			r.scheduler.Fast = c.poll
			r.rounds()
			require.Equal(t, c.want, w.follow().NextAt.Sub(w.now()))
		})
	}
}

func TestPollingSlowsDownForManyRepositories(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	for i := range 450 {
		w.Repo(fmt.Sprint("octo/r", i))
	}
	w.connect(repositories("octo/*"))
	r := w.poller()
	r.run(time.Second)
	before := w.Points()
	r.run(time.Minute)
	require.Positive(t, w.Points()-before)
	require.LessOrEqual(t, 60*(w.Points()-before), 1000)
}
