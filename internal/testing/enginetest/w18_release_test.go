package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW18_ARerunAfterARelease(t *testing.T) {
	t.Parallel()
	ordered(t, "returns to its place", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.fails(errDown, 1)
		w.StartAll(t)
		w.fire(2)
		Pass(time.Second)
		w.decide(1, trigger.ActionRelease)
		require.Equal(t, []int64{2}, w.sent())
		w.decide(1, trigger.ActionRerun)
		require.Equal(t, []int64{2}, w.sent())
		w.fails(nil)
		Pass(time.Minute)
		require.Equal(t, []int64{2, 1, 2}, w.sent())
	})
}
