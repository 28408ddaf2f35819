package enginetest

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestT5_ReplayedPoisonEventIsMatched(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.projected(t)
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) { s.On.Kinds = tracker.Kinds() })
	b.Create(t, "s", "a1", "bug")
	b.Relayed(t, "s")
	b.Drain(t)
	poison := b.PoisonByUnreadableCard(t, "s")

	// The card still can't be read: that is not the row's fault.
	claimed := b.take(t, poison.ID)
	b.SetCut(func(point string) error {
		if strings.HasPrefix(point, "Card") {
			return ErrCut
		}
		return nil
	})
	ev := b.evaluator().Evaluate(ctx, &claimed)
	b.SetCut(nil)
	require.ErrorIs(t, ev.Err, ErrCut)
	require.True(t, ev.Uncounted)
	b.ends(t, &claimed, ev)

	// Nor are rows that can't be written, or lanes that can't be marked.
	before := len(b.Rows(t))
	for _, point := range []string{"EffectMaterialize:before", "LaneMarkMany:before"} {
		claimed = b.take(t, poison.ID)
		b.SetCut(FailOnce(t, point))
		ev = b.evaluator().Evaluate(ctx, &claimed)
		b.SetCut(nil)
		require.ErrorIs(t, ev.Err, ErrCut)
		require.True(t, ev.Uncounted)
		b.ends(t, &claimed, ev)
	}
	lanes, err := b.Real.LanesDue(ctx, b.Now(), 10)
	require.NoError(t, err)
	var versions []int64
	for _, l := range lanes {
		versions = append(versions, l.Version)
	}
	got := b.RunToEnd(t, poison.ID)
	require.Equal(t, trigger.OutcomeMatched, got.Outcome)
	require.Len(t, b.Rows(t), before+2, "the subscription's and the projection's")
	for _, id := range []string{trigger.EffectID(poison.Event.ID(), "s1"), trigger.ProjectionEffectID(poison.Event.ID(), "there")} {
		row := b.Row(t, id)
		require.Equal(t, trigger.StatePending, row.State)
		require.NotNil(t, row.Event.After)
	}
	lanes, err = b.Real.LanesDue(ctx, b.Now(), 10)
	require.NoError(t, err)
	require.Len(t, lanes, len(versions))
	for i, l := range lanes {
		require.Greater(t, l.Version, versions[i], "the lanes of rows that were there are marked too")
	}
	// Once more changes nothing.
	require.Equal(t, trigger.OutcomeMatched, b.RunToEnd(t, poison.ID).Outcome)
	require.Len(t, b.Rows(t), before+2)

	// The card is gone meanwhile.
	poison = b.PoisonByUnreadableCard(t, "s")
	b.Remove(t, "s")
	require.Equal(t, trigger.OutcomeCardGone, b.RunToEnd(t, poison.ID).Outcome)
}

func TestT5_StillPoisonFailsAgain(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.LogWithHoles(t, "x")
	huge := b.LateEvent(2)
	huge.Source, huge.Payload = trigger.SourceCustom, `"`+strings.Repeat("x", engine.EventMaxBytes)+`"`
	foreign := b.LateEvent(3)
	foreign.Requires = []string{"teleport"}
	_, err := b.Allocate(ctx, Tenant, 1)
	require.NoError(t, err)
	require.NoError(t, b.Real.EventInsertMany(ctx, Tenant, []trigger.Event{huge}))
	b.Drain(t)
	id := trigger.PoisonID(huge.ID())
	for range 2 {
		row := b.RunToEnd(t, id)
		require.Equal(t, trigger.StateFailed, row.State)
		require.Equal(t, trigger.ReasonPermanent, row.Reason)
		require.Contains(t, row.Errors[len(row.Errors)-1].Message, "larger than")
	}
	require.Len(t, b.Rows(t), 2)

	// A feature that this version does not know is never poison.
	_, err = b.Allocate(ctx, Tenant, 1)
	require.NoError(t, err)
	require.NoError(t, b.Real.EventInsertMany(ctx, Tenant, []trigger.Event{foreign}))
	poison := b.PoisonRow(foreign)
	b.Materialize(t, poison)
	claimed := b.take(t, poison.ID)
	ev := b.evaluator().Evaluate(ctx, &claimed)
	var unknown *trigger.UnknownFeatureError
	require.ErrorAs(t, ev.Err, &unknown)
	require.True(t, ev.Uncounted)
	// Without a tail the row waits for another replica.
	v := b.evaluator()
	v.Tail = nil
	require.True(t, v.Evaluate(ctx, &claimed).Uncounted)
}

