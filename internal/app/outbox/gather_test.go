package outbox

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCohortPace_FollowsTheDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pace cohortPace
		for _, c := range []struct {
			perChange time.Duration
			width     int
		}{{time.Millisecond, widthMax}, {10 * time.Millisecond, 266}, {5 * time.Millisecond, 200}, {time.Second, 133}} {
			cohort := newProgress(pace.width())
			timer := time.AfterFunc(time.Duration(cohort.weight)*c.perChange, func() { cohort.add(cohort.weight) })
			pace.await(t.Context(), cohort, nil)
			timer.Stop()
			require.Equal(t, c.width, pace.width(), c.perChange)
		}
	})
}

func TestT6_TheNextCohortWaitsForNoBlockedTenant(t *testing.T) {
	for blocked, want := range map[int]time.Duration{widthFirst / 4: 0, widthFirst: cohortPatience.Min} {
		synctest.Test(t, func(t *testing.T) {
			cohort := newProgress(widthFirst)
			for range widthFirst - blocked {
				cohort.add(1)
			}
			new(cohortPace).await(t.Context(), cohort, nil)
			require.Equal(t, want, time.Since(cohort.began))
		})
	}
}
