package providertest

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/retired"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// unreadableWorld has the issues "one" and "two". No poll is due, so only the engine sends requests.
type unreadableWorld struct {
	*virtualWorld
	one          *standInIssue
	hangs, fails atomic.Bool
	failures     atomic.Int32
}

var (
	assignedToAna = trigger.Conditions{Assignees: []string{"ana"}}
	closingTimer  = trigger.SubscriptionSpec{For: "1s", If: assignedToAna, Do: &trigger.CardAction{Move: "done"}}
)

func withUnreadableIssues(t *testing.T, test func(*testing.T, *unreadableWorld)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &unreadableWorld{virtualWorld: newVirtualWorld(t, gitHubStandIn, byWebhooks)}
		w.one = w.open("one")
		w.openOld("two")
		w.transport = w.disturbing(w.transport)
		w.timing.GitHubEvery = time.Hour
		w.connect()
		test(t, w)
	})
}

func (w *unreadableWorld) disturbing(next http.RoundTripper) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		switch {
		case w.hangs.Load():
			ctx, cancel := context.WithTimeout(r.Context(), launch.HTTPTimeoutDefault)
			defer cancel()
			<-ctx.Done()
			return nil, ctx.Err()
		case w.fails.Load():
			w.failures.Add(1)
			return emptyResponse(r, http.StatusNotFound), nil
		}
		return next.RoundTrip(r)
	})
}

// fire assigns the card "one" to ana, and lets its rows begin.
func (w *unreadableWorld) fire() {
	time.Sleep(10 * time.Second) // new timers first list the existing cards
	w.edit("one", tracker.Edit{Assign: []string{"ana"}})
	time.Sleep(10 * time.Second)
}

// requirePromptAction fires the triggers while the tracker hangs, and requires that another card's action doesn't wait.
func (w *unreadableWorld) requirePromptAction() {
	w.t.Helper()
	w.subscribe("other", trigger.SubscriptionSpec{If: trigger.Conditions{Assignees: []string{"bo"}}, Do: &trigger.CardAction{Due: "3d"}})
	w.hangs.Store(true)
	w.fire()
	w.edit("two", tracker.Edit{Assign: []string{"bo"}})
	time.Sleep(5 * time.Second)
	require.NotEmpty(w.t, w.card("two").Due)
}

func TestW9_HangingReadsBeforeClosingsDelayNoOtherAction(t *testing.T) {
	t.Parallel()
	withUnreadableIssues(t, func(_ *testing.T, w *unreadableWorld) {
		for i := range 30 { // more than a lane's share of the slots
			w.subscribe(fmt.Sprint("close-", i), closingTimer)
		}
		w.requirePromptAction()
	})
}

func TestW9_HangingReadsOfBlockersHoldNoSlots(t *testing.T) {
	t.Parallel()
	requireFreeSlotsBeside(t, trigger.SubscriptionSpec{If: assignedToAna, WaitForBlockers: true, Outsiders: trigger.OutsidersAllow})
}

func TestW9_HangingLookUpsOfAccessHoldNoSlots(t *testing.T) {
	t.Parallel()
	requireFreeSlotsBeside(t, trigger.SubscriptionSpec{If: assignedToAna})
}

// requireFreeSlotsBeside gives many bots a trigger that asks the hanging tracker.
func requireFreeSlotsBeside(t *testing.T, spec trigger.SubscriptionSpec) {
	t.Helper()
	withUnreadableIssues(t, func(t *testing.T, w *unreadableWorld) {
		for i := range 70 { // more than the worker's slots
			bot := &trigger.Bot{TenantID: tenantID, ID: fmt.Sprint("agent-", i), Revision: 1, BotSpec: trigger.BotSpec{URL: "http://bot.invalid/"}}
			require.NoError(t, w.Mem.Bots().Save(t.Context(), bot))
			spec.BotID = bot.ID
			w.subscribe(bot.ID, spec)
		}
		w.requirePromptAction()
	})
}

func TestW33_AnUnreadableIssueIsReadAtGrowingIntervals(t *testing.T) {
	t.Parallel()
	withUnreadableIssues(t, func(t *testing.T, w *unreadableWorld) {
		w.subscribe("close", closingTimer)
		w.fails.Store(true)
		w.fire()
		time.Sleep(5 * time.Minute)
		require.EqualValues(t, 5, w.failures.Load())

		w.fails.Store(false)
		time.Sleep(4 * time.Minute)
		require.True(t, w.one.closed())
	})
}

func TestADueTimerWaitsOnceItsRepositoryIsRetired(t *testing.T) {
	t.Parallel()
	withUnreadableIssues(t, func(t *testing.T, w *unreadableWorld) {
		w.subscribe("close", closingTimer)
		w.fails.Store(true)
		w.fire()
		require.NotEmpty(t, w.onlyRow("close").Errors)

		_, err := engine.NewBoard(w.Mem, zerolog.Nop()).Change(t.Context(), tenantID, w.card("one").ID, retired.Mark(true))
		require.NoError(t, err)
		time.Sleep(time.Minute)
		require.Equal(t, trigger.StateWaiting, w.onlyRow("close").State)
	})
}
