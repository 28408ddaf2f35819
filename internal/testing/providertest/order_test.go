package providertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestALateWebhookUndoesNoLaterChange(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
		issue := w.openOld("one")
		w.connect()
		for _, gap := range []time.Duration{100 * time.Millisecond, 3 * time.Second} {
			w.courier.with(late, func() { issue.label("seen") })
			time.Sleep(gap)
			issue.unlabel("seen")
			time.Sleep(soon)

			require.Empty(t, w.card("one").Labels, "removed after %s", gap)
		}
	})
}

// The first comment's webhook arrives after the label's.
func TestACommentSeesTheLabelsOfItsTime(t *testing.T) {
	t.Parallel()
	onEachFeed(t, func(t *testing.T, w *virtualWorld) {
		issue := w.openOld("one")
		for name, conditions := range map[string]trigger.Conditions{"before": {LabelsNone: []string{"seen"}}, "after": {LabelsAll: []string{"seen"}}} {
			w.subscribe(name, trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{Command: name}, If: conditions})
		}
		w.connect()

		w.courier.with(late, func() { issue.comment("/before") })
		time.Sleep(3 * time.Second)
		issue.label("seen")
		time.Sleep(3 * time.Second)
		issue.comment("/after")
		time.Sleep(soon)

		require.Equal(t, map[string]int{"one: before": 1, "one: after": 1}, w.fired())
	})
}
