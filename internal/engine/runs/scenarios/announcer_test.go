package scenarios_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func says(t *testing.T, e trigger.Event) (out trigger.EffectReport) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(e.Payload), &out))
	return out
}

func TestAnnounce_EveryWayToPark(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	b.Subscribe(t, "a", "bug")
	b.Subscribe(t, "watch", "bug", enginetest.OnAnnounced("bot2", trigger.KindEffectFailed, trigger.KindEffectReconcile))
	b.Subscribe(t, "edge", "bug", func(s *trigger.Subscription) { s.BotID = "bot3" })
	next := func(kind tracker.Kind, row *trigger.Effect) trigger.Event {
		t.Helper()
		b.Announce(t)
		told := b.Announced(t)
		require.NotEmpty(t, told)
		e := told[len(told)-1]
		require.Equal(t, kind, e.Kind)
		require.Equal(t, fmt.Sprintf("custom:%s:%s:%s", kind, row.ID, row.ClaimID), e.EID)
		require.Equal(t, row.CardID, e.CardID)
		require.Equal(t, "b1", e.BoardID)
		require.Equal(t, row.Event.After, e.After)
		require.Equal(t, e.After, e.Before, "nothing changed")
		require.Equal(t, enginetest.Chain("a", row.CardID), e.Cause)
		require.True(t, row.UpdatedAt.Equal(e.At))
		require.Equal(t, trigger.StatePending, b.Row(t, trigger.EffectID(e.ID(), "watch")).State)
		require.Zero(t, b.Row(t, row.ID).AnnounceAt)
		return e
	}
	count := func(n int) {
		t.Helper()
		b.Announce(t)
		require.Len(t, b.Announced(t), n)
	}

	// A definite refusal.
	row := b.ClaimedRow(t, "c1")
	s := b.SettleTo(row, trigger.StateFailed)
	s.Error = &trigger.AttemptError{At: s.At, Attempt: 1, Message: "status 400"}
	require.True(t, b.Settle(t, s))
	e := next(trigger.KindEffectFailed, b.Row(t, row.ID))
	require.Equal(t, trigger.EffectReport{
		Effect: row.ID, Kind: trigger.KindLaunch, State: trigger.StateFailed, Reason: trigger.ReasonPermanent,
		Subscription: "a", Bot: "bot1", EventSeq: row.EventSeq, Attempts: 1, Error: "status 400",
	}, says(t, e))
	count(1)
	require.True(t, b.Settle(t, s), "the settle again")
	count(1)

	// One without a definite answer, whose bot answers late.
	row = b.ClaimedRow(t, "c2")
	require.True(t, b.Settle(t, b.SettleTo(row, trigger.StateReconcile)))
	e = next(trigger.KindEffectReconcile, b.Row(t, row.ID))
	require.Equal(t, trigger.StateReconcile, says(t, e).State)
	s = b.SettleTo(row, trigger.StateFailed)
	require.True(t, b.Settle(t, s))
	next(trigger.KindEffectFailed, b.Row(t, row.ID))
	count(3)

	// One that was answered late before it was told of.
	row = b.ClaimedRow(t, "c3")
	require.True(t, b.Settle(t, b.SettleTo(row, trigger.StateReconcile)))
	require.True(t, b.Settle(t, b.Done(row)))
	require.Zero(t, b.Row(t, row.ID).AnnounceAt)
	count(3)

	// A lease that ran out: started, and for the fifth time.
	row = b.ClaimedRow(t, "c4")
	require.NoError(t, b.Real.EffectUpdate(ctx, row.Fence(), trigger.StartStep(b.Now(), "sent")))
	reclaim := func() *trigger.Effect {
		b.Pass(2 * time.Hour)
		p := b.ClaimParams(trigger.LaneBot("bot1"), 1, time.Hour)
		p.Now = b.Now()
		got, err := b.Real.EffectReclaim(ctx, p)
		require.NoError(t, err)
		return got
	}
	require.Equal(t, trigger.StateReconcile, reclaim().State)
	next(trigger.KindEffectReconcile, b.Row(t, row.ID))
	row = b.ClaimedRow(t, "c5")
	for range trigger.LostMax - 1 {
		require.Equal(t, trigger.StateClaimed, reclaim().State)
	}
	require.Equal(t, trigger.StateFailed, reclaim().State)
	e = next(trigger.KindEffectFailed, b.Row(t, row.ID))
	require.Equal(t, trigger.ReasonLeaseExhausted, says(t, e).Reason)

	// What is not parked is not told of, nor did an edge see any of it.
	row = b.ClaimedRow(t, "c6")
	require.True(t, b.Settle(t, b.SettleTo(row, trigger.StateHeld)))
	count(5)
	for _, row := range b.Rows(t) {
		require.False(t, row.SubscriptionID == "edge" && row.Event.Source == trigger.SourceCustom)
	}
}

