package providertest

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// waiters are triggers for the label "seen" that wait for blockers, by the outcome that they have in the end.
var waiters = map[trigger.Outcome]trigger.SubscriptionSpec{
	trigger.OutcomeLaunched: {If: trigger.Conditions{LabelsAll: []string{"seen"}}, WaitForBlockers: true, BotID: servertest.BotID},
	trigger.OutcomeApplied:  {If: trigger.Conditions{LabelsAll: []string{"seen"}}, WaitForBlockers: true, Do: &trigger.CardAction{Comment: "Started"}},
}

// requireBlocked requires that the trigger "waits" fires soon, and that its row waits for a blocker.
func (w *virtualWorld) requireBlocked() {
	w.t.Helper()
	time.Sleep(soon)
	row := w.onlyRow("waits")
	require.Equal(w.t, trigger.StateWaiting, row.State, "the blocker is open, and the outcome is %q", row.Outcome)
	require.Equal(w.t, trigger.ReasonBlocked, row.Reason)
}

// requireRelease closes a blocker, and requires that the row of the trigger "waits" soon has an outcome.
func (w *virtualWorld) requireRelease(blocker *standInIssue, want trigger.Outcome) {
	w.t.Helper()
	blocker.finish()
	time.Sleep(soon)
	require.Equal(w.t, want, w.onlyRow("waits").Outcome, "the blocker is closed")
}

func TestABlockedIssueWaitsWhicheverWebhookIsLate(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		feed                 feed
		creation, dependency fate
	}{
		"none":            {byWebhooks, punctual, punctual},
		"late creation":   {byWebhooks, late, punctual},
		"late dependency": {byWebhooks, punctual, late},
		"lost creation":   {byWebhooks, lost, punctual},
		"lost dependency": {byWebhooks, punctual, lost},
		"both lost":       {byWebhooks, lost, lost},
		"polling":         {feed: byPolls},
	} {
		for outcome, spec := range waiters {
			t.Run(name+", "+string(outcome), func(t *testing.T) {
				t.Parallel()
				onEachTracker(t, c.feed, func(_ *testing.T, w *virtualWorld) {
					blocked := w.openOld("blocked")
					w.subscribe("waits", spec)
					w.connect()

					var blocker *standInIssue
					w.courier.with(c.creation, func() { blocker = w.open("blocker") })
					w.courier.with(c.dependency, func() { blocked.blockBy(blocker) })
					time.Sleep(time.Second)
					blocked.label("seen")

					w.requireBlocked()
					w.requireRelease(blocker, outcome)
				})
			})
		}
	}
}

func TestALaunchWaitsInACycleOfIssuesWithoutCards(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(_ *testing.T, w *virtualWorld) {
		w.subscribe("waits", waiters[trigger.OutcomeLaunched])
		w.connect()
		var blocked *standInIssue
		w.courier.with(lost, func() {
			first := w.open("first")
			second := w.open("second")
			blocked = w.open("blocked")
			second.blockBy(first)
			blocked.blockBy(second)
			first.blockBy(blocked) // Gitea rejects only cycles of two
		})

		blocked.label("seen")

		w.requireBlocked()
	})
}

// Trackers list issues in different orders, and Linear's page has fewer than 20.
func TestALaunchWaitsForBlockersThatAPollListsLater(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byPolls, func(_ *testing.T, w *virtualWorld) {
		direct := w.transport
		w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			time.Sleep(50 * time.Millisecond) // so a launch can overtake the poll
			return direct.RoundTrip(r)
		})
		w.subscribe("waits", waiters[trigger.OutcomeLaunched])
		w.connect()
		blocker := w.open("blocker")
		for range 20 {
			w.open("other")
		}
		blocked := w.open("blocked")

		blocked.blockBy(blocker)
		blocked.label("seen")

		w.requireBlocked()
		w.requireRelease(blocker, trigger.OutcomeLaunched)
	})
}

func TestUnreadableBlockersHoldUpNoTriggerThatIgnoresThem(t *testing.T) {
	t.Parallel()
	for title, part := range map[string]issuePart{"blocker": historyPart, "blocked": blockersPart} {
		t.Run(string(part), func(t *testing.T) {
			t.Parallel()
			onEachFeed(t, func(t *testing.T, w *virtualWorld) {
				issues := map[string]*standInIssue{"blocked": w.openOld("blocked")}
				w.connect()
				w.courier.with(lost, func() {
					issues["blocker"] = w.open("blocker")
					issues["blocked"].blockBy(issues["blocker"])
				})
				issues[title].fail(part)

				issues["blocked"].label("agent")
				time.Sleep(soon)

				require.Equal(t, trigger.OutcomeLaunched, w.onlyRow("labeled").Outcome)
				if w.feed == byPolls {
					require.Contains(t, w.follow().Problem, issues[title].name)
				}
			})
		})
	}
}

// firstWrites is a store that records new cards as they are first written.
type firstWrites struct {
	*boardmem.Store
	mu    sync.Mutex
	cards []*tracker.Card
}

func (s *firstWrites) CardsWrite(ctx context.Context, writes ...tracker.CardWrite) []error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, write := range writes {
		if write.PrevRev == 0 {
			s.cards = append(s.cards, write.Next.Clone())
		}
	}
	return s.Store.CardsWrite(ctx, writes...)
}

// A crash may follow any write, and the sweeper then relays the card's first event.
func TestAPollCreatesACardWithItsBlockers(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byPolls, func(t *testing.T, w *virtualWorld) {
		written := &firstWrites{Store: w.Mem}
		w.store = written
		w.connect()

		w.open("blocked").blockBy(w.open("blocker"))
		time.Sleep(soon)

		w.replica.Stop()
		blocked := slices.DeleteFunc(written.cards, func(c *tracker.Card) bool { return c.Title != "blocked" })
		require.Len(t, blocked, 1)
		require.Equal(t, []string{w.card("blocker").ID}, blocked[0].BlockerIDs())
	})
}
