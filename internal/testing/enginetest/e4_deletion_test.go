package enginetest

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// beforeSpending calls a function when a worker has read its card, and saves the plan of the launch.
type beforeSpending struct {
	trigger.Store
	do func()
}

func (s *beforeSpending) EffectUpdate(ctx context.Context, f trigger.Fence, step trigger.Step) error {
	s.do()
	return s.Store.EffectUpdate(ctx, f, step)
}

// A card is deleted and made again between a worker's read of it and the write that spends its label.
func TestE4_ACardMadeAgainDuringAnAttemptKeepsItsLabel(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		reached, madeAgain := make(chan struct{}), make(chan struct{})
		r := NewReplica(&beforeSpending{boardmem.New(), sync.OnceFunc(func() {
			close(reached)
			<-madeAgain
		})}, "r1", (&launchCounts{}).bots)
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", ShipIt, ConsumesLabel)
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c", ShipIt)
		<-reached
		resume := r.paused(t, "bot") // so that the new card's row is not faster
		Pass(2 * time.Second)
		_, err := r.Board.Delete(t.Context(), Tenant, "c", Mona)
		require.NoError(t, err)
		r.CreateCard(t, Tenant, "c", ShipIt)
		close(madeAgain)
		Pass(time.Second)
		resume()
		Pass(time.Minute)
		require.Equal(t, []trigger.Outcome{trigger.OutcomeCardGone, trigger.OutcomeLaunched}, r.outcomes(t)["s1"])
	})
}