func TestAnnounce_ReplayedAndFailedAgain(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	b.Subscribe(t, "a", "bug")
	b.Subscribe(t, "watch", "bug", enginetest.OnAnnounced("bot2", trigger.KindEffectFailed))
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	b.Work(t, 1, enginetest.Rejecting("bot1"))
	b.Announce(t)
	b.Work(t, 1, enginetest.Rejecting("bot1"))
	require.Equal(t, []string{"a c1 ", "watch c1 launched"}, b.Outcomes(t))
	b.Decide(t, b.Rows(t)[0], trigger.ActionReplay)
	b.Work(t, 1, enginetest.Rejecting("bot1"))
	b.Announce(t)
	b.Announce(t)
	b.Work(t, 1, enginetest.Rejecting("bot1"))
	require.Equal(t, []string{"a c1 ", "watch c1 launched", "watch c1 launched"}, b.Outcomes(t))
	told := b.Announced(t)
	require.Len(t, told, 2)
	require.NotEqual(t, told[0].EID, told[1].EID)
	require.Equal(t, told[0].Cause, told[1].Cause)
	require.Equal(t, "bot1 answered 400", says(t, told[1]).Error)
}

// A's launches fail, B is told of it and fails itself; A asks for it too.
func TestAnnounce_NeverALoop(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	b.Subscribe(t, "a", "bug", enginetest.OnAnnounced("bot1", tracker.KindCreated, trigger.KindEffectFailed))
	b.Subscribe(t, "b", "bug", enginetest.OnAnnounced("bot2", trigger.KindEffectFailed))
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	for range 10 {
		b.Drain(t)
		live := 0
		for _, row := range b.Rows(t) {
			if row.State.Live() {
				live++
			}
		}
		if live > 0 {
			b.Work(t, live, enginetest.Rejecting("bot1", "bot2"))
		}
		b.Announce(t)
	}
	var got []string
	for _, row := range b.Rows(t) {
		got = append(got, fmt.Sprintf("%d %s %s%s", row.EventSeq, row.SubscriptionID, row.Reason, row.Outcome))
	}
	require.Equal(t, []string{"1 a permanent", "2 a loop_cut", "2 b permanent", "3 a loop_cut", "3 b loop_cut"}, got)
	require.Len(t, b.Announced(t), 2)
	require.Equal(t, enginetest.Chain("a", "c1", "b", "c1"), b.Announced(t)[1].Cause)
	b.RequireExplained(t, "c1", "b", ops.AnswerLoopCut, "effect.failed by effects")
	// Who asks for changes of the card alone is not told of these.
	b.Subscribe(t, "other", "wip", func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindCreated} })
	got2, err := b.Explainer().Explain(t.Context(), enginetest.Tenant, "c1", "other")
	require.NoError(t, err)
	require.EqualValues(t, 1, got2.Event.Seq)
	require.Nil(t, got2.Latest)
}

// A subscription whose evaluation of such an event fails leaves a poison row,
// which is not told of: that could go on for ever. One of a change is.
func TestAnnounce_PoisonOfWhatTellsOfRows(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "broken", "bug", enginetest.OnAnnounced("bot1", trigger.KindEffectFailed), func(s *trigger.Subscription) { s.When = "1 / (size(card.labels) - 1) > 0" })
	b.Subscribe(t, "mend", "bug", enginetest.OnAnnounced("bot1", tracker.KindCreated), func(s *trigger.Subscription) { s.When = "1 / (size(card.labels) - 1) > 0" })
	b.Subscribe(t, "watch", "bug", enginetest.OnAnnounced("bot1", trigger.KindEffectFailed), func(s *trigger.Subscription) { s.When = `event.effect.reason == "poison"` })
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	for range 5 {
		b.Announce(t)
	}
	told := b.Announced(t)
	require.Len(t, told, 1)
	require.Equal(t, trigger.KindEvent, says(t, told[0]).Kind)
	require.Contains(t, says(t, told[0]).Error, "subscription mend: when: ")
	require.Equal(t, []string{trigger.PoisonID("acme/000000000001"), trigger.PoisonID("acme/000000000002"), "acme/000000000002|watch"}, idsOf(b.Rows(t)))
	open, err := b.Real.EffectsUnannounced(t.Context(), b.Now().Add(time.Hour), 10)
	require.NoError(t, err)
	require.Empty(t, open, "nobody looks at it again")
	// Replayed in vain, it is told of again.
	b.Decide(t, *b.Row(t, trigger.PoisonID("acme/000000000001")), trigger.ActionReplay)
	b.Work(t, 2)
	b.Announce(t)
	require.Len(t, b.Announced(t), 2)
}

