package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func withoutBoard(s *trigger.Subscription) {
	s.On.BoardID = ""
	s.If = trigger.Conditions{}
}

func TestT14_ASkippedTimeIsRecorded(t *testing.T) {
	t.Parallel()
	hour := func(n int) time.Time { return time.Date(2000, time.January, 1, n, 0, 0, 0, time.UTC) }
	for name, c := range map[string]struct {
		edit  func(*trigger.Subscription)
		limit int
		from  time.Time
	}{
		"a schedule":                {withoutBoard, 1, hour(2)},
		"a digest":                  {func(s *trigger.Subscription) { s.Digest = true }, 1, hour(2)},
		"a sweep":                   {hourly, 3, hour(2)},
		"a sweep that is cut short": {hourly, 2, hour(1)},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(t *testing.T, w *world) {
				w.limit(c.limit)
				w.create(3, "go")
				w.save("rule", "go", hourly, c.edit)
				w.start()
				enginetest.Pass(3*time.Hour + time.Minute)
				want := trigger.Skipped{From: c.from, To: hour(3), Why: trigger.SkipRunLimit}
				require.Equal(t, want, w.Subscription(t, "rule").Schedule.Skipped)
				require.LessOrEqual(t, w.Subscription(t, "rule").Revision, int64(2), "further times need no new revision")
				require.Equal(t, c.limit, w.used())

				w.limit(100)
				enginetest.Pass(time.Hour)
				require.Greater(t, w.used(), c.limit)
				require.Equal(t, want, w.Subscription(t, "rule").Schedule.Skipped)
			})
		})
	}
}

func TestT14_AFailedConditionWritesNoRowAtTheLimit(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		failing := enginetest.When("card.labels[5] == 'x'")
		w.limit(1)
		w.save("fires", "run")
		w.save("fails", "fail", failing)
		w.save("operator", "operator", ofOperator, failing)
		w.save("timer", "timer", afterAnHour)
		w.start()
		w.create(1, "fail")
		w.create(1, "run")
		w.create(engine.FailingPauses, "fail")
		w.create(1, "fail", "operator")
		w.create(1, "timer")
		enginetest.Pass(time.Minute)
		require.Equal(t, 2, w.Count(t, trigger.StateFailed), "one from before the limit, and the operator's")
		require.Equal(t, 1, w.Count(t, trigger.StateWaiting), "a timer still starts")
		require.False(t, w.Subscription(t, "fails").Paused)
	})
}
