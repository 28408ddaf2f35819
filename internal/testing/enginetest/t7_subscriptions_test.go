package enginetest

import (
	"bytes"
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// TestT7_ASubscriptionMadeAgain: a subscription that was deleted and made again under its id (a
// create sent again with its key) is another one at each revision.
func TestT7_ASubscriptionMadeAgain(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Bot(t, "bot1")
	at := b.Real.Now().Add(-time.Hour)
	b.Subscribe(t, "s1", "old", func(s *trigger.Subscription) { s.UpdatedAt = at })
	b.Create(t, "c1", "open", "old")
	b.Relayed(t, "c1")
	b.Drain(t)
	require.Len(t, b.Rows(t), 1)
	require.NoError(t, b.Real.Subscriptions().Delete(ctx, Tenant, "s1", 1))
	b.Subscribe(t, "s1", "new", func(s *trigger.Subscription) { s.UpdatedAt = at.Add(time.Minute) })
	b.Create(t, "c2", "open", "old")
	b.Create(t, "c3", "open", "new")
	b.Relayed(t, "c2")
	b.Relayed(t, "c3")
	b.Drain(t)
	rows := b.Rows(t)
	require.Len(t, rows, 2)
	require.ElementsMatch(t, []string{"c1", "c3"}, []string{rows[0].CardID, rows[1].CardID})
}

func TestT7_OnlyEventsAfterActiveFromSeq(t *testing.T) {
	b := Embedded(t)
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) { s.ActiveFromSeq = 1 })
	b.Create(t, "c2", "open", "bug")
	b.Relayed(t, "c2")
	b.Drain(t)
	rows := b.Rows(t)
	require.Len(t, rows, 1)
	require.EqualValues(t, 2, rows[0].EventSeq)
}

func TestT7_NewRevisionIsSeen(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	sub := b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	require.Len(t, b.Rows(t), 1)
	sub.Revision, sub.If.LabelsAll = 2, []string{"docs"}
	require.NoError(t, b.Real.Subscriptions().Save(ctx, sub))
	b.Create(t, "c2", "open", "bug")
	b.Create(t, "c3", "open", "docs")
	b.Relayed(t, "c2")
	b.Relayed(t, "c3")
	b.Drain(t)
	rows := b.Rows(t)
	require.Len(t, rows, 2, "the edited subscription decides")
	require.Equal(t, "c3", rows[1].CardID)
	require.EqualValues(t, 2, rows[1].SubscriptionRevision)
	sub.Revision, sub.Disabled = 3, true
	require.NoError(t, b.Real.Subscriptions().Save(ctx, sub))
	b.Create(t, "c4", "open", "docs")
	b.Relayed(t, "c4")
	b.Drain(t)
	require.Len(t, b.Rows(t), 2)
}

func TestUnknownFeatureLeavesTheTenant(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	var log bytes.Buffer
	b.Tail = b.newTail(&log)
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	future := b.Subscribe(t, "s2", "bug", func(s *trigger.Subscription) { s.Requires = []string{"telepathy"} })
	for range 3 {
		b.Tail.Serve(ctx, Tenant)
	}
	dirty, err := b.Real.HeadsDirty(ctx, b.Real.Now(), 10)
	require.NoError(t, err)
	require.Len(t, dirty, 1, "others are not kept away")
	head, err := b.Real.HeadGet(ctx, Tenant)
	require.NoError(t, err)
	require.Zero(t, head.Cursor, "the tenant is left to others")
	require.Empty(t, b.Rows(t))
	require.Equal(t, 1, bytes.Count(log.Bytes(), []byte("telepathy")), "one Warn")
	future.Revision, future.Requires = 2, nil
	require.NoError(t, b.Real.Subscriptions().Save(ctx, future))
	b.Drain(t)
	require.Len(t, b.Rows(t), 2)
}

func TestT7_OnlyCaringSubscriptionsAreEvaluated(t *testing.T) {
	b := Embedded(t)
	for i := range 100 {
		b.Subscribe(t, "other"+strconv.Itoa(i), "bug", func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindAssigned} })
	}
	for i := range 3 {
		b.Subscribe(t, "care"+strconv.Itoa(i), "bug", func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindCreated} })
	}
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	require.Len(t, b.Rows(t), 3)
	require.EqualValues(t, 3, b.Tail.Evaluated())
}

func TestT8_RowsAreServedWithoutSubscriptions(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	sub := b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	sub.Disabled, sub.Revision = true, 2
	require.NoError(t, b.Real.Subscriptions().Save(ctx, sub))
	settled := make(chan trigger.Settle, 10)
	worker := &engine.EffectWorker{
		Outbox: b.Faults, Lanes: b.Faults, Pauses: b.Pauses(), Epochs: b.Faults, Evaluator: b.evaluator(), Clock: b.Real, Name: "w", Poll: 10 * time.Millisecond,
		Settled: func(_ trigger.Effect, s trigger.Settle) { settled <- s },
	}
	require.NoError(t, worker.Start(ctx))
	require.Equal(t, trigger.OutcomeSubscriptionDisabled, (<-settled).Outcome)
	worker.Stop()
}

// elects changes the primary between the batch's events and its subscriptions.
type elects struct {
	*Faults
	epoch int64
}

func (e *elects) Epoch() int64 { return e.epoch }

func (e *elects) SubscriptionRefs(ctx context.Context, tenantID string) ([]trigger.SubscriptionRef, error) {
	e.epoch++
	return nil, nil // the new primary has not had the subscription yet
}

func TestT7_PrimaryChangeAbortsTheBatch(t *testing.T) {
	b := Embedded(t)
	b.LogWithHoles(t, "x")
	e := &elects{Faults: b.Faults}
	b.Tail.Epochs, b.Tail.Config = e, e
	_, err := b.Tail.Drain(t.Context(), Tenant)
	require.Error(t, err)
	require.Zero(t, b.Head(t).Cursor, "no event is passed over")
	b.Tail.Config = b.Faults
	b.Drain(t)
	require.Equal(t, []int64{1}, b.firedSeqs(t))
}

func TestT7_PrimaryChangeAbortsAReplayedEvent(t *testing.T) {
	b := Embedded(t)
	b.LogWithHoles(t, "x")
	b.Drain(t)
	poison := b.PoisonRow(b.Events(t)[0])
	b.Materialize(t, poison)
	b.Subscribe(t, "s9", "bug")
	e := &elects{Faults: b.Faults}
	b.Tail.Epochs, b.Tail.Config = e, e
	claimed := b.take(t, poison.ID)
	ev := b.evaluator().Evaluate(t.Context(), &claimed)
	require.True(t, ev.Uncounted, "it is tried again")
	b.ends(t, &claimed, ev)
	b.Tail.Config = b.Faults
	require.Equal(t, trigger.OutcomeMatched, b.RunToEnd(t, poison.ID).Outcome)
	b.Row(t, trigger.EffectID(poison.Event.ID(), "s9"))
}