func idsOf(rows []trigger.Effect) (ids []string) {
	for i := range rows {
		ids = append(ids, rows[i].ID)
	}
	return ids
}

func TestAnnounce_TwoReplicasAtOnce(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "a", "bug")
	const n = 30
	for i := range n {
		row := b.ClaimedRow(t, fmt.Sprint("c", i))
		require.True(t, b.Settle(t, b.SettleTo(row, trigger.StateFailed)))
	}
	var wg sync.WaitGroup
	errs := make([]error, 3)
	for i := range errs {
		wg.Go(func() { errs[i] = b.Announcer().Announce(t.Context(), b.Now()) })
	}
	wg.Wait()
	require.NoError(t, errors.Join(errs...))
	cards := make(map[string]bool)
	for _, e := range b.Announced(t) {
		require.False(t, cards[e.CardID], "%s was told of twice", e.CardID)
		cards[e.CardID] = true
	}
	require.Len(t, cards, n)
	enginetest.RequireContiguous(t, b)
}

// Rows that were parked before this version are not told of, all at once.
func TestAnnounce_OnlyWhatThisVersionParked(t *testing.T) {
	b := enginetest.Embedded(t)
	b.RowIn(t, 1, trigger.StateFailed, func(r *trigger.Effect) { r.CardID = "c1" })
	b.RowIn(t, 2, trigger.StateReconcile, func(r *trigger.Effect) { r.CardID = "c1" })
	b.Announce(t)
	require.Empty(t, b.Announced(t))
}

func TestAnnounce_DecidedBeforeItWasTold(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Subscribe(t, "a", "bug")
	row := b.ClaimedRow(t, "c1")
	require.True(t, b.Settle(t, b.SettleTo(row, trigger.StateFailed)))
	require.NotZero(t, b.Row(t, row.ID).AnnounceAt)
	got := b.Decide(t, *b.Row(t, row.ID), trigger.ActionDiscard)
	require.Zero(t, got.AnnounceAt, "somebody knows of it")
	// An older replica decides and leaves the mark.
	b.Materialize(t, func() trigger.Effect {
		r := enginetest.Effect(9, enginetest.Lane, b.Now())
		r.CardID, r.AnnounceAt = "c1", b.Now()
		return r
	}())
	b.Announce(t)
	require.Empty(t, b.Announced(t))
	open, err := b.Real.EffectsUnannounced(ctx, b.Now().Add(time.Hour), 10)
	require.NoError(t, err)
	require.Empty(t, open)
}

// deaf is a log that takes nothing of a tenant.
type deaf struct {
	trigger.EventLog
	tenant string
}

func (d deaf) SeqAllocate(ctx context.Context, tenantID string, n int, lost bool) (int64, error) {
	if tenantID == d.tenant {
		return 0, enginetest.ErrCut
	}
	return d.EventLog.SeqAllocate(ctx, tenantID, n, lost)
}

func TestAnnounce_ATenantThatFailsDoesNotHoldUp(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	parked := func(tenantID string, n int) trigger.Effect {
		e := trigger.Event{TenantID: tenantID, Seq: int64(n), Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{CardID: "c1", After: &tracker.Snapshot{}}}
		return trigger.Effect{
			ID: trigger.EffectID(e.ID(), "s1"), TenantID: tenantID, Kind: trigger.KindLaunch, Lane: enginetest.Lane, State: trigger.StateFailed,
			SubscriptionID: "s1", EventSeq: e.Seq, CardID: "c1", Event: e, UpdatedAt: b.Now(), AnnounceAt: b.Now(),
		}
	}
	const n = 120 // more than a page, of a tenant that sorts first
	for i := range n {
		b.Materialize(t, parked(enginetest.Tenant, i+1))
	}
	_, err := b.Real.EffectMaterialize(ctx, "zeta", []trigger.Effect{parked("zeta", 1)})
	require.NoError(t, err)
	a := b.Announcer()
	a.Relay = &board.Relay{Cards: b.Faults, Log: deaf{b.Faults, enginetest.Tenant}, Heads: b.Faults}
	require.ErrorIs(t, a.Announce(ctx, b.Now()), enginetest.ErrCut)
	require.EqualValues(t, 1, a.Announced(), "the other tenant's")
	open, err := b.Real.EffectsUnannounced(ctx, b.Now(), 1000)
	require.NoError(t, err)
	require.Empty(t, open, "put off")
	b.Pass(time.Minute)
	b.Announce(t)
	require.Len(t, b.Announced(t), n)
}

