package providertest

import (
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// loseWarning has the result of a restore of the tracker: the issue lacks its label, and is older than the card's snapshot.
func (w *closingWorld) loseWarning() {
	w.issue.unlabel("seen")
	change := func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Upstream.Seen = now.Add(10 * time.Second)
		card.Upstream.Since = now.Add(10 * time.Second) // the removal has no entry
		return card, nil, nil
	}
	_, err := engine.NewBoard(w.Mem, zerolog.Nop()).Change(w.t.Context(), tenantID, w.card("one").ID, change)
	require.NoError(w.t, err)
}

func TestW33_AClosingNeedsItsLabelInTheFreshRead(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, v *virtualWorld) {
		requestsIn := v.countRequests()
		w := newClosingWorld(v, closingRules["for"])
		w.warn()
		w.loseWarning()
		w.expectOpenAfter(3 * quietWait)
		require.Equal(t, trigger.ReasonUnwarned, w.onlyRow("close").Reason)
		require.Len(t, w.unwarned(), 1)
		require.Zero(t, requestsIn(10*time.Minute))
	})
}

func TestW33_ADelayedClosingNeedsItsLabelToo(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(_ *testing.T, w *closingWorld) {
		w.retryClosingAfter(w.loseWarning)
		w.expectOpenAfter(3 * quietWait)
	})
}
