package repair_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW37_ARevertedEditStillHoldsAnOwedLaunch(t *testing.T) {
	t.Parallel()
	for reason, edit := range map[trigger.Reason]func(*scene) func(){trigger.ReasonDisabled: (*scene).disable, trigger.ReasonChanged: (*scene).narrow} {
		for _, crash := range []bool{false, true} {
			inScene(t, func(t *testing.T, s *scene) {
				s.fire()
				s.failWith(503)
				if crash {
					s.crashesAfterEdits()
				}
				edit(s)()
				s.settle()
				require.Equal(t, reason, s.row().Reason)
				require.Len(t, s.requests, 1)
				s.do(trigger.ActionRelease)
				require.Equal(t, trigger.OutcomeLaunched, s.row().Outcome)
			}, "consume: [go]")
		}
	}
}

func TestW6_ARevertedEditEndsOnlyWhatWasQueued(t *testing.T) {
	t.Parallel()
	for _, edit := range []func(*scene) func(){(*scene).disable, (*scene).narrow} {
		t.Log("a failed launch that a person retries afterwards")
		inScene(t, func(t *testing.T, s *scene) {
			s.fire()
			s.failWith(401)
			edit(s)()
			s.do(trigger.ActionReplay)
			require.Equal(t, trigger.OutcomeLaunched, s.row().Outcome)
		})

		t.Log("a run that fails afterwards, and that retry_runs starts again")
		inScene(t, func(t *testing.T, s *scene) {
			s.editBot("prod", func(b *trigger.Bot) {
				b.Reports = true
				b.RetryRuns = 1
			})
			s.fire()
			s.start()
			enginetest.Pass(time.Second)
			edit(s)()
			s.Report(t, s.row(), trigger.RunFailed, "no luck")
			enginetest.Pass(3 * time.Minute)
			require.Len(t, s.requests, 2)
		})

		t.Log("a later event that a tail matches with an outdated revision")
		inScene(t, func(t *testing.T, s *scene) {
			stale := s.Subscription(t, "ship")
			edit(s)()
			s.CreateCard(t, tenant, "c1", "go")
			s.matchLate(stale)
			s.settle()
			require.Len(t, s.requests, 1)
		})
	}
}

func TestW6_AnUpgradeEndsNoLaunch(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		s.fire()
		enginetest.Pass(time.Second)
		s.Edit(t, "ship", func(sub *trigger.Subscription) { sub.ActiveFromSeq = s.row().EventSeq }) // as 0.10.0 enables it
		s.rule.env = "prod-eu"
		s.apply()
		s.settle()
		require.Len(t, s.requests, 1)
	})
}

func TestW7_AnEndedLaunchLeavesItsLabelToItsRival(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		s.Subscribe(t, tenant, "rival", "staging", "go", enginetest.OneShot("go"), func(sub *trigger.Subscription) { sub.Rank = 1 })
		_, err := s.Dead.Pause(t.Context(), trigger.Pause{TenantID: tenant, BotID: "prod", By: "mona"})
		require.NoError(t, err)
		s.fire()
		s.start()
		enginetest.Pass(5 * time.Second)
		require.Empty(t, s.requests)
		s.disable()
		enginetest.Pass(5 * time.Second)
		require.Len(t, s.requests, 1)
	}, "consume: [go]")
}

func TestW6_AStormHoldsTheLaunchesBehindARate(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		s.editBot("prod", func(b *trigger.Bot) { b.Rate = "1/h" })
		s.start()
		s.queue(3)
		enginetest.Pass(5 * time.Second)
		for _, id := range []string{"d1", "d2", "d3"} {
			s.CreateCard(t, tenant, id, "go")
		}
		enginetest.Pass(5 * time.Second)
		require.Equal(t, map[trigger.State]int{trigger.StateDone: 1, trigger.StateHeld: 5}, s.States(t))
	}, "max_per_minute: 4")
}

// slowRowWrites needs a second for each write of several rows.
type slowRowWrites struct{ *boardmem.Store }

func (s slowRowWrites) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	time.Sleep(time.Second)
	return s.Store.EffectUpdateMany(ctx, rows, step)
}

func TestW6_AnEditDoesNotWaitForALongQueue(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		const long = 900
		s.queue(long)
		s.Drain(t, tenant)
		s.editsIn = slowRowWrites{s.Store.(*boardmem.Store)}
		began := time.Now()
		s.disable()
		require.LessOrEqual(t, time.Since(began), 3*time.Second)
		require.Less(t, s.ended(), long)
		enginetest.Pass(5 * time.Second)
		require.Equal(t, long, s.ended())
	}, "max_per_minute: 0")
}
