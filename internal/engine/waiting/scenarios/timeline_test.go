package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// historyKinds returns the kinds of a card's history, newest first.
func (w *waitWorld) historyKinds(cardID string) (kinds []tracker.Kind) {
	page, err := ops.NewExplainer(w.Store).Timeline(w.t.Context(), enginetest.Tenant, cardID, nil, 10)
	require.NoError(w.t, err)
	for i := range page.Entries {
		kinds = append(kinds, page.Entries[i].Kind)
	}
	return kinds
}

func TestHistoryShowsEachTimerOnce(t *testing.T) {
	t.Parallel()
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"a card that is created before the backfill reaches it": func(t *testing.T, w *waitWorld) {
			w.save(forDays(3))
			w.create("a", "b1", "ready")
			w.after(time.Minute)
			require.Len(t, w.Rows(t, enginetest.Tenant), 2)
			require.Equal(t, []tracker.Kind{tracker.KindCreated}, w.historyKinds("a"))
		},
		"an older card whose timer has ended": func(t *testing.T, w *waitWorld) {
			w.create("a", "b1", "ready")
			w.after(0)
			w.save(forDays(3))
			w.after(time.Minute)
			w.move("a", "done")
			w.after(0)
			require.Equal(t, []tracker.Kind{tracker.KindMoved, trigger.KindTimerStarted, tracker.KindCreated}, w.historyKinds("a"))
		},
	})
}
