package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The run was requested before an edit made the trigger a schedule over cards.
func TestAManualRunFromBeforeAnEdit(t *testing.T) {
	t.Parallel()
	record := func(w *waitWorld, e trigger.Event) {
		e.TenantID = enginetest.Tenant
		e.EID = "run"
		e.At = w.Store.Now()
		e.Actor = enginetest.Mona
		_, _, err := w.Board.Relay.AppendNew(w.t.Context(), e, time.Now())
		require.NoError(w.t, err)
		w.after(0)
	}
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"a manual run sends no digest without cards": func(t *testing.T, w *waitWorld) {
			w.save(func(s *trigger.Subscription) {
				nightly(s)
				s.Digest = true
			})
			record(w, trigger.Event{Source: trigger.SourceCustom, Fires: "s", BoardEvent: tracker.BoardEvent{Kind: trigger.KindSubscriptionRun}})
			require.ErrorContains(t, w.Worker.Evaluator.Evaluate(t.Context(), &w.Rows(t, enginetest.Tenant)[0]).Err, "run the trigger again")
		},
	})
}
