package loop

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func delays(seed string, n int) (all []time.Duration) {
	l := newLags(seed)
	for range n {
		all = append(all, l.next())
	}
	return all
}

func TestLags_FollowTheSeedAndSpanAllMagnitudes(t *testing.T) {
	t.Parallel()
	all := delays("7", 1000)
	require.Equal(t, all, delays("7", 1000))
	require.NotEqual(t, all, delays("8", 1000))

	slices.Sort(all)
	require.GreaterOrEqual(t, all[0], lagShortest)
	require.Less(t, all[200], time.Millisecond)
	require.Greater(t, all[900], 50*time.Millisecond)
	require.LessOrEqual(t, all[999], lagLongest)
}

func TestLags_DelayOnlyInRealTime(t *testing.T) {
	t.Parallel()
	began := time.Now()
	newLags("7").sleep(context.Background())
	require.GreaterOrEqual(t, time.Since(began), delays("7", 1)[0])

	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		newLags("7").sleep(t.Context())
		require.Zero(t, time.Since(began))
	})
}

func TestLags_SpareWorkWithoutLag(t *testing.T) {
	t.Parallel()
	l := newLags("7")
	l.sleep(WithoutLag(t.Context()))
	require.Equal(t, delays("7", 1)[0], l.next(), "no delay was drawn")
}
