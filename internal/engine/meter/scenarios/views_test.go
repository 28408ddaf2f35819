package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (w *world) explain(card, name string) *ops.Explanation {
	w.t.Helper()
	explained, err := ops.NewExplainer(w.store).Explain(w.t.Context(), tenant, card, name)
	require.NoError(w.t, err)
	return explained
}

func TestT14_ExplainNamesTheLimit(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.limit(1)
		w.save("event", "go")
		w.save("timer", "go", afterAnHour)
		w.save("sweep", "go", hourly)
		stop := w.start()
		fired := w.create(1, "go")
		skipped := w.create(1, "go")
		other := w.create(1)
		enginetest.Pass(time.Minute)
		require.Equal(t, ops.AnswerFired, w.explain(fired, "event").Answer)
		require.Equal(t, ops.AnswerRunLimit, w.explain(skipped, "event").Answer)
		require.Equal(t, ops.AnswerCondition, w.explain(other, "event").Answer)
		require.Equal(t, "the monthly limit of 1 run is reached", w.explain(skipped, "sweep").Short)
		require.Contains(t, w.explain(skipped, "timer").Short, "the monthly limit of 1 run is reached")

		stop()
		require.Equal(t, ops.AnswerRunLimit, w.explain(w.create(1, "go"), "event").Answer, "it does not promise an unmatched event's launch")

		w.limit(100)
		require.Equal(t, ops.AnswerRunLimit, w.explain(skipped, "event").Answer, "the reason outlasts the limit")
		require.Equal(t, ops.AnswerSchedule, w.explain(skipped, "sweep").Answer)
	})
}

func TestT14_FsckMissesNoLaunchAtTheLimit(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.limit(1)
		w.save("event", "go")
		w.start()
		enginetest.Pass(time.Minute)
		w.create(3, "go")
		enginetest.Pass(time.Hour)
		require.Equal(t, map[string]int{"event": 1}, w.launches())
		report, err := (&ops.Fsck{Store: w.store}).Check(t.Context())
		require.NoError(t, err)
		require.Empty(t, report.Findings)
	})
}

func TestT14_APreviewAgreesWithTheMeter(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		w.editTenant(func(tenant *trigger.Tenant) { tenant.LaunchesPerDay = 1 })
		w.limit(2)
		for _, name := range []string{"a", "b", "c"} {
			w.save(name, "go")
		}
		w.save("operator", "go", ofOperator)
		w.start()
		id := w.create(1)
		card, err := w.Board.CardGet(t.Context(), tenant, id)
		require.NoError(t, err)
		labeled, err := w.Board.Foresee(t.Context(), card, enginetest.AddLabel("go"))
		require.NoError(t, err)
		previews, err := ops.NewExplainer(w.store).Preview(t.Context(), card, []*tracker.BoardEvent{labeled})
		require.NoError(t, err)
		foreseen := make(map[string]int)
		for _, starts := range previews[0].Starts {
			foreseen[starts.Subscription]++
		}
		require.Len(t, previews[0].Waits, 1)
		require.Equal(t, ops.AnswerRunLimit, previews[0].Waits[0].Why)

		w.Change(t, tenant, id, enginetest.AddLabel("go"))
		enginetest.Pass(time.Minute)
		require.Equal(t, map[string]int{"a": 1, "b": 1, "operator": 1}, w.launches())
		require.Equal(t, w.launches(), foreseen)
	})
}

func TestT14_TheServersDefaultAppliesAndIsReported(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		var reached []string
		w.Engine = engine.New(engine.Params{
			Store: w.store, MemberLimits: trigger.MemberLimits{RunsPerMonth: trigger.LimitOf(2)},
			RunLimitReached: func(tenantID string) { reached = append(reached, tenantID) },
		})
		w.save("event", "go")
		w.create(1, "go")
		w.Drain(t, tenant)
		require.Empty(t, reached)
		w.create(2, "go")
		w.Drain(t, tenant)
		require.Len(t, w.rows(), 2)
		require.Equal(t, []string{tenant}, reached)
	})
}
