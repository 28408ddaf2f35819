package enginetest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// TestW7_DiscardFencesOffAConsumeOnItsWay: a worker is paused before it takes the label off; its
// row is parked and given up.
func (b *Bundle) TestW7_DiscardFencesOffAConsumeOnItsWay(t *testing.T) {
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"))
	id := b.Fired(t, "c1").ID
	_, resume := b.pausedAt(t, "CardsWrite")
	for b.Row(t, id).State != trigger.StateFailed {
		p := b.ClaimParams(Lane, 1, -time.Second)
		p.Now = p.Now.Add(TakenOver)
		_, err := b.Real.EffectReclaim(ctx, p)
		require.NoError(t, err)
	}
	dl := ops.NewDeadLetters(b.Real, b.Board, b.Relay.Logger)
	row, err := dl.Decide(ctx, trigger.Decision{TenantID: Tenant, EffectID: id, ID: uuid.NewString(), Action: trigger.ActionDiscard, By: "mona"})
	require.NoError(t, err)
	require.Equal(t, trigger.StateDiscarded, row.State)
	resume()
	card := b.Card(t, "c1")
	require.True(t, card.HasLabel("ship-it"), "not spent for an effect that was given up")
	require.False(t, card.UsedBy(id))
}

// Attempt claims the row, whoever held it, evaluates and settles it, as a
// worker does. Cuts may end it at any durable write.
func (b *Bundle) Attempt(t *testing.T, id string) (engine.Evaluation, error) {
	t.Helper()
	ctx := t.Context()
	p := b.ClaimParams(b.Row(t, id).Lane, 100, -time.Second) // the lease is over at once: the next attempt takes it over
	rows, err := b.Real.EffectClaim(ctx, p)
	require.NoError(t, err)
	i := slices.IndexFunc(rows, func(r trigger.Effect) bool { return r.ID == id })
	if i < 0 {
		// Reclaimed by hand, so that attempts don't run out.
		got, err := b.Real.EffectReclaim(ctx, trigger.ClaimParams{
			TenantID: Tenant, Lane: p.Lane, Worker: "w2", ClaimID: uuid.NewString(), Now: p.Now, LeaseEnd: p.LeaseEnd, Limit: 1,
		})
		require.NoError(t, err)
		require.NotNil(t, got)
		rows, i = []trigger.Effect{*got}, 0
	}
	row := rows[i]
	ev := b.evaluator().Evaluate(ctx, &row)
	if ev.Err != nil {
		return ev, ev.Err
	}
	s := trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: trigger.StateDone, Outcome: ev.Outcome, RunID: ev.RunID}
	if ev.To != "" {
		s.To, s.Reason = ev.To, ev.Reason
	}
	if ev.Wait > 0 {
		s.To, s.NotBefore, s.HandBack = trigger.StatePending, b.Real.Now(), true
	}
	stands, err := b.EffectSettleMany(ctx, []trigger.Settle{s})
	if err != nil {
		return ev, err
	}
	require.True(t, stands[0])
	return ev, nil
}

// Fired prepares one card whose event owes one one-shot row, and returns it.
func (b *Bundle) Fired(t *testing.T, card string) trigger.Effect {
	t.Helper()
	b.Create(t, card, "open", "ship-it", "bug")
	b.Relayed(t, card)
	b.Drain(t)
	rows := b.Rows(t)
	i := slices.IndexFunc(rows, func(r trigger.Effect) bool { return r.CardID == card })
	require.GreaterOrEqual(t, i, 0)
	return rows[i]
}

// spends counts the card's unlabeled events, in the log or still pending.
func (b *Bundle) spends(t *testing.T, card string) (n int) {
	t.Helper()
	b.Relayed(t, card)
	for _, e := range b.Events(t) {
		if e.CardID == card && e.Kind == tracker.KindUnlabeled && e.Actor.Kind == tracker.ActorBot {
			n++
		}
	}
	return n
}

// keyOf returns the idempotency key for a row's id, which may end with a generation such as "#1". A key stays as it is.
func (b *Bundle) keyOf(id string) string {
	rowID, _, _ := strings.Cut(id, "#")
	row, err := b.Real.EffectGet(context.Background(), Tenant, rowID)
	if err != nil {
		return id
	}
	return cmp.Or(row.Key, row.ID) + strings.TrimPrefix(id, rowID)
}

// bodies returns the distinct bodies and keys launched for the row.
func (b *Bundle) launchesOf(id string) (n int, bodies []string) {
	key := b.keyOf(id)
	for _, r := range b.Launches.All() {
		if r.Key == key {
			n++
			if !slices.Contains(bodies, r.Body) {
				bodies = append(bodies, r.Body)
			}
		}
	}
	return n, bodies
}

