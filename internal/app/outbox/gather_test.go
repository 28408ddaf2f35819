package outbox

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// runCohort lets a cohort of the pace's width take some time for each change, and awaits it.
func runCohort(t *testing.T, pace *cohortPace, perChange time.Duration) {
	t.Helper()
	cohort := pace.begin(pace.width())
	timer := time.AfterFunc(time.Duration(cohort.weight)*perChange, func() { cohort.add(cohort.weight) })
	defer timer.Stop()
	pace.await(t.Context(), nil)
}

func TestCohortPace_FollowsTheDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pace cohortPace
		for _, c := range []struct {
			perChange time.Duration
			width     int
		}{
			{time.Millisecond, 2 * widthFirst},
			{time.Millisecond, widthMax},
			{time.Millisecond, widthMax},
			{3 * time.Millisecond, 333},
			{4 * time.Millisecond, 250},
			{time.Second, widthMin},
			{time.Millisecond, 2 * widthMin},
			{time.Millisecond, 4 * widthMin},
		} {
			runCohort(t, &pace, c.perChange)
			require.Equal(t, c.width, pace.width(), c.perChange)
		}
		time.Sleep(widthMaxAge)
		require.Equal(t, widthFirst, pace.width(), "the next backlog begins narrow")
	})
}

func TestCohortPace_MeasuresACohortThatEndedBeforeTheNextPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pace cohortPace
		cohort := pace.begin(widthFirst)
		time.Sleep(cohortTime / 4)
		cohort.add(widthFirst)
		time.Sleep(2 * cohortPatience.Min)
		pace.await(t.Context(), nil)
		require.Equal(t, 2*widthFirst, pace.width())
	})
}

func TestTheNextCohortWaitsForOneThatKeepsTakingSteps(t *testing.T) {
	for steps, want := range map[int]time.Duration{6: 6 * time.Second, 20: cohortPatience.Max} {
		synctest.Test(t, func(t *testing.T) {
			var pace cohortPace
			cohort := pace.begin(widthFirst)
			ctx, leave := cohort.cohort.Join(t.Context())
			go func() {
				defer cohort.add(widthFirst)
				defer leave()
				var group batch.Group[int, int]
				for range steps {
					_, err := group.Do(ctx, "", "acme", 0, func(context.Context, []*batch.Call[int, int]) error {
						time.Sleep(time.Second)
						return nil
					})
					assert.NoError(t, err)
				}
			}()
			pace.await(t.Context(), nil)
			assert.Equal(t, want, time.Since(cohort.began))
			assert.Equal(t, widthMin, pace.width())
			<-cohort.mostly
		})
	}
}

func TestT6_TheNextCohortWaitsForNoBlockedTenant(t *testing.T) {
	for blocked, want := range map[int]time.Duration{widthFirst / 4: 0, widthFirst: cohortPatience.Min} {
		synctest.Test(t, func(t *testing.T) {
			var pace cohortPace
			cohort := pace.begin(widthFirst)
			for range widthFirst - blocked {
				cohort.add(1)
			}
			pace.await(t.Context(), nil)
			require.Equal(t, want, time.Since(cohort.began))
		})
	}
}
