package enginetest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	enginerows "github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// orderWorld has the ordered trigger "s" for the label "go", and a bot that records what it accepts.
type orderWorld struct {
	*Replica
	t      *testing.T
	faults *Faults

	mu       sync.Mutex
	answer   func(seq int64) error
	accepted []int64 // the seqs of the launches' events
}

var (
	errDown     = &trigger.LaunchError{Message: "down", Definite: true}
	errRejected = &trigger.LaunchError{Message: "rejected", Definite: true, Permanent: true}
	errUnclear  = &trigger.LaunchError{Message: "no response"}
)

func newOrderWorld(t *testing.T, order trigger.Order, with ...func(*trigger.Subscription)) *orderWorld {
	t.Helper()
	w := &orderWorld{t: t, faults: &Faults{Store: boardmem.New()}}
	w.Replica = NewReplica(w.faults, "r1", w.launch)
	w.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.Reports = false })
	w.Subscribe(t, Tenant, "s", "bot", "go", slices.Insert(with, 0, func(s *trigger.Subscription) {
		s.Order = order
		s.MaxPerMinute = new(0)
	})...)
	return w
}

func ordered(t *testing.T, name string, order trigger.Order, scenario func(t *testing.T, w *orderWorld), with ...func(*trigger.Subscription)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) { scenario(t, newOrderWorld(t, order, with...)) })
	})
}

func (w *orderWorld) launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	row, err := w.faults.EffectGet(ctx, Tenant, r.EffectID)
	if err != nil {
		return trigger.Launched{}, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.answer != nil {
		err = w.answer(row.EventSeq)
	}
	if err == nil {
		w.accepted = append(w.accepted, row.EventSeq)
	}
	return trigger.Launched{}, err
}

// fails makes the bot answer the launches of the seqs with err, or all launches if there is no seq.
func (w *orderWorld) fails(err error, seqs ...int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answer = func(seq int64) error {
		if len(seqs) == 0 || slices.Contains(seqs, seq) {
			return err
		}
		return nil
	}
}

func (w *orderWorld) sent() []int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.accepted)
}

// fire fires the trigger for n new cards.
func (w *orderWorld) fire(n int) {
	w.t.Helper()
	for range n {
		w.CreateCard(w.t, Tenant, "c"+tracker.NewBoardEID()[6:], "go")
	}
}

func (w *orderWorld) decide(row int, action trigger.Action) {
	w.t.Helper()
	_, err := w.Dead.Decide(w.t.Context(), trigger.Decision{TenantID: Tenant, EffectID: w.Rows(w.t, Tenant)[row].ID, Action: action, By: "token:ann"})
	require.NoError(w.t, err)
	Pass(10 * time.Millisecond)
}

func (w *orderWorld) editBot(edit func(*trigger.BotSpec)) {
	w.t.Helper()
	bot, err := w.Store.Bots().Get(w.t.Context(), Tenant, "bot")
	require.NoError(w.t, err)
	edit(&bot.BotSpec)
	bot.Revision++
	require.NoError(w.t, w.Store.Bots().Save(w.t.Context(), bot))
}

func (r *Replica) waitText(t *testing.T, row int) string {
	t.Helper()
	text, err := ops.Waits(t.Context(), r.Store, &r.Rows(t, Tenant)[row])
	require.NoError(t, err)
	return text
}

func seqsUpTo(n int) (seqs []int64) {
	for i := range n {
		seqs = append(seqs, int64(i+1))
	}
	return seqs
}

