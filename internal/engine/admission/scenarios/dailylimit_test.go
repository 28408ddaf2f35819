package scenarios_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW13_TheDailyLimitStopsTheLane(t *testing.T) {
	t.Parallel()
	for _, reports := range []bool{false, true} {
		t.Run(fmt.Sprint("reports ", reports), func(t *testing.T) {
			play(t, 2, rejectsBad, func(t *testing.T, s *scene) {
				s.store.writeTime.Store(int64(20 * time.Millisecond)) // so that time passes even if the lane spins
				s.editBot(func(b *trigger.Bot) { b.Reports = reports })
				s.limitPerDay(1)
				retry := s.send("bad", 1)
				enginetest.Pass(time.Second)
				s.send("c", 100)
				enginetest.Pass(time.Minute)
				s.behave(accepts, 0)
				s.await(5*time.Minute, retry...)

				began := time.Now()
				claimed := s.store.claimed.Load()
				enginetest.Pass(3 * time.Minute)
				require.LessOrEqual(t, s.store.claimed.Load()-claimed, int64(24), "at most one claim, by a replica that has yet to meet the limit")
				require.Empty(t, s.since(began))

				require.NoError(t, s.store.Tenants().Save(t.Context(), &trigger.Tenant{ID: tenant, Revision: 2, LaunchesPerDay: 6}))
				enginetest.Pass(10 * time.Second)
				require.Len(t, s.since(began), 5)
			})
		})
	}
}

func (s *scene) limitPerDay(n int) {
	require.NoError(s.t, s.store.Tenants().Save(s.t.Context(), &trigger.Tenant{ID: tenant, Revision: 1, LaunchesPerDay: n}))
}
