package providertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// aheadStore is a store whose clock is ahead of the tracker's.
type aheadStore struct{ *boardmem.Store }

func (s aheadStore) Now() time.Time { return s.Store.Now().Add(20 * time.Second) }

// A label overtakes another, so triggerd reads the issue. A person removes the first label later in that second.
func TestAChangeJustAfterALookUpFiresDespiteTheClocks(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
		issue := w.openOld("one")
		w.store = aheadStore{w.Mem}
		w.subscribe("removed", trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindUnlabeled}}})
		w.connect()

		w.courier.with(late, func() { issue.label("seen") })
		time.Sleep(3 * time.Second)
		issue.label("agent")
		time.Sleep(500 * time.Millisecond)
		require.ElementsMatch(t, []string{"seen", "agent"}, w.card("one").Labels)
		issue.unlabel("seen")
		time.Sleep(soon)

		require.Equal(t, []string{"agent"}, w.card("one").Labels)
		require.Equal(t, writer, w.onlyRow("removed").Event.Actor.ID)
	})
}
