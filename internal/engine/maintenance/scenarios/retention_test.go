package scenarios_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestR4_RowsStayWhileTheirPoisonEventMayBeReplayed(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	b.LogWithHoles(t, "xx")
	b.Drain(t)
	events := b.Events(t)
	poison := b.PoisonRow(events[0])
	b.Materialize(t, poison)
	rows, err := b.Real.EffectClaim(ctx, b.ClaimParams(enginetest.Lane, 2, time.Hour))
	require.NoError(t, err)
	require.Len(t, rows, 2)
	for _, row := range rows {
		require.True(t, b.Settle(t, b.Done(row)))
	}
	// Those that were told to go are listed no more.
	kept := func() (ids []string) {
		rows, err := b.Real.EffectsOver(ctx, enginetest.Tenant, "", enginetest.SeqMax, 10)
		require.NoError(t, err)
		for _, row := range rows {
			ids = append(ids, row.ID)
		}
		return ids
	}
	b.Pass(maintenance.RowRetentionDefault + time.Hour)
	b.Clean(t)
	require.Empty(t, b.Events(t))
	// One event may be matched again: what it launched is remembered.
	require.Equal(t, []string{rows[0].ID}, kept())
	require.Equal(t, trigger.OutcomeMatched, b.RunToEnd(t, poison.ID).Outcome)
	require.Equal(t, trigger.StateDone, b.Row(t, rows[0].ID).State, "not launched again")
	b.Pass(maintenance.RowRetentionDefault + time.Hour)
	b.Clean(t)
	require.Empty(t, kept(), "then all of it goes")
}

func TestR4_RowOutlivesItsEvent(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	b.LogWithHoles(t, "xxx")
	b.Drain(t)
	rows, err := b.Real.EffectClaim(ctx, b.ClaimParams(enginetest.Lane, 3, time.Hour))
	require.NoError(t, err)
	require.Len(t, rows, 3)
	require.True(t, b.Settle(t, b.Done(rows[0])))
	failed := b.Done(rows[1])
	failed.To, failed.Reason = trigger.StateFailed, trigger.ReasonPermanent
	require.True(t, b.Settle(t, failed))
	// rows[2] stays claimed.
	b.Pass(maintenance.RowRetentionDefault + time.Hour)
	j := b.Janitor()
	j.Events = 30 * 24 * time.Hour
	require.NoError(t, j.Clean(ctx))
	require.Equal(t, trigger.StateDone, b.Row(t, rows[0].ID).State, "its event is still there")
	b.Clean(t)
	require.Empty(t, b.Events(t))
	require.Eventually(t, func() bool {
		_, err := b.Real.EffectGet(ctx, enginetest.Tenant, rows[0].ID)
		return err != nil
	}, wait.Deadline, 50*time.Millisecond, "a done row goes when its event is gone")
	_, err = b.Real.EffectGet(ctx, enginetest.Tenant, rows[0].ID)
	require.ErrorIs(t, err, tracker.ErrNotFound)
	require.Equal(t, trigger.StateFailed, b.Row(t, rows[1].ID).State, "a failed row never goes")
	require.Equal(t, trigger.StateClaimed, b.Row(t, rows[2].ID).State)
	require.Equal(t, "board", string(b.Row(t, rows[1].ID).Event.Source), "and has all it needs")
}

func TestR4_RowCarriesItsEvent(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug", "Docs")
	b.Change(t, "c1", enginetest.Retitle("new"))
	b.Relayed(t, "c1")
	b.Drain(t)
	rows := b.Rows(t)
	require.Len(t, rows, 1)
	require.Equal(t, b.Events(t)[0], b.Row(t, rows[0].ID).Event)
}

// An operator has just discarded a whole page of old rows.
func TestR4_RowsBehindAPageOfYoungOnesGo(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	old := b.Real.Now().Add(-maintenance.RowRetentionDefault - time.Hour)
	var rows []trigger.Effect
	for seq := int64(1); seq <= 501; seq++ {
		event := trigger.EventID(enginetest.Tenant, seq)
		rows = append(rows, trigger.Effect{
			ID: trigger.EffectID(event, "s1"), TenantID: enginetest.Tenant, Kind: trigger.KindLaunch, SubscriptionID: "s1", EventSeq: seq,
			Event: trigger.Event{TenantID: enginetest.Tenant, Seq: seq, LoggedAt: old}, State: trigger.StateDiscarded, UpdatedAt: b.Real.Now(),
		})
	}
	rows[500].UpdatedAt = old
	b.Materialize(t, rows...)
	_, err := b.Real.HeadLift(ctx, enginetest.Tenant)
	require.NoError(t, err)
	b.Clean(t)
	left, err := b.Real.EffectsOver(ctx, enginetest.Tenant, "", enginetest.SeqMax, 1000)
	require.NoError(t, err)
	require.Len(t, left, 500)
	require.Equal(t, rows[499].ID, left[499].ID)
}

// The tenant has other rows to remove, so the janitor looks at all of them.
func TestR4_RowsStayWithTheirEvents(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	b.LogWithHoles(t, "xxx")
	b.Drain(t)
	rows, err := b.Real.EffectClaim(ctx, b.ClaimParams(enginetest.Lane, 3, time.Hour))
	require.NoError(t, err)
	for _, row := range rows {
		require.True(t, b.Settle(t, b.Done(row)))
	}
	require.NoError(t, b.Real.EventRemoveMany(ctx, enginetest.Tenant, []int64{1}))
	b.Pass(maintenance.RowRetentionDefault + time.Hour)
	j := b.Janitor()
	j.Events = 30 * 24 * time.Hour
	require.NoError(t, j.Clean(ctx))
	left, err := b.Real.EffectsOver(ctx, enginetest.Tenant, "", enginetest.SeqMax, 10)
	require.NoError(t, err)
	require.Len(t, left, 2, "a tail that reads their events again would make them again")
}

// removing does something before rows are removed.
type removing struct {
	*enginetest.Faults
	before func()
}

func (r removing) EffectRemoveMany(ctx context.Context, tenantID string, ids []string, before time.Time) error {
	r.before()
	return r.Faults.EffectRemoveMany(ctx, tenantID, ids, before)
}

// The janitor has found an old row when a person runs it again.
func TestR4_RerunBesideTheJanitor(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	id := b.Fired(t, "c1").ID
	b.RunToEnd(t, id)
	b.Pass(maintenance.RowRetentionDefault + maintenance.EventRetentionDefault + time.Hour)
	again := 0
	j := b.Janitor()
	j.Outbox = removing{b.Faults, func() {
		again++
		require.Equal(t, trigger.OutcomeLaunched, b.RunToEnd(t, id).Outcome)
	}}
	require.NoError(t, j.Clean(t.Context()))
	require.Equal(t, 1, again)
	b.Row(t, id)
}
