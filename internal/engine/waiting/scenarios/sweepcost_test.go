package scenarios_test

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// boardLists counts the lists of boards, and as an engine.Observer the claims.
type boardLists struct {
	trigger.Store
	trigger.Table[tracker.Board]
	lists, claims atomic.Int64
}

func (b *boardLists) Boards() trigger.Table[tracker.Board] { return b }

func (b *boardLists) Observe(float64) { b.claims.Add(1) }

func (b *boardLists) List(ctx context.Context, tenantID string) ([]tracker.Board, error) {
	b.lists.Add(1)
	return b.Table.List(ctx, tenantID)
}

func TestT11_AClaimListsTheBoardsOnce(t *testing.T) {
	t.Parallel()
	const cards = 40
	with := func(edit func(*trigger.Subscription)) func(*testing.T, *waitWorld) {
		return func(t *testing.T, w *waitWorld) {
			w.save(edit)
			for i := range cards {
				w.create(strconv.Itoa(i), "b1", "ready")
			}
			w.after(waitDay)
			counts := &boardLists{Store: w.Store, Table: w.Store.Boards()}
			w.Worker.Evaluator.Config = counts
			w.Worker.Meters.ClaimRows = counts
			require.NoError(t, w.Worker.Start(t.Context()))
			defer w.Worker.Stop()
			time.Sleep(time.Second)
			synctest.Wait()
			require.EqualValues(t, cards, w.Worker.Stats().Settled)
			require.LessOrEqual(t, counts.lists.Load(), counts.claims.Load())
		}
	}
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"a sweep":     with(nightly),
		"idle timers": with(func(s *trigger.Subscription) { s.Idle = "1h" }),
	})
}
