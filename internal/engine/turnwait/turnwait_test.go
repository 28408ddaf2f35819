package turnwait

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWaitingTenantsAreWokenTogether(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var waits Waits
		woken := make(chan time.Time, 3)
		want := time.Now().Add(time.Second)
		for _, tenant := range []string{"a", "b", "c"} {
			waits.Add(tenant, 1, time.Second, func(string) { woken <- time.Now() })
			time.Sleep(100 * time.Millisecond)
		}
		waits.Remove("b")
		time.Sleep(time.Minute)
		require.Len(t, woken, 2)
		require.Equal(t, []time.Time{want, want}, []time.Time{<-woken, <-woken})
		require.False(t, waits.Has("a"))
	})
}
