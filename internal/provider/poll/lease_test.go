package poll

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Two replicas poll a tracker whose responses take 15 seconds.
func TestASlowTrackerIsPolledAtAnyInterval(t *testing.T) {
	t.Parallel()
	const response = 15*time.Second + 50*time.Millisecond // no lease ends with the turn, where the other replica would catch up
	for _, every := range []time.Duration{time.Second, 10 * time.Second, time.Minute, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			store := boardmem.New()
			hook := &trigger.Hook{TenantID: "acme", ID: "h~1", Revision: 1, Credential: "sealed", HookSpec: trigger.HookSpec{Provider: "gitea"}}
			require.NoError(t, store.Hooks().Save(t.Context(), hook))
			var turns atomic.Int64
			twoPages := func(ctx context.Context, turn *inbound.Turn) error {
				turns.Add(1)
				if err := retry.Sleep(ctx, response); err != nil {
					return err
				}
				if err := turn.Pause(ctx); err != nil {
					return err
				}
				turn.Follow.PullsAfter = "the second page"
				return retry.Sleep(ctx, response)
			}
			stored := func() *trigger.HookFollow {
				state, err := State(t.Context(), store, hook)
				require.NoError(t, err)
				return state.Follow
			}
			for _, name := range []string{"r1", "r2"} {
				s := New(Params{Store: store, Name: name, Every: every, Trackers: twoPages})
				require.NoError(t, s.Start(t.Context()))
				defer s.Stop()
				s.Wake()
			}

			time.Sleep(2*response - time.Millisecond)
			require.EqualValues(t, 1, turns.Load(), "at %s, the turn is neither ended nor taken over", every)
			require.Empty(t, stored().PullsAfter, "unfinished work is not stored")
			require.LessOrEqual(t, time.Until(stored().Until), 3*every, "a dead replica would be replaced soon")

			time.Sleep(2 * time.Millisecond)
			require.Equal(t, "the second page", stored().PullsAfter)
			require.Empty(t, stored().Problem)
			require.Empty(t, stored().By)
		})
	}
}
