package outage_test

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/outage"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestPerMinuteCountsFromTheFirstChange(t *testing.T) {
	t.Parallel()
	for _, callers := range []int{1, 2} {
		t.Run(fmt.Sprint(callers, " callers"), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { playPace(t, callers) })
		})
	}
}

func playPace(t *testing.T, callers int) {
	t.Helper()
	ctx := t.Context()
	store := boardmem.New()
	tenant := outage.NewTenant(t, store, 0)
	var rows []trigger.Effect
	for range 30 {
		rows = append(rows, tenant.Row("deploy.example", 401))
	}
	tenant.Add(t, store, rows...)
	dead := ops.NewDeadLetters(store, engine.NewBoard(store, zerolog.Nop()), zerolog.Nop())
	b, err := dead.BulkPrepare(ctx, ops.BulkParams{
		TenantID: tenant.ID, Action: trigger.ActionReplay, By: "ann", PerMinute: 30, Filter: trigger.EffectFilter{State: trigger.StateFailed},
	})
	require.NoError(t, err)
	run := func(callers int, budget time.Duration) (began time.Time) {
		began = time.Now()
		var running sync.WaitGroup
		for range callers {
			running.Go(func() {
				_, err := dead.BulkRun(ctx, tenant.ID, b.ID, b.Digest, budget)
				assert.NoError(t, err)
			})
		}
		running.Wait()
		return began
	}
	expectPace := func(from time.Time, rows []trigger.Effect) {
		for i := range rows {
			row, err := store.EffectGet(ctx, tenant.ID, rows[i].ID)
			require.NoError(t, err)
			require.Equal(t, trigger.StatePending, row.State)
			require.WithinDuration(t, from.Add(time.Duration(i)*2*time.Second), row.NotBefore, 100*time.Millisecond, "row %d", i)
		}
	}

	t.Log("a late confirmation, after a person has decided about the first row")
	time.Sleep(time.Minute)
	_, err = dead.Decide(ctx, trigger.Decision{TenantID: tenant.ID, EffectID: rows[0].ID, Action: trigger.ActionDiscard, By: "bob"})
	require.NoError(t, err)
	confirmed := run(1, time.Nanosecond)
	expectPace(confirmed, rows[1:10])

	t.Log("a short interruption keeps the pace")
	time.Sleep(5 * time.Second)
	run(1, time.Nanosecond)
	expectPace(confirmed, rows[1:20])

	t.Log("a long interruption starts it again")
	time.Sleep(time.Hour)
	expectPace(run(callers, 0), rows[20:])
}
