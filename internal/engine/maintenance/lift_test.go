package maintenance

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// liftCounter counts the heads that are lifted.
type liftCounter struct {
	trigger.Store
	lifts atomic.Int32
}

func (s *liftCounter) HeadLift(ctx context.Context, tenantID string) (trigger.Lifted, error) {
	s.lifts.Add(1)
	return s.Store.HeadLift(ctx, tenantID)
}

func TestReplicasThatStartTogetherLiftAHeadOnce(t *testing.T) {
	t.Parallel()
	for fleet := range 30 { // the names decide who is preferred, and heartbeats have jitter
		synctest.Test(t, func(t *testing.T) {
			store := &liftCounter{Store: boardmem.New()}
			require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "acme", Revision: 1}))
			for _, name := range []string{"a", "b", "c"} {
				membership := NewMembership(store, zerolog.Nop(), name+strconv.Itoa(fleet), nil)
				require.NoError(t, membership.Start(t.Context()))
				t.Cleanup(membership.Stop)
				janitor := NewJanitor(store, membership, 0, 0)
				require.NoError(t, janitor.Start(t.Context()))
				t.Cleanup(janitor.Stop)
				synctest.Wait()
			}
			time.Sleep(5 * BeatEveryDefault)
			require.EqualValues(t, 1, store.lifts.Load())
		})
	}
}
