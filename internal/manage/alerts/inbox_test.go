package alerts

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestTheInboxShowsEachAnnouncedProblemOnce(t *testing.T) {
	unwatched(t, func(t *testing.T, w *world) {
		w.Subscribe(t, tenant, "storm", "bot", "go", func(s *trigger.Subscription) { s.MaxPerMinute = new(1) })
		w.work(2, errRefused)
		w.expect(2 * time.Minute)

		health := w.watcher(w.store).p.Health
		incidents, err := health.Incidents(t.Context(), tenant, nil)
		require.NoError(t, err)
		require.Len(t, incidents, 2)
		inbox, err := ops.ReadInbox(t.Context(), w.store, tenant, false)
		require.NoError(t, err)
		require.NoError(t, health.AddProblems(t.Context(), tenant, inbox))
		require.NotEmpty(t, inbox.Items, "the held launches stand for the paused trigger")
		require.Equal(t, []trigger.ProblemReport{incidents[1].ProblemReport}, inbox.Problems)
	})
}