func TestT5_ReplayOfAnEventThatLeftTheLog(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.LogWithHoles(t, "xx")
	b.Drain(t)
	require.Equal(t, []int64{1, 2}, b.firedSeqs(t))
	events := b.Events(t)
	bare := events[1]
	bare.After, bare.Before = nil, nil
	b.Materialize(t, b.PoisonRow(events[0]), b.PoisonRow(bare))
	b.Subscribe(t, "s9", "bug")
	require.NoError(t, b.Real.EventRemoveMany(ctx, Tenant, []int64{1, 2}))

	require.Equal(t, trigger.OutcomeMatched, b.RunToEnd(t, trigger.PoisonID(events[0].ID())).Outcome, "the row has what it needs")
	b.Row(t, trigger.EffectID(events[0].ID(), "s9"))
	row := b.RunToEnd(t, trigger.PoisonID(bare.ID()))
	require.Equal(t, trigger.StateFailed, row.State)
	require.Contains(t, row.Errors[len(row.Errors)-1].Message, "no longer in the log, and the launch has no snapshot")

	// The rows of one that was matched may be gone with their event: matched
	// once more it would launch a second time.
	row = b.RunToEnd(t, trigger.PoisonID(events[0].ID()))
	require.Equal(t, trigger.StateFailed, row.State)
	require.Contains(t, row.Errors[len(row.Errors)-1].Message, "was matched before")
}

func TestT5_PoisonEventDoesNotFreezeItsTenant(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	var log bytes.Buffer
	b.Tail = b.newTail(&log)
	b.LogWithHoles(t, "x")
	huge := b.LateEvent(2)
	huge.Source, huge.Payload = trigger.SourceCustom, `"`+strings.Repeat("x", engine.EventMaxBytes)+`"`
	_, err := b.Allocate(ctx, Tenant, 1)
	require.NoError(t, err)
	require.NoError(t, b.Real.EventInsertMany(ctx, Tenant, []trigger.Event{huge}))
	b.Create(t, "after", "open", "bug")
	b.Relayed(t, "after")
	b.Drain(t)
	require.EqualValues(t, 3, b.Head(t).Cursor, "the cursor goes on")
	row := b.Row(t, trigger.PoisonID("acme/000000000002"))
	require.Equal(t, trigger.KindEvent, row.Kind)
	require.Equal(t, trigger.StateFailed, row.State)
	require.Equal(t, trigger.ReasonPoison, row.Reason)
	require.Len(t, row.Errors, 1)
	require.Equal(t, "board:late2", row.Event.EID)
	require.Equal(t, 1, strings.Count(log.String(), `"level":"error"`), "ONE Error log")
	require.Len(t, b.Rows(t), 3)
	claimed, err := b.Real.EffectClaim(ctx, b.ClaimParams(row.Lane, 10, time.Minute))
	require.NoError(t, err)
	require.Empty(t, claimed)
}

