package wakeups

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func requireTaken(t *testing.T, s *Set, n int, urgent, together []string) {
	t.Helper()
	gotUrgent, gotTogether := s.Take(n)
	require.Equal(t, urgent, gotUrgent)
	require.Equal(t, together, gotTogether)
}

func TestExpectedTenantsAreWokenTogether(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var s Set
		for _, tenant := range []string{"a", "b", "c"} {
			s.Expect(tenant)
		}
		s.Wake("a")
		s.Wake("other")
		s.Wake("b")
		requireTaken(t, &s, 2, []string{"other"}, nil)
		s.Wake("c")
		requireTaken(t, &s, 2, nil, []string{"a", "b"})
		requireTaken(t, &s, 2, nil, []string{"c"})
		requireTaken(t, &s, 2, nil, nil)
	})
}

func TestT6_AHangingInsertDelaysNoWakeUpForLong(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var s Set
		s.Expect("hangs")
		s.Expect("a")
		s.Wake("a")
		began := time.Now()
		s.Loop.Wait(t.Context(), time.Hour)
		require.Equal(t, gatherMax, time.Since(began))
		requireTaken(t, &s, 2, nil, []string{"a"})
	})
}

func TestATenantThatIsWokenDuringItsDrainIsDrainedAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var s Set
		require.True(t, s.Begin("urgent"))
		require.True(t, s.Begin("gathered"))
		require.False(t, s.Begin("gathered"))
		s.Wake("urgent")
		s.Expect("gathered")
		s.Wake("gathered")
		s.Loop.Wait(t.Context(), time.Hour)
		requireTaken(t, &s, 2, nil, nil)

		began := time.Now()
		s.End("gathered")
		s.Loop.Wait(t.Context(), time.Hour)
		requireTaken(t, &s, 2, nil, []string{"gathered"})
		s.End("urgent")
		s.Loop.Wait(t.Context(), time.Hour)
		requireTaken(t, &s, 2, []string{"urgent"}, nil)
		require.Zero(t, time.Since(began))
	})
}
