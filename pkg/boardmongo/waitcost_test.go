package boardmongo_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// waitingTenant has a plain trigger, and optionally cards that wait for time and for blockers.
type waitingTenant struct {
	*engine.Engine
	tb    testing.TB
	store *boardmongo.Store
	sent  *commands
}

const waiter = "acme"

func newWaitingTenant(tb testing.TB, cards int) *waitingTenant {
	tb.Helper()
	ctx, sent := tb.Context(), newCommands()
	store, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(tb), Database: testdb.Store(tb).Database().Name(), Monitor: sent.monitor()})
	require.NoError(tb, err)
	tb.Cleanup(func() { require.NoError(tb, store.Close(context.WithoutCancel(ctx))) })
	w := &waitingTenant{engine.New(engine.Params{Store: store, Logger: zerolog.Nop(), Name: "r1"}), tb, store, sent}
	require.NoError(tb, store.Boards().Save(ctx, &tracker.Board{TenantID: waiter, ID: "b", Revision: 1, BoardSpec: tracker.BoardSpec{
		Columns: []tracker.Column{{ID: "todo"}, {ID: "plain"}, {ID: "timed"}, {ID: "blocked"}, {ID: "done", Terminal: true}},
	}}))
	w.subscribe("plain", trigger.SubscriptionSpec{})
	w.create("todo", 1)
	if cards > 0 {
		w.addWaiting(cards)
	}
	return w
}

// addWaiting adds two triggers that wait, and some cards for which they do.
func (w *waitingTenant) addWaiting(cards int) {
	tb, ctx, store := w.tb, w.tb.Context(), w.store
	w.create("timed", cards/2) // these exist before their trigger
	w.subscribe("timed", trigger.SubscriptionSpec{For: "30d"})
	w.subscribe("blocked", trigger.SubscriptionSpec{WaitForBlockers: true})
	w.create("blocked", cards/2, tracker.Blocker{CardID: "todo0"})
	require.NoError(tb, w.Scheduler.Start(ctx))
	require.Eventually(tb, func() bool {
		due, err := store.SchedulesDue(ctx, store.Now(), 1)
		return err == nil && len(due) == 0
	}, 5*time.Minute, 10*time.Millisecond)
	w.Scheduler.Stop()
	w.settle()
	require.Equal(tb, cards, w.count(trigger.StateWaiting))
}

func (w *waitingTenant) subscribe(column string, spec trigger.SubscriptionSpec) {
	s := &trigger.Subscription{TenantID: waiter, ID: column, SubscriptionSpec: spec}
	s.BotID = "bot"
	s.On.To = column
	s.Edited(w.store.Now())
	require.NoError(w.tb, w.store.Subscriptions().Save(w.tb.Context(), s))
}

func (w *waitingTenant) create(column string, n int, blockers ...tracker.Blocker) {
	ids := make([]string, n)
	for i := range ids {
		ids[i] = fmt.Sprint(column, i)
	}
	for some := range slices.Chunk(ids, board.ChangeManyMax) {
		_, err := w.Board.ChangeMany(w.tb.Context(), waiter, some, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return &tracker.Card{BoardID: "b", ColumnID: column, Title: "A card", BlockedBy: blockers}, &tracker.BoardEvent{Kind: tracker.KindCreated, ToColumn: column}, nil
		})
		require.NoError(w.tb, err)
	}
}

// settle runs the tail until it has nothing to do, and then the announcer.
func (w *waitingTenant) settle() {
	for more := true; more; {
		d, err := w.Tail.Drain(w.tb.Context(), waiter)
		require.NoError(w.tb, err)
		more = d.More
	}
	require.NoError(w.tb, w.Announcer.Announce(w.tb.Context(), w.store.Now()))
}

func (w *waitingTenant) count(state trigger.State) int {
	rows, err := w.store.EffectList(w.tb.Context(), trigger.EffectQuery{
		TenantID: waiter, EffectFilter: trigger.EffectFilter{State: state}, Limit: 100_000, Fields: []string{"id"},
	})
	require.NoError(w.tb, err)
	return len(rows)
}

// Waiting cards add no command and no document to what the loops read while they are idle, they are
// in none of the fleet's numbers, and a trigger that does not wait costs the same beside them.
func TestW17_WaitingCardsCostNothing(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	type costs struct {
		idle, match map[string]int
		documents   int
		fleet       trigger.FleetNumbers
	}
	measure := func(w *waitingTenant) (c costs) {
		w.settle()
		w.sent.reset()
		now := w.store.Now()
		require.NoError(t, w.Lanes.Sweep(ctx))
		require.NoError(t, w.Announcer.Announce(ctx, now))
		_, err := w.store.SchedulesDue(ctx, now, 1)
		require.NoError(t, err)
		c.fleet, err = w.store.FleetCount(ctx, now, nil, 1000)
		require.NoError(t, err)
		c.idle = w.sent.byKind()
		for _, find := range w.sent.finds() {
			c.documents += planOf(t, w.store, find.body).Read
		}
		w.create("plain", 1)
		w.sent.reset()
		w.settle()
		c.match = w.sent.byKind()
		delete(c.match, "find replicas") // once in two seconds, whatever waits
		return c
	}
	const cards = 40
	w := newWaitingTenant(t, cards)
	withoutCards := newWaitingTenant(t, 0)
	withoutCards.addWaiting(0)
	require.Equal(t, measure(withoutCards), measure(w))

	w.sent.reset()
	_, err := w.store.CardsBlockedBy(ctx, waiter, []string{"todo0", "plain0"})
	require.NoError(t, err)
	w.count(trigger.StateWaiting)
	for i, want := range []struct {
		index string
		read  int
	}{{"tenant_blocked_by", cards / 2}, {"waiting", cards}} {
		plan := planOf(t, w.store, w.sent.finds()[i].body)
		require.Equal(t, []string{want.index}, plan.Indexes)
		require.Equal(t, want.read, plan.Read)
	}

	_, err = w.Board.Edit(ctx, waiter, "todo0", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := tracker.Edit{Column: "done"}.Apply(card)
		return card, event, err
	})
	require.NoError(t, err)
	w.settle()
	require.Equal(t, cards/2, w.count(trigger.StateWaiting), "the blocked launches are released")
}

// BenchmarkIdleWithWaitingCards counts the commands of a whole idle engine. Each iteration is a second.
func BenchmarkIdleWithWaitingCards(b *testing.B) {
	for _, cards := range []int{0, 10_000} {
		b.Run(fmt.Sprint("cards=", cards), func(b *testing.B) {
			w := newWaitingTenant(b, cards)
			require.NoError(b, w.Start(b.Context()))
			defer w.Stop()
			time.Sleep(5 * time.Second) // the first round of each loop
			w.sent.reset()
			for b.Loop() {
				time.Sleep(time.Second)
			}
			b.ReportMetric(float64(w.sent.count())/b.Elapsed().Seconds(), "commands/s")
			b.Log(w.sent)
		})
	}
}