func TestT5_OtherFailuresOnlyAfterManyTries(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	bare := b.LateEvent(2)
	bare.After, bare.CardID = nil, "c1"
	_, err := b.Allocate(ctx, Tenant, 1)
	require.NoError(t, err)
	require.NoError(t, b.Real.EventInsertMany(ctx, Tenant, []trigger.Event{bare}))
	b.SetCut(func(point string) error {
		if point == "CardsGet:before" {
			return ErrCut
		}
		return nil
	})
	try := func() error {
		_, err := b.Tail.Drain(ctx, Tenant)
		return err
	}
	for range engine.PoisonTries {
		require.ErrorIs(t, try(), ErrCut)
	}
	require.Equal(t, engine.PoisonTries, b.Head(t).Poison.Tries)
	require.EqualValues(t, 1, b.Head(t).Cursor, "many tries within a short time are not enough")
	b.Tail = b.newTail(new(bytes.Buffer)) // the count is on the head
	b.Pass(engine.PoisonAfter)
	require.NoError(t, try())
	require.EqualValues(t, 2, b.Head(t).Cursor)
	require.Equal(t, trigger.ReasonPoison, b.Row(t, trigger.PoisonID("acme/000000000002")).Reason)

	// A long time with few tries is not enough either.
	bare.Seq, bare.EID = 3, "board:late3"
	_, err = b.Allocate(ctx, Tenant, 1)
	require.NoError(t, err)
	require.NoError(t, b.Real.EventInsertMany(ctx, Tenant, []trigger.Event{bare}))
	require.ErrorIs(t, try(), ErrCut)
	b.Pass(time.Hour)
	require.ErrorIs(t, try(), ErrCut)
	b.SetCut(nil)
	b.Drain(t)
	require.EqualValues(t, 3, b.Head(t).Cursor)
}

func TestT5_EvaluationThatFailsIsPoison(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "fails", "", func(s *trigger.Subscription) { s.If = trigger.Conditions{} }, onCreated, When(FailingCondition))
	b.Subscribe(t, "works", "", func(s *trigger.Subscription) { s.If = trigger.Conditions{} }, onCreated, When(`card.title == "Card c1"`))
	b.fresh(t, "c1")
	b.fresh(t, "c2", "bug")
	b.Drain(t)
	require.EqualValues(t, 2, b.Head(t).Cursor, "a failing evaluation does not hold up the tenant")
	first, second := trigger.EventID(Tenant, 1), trigger.EventID(Tenant, 2)
	require.Len(t, b.Rows(t), 3)
	b.Row(t, trigger.EffectID(first, "works"))
	b.Row(t, trigger.EffectID(second, "fails"))
	poison := b.Row(t, trigger.PoisonID(first))
	require.Equal(t, trigger.StateFailed, poison.State)
	require.Equal(t, "subscription fails: when: index out of bounds: 0", poison.Errors[0].Message)
	require.EqualValues(t, 1, b.Tail.EvaluationsFailed())

	// Replayed as it is it fails again; once the condition was mended, it fires.
	require.Equal(t, trigger.StateFailed, b.RunToEnd(t, poison.ID).State)
	b.Edit(t, "fails", When(`"bug" in card.labels || card.title == "Card c1"`))
	got := b.RunToEnd(t, poison.ID)
	require.Equal(t, trigger.OutcomeMatched, got.Outcome)
	b.Row(t, trigger.EffectID(first, "fails"))
	require.Len(t, b.Rows(t), 4)
}

func TestT5_WhenOfAnotherVersionIsNotFalse(t *testing.T) {
	b := Embedded(t)
	s := b.Subscribe(t, "s1", "bug")
	s.When, s.Revision = `card.of_a_newer_version == "x"`, 2
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), s))
	b.fresh(t, "c1")
	b.fresh(t, "c2", "bug")
	b.Drain(t)
	rows := b.Rows(t)
	require.Len(t, rows, 1, "only where it would have decided")
	require.Equal(t, trigger.PoisonID(trigger.EventID(Tenant, 2)), rows[0].ID)
	require.Contains(t, rows[0].Errors[0].Message, "when: line 1, column 5: undefined field 'of_a_newer_version'")
}