func TestW18_Order(t *testing.T) {
	t.Parallel()
	ordered(t, "an outage", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.fails(errDown)
		w.StartAll(t)
		w.fire(20)
		Pass(30 * time.Minute)
		require.Contains(t, w.waitText(t, 19), "the launch 1/s must be sent first")
		late, err := ops.Late(t.Context(), w.Store, Tenant)
		require.NoError(t, err)
		require.Len(t, late, 1)
		require.Equal(t, 20, late[0].Count, "the whole line is the backlog of one problem")
		w.fails(nil)
		Pass(75 * time.Second) // the circuit breaker is open
		require.Equal(t, seqsUpTo(20), w.sent())
	})
	ordered(t, "cards don't wait for each other", trigger.OrderCard, func(t *testing.T, w *orderWorld) {
		w.fails(errDown, 1)
		w.StartAll(t)
		w.CreateCard(t, Tenant, "a", "go")
		w.Change(t, Tenant, "a", DropLabel("go"))
		w.Change(t, Tenant, "a", AddLabel("go"))
		w.CreateCard(t, Tenant, "b", "go")
		Pass(time.Second)
		require.Equal(t, []int64{4}, w.sent())
		w.fails(nil)
		Pass(engine.RetryBaseDefault + w.Worker.Poll*2)
		require.Equal(t, []int64{4, 1, 3}, w.sent())
	})
	ordered(t, "decisions", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.fails(errRejected, 1)
		w.fire(2) // before the start, so that the report of the failure takes none of their seqs
		w.StartAll(t)
		Pass(time.Second)
		require.Equal(t, []int64{2}, w.sent(), "a failed launch blocks nothing")
		w.fails(errDown, 1, 4) // event 3 reports the failure
		w.fire(3)
		Pass(time.Second)
		w.decide(4, trigger.ActionRelease)
		require.Equal(t, []int64{2, 6}, w.sent(), "a release skips the line")
		w.decide(2, trigger.ActionDiscard)
		require.Equal(t, []int64{2, 6, 5}, w.sent())
		w.decide(0, trigger.ActionReplay)
		w.decide(1, trigger.ActionRerun)
		require.Contains(t, w.waitText(t, 1), "1/s must be sent first")
		w.fails(nil)
		Pass(time.Minute)
		require.Equal(t, []int64{2, 6, 5, 1, 2}, w.sent(), "a retry and a rerun take their places in the log")
	})
	ordered(t, "an unconfirmed launch", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.editBot(func(s *trigger.BotSpec) { s.Replay = trigger.ReplayUnsafe })
		w.fails(errUnclear, 1)
		w.fire(3) // before the start, so that effect.reconcile takes none of their seqs
		w.StartAll(t)
		Pass(time.Hour)
		require.Empty(t, w.sent())
		w.decide(0, trigger.ActionConfirm)
		require.Equal(t, []int64{2, 3}, w.sent())
	})
	ordered(t, "approvals", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.fire(3)
		w.fails(errDown, 2)
		w.StartAll(t)
		Pass(time.Second)
		w.decide(1, trigger.ActionRelease)
		w.decide(2, trigger.ActionRelease)
		require.Empty(t, w.sent())
		w.fails(nil)
		Pass(time.Minute)
		require.Equal(t, []int64{2, 3}, w.sent(), "the first one blocks nothing, and the third keeps its approval")
	}, func(s *trigger.Subscription) { s.Approve = true })
	ordered(t, "a pause of the trigger", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.StartAll(t)
		w.fire(10)
		Pass(time.Minute)
		w.fails(errDown, 1)
		_, released, err := w.Dead.SubscriptionResume(t.Context(), Tenant, "s", "ann")
		require.NoError(t, err)
		require.Equal(t, 10, released)
		w.fire(1)
		Pass(time.Second)
		require.True(t, w.Rows(t, Tenant)[9].ClaimedAt.IsZero(), "only the first launch is attempted")
		w.fails(nil)
		Pass(time.Minute)
		require.Equal(t, seqsUpTo(11), w.sent())
	}, func(s *trigger.Subscription) { s.Paused = true })
	ordered(t, "a pause of the bot", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		require.NoError(t, w.Store.Pauses().Save(t.Context(), &trigger.Pause{TenantID: Tenant, BotID: "bot", By: "ann", At: w.Store.Now(), Revision: 1}))
		w.StartAll(t)
		w.fire(5)
		Pass(time.Minute)
		require.Empty(t, w.sent())
		_, err := w.Dead.Resume(t.Context(), Tenant, "bot")
		require.NoError(t, err)
		Pass(time.Second)
		require.Equal(t, seqsUpTo(5), w.sent())
	})
	ordered(t, "the storm guard", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.fire(6)
		w.StartAll(t)
		Pass(time.Minute)
		require.Equal(t, trigger.ReasonStorm, w.Rows(t, Tenant)[5].Reason)
		_, _, err := w.Dead.SubscriptionResume(t.Context(), Tenant, "s", "ann")
		require.NoError(t, err)
		Pass(time.Second)
		require.Equal(t, seqsUpTo(6), w.sent())
	}, func(s *trigger.Subscription) { s.MaxPerMinute = new(3) })
	ordered(t, "the order is removed", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.fails(errDown, 1)
		w.StartAll(t)
		require.NoError(t, w.Scheduler.Start(t.Context()))
		defer w.Scheduler.Stop()
		w.fire(4)
		Pass(time.Minute)
		s, err := w.Store.Subscriptions().Get(t.Context(), Tenant, "s")
		require.NoError(t, err)
		s.Order = ""
		s.Edited(w.Store.Now())
		require.NoError(t, w.Store.Subscriptions().Save(t.Context(), s))
		Pass(10 * time.Second)
		require.ElementsMatch(t, []int64{2, 3, 4}, w.sent())
	}, func(s *trigger.Subscription) {
		s.Revision = 0
		s.Edited(time.Now())
	})
	ordered(t, "a waiting launch keeps its priority for a label", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.Subscribe(t, Tenant, "z", "bot", "go", OneShot("go"))
		w.fails(errDown, 1)
		w.StartAll(t)
		w.fire(2)
		Pass(time.Second)
		w.fails(nil)
		Pass(time.Minute)
		require.Equal(t, trigger.OutcomeLaunched, w.Rows(t, Tenant)[2].Outcome)
		require.Equal(t, trigger.OutcomeOneShotSpent, w.Rows(t, Tenant)[3].Outcome)
	}, OneShot("go"))
	ordered(t, "a pull bot", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.editBot(Pulls)
		w.StartAll(t)
		w.fire(2)
		Pass(time.Second)
		require.Len(t, w.Fetch(t, "one", "f1"), 1)
		require.Empty(t, w.Fetch(t, "two", "f2"))
		require.NoError(t, w.claimed(t, 0, "f1", trigger.RunGoing))
		require.Equal(t, trigger.StatePending, w.Rows(t, Tenant)[1].State, "the first report releases the next launch")
		require.Len(t, w.Fetch(t, "two", "f3"), 1)
	})
	ordered(t, "a schedule skips its times while a launch awaits its turn", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.editBot(func(s *trigger.BotSpec) { s.Replay = trigger.ReplayUnsafe })
		w.fails(errUnclear)
		w.Schedule(t, "minutely", "bot", "* * * * *", func(s *trigger.Subscription) { s.Order = trigger.OrderTrigger })
		w.StartAll(t)
		w.StartScheduler(t)
		Pass(5*time.Minute + 30*time.Second)
		rows := w.Rows(t, Tenant)
		require.Len(t, rows, 2)
		require.True(t, rows[1].AwaitsTurn())
	})
	ordered(t, "a delayed launch that ends releases the next one", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.fire(2)
		w.Drain(t, Tenant)
		due := w.Store.Now().Add(10*time.Minute + 5*time.Second)
		_, err := w.Store.EffectUpdateMany(t.Context(), w.Rows(t, Tenant)[:1], trigger.Step{From: trigger.States(), Set: map[string]any{
			"state": trigger.StateWaiting, "reason": trigger.ReasonNotDue, "due_at": due, "announce_at": due, "card_id": "gone",
		}})
		require.NoError(t, err)
		w.StartAll(t)
		Pass(10 * time.Minute)
		require.Empty(t, w.sent())
		Pass(10 * time.Second)
		rows := w.Rows(t, Tenant)
		require.Equal(t, trigger.OutcomeCardGone, rows[0].Outcome)
		require.Equal(t, []int64{2}, w.sent())
		require.WithinDuration(t, rows[0].DoneAt, rows[1].ClaimedAt, 100*time.Millisecond)
	})
	ordered(t, "a tail dies after it has inserted a later row of its batch", trigger.OrderTrigger, func(t *testing.T, w *orderWorld) {
		w.fire(3)
		events, err := w.Store.EventList(t.Context(), Tenant, 2, 3)
		require.NoError(t, err)
		s, err := w.Store.Subscriptions().Get(t.Context(), Tenant, "s")
		require.NoError(t, err)
		_, err = w.Store.EffectMaterialize(t.Context(), Tenant, []trigger.Effect{enginerows.New(s, &events[0], w.Store)})
		require.NoError(t, err)
		require.NoError(t, w.Lanes.Sweep(t.Context()))
		require.NoError(t, w.Worker.Start(t.Context()))
		defer w.Worker.Stop()
		Pass(10 * time.Second)
		require.Empty(t, w.sent())
		w.Drain(t, Tenant)
		Pass(10 * time.Second)
		require.Equal(t, seqsUpTo(3), w.sent())
	})
}

