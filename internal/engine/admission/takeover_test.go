package admission

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestW4_AnotherCrashIsTakenOverSlowlyAgain: after the rows of one crash were taken over,
// the rows of the next crash begin one at a time again.
func TestW4_AnotherCrashIsTakenOverSlowlyAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		takeover := NewTakeover()
		row := &trigger.Effect{Attempts: 2}
		for range takeoversMax {
			_, ends := takeover.Begin(row)
			ends()
		}
		_, ends := takeover.Begin(row)
		require.True(t, takeover.mayBegin())
		ends()
		time.Sleep(2 * time.Minute)
		_, ends = takeover.Begin(row)
		require.False(t, takeover.mayBegin(), "the first one is tried alone")
		ends()
		require.True(t, takeover.mayBegin())
	})
}
