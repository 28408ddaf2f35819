//go:build soak

package manycards

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MongoDB has its own clock, so a test on it can watch only some minutes. Hours pass in virtual time.
func TestSoakBacklog(t *testing.T) {
	t.Parallel()
	for name, open := range metered {
		t.Run("MongoDB/"+name, func(t *testing.T) {
			t.Parallel()
			measureAndStop(newWorld(t, testdb.Store(t), open(t, 2000)), 2*time.Minute)
		})
		t.Run("virtual/"+name, func(t *testing.T) {
			virtual(t, func(t *testing.T) { measureAndStop(newWorld(t, boardmem.New(), open(t, 2000)), 80*time.Minute) })
		})
	}
}

func TestSoakBacklogOfTimers(t *testing.T) {
	virtual(t, func(t *testing.T) { newWorld(t, boardmem.New(), gitHub(t, 2001)).measureTimers(time.Hour) })
}

func measureAndStop(w *world, period time.Duration) {
	w.measure(period)
	before := w.writes()
	w.call(http.MethodDelete, "subscriptions/stale", nil)
	w.await("the end of its rows", 3*time.Minute, func() bool { return len(w.rows(trigger.JobDo, trigger.StatePending, trigger.StateClaimed)) == 0 })
	after := 2*w.applied() - before
	w.t.Logf("%d writes are sent or pending after the deletion", after)
	require.LessOrEqual(w.t, after, 40)
}
