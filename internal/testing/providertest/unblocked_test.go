package providertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW6_AnotherRuleOfTheSameEventCancelsNoBlockedLaunch(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
		blocker := w.open("blocker")
		blocked := w.openOld("blocked")
		blocked.blockBy(blocker)
		waiter := waiters[trigger.OutcomeLaunched]
		w.subscribe("waits", waiter)
		w.subscribe("clear", trigger.SubscriptionSpec{If: waiter.If, Do: &trigger.CardAction{RemoveLabels: []string{"seen"}}})
		w.connect()
		blocked.label("seen")
		w.requireBlocked()
		require.Empty(t, w.card("blocked").Labels)

		blocker.finish()
		time.Sleep(soon)
		require.Equal(t, trigger.OutcomeLaunched, w.onlyRow("waits").Outcome)
	})
}