// countedStore counts the calls that an ordered backlog makes for its lines.
type countedStore struct {
	*Faults
	lines, updates atomic.Int64
}

func (s *countedStore) EffectsInLines(ctx context.Context, tenantID string, keys []string, limit int) (map[string][]trigger.Effect, error) {
	s.lines.Add(int64(len(keys)))
	return s.Faults.EffectsInLines(ctx, tenantID, keys, limit)
}

func (s *countedStore) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	s.updates.Add(int64(len(rows)))
	return s.Faults.EffectUpdateMany(ctx, rows, step)
}

// No time passes in a bubble while there is work, so each launch has woken the next one.
func TestW18_ABacklogDrainsAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const n = 150
		w := newOrderWorld(t, trigger.OrderTrigger)
		store := &countedStore{Faults: w.faults}
		w.Replica = NewReplica(store, "r1", w.launch)
		w.fails(errDown, 1)
		w.fire(n)
		w.StartAll(t)
		Pass(5 * time.Minute)
		require.Less(t, store.updates.Load(), int64(n+100), "waiting rows are left alone")
		store.lines.Store(0)
		store.updates.Store(0)
		w.decide(0, trigger.ActionDiscard)
		Pass(75 * time.Second) // the circuit breaker is open
		require.Equal(t, seqsUpTo(n)[1:], w.sent())
		rows := w.Rows(t, Tenant)
		require.Less(t, rows[n-1].DoneAt.Sub(rows[1].DoneAt), n*time.Millisecond)
		require.Less(t, store.lines.Load(), int64(3*n))
		require.Less(t, store.updates.Load(), int64(3*n))
	})
}

