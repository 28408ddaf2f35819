package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A replica of 0.5.0 does not match the events of a tenant with newer features, but its API still records them.
func TestEventsOfAnOlderReplica(t *testing.T) {
	t.Parallel()
	record := func(w *waitWorld, e trigger.Event) {
		e.TenantID = enginetest.Tenant
		e.EID = "older"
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
		"a due date that its event lacks still counts": func(t *testing.T, w *waitWorld) {
			w.create("a", "b1", "ready")
			w.do("a", tracker.Edit{Due: new("2000-02-01")})
			w.after(0)
			w.save(func(s *trigger.Subscription) { s.When = "!has(card.due)" })
			card, err := w.Board.CardGet(t.Context(), enginetest.Tenant, "a")
			require.NoError(t, err)
			record(w, trigger.Event{Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
				Kind: tracker.KindMoved, BoardID: "b1", CardID: "a", CardRev: card.Rev, FromColumn: "open", ToColumn: "ready",
				After: &tracker.Snapshot{Incarnation: card.Incarnation, Rev: card.Rev, BoardID: "b1", ColumnID: "ready"},
			}})
			w.work()
			w.are("a no_longer_matches")
		},
	})
}