// crashEverywhere runs the row of a fresh card for every cut point: cut there,
// meanwhile, then run to rest by a fresh worker; then check.
func crashEverywhere(t *testing.T, b *Bundle, meanwhile func(card string), check func(row *trigger.Effect)) {
	t.Helper()
	for n := 0; ; n++ {
		require.Less(t, n, 100)
		card := fmt.Sprint("card", n)
		id := b.Fired(t, card).ID
		seen := 0
		b.SetCut(DieAt(t, n, &seen))
		_, err := b.Attempt(t, id)
		b.SetCut(nil)
		if err != nil {
			require.ErrorIs(t, err, ErrCut)
		}
		b.closeHoles(t)
		meanwhile(card)
		if b.Row(t, id).State != trigger.StateDone {
			_, err := b.Attempt(t, id)
			require.NoError(t, err)
		}
		if row := b.Row(t, id); row.State == trigger.StateHeld {
			// It has spent its label and its subscription was stopped: an operator
			// has it launched.
			require.True(t, row.ConsumeMarked, "cut %d", n)
			b.Decide(t, *row, trigger.ActionRelease)
			_, err := b.Attempt(t, id)
			require.NoError(t, err)
		}
		require.Equal(t, trigger.StateDone, b.Row(t, id).State, "cut %d", n)
		check(b.Row(t, id))
		if seen <= n {
			require.Greater(t, n, 8, "there is something to cut")
			return // the cut was past the last point
		}
	}
}

// closeHoles gives up the seqs that a cut relay left without an event, so that
// the log goes on.
func (b *Bundle) closeHoles(t *testing.T) {
	t.Helper()
	head, err := b.Real.HeadGet(t.Context(), Tenant)
	require.NoError(t, err)
	seqs := make([]int64, head.Seq)
	for i := range seqs {
		seqs[i] = int64(i) + 1
	}
	require.NoError(t, b.Real.EventFillVoids(t.Context(), Tenant, seqs))
}

func (b *Bundle) TestW7_CrashAtEveryStep(t *testing.T) {
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "ship-it", OneShot("Ship-It"))
	crashEverywhere(t, b, func(string) {}, func(row *trigger.Effect) {
		require.Equal(t, trigger.OutcomeLaunched, row.Outcome)
		require.True(t, row.ConsumeMarked)
		require.Equal(t, 1, b.spends(t, row.CardID), "spent once")
		n, bodies := b.launchesOf(row.ID)
		require.GreaterOrEqual(t, n, 1)
		require.Len(t, bodies, 1, "every attempt sends the same bytes")
		require.Equal(t, row.Plan.Body, bodies[0])
		card, err := tracker.CardGet(t.Context(), b.Real, Tenant, row.CardID)
		require.NoError(t, err)
		require.Equal(t, []string{"bug"}, card.Labels)
		require.Equal(t, row.ID, card.Labeling("ship-it", row.Event.After.LabelRev("ship-it")).UsedBy)
	})
}

func (b *Bundle) TestW7_ConsumeOnItsWayIsFencedOff(t *testing.T) {
	ctx := t.Context()
	b.Bot(t, "bot1")
	sub := b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"))
	id := b.Fired(t, "c1").ID
	// The consume of a first attempt is held up on its way to the store.
	var onItsWay func() error
	b.holdCardWrite = func(apply func() error) error {
		onItsWay = apply
		return ErrCut
	}
	seen := 0
	b.SetCut(func(point string) error {
		if point == "CardsGet:before" && onItsWay != nil {
			seen++
			return ErrCut // the process does not see the card again
		}
		return nil
	})
	_, err := b.Attempt(t, id)
	require.ErrorIs(t, err, ErrCut)
	require.Positive(t, seen)
	b.SetCut(nil)
	b.holdCardWrite = nil
	require.NotNil(t, b.Row(t, id).Plan)
	// The subscription is disabled; the row closes unlaunched.
	sub.Disabled, sub.Revision = true, 2
	require.NoError(t, b.Real.Subscriptions().Save(ctx, sub))
	_, err = b.Attempt(t, id)
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeSubscriptionDisabled, b.Row(t, id).Outcome)
	// Now the write arrives: it must fail, or the label were spent for nothing.
	require.ErrorIs(t, onItsWay(), tracker.ErrConflict)
	card, err := tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.True(t, card.HasLabel("ship-it"))
	require.Empty(t, b.Launches.All())
}
