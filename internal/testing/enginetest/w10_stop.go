package enginetest

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// stopsWithin stops the worker while a claim is under way.
type stopsWithin struct {
	*Faults
	claimed chan struct{}
	goOn    chan struct{}
}

func (s stopsWithin) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	rows, err := s.Faults.EffectClaim(ctx, p)
	if len(rows) > 0 {
		close(s.claimed)
		<-s.goOn
		if ctx.Err() != nil {
			return nil, ctx.Err() // a store whose read-back was cut
		}
	}
	return rows, err
}

func (b *Bundle) TestW10_ClaimUnderWayIsHandedBack(t *testing.T) {
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	for i := range 3 {
		b.Create(t, fmt.Sprint("c", i), "open", "bug")
		b.Relayed(t, fmt.Sprint("c", i))
	}
	b.Drain(t)
	outbox := stopsWithin{b.Faults, make(chan struct{}), make(chan struct{})}
	ctx, cancel := context.WithCancel(t.Context())
	worker := &engine.EffectWorker{Outbox: outbox, Lanes: b.Faults, Pauses: b.Pauses(), Epochs: b.Faults, Evaluator: b.evaluator(), Clock: b.Real, Name: "w"}
	require.NoError(t, worker.Start(ctx))
	<-outbox.claimed
	cancel()
	close(outbox.goOn)
	worker.Stop()
	for _, row := range b.Rows(t) {
		require.Equal(t, trigger.StatePending, row.State, "handed back")
		require.Zero(t, row.Attempts, "no attempt added")
	}
	require.Empty(t, b.Launches.All())
}
