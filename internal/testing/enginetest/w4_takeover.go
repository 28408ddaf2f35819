package enginetest

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestW4_RowThatKillsItsWorkerParks: a request that ends the process that makes it.
func (b *Bundle) TestW4_RowThatKillsItsWorkerParks(t *testing.T) {
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	const rows = 6
	for i := range rows {
		b.Create(t, fmt.Sprint("c", i), "open", "bug")
		b.Relayed(t, fmt.Sprint("c", i))
	}
	b.Drain(t)
	killer := b.Rows(t)[2].Key
	kills := 0
	for generation := range 20 {
		p := b.spawn(t, time.Duration(generation)*TakenOver)
		var once sync.Once
		p.worker.Slots = 32 // so that all are claimed at once
		p.worker.Evaluator.Launcher = launchFunc{b.Launches, func(r trigger.LaunchRequest) error {
			if r.Key == killer {
				once.Do(func() {
					kills++
					p.kill()
					close(p.died)
				})
			}
			return nil
		}}
		p.sweep(t)
		left := slices.DeleteFunc(b.Rows(t), func(r trigger.Effect) bool { return !r.State.Live() })
		p.run(t, len(left))
		if slices.IndexFunc(b.Rows(t), func(r trigger.Effect) bool { return r.State.Live() }) < 0 {
			break
		}
	}
	require.Equal(t, trigger.LostMax, kills)
	for _, row := range b.Rows(t) {
		if row.Key == killer {
			require.Equal(t, trigger.StateFailed, row.State)
			require.Equal(t, trigger.ReasonLeaseExhausted, row.Reason)
			require.Equal(t, trigger.LostMax, row.Attempts)
			continue
		}
		require.Equal(t, trigger.StateDone, row.State, row.ID)
		// A takeover begins with one row and doubles, so a few may be beside the
		// killer once more. From then on it has lost two leases, and is tried alone.
		require.LessOrEqual(t, row.Attempts, 3, "%s: neighbours pay for the first two crashes at most", row.ID)
	}
}
