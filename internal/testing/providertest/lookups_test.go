package providertest

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestALaunchNamesTheBlockerThatItIgnores(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
		closed, cardless, blocked := w.open("closed"), w.open("cardless"), w.open("blocked")
		blocked.blockBy(closed)
		blocked.blockBy(cardless)
		closed.finish()
		time.Sleep(time.Hour)
		w.subscribe("waits", waiters[trigger.OutcomeLaunched])
		w.connect()
		_, err := engine.NewBoard(w.Mem, zerolog.Nop()).Edit(t.Context(), tenantID, w.card("cardless").ID,
			func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				card.Deleted = true
				return card, &tracker.BoardEvent{Kind: tracker.KindDeleted, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: writer}}, nil
			})
		require.NoError(t, err)

		blocked.label("seen")
		time.Sleep(soon)

		row := w.onlyRow("waits")
		require.Equal(t, trigger.OutcomeLaunched, row.Outcome)
		require.Contains(t, wording.Of(&row).Text, "(ignored blockers without a card: "+cardless.name+")")
	})
}

// The label's webhook arrives after the comment's.
func TestT12_ACommentSeesAChangeThatItOvertakes(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
		issue := w.openOld("one")
		w.subscribe("after", trigger.SubscriptionSpec{
			BotID: servertest.BotID, On: trigger.EventFilter{Command: "after"}, If: trigger.Conditions{LabelsAll: []string{"agent"}},
		})
		w.connect()

		w.courier.with(late, func() { issue.label("agent") })
		time.Sleep(3 * time.Second)
		issue.comment("/after")
		time.Sleep(soon)

		require.Equal(t, map[string]int{"one: labeled": 1, "one: after": 1}, w.fired())
	})
}

// The label's webhook is lost, and the tracker fails the first requests of the comment's look-up.
func TestT12_ABriefFailureHidesNoEarlierChange(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
		issue := w.openOld("one")
		w.subscribe("after", trigger.SubscriptionSpec{
			BotID: servertest.BotID, On: trigger.EventFilter{Command: "after"}, If: trigger.Conditions{LabelsAll: []string{"agent"}},
		})
		var failuresLeft atomic.Int32
		healthy := w.transport
		w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			if failuresLeft.Add(-1) >= 0 {
				return emptyResponse(r, http.StatusBadGateway), nil
			}
			return healthy.RoundTrip(r)
		})
		w.timing.GitHubEvery = time.Hour // so that no poll meets the failures
		w.connect()

		w.courier.with(lost, func() { issue.label("agent") })
		time.Sleep(3 * time.Second)
		failuresLeft.Store(3)
		issue.comment("/after")
		time.Sleep(catchUp)

		require.Equal(t, map[string]int{"one: labeled": 1, "one: after": 1}, w.fired())
	})
}

func TestALabelFromTheSecondOfAnOwnWriteFiresWithItsPayload(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
		issue := w.openOld("one")
		issue.label("agent")
		time.Sleep(time.Hour)
		w.Spec.Payload = true
		w.subscribe("clear", trigger.SubscriptionSpec{On: trigger.EventFilter{Command: "clear"}, Do: &trigger.CardAction{RemoveLabels: []string{"agent"}}})
		w.connect()
		issue.comment("/clear")
		time.Sleep(500 * time.Millisecond)
		require.Empty(t, issue.labels())

		issue.label("agent")
		time.Sleep(soon)

		require.Equal(t, []string{"agent"}, w.card("one").Labels)
		require.Contains(t, string(w.onlyRow("labeled").Event.Data), `"agent"`)
	})
}
