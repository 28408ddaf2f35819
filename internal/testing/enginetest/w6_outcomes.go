package enginetest

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// pausedAt starts a process that stops before a write, and returns once it
// stands there.
func (b *Bundle) pausedAt(t *testing.T, at string) (stale *process, resume func()) {
	t.Helper()
	stale = b.spawn(t, 0)
	stale.sweep(t)
	paused, goOn := make(chan struct{}), make(chan struct{})
	var once sync.Once
	stale.SetHook(func(op string) {
		if op == at {
			once.Do(func() {
				close(paused)
				<-goOn
			})
		}
	})
	require.NoError(t, stale.worker.Start(t.Context()))
	recv(t, paused)
	return stale, func() {
		close(goOn)
		stale.worker.Stop()
	}
}

// TestW6_StartedDeliveryOfAClaimIsReconciled: a row that is found claimed with its delivery started is
// never launched, whatever the store's reclaim made of it.
func (b *Bundle) TestW6_StartedDeliveryOfAClaimIsReconciled(t *testing.T) {
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	row := b.ClaimOne(t, Lane, time.Minute)
	at := b.Real.Now()
	require.NoError(t, b.Real.EffectUpdate(t.Context(), row.Fence(), trigger.StartStep(at, "{}")))
	row.DeliveryStartedAt = at
	require.True(t, b.evaluator().Evaluate(t.Context(), &row).Reconcile)
	require.Empty(t, b.Launches.All())
}
