package ops_test

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// createFailures makes n failed rows.
func createFailures(t *testing.T, b *enginetest.Bundle, n int) (rows []trigger.Effect) {
	t.Helper()
	for i := range n {
		row := enginetest.Effect(i+1, enginetest.Lane, b.Real.Now().Add(-time.Second))
		row.State, row.Reason, row.Attempts = trigger.StateFailed, trigger.ReasonExhausted, 5
		rows = append(rows, row)
	}
	b.Materialize(t, rows...)
	return rows
}

func TestBulk_PreparesAndTouchesNothing(t *testing.T) {
	b := enginetest.Embedded(t)
	b.ConfigureRows(t)
	ctx := t.Context()
	rows := createFailures(t, b, 5)
	b.RowIn(t, 20, trigger.StateHeld)
	b.RowIn(t, 21, trigger.StateFailed, func(e *trigger.Effect) { e.Kind = "teleport" })
	before := b.Rows(t)
	bulk := b.PrepareBulk(t, trigger.ActionReplay, trigger.StateFailed)
	require.Equal(t, before, b.Rows(t), "nothing is touched")
	require.Equal(t, 5, bulk.Count)
	require.False(t, bulk.More)
	list, err := b.Real.BulkRows().Get(ctx, enginetest.Tenant, bulk.RowsID)
	require.NoError(t, err)
	require.Len(t, list.Items, 5)
	for i, item := range list.Items {
		require.Equal(t, trigger.BulkItem{ID: rows[i].ID, UpdatedAt: b.Row(t, rows[i].ID).UpdatedAt}, item)
	}
	got, err := b.DeadLetters().BulkGet(ctx, enginetest.Tenant, bulk.ID)
	require.NoError(t, err)
	require.Equal(t, bulk, got, "it is kept")

	// The digest is of these rows as they are, and of the action.
	again := b.PrepareBulk(t, trigger.ActionReplay, trigger.StateFailed)
	require.Equal(t, bulk.Digest, again.Digest)
	require.NotEqual(t, bulk.ID, again.ID)
	require.NotEqual(t, bulk.Digest, b.PrepareBulk(t, trigger.ActionDiscard, trigger.StateFailed).Digest)
	b.Decide(t, rows[2], trigger.ActionReplay)
	require.NotEqual(t, bulk.Digest, b.PrepareBulk(t, trigger.ActionReplay, trigger.StateFailed).Digest, "a row less")
	claimed := b.ClaimOne(t, enginetest.Lane, time.Minute)
	require.True(t, b.Settle(t, trigger.Settle{Fence: claimed.Fence(), At: b.Real.Now(), To: trigger.StateFailed, Reason: trigger.ReasonPermanent}))
	changed := b.PrepareBulk(t, trigger.ActionReplay, trigger.StateFailed)
	require.Equal(t, 5, changed.Count)
	require.NotEqual(t, bulk.Digest, changed.Digest, "the same rows, one of them written since")
	_, err = b.DeadLetters().BulkRun(ctx, enginetest.Tenant, bulk.ID, changed.Digest, time.Minute)
	require.ErrorIs(t, err, tracker.ErrConflict)
	_, err = b.DeadLetters().BulkRun(ctx, enginetest.Tenant, bulk.ID, "", time.Minute)
	require.ErrorIs(t, err, tracker.ErrConflict)

	for name, p := range map[string]ops.BulkParams{
		"action": {Action: trigger.ActionForce, Filter: trigger.EffectFilter{State: trigger.StateReconcile}, By: "x"},
		"state":  {Action: trigger.ActionReplay, By: "x"},
		"by":     {Action: trigger.ActionReplay, Filter: trigger.EffectFilter{State: trigger.StateFailed}},
		"note":   {Action: trigger.ActionReplay, Filter: trigger.EffectFilter{State: trigger.StateFailed}, By: "x", Note: "\t"},
	} {
		p.TenantID = enginetest.Tenant
		_, err := b.DeadLetters().BulkPrepare(ctx, p)
		var fe *tracker.FieldError
		require.ErrorAs(t, err, &fe, name)
		require.Equal(t, name, fe.Field)
	}
	for _, c := range []struct {
		action trigger.Action
		state  trigger.State
	}{
		{trigger.ActionConfirm, trigger.StateReconcile},
		{trigger.ActionReplay, trigger.StateClaimed},
		{trigger.ActionRerun, trigger.StateHeld},
		{trigger.ActionRelease, trigger.StateReconcile},
	} {
		_, err := b.DeadLetters().BulkPrepare(ctx, ops.BulkParams{TenantID: enginetest.Tenant, Action: c.action, Filter: trigger.EffectFilter{State: c.state}, By: "x"})
		var fe *tracker.FieldError
		require.ErrorAs(t, err, &fe, c)
	}
}