// heavy is an outbox in which the run of one card can't be ended.
type heavy struct{ trigger.EffectOutbox }

func (h heavy) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	if rows[0].CardID == "heavy" {
		return 0, enginetest.ErrCut
	}
	return h.EffectOutbox.EffectUpdateMany(ctx, rows, step)
}

// brokenBots can't read the bot "doubt".
type brokenBots struct{ trigger.Store }

func (s brokenBots) Bots() trigger.Table[trigger.Bot] { return brokenTable{s.Store.Bots()} }

type brokenTable struct{ trigger.Table[trigger.Bot] }

func (t brokenTable) Get(ctx context.Context, tenantID, id string) (*trigger.Bot, error) {
	if id == "doubt" {
		return nil, enginetest.ErrCut
	}
	return t.Table.Get(ctx, tenantID, id)
}

// Runs that can't be ended or asked for hold up no others, not even those of their tenant.
func TestT6_ARunThatFailsDoesNotHoldUp(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	add := func(tenantID, card string, n int, state trigger.State) {
		e := trigger.Event{TenantID: tenantID, Seq: int64(n), Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{CardID: card, After: &tracker.Snapshot{}}}
		_, err := b.Real.EffectMaterialize(ctx, tenantID, []trigger.Effect{{
			ID: trigger.EffectID(e.ID(), "s1"), TenantID: tenantID, Kind: trigger.KindLaunch, Lane: enginetest.Lane, State: state, Run: &trigger.Run{State: trigger.RunGoing},
			SubscriptionID: "s1", BotID: card, EventSeq: e.Seq, CardID: card, Event: e, UpdatedAt: b.Now(), NotBefore: b.Now(), AnnounceAt: b.Now(),
		}})
		require.NoError(t, err)
	}
	const page = 100 // of the announcer
	for i := range page / 2 {
		add(enginetest.Tenant, "heavy", 2*i+1, trigger.StateRunning)
		add(enginetest.Tenant, "doubt", 2*i+2, trigger.StateReconcile)
	}
	add(enginetest.Tenant, "c1", page+1, trigger.StateRunning)
	add("zeta", "c1", 1, trigger.StateRunning)
	a := b.Announcer()
	a.Runs.Outbox, a.Runs.Config = heavy{b.Faults}, brokenBots{b.Faults}
	require.ErrorIs(t, a.Announce(ctx, b.Now()), enginetest.ErrCut)
	require.EqualValues(t, 2, a.Announced(), "the others")
	open, err := b.Real.EffectsUnannounced(ctx, b.Now(), 1000)
	require.NoError(t, err)
	require.Empty(t, open, "put off")
}

// What another version told of in other words is not told of again, and does
// not stay to be told of.
func TestAnnounce_AnOlderAnnouncementInOtherWords(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "a", "bug")
	row := b.ClaimedRow(t, "c1")
	require.True(t, b.Settle(t, b.SettleTo(row, trigger.StateFailed)))
	_, err := b.Relay.Append(t.Context(), enginetest.Tenant, []trigger.Event{{
		TenantID: enginetest.Tenant, Source: trigger.SourceCustom, Payload: `{"words":"other"}`,
		BoardEvent: tracker.BoardEvent{EID: "custom:effect.failed:" + row.ID + ":" + row.ClaimID, Kind: trigger.KindEffectFailed, CardID: "c1", BoardID: "b1"},
	}}, time.Now())
	require.NoError(t, err)
	b.Announce(t)
	require.Len(t, b.Announced(t), 1)
	require.Zero(t, b.Row(t, row.ID).AnnounceAt)
}

// dueTold tells when rows were asked for since when.
type dueTold struct {
	*enginetest.Faults
	due chan time.Duration
}

func (a dueTold) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	a.due <- a.Now().Sub(due)
	return a.Faults.EffectsUnannounced(ctx, due, limit)
}

// The preferred replica tells of what is there; the others of what has waited.
func TestAnnounce_OthersStepInLater(t *testing.T) {
	enginetest.EmbeddedVirtual(t, func(t *testing.T, b *enginetest.Bundle) {
		for _, preferred := range []bool{true, false} {
			out := dueTold{b.Faults, make(chan time.Duration, 100)}
			a := engine.New(engine.Params{Store: b.Faults}).Announcer
			a.Outbox, a.Interval, a.Prefers = out, time.Hour, func(string) bool { return preferred }
			require.NoError(t, a.Start(t.Context()))
			for range 2 { // at once, and when it is woken
				select {
				case ago := <-out.due:
					require.Equal(t, preferred, ago < 10*time.Second, ago)
				case <-time.After(30 * time.Second):
					t.Fatal("it did not look")
				}
				a.Wake()
			}
			a.Stop()
		}
	})
}
