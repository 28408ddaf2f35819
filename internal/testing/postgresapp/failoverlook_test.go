package postgresapp

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// laggingTail is a store whose cursors don't advance while lags is set.
type laggingTail struct {
	trigger.Store
	lags atomic.Bool
}

func (s *laggingTail) HeadUpdate(ctx context.Context, have, next *trigger.Head, wait time.Duration) (bool, error) {
	if s.lags.Load() {
		return false, errors.New("the tail lags")
	}
	return s.Store.HeadUpdate(ctx, have, next, wait)
}

// The timer has found nothing pending in the former primary, and waits only for the tail.
func TestW17_AFailoverOutdatesATimersLook(t *testing.T) {
	t.Parallel()
	for name, isCompared := range map[string]bool{"before the comparison": false, "before the repair": true} {
		t.Run(name, func(t *testing.T) {
			virtualOnOwnServer(t, func(t *testing.T, w *world) {
				tail := &laggingTail{Store: w.store}
				w.store = tail
				w.start("one")
				team := w.provision(1)
				card := team.Cards[0]
				w.apply(team, fmt.Sprintf(`{name: remind, on: {board: %q, to: %q}, for: %s, bot: agent}`, team.Board, team.Doing, idleFor))
				standby := w.db.Server.Copy(t)
				w.move(team, card, team.Doing)
				time.Sleep(idleFor - settles)
				tail.lags.Store(true)
				w.comment(team, card)
				time.Sleep(2 * settles)

				w.postgres.holds.Store(true)
				w.postgres.holdsComparison.Store(!isCompared)
				w.failOver(standby)
				time.Sleep(settles)
				require.Empty(t, w.agentKeys(), "the tail has not held the timer back")
				tail.lags.Store(false)
				time.Sleep(recheck)
				require.Empty(t, w.agentKeys())

				w.postgres.holds.Store(false)
				w.postgres.holdsComparison.Store(false)
				time.Sleep(idleFor + recheck)
				require.Empty(t, w.agentKeys())
				w.checkCopies(team)
			})
		})
	}
}