func TestBulk_ActsOnJustThoseRows(t *testing.T) {
	b := enginetest.Embedded(t)
	b.ConfigureRows(t)
	ctx := t.Context()
	rows := createFailures(t, b, 25)
	bulk := b.PrepareBulk(t, trigger.ActionReplay, trigger.StateFailed)
	// One failed since, one was discarded, one was replayed and failed again.
	later := b.RowIn(t, 100, trigger.StateFailed)
	gone := b.Decide(t, rows[3], trigger.ActionDiscard)
	b.Decide(t, rows[4], trigger.ActionReplay)
	claimed := b.ClaimOne(t, enginetest.Lane, time.Minute)
	require.True(t, b.Settle(t, trigger.Settle{Fence: claimed.Fence(), At: b.Real.Now(), To: trigger.StateFailed, Reason: trigger.ReasonPermanent}))
	again := b.Row(t, rows[4].ID)

	got, err := b.DeadLetters().BulkRun(ctx, enginetest.Tenant, bulk.ID, bulk.Digest, 0)
	require.NoError(t, err)
	require.True(t, got.Finished())
	require.Equal(t, 23, got.Applied)
	require.Equal(t, 2, got.Refused)
	kept, err := b.DeadLetters().BulkGet(ctx, enginetest.Tenant, bulk.ID)
	require.NoError(t, err)
	require.Equal(t, kept, got)
	require.Equal(t, &later, b.Row(t, later.ID))
	require.Equal(t, &gone, b.Row(t, gone.ID))
	require.Equal(t, again, b.Row(t, again.ID))
	for i, row := range rows {
		if i == 3 || i == 4 {
			continue
		}
		after := b.Row(t, row.ID)
		require.Equal(t, trigger.StatePending, after.State)
		require.Len(t, after.History, 1)
		require.Equal(t, "cli:mona", after.History[0].By)
		require.Equal(t, "after the outage", after.History[0].Note)
	}
	// Once more changes nothing.
	before := b.Rows(t)
	_, err = b.DeadLetters().BulkRun(ctx, enginetest.Tenant, bulk.ID, bulk.Digest, 0)
	require.NoError(t, err)
	require.Equal(t, before, b.Rows(t))
}

func TestBulk_CanBeStopped(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	rows := createFailures(t, b, 40)
	bulk := b.PrepareBulk(t, trigger.ActionDiscard, trigger.StateFailed)
	decided := 0
	b.SetHook(func(op string) {
		if op != "EffectUpdateMany decide" {
			return
		}
		if decided++; decided == 15 {
			_, err := b.DeadLetters().BulkStop(ctx, enginetest.Tenant, bulk.ID)
			require.NoError(t, err)
		}
	})
	got, err := b.DeadLetters().BulkRun(ctx, enginetest.Tenant, bulk.ID, bulk.Digest, 0)
	require.NoError(t, err)
	require.True(t, got.Stopped)
	require.False(t, got.Finished())
	discarded := 0
	for _, row := range rows {
		if b.Row(t, row.ID).State == trigger.StateDiscarded {
			discarded++
		}
	}
	require.Equal(t, decided, discarded)
	require.Less(t, decided, 25, "within a page")
	require.Equal(t, discarded, got.Applied, "what was decided is counted, though it was stopped meanwhile")
	require.Equal(t, discarded, got.Next)
	// It does not go on.
	b.SetHook(nil)
	before := b.Rows(t)
	got, err = b.DeadLetters().BulkRun(ctx, enginetest.Tenant, bulk.ID, bulk.Digest, 0)
	require.NoError(t, err)
	require.True(t, got.Stopped)
	require.Equal(t, before, b.Rows(t))
	_, err = b.DeadLetters().BulkStop(ctx, enginetest.Tenant, "nobody")
	require.ErrorIs(t, err, tracker.ErrNotFound)
}

func TestBulk_TwoRunnersDecideEachRowOnce(t *testing.T) {
	b := enginetest.Embedded(t)
	b.ConfigureRows(t)
	rows := createFailures(t, b, 60)
	bulk := b.PrepareBulk(t, trigger.ActionReplay, trigger.StateFailed)
	var wg sync.WaitGroup
	for range 3 {
		wg.Go(func() {
			got, err := b.DeadLetters().BulkRun(t.Context(), enginetest.Tenant, bulk.ID, bulk.Digest, 0)
			if err != nil || !got.Finished() {
				t.Errorf("%+v, %v", got, err)
			}
		})
	}
	wg.Wait()
	got, err := b.DeadLetters().BulkGet(t.Context(), enginetest.Tenant, bulk.ID)
	require.NoError(t, err)
	require.Equal(t, []string{enginetest.Tenant + " " + enginetest.Lane}, b.DueLanes(t))
	require.Equal(t, 60, got.Next)
	require.Equal(t, 60, got.Applied)
	require.Zero(t, got.Refused)
	for _, row := range rows {
		require.Len(t, b.Row(t, row.ID).History, 1)
	}
}