// A replica dies at each of its writes in turn, while the rest of the line has been left alone for a while.
func TestW18_CrashAtEveryStep(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for n, died := 0, true; died; n++ {
		synctest.Test(t, func(t *testing.T) {
			w := newOrderWorld(t, trigger.OrderTrigger)
			w.fire(4)
			w.fails(errDown)
			stop := w.StartAll(t)
			Pass(5 * time.Second)
			w.fails(nil)
			seen := 0
			w.faults.SetCut(DieAt(t, n, &seen))
			Pass(30 * time.Second)
			stop()
			died = len(w.sent()) < 4
			NewReplica(w.faults.Store, "r2", w.launch).StartAll(t)
			Pass(TakenOver)
			require.Equal(t, seqsUpTo(4), slices.Compact(w.sent()), "step %d", n)
		})
	}
}

// Three replicas work on one line while the bot and the store's writes fail at random.
func TestW18_RandomFaults(t *testing.T) {
	t.Parallel()
	seed := random.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		const n = 40
		w := newOrderWorld(t, trigger.OrderTrigger)
		answers := rand.New(rand.NewPCG(seed, 0))
		w.answer = func(int64) error { return []error{nil, nil, errDown, errUnclear}[answers.IntN(4)] }
		var stores []*Faults
		for i := range uint64(3) {
			store := &Faults{Store: w.faults.Store}
			cuts := rand.New(rand.NewPCG(seed, i+1))
			store.SetCut(func(string) error { return []error{ErrCut, nil}[min(1, cuts.IntN(15))] })
			stores = append(stores, store)
			r := NewReplica(store, fmt.Sprint("r", i), w.launch)
			r.Tail.Batch = int(2 + 3*i)
			r.StartAll(t)
		}
		for range n / 5 {
			w.fire(5)
			Pass(7 * time.Second)
		}
		Pass(3 * time.Minute)
		for _, store := range stores {
			store.SetCut(nil)
		}
		w.fails(nil)
		Pass(10 * time.Minute)
		require.Equal(t, seqsUpTo(n), slices.Compact(w.sent()))
	})
}