func TestBulk_KeepsToItsBudgetAndItsRate(t *testing.T) {
	enginetest.EmbeddedVirtual(t, func(t *testing.T, b *enginetest.Bundle) {
		createFailures(t, b, 30)
		bulk := b.PrepareBulk(t, trigger.ActionReplay, trigger.StateFailed)
		dead := b.DeadLetters()
		dead.BulkRate = 20
		began := time.Now()
		got, err := dead.BulkRun(t.Context(), enginetest.Tenant, bulk.ID, bulk.Digest, time.Millisecond)
		require.NoError(t, err)
		require.Equal(t, 10, got.Next, "a page, and then the budget was over")
		require.GreaterOrEqual(t, time.Since(began), 400*time.Millisecond, "20 a second at most")
		// The caller goes: what was decided is counted.
		ctx, cancel := context.WithCancel(t.Context())
		decided := 0
		b.SetHook(func(op string) {
			if op == "EffectUpdateMany decide" {
				if decided++; decided == 3 {
					cancel()
				}
			}
		})
		got, err = dead.BulkRun(ctx, enginetest.Tenant, bulk.ID, bulk.Digest, 0)
		require.NoError(t, err)
		require.GreaterOrEqual(t, got.Next, 12)
		require.LessOrEqual(t, got.Next, 13)
		b.SetHook(nil)
		kept, err := b.DeadLetters().BulkGet(t.Context(), enginetest.Tenant, bulk.ID)
		require.NoError(t, err)
		require.Equal(t, got, kept)
		got, err = b.DeadLetters().BulkRun(t.Context(), enginetest.Tenant, bulk.ID, bulk.Digest, 0)
		require.NoError(t, err)
		require.Equal(t, 30, got.Applied)
	})
}

func TestBulk_TenantsAreApart(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	createFailures(t, b, 2)
	bulk := b.PrepareBulk(t, trigger.ActionReplay, trigger.StateFailed)
	before := b.Rows(t)
	_, err := b.DeadLetters().BulkGet(ctx, "other", bulk.ID)
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.DeadLetters().BulkRun(ctx, "other", bulk.ID, bulk.Digest, 0)
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.DeadLetters().BulkStop(ctx, "other", bulk.ID)
	require.ErrorIs(t, err, tracker.ErrNotFound)
	require.Equal(t, before, b.Rows(t))
	theirs, err := b.DeadLetters().BulkPrepare(ctx, ops.BulkParams{
		TenantID: "other", Action: trigger.ActionReplay, Filter: trigger.EffectFilter{State: trigger.StateFailed}, By: "x",
	})
	require.NoError(t, err)
	require.Zero(t, theirs.Count)
	got, err := b.DeadLetters().BulkRun(ctx, "other", theirs.ID, theirs.Digest, 0)
	require.NoError(t, err)
	require.True(t, got.Finished())
}

func TestBulk_TakesTheFirstRowsAndSaysThereAreMore(t *testing.T) {
	b := enginetest.Embedded(t)
	// The list is the store's; what is counted is how much of it is taken.
	dead := b.DeadLetters()
	dead.Outbox = &many{b.Faults}
	bulk, err := dead.BulkPrepare(t.Context(), ops.BulkParams{
		TenantID: enginetest.Tenant, Action: trigger.ActionReplay, Filter: trigger.EffectFilter{State: trigger.StateFailed}, By: "x",
	})
	require.NoError(t, err)
	require.True(t, bulk.More)
	require.Equal(t, trigger.BulkMax, bulk.Count)
	list, err := b.Real.BulkRows().Get(t.Context(), enginetest.Tenant, bulk.RowsID)
	require.NoError(t, err)
	require.Equal(t, bulk.Digest, trigger.BulkDigest(bulk.Action, list.Items), "a whole one fits into the store")
}

// many is an outbox with more failed rows than a bulk decision takes.
type many struct{ trigger.EffectOutbox }

func (*many) EffectList(_ context.Context, p trigger.EffectQuery) (rows []trigger.Effect, err error) {
	from := 0
	if p.AfterID != "" {
		seq, _, _ := strings.Cut(strings.TrimPrefix(p.AfterID, enginetest.Tenant+"/"), "|")
		if from, err = strconv.Atoi(seq); err != nil {
			return nil, errors.New("no such cursor")
		}
	}
	for n := from + 1; n <= trigger.BulkMax+20 && len(rows) < p.Limit; n++ {
		row := enginetest.Effect(n, enginetest.Lane, time.UnixMilli(int64(n)))
		row.State = trigger.StateFailed
		rows = append(rows, row)
	}
	return rows, nil
}
