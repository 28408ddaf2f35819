package engine_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// meteredStore counts some calls, and delays each of them twice: before and after it takes effect.
type meteredStore struct {
	*boardmem.Store
	delay atomic.Int64
	epoch atomic.Int64
	// inserted, if set, is called after events were inserted.
	inserted func()

	mu    sync.Mutex
	calls map[string]int
}

func (s *meteredStore) count(name string, n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls[name] += n
}

func (s *meteredStore) call(name string) (done func()) {
	s.count(name, 1)
	wait := func() { time.Sleep(time.Duration(s.delay.Load())) }
	wait()
	return wait
}

// take returns the counts, and resets them.
func (s *meteredStore) take() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	calls := s.calls
	s.calls = make(map[string]int)
	return calls
}

func (s *meteredStore) Epoch() int64 { return s.epoch.Load() }

func (s *meteredStore) SeqAllocate(ctx context.Context, tenantID string, n int, lost bool) (int64, error) {
	defer s.call("SeqAllocate")()
	return s.Store.SeqAllocate(ctx, tenantID, n, lost)
}

func (s *meteredStore) CardNumbersTake(ctx context.Context, tenantID string, n int) (int64, error) {
	defer s.call("CardNumbersTake")()
	return s.Store.CardNumbersTake(ctx, tenantID, n)
}

func (s *meteredStore) EventInsertMany(ctx context.Context, tenantID string, events []trigger.Event) error {
	defer s.call("EventInsertMany")()
	if s.inserted != nil {
		defer s.inserted()
	}
	return s.Store.EventInsertMany(ctx, tenantID, events)
}

func (s *meteredStore) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	defer s.call("EventList")()
	return s.Store.EventList(ctx, tenantID, after, upTo)
}

func (s *meteredStore) CardPendingRemove(ctx context.Context, tenantID string, cards []*tracker.Card) error {
	defer s.call("CardPendingRemove")()
	return s.Store.CardPendingRemove(ctx, tenantID, cards)
}

func (s *meteredStore) HeadsDirty(ctx context.Context, now time.Time, limit int) ([]trigger.Head, error) {
	defer s.call("HeadsDirty")()
	return s.Store.HeadsDirty(ctx, now, limit)
}

func (s *meteredStore) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	defer s.call("LanesDue")()
	return s.Store.LanesDue(ctx, now, limit)
}

func (s *meteredStore) HeadUpdate(ctx context.Context, have, next *trigger.Head, wait time.Duration) (bool, error) {
	if next.HoleUpTo != have.HoleUpTo {
		s.count("holes", 1)
	}
	defer s.call("HeadUpdate")()
	return s.Store.HeadUpdate(ctx, have, next, wait)
}

// EffectList applies States, as MongoDB's store does.
func (s *meteredStore) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	defer s.call("EffectList")()
	rows, err := s.Store.EffectList(ctx, q)
	rows = slices.DeleteFunc(rows, func(row trigger.Effect) bool { return q.States != nil && !slices.Contains(q.States, row.State) })
	s.count("rows", len(rows))
	return rows, err
}

// wholePath is a running engine with one trigger, which launches a bot for each edited card.
type wholePath struct {
	*engine.Engine
	store    *meteredStore
	launched atomic.Int64
}

func (p *wholePath) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	p.launched.Add(1)
	return trigger.Launched{}, nil
}

func startWholePath(t *testing.T, edit ...func(*trigger.Subscription)) *wholePath {
	t.Helper()
	p := &wholePath{store: &meteredStore{Store: boardmem.New(), calls: make(map[string]int)}}
	sub := &trigger.Subscription{TenantID: "acme", ID: "rule", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{
		BotID: "bot", On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindEdited}}, MaxPerMinute: new(0),
	}}
	for _, f := range edit {
		f(sub)
	}
	require.NoError(t, p.store.Bots().Save(t.Context(), &trigger.Bot{TenantID: "acme", ID: "bot", Revision: 1}))
	require.NoError(t, p.store.Subscriptions().Save(t.Context(), sub))
	p.Engine = engine.New(engine.Params{Store: p.store, Launcher: p, Name: "one"})
	require.NoError(t, p.Start(t.Context()))
	t.Cleanup(p.Stop)
	synctest.Wait()
	return p
}

// touch creates a card, or changes its title.
func touch(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
	if card == nil {
		return &tracker.Card{BoardID: "work", ColumnID: "todo", Title: "A"}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: somebody}, nil
	}
	card.Title += "a"
	return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: somebody}, nil
}

var somebody = tracker.Actor{Kind: tracker.ActorHuman, ID: "somebody"}

// touchAll edits n cards through a board, each after a pause, without waiting for the earlier ones.
func touchAll(t *testing.T, board *engine.Board, n int, pause time.Duration) {
	t.Helper()
	var edits sync.WaitGroup
	for i := range n {
		time.Sleep(pause)
		edits.Go(func() {
			_, err := board.Edit(t.Context(), "acme", "c"+strconv.Itoa(i), touch)
			assert.NoError(t, err)
		})
	}
	edits.Wait()
}

func (p *wholePath) log(t *testing.T) (lines []string) {
	t.Helper()
	events, err := p.store.Store.EventList(t.Context(), "acme", 0, 10_000)
	require.NoError(t, err)
	for _, e := range events {
		lines = append(lines, fmt.Sprint(e.Source, " ", e.CardID, " ", e.CardRev))
	}
	return lines
}

func (p *wholePath) pending(t *testing.T, cardID string) int {
	t.Helper()
	card, err := tracker.CardGet(t.Context(), p.store, "acme", cardID)
	require.NoError(t, err)
	return len(card.Pending)
}

func TestConcurrentChangesOfATenantShareTheirCommands(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t)
		_, err := p.store.HeadLift(t.Context(), "acme")
		require.NoError(t, err)
		p.store.delay.Store(int64(time.Millisecond))
		touchAll(t, p.Board, 100, 0)
		time.Sleep(3 * time.Second)
		require.Less(t, p.store.take()["CardNumbersTake"], 10)

		touchAll(t, p.Board, 100, 0)
		time.Sleep(3 * time.Second)
		calls := p.store.take()
		require.Equal(t, 2, calls["SeqAllocate"], "the first change, and all others")
		require.Equal(t, 1, calls["CardPendingRemove"])
		require.Zero(t, calls["EventList"])
		require.EqualValues(t, 100, p.launched.Load())
		require.Len(t, p.log(t), 200, "no voids")
	})
}

func TestT6_ASlowStoreGetsNoExtraPolls(t *testing.T) {
	t.Parallel()
	for _, writer := range []string{"this replica", "another one"} {
		t.Run(writer, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				p := startWholePath(t)
				touchAll(t, p.Board, 100, 0)
				board := p.Board
				if writer == "another one" {
					board = engine.NewBoard(p.store.Store, p.Tail.Logger)
				}
				time.Sleep(time.Second)
				p.store.take()
				p.store.delay.Store(int64(15 * time.Millisecond))
				began := time.Now()
				touchAll(t, board, 100, 50*time.Millisecond)
				time.Sleep(time.Second)
				calls, idle := p.store.take(), int(time.Since(began)/engine.PollDefault)
				require.EqualValues(t, 100, p.launched.Load())
				require.LessOrEqual(t, calls["HeadsDirty"], idle+2)
				require.LessOrEqual(t, calls["LanesDue"], idle+2)
				require.Zero(t, calls["holes"])
			})
		})
	}
}

func TestT7_HandedEventsAreReadAgainAfterAFailover(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t)
		touchAll(t, p.Board, 1, 0)
		synctest.Wait()
		require.Zero(t, p.store.take()["EventList"])
		p.store.inserted = func() { p.store.epoch.Add(1) }
		touchAll(t, p.Board, 1, 0)
		time.Sleep(time.Second)
		require.Equal(t, 1, p.store.take()["EventList"])
		require.EqualValues(t, 1, p.launched.Load())
	})
}

func TestE2_AnEditRelaysEarlierEventsFirst(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t)
		touchAll(t, p.Board, 1, 0)
		_, err := engine.NewBoard(p.store, p.Tail.Logger).Change(t.Context(), "acme", "c0", touch) // and then its replica dies
		require.NoError(t, err)
		touchAll(t, p.Board, 1, 0)
		require.Equal(t, []string{"board c0 1", "board c0 2", "board c0 3"}, p.log(t))
	})
}

func TestE3_RelayedEventsLeaveTheirCards(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t, func(s *trigger.Subscription) { s.MaxPerCard = new(0) }) // holds would add events
		for range 2 * tracker.PendingMax {
			touchAll(t, p.Board, 1, 0)
			require.Less(t, p.pending(t, "c0"), tracker.PendingMax/8)
		}
		time.Sleep(2 * time.Second)
		require.Zero(t, p.pending(t, "c0"))
		touchAll(t, p.Board, 1, 0)
		require.Equal(t, 1, p.pending(t, "c0"))
		p.Stop()
		require.Zero(t, p.pending(t, "c0"), "at a stop")
		touchAll(t, p.Board, 1, 0)
		require.Zero(t, p.pending(t, "c0"), "at once without a running engine")
		require.Len(t, p.log(t), 2*tracker.PendingMax+2)
	})
}

// A card that was written before the store became slow is read again for its launch.
func TestW6_AHandedCardExpires(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t, func(s *trigger.Subscription) { s.WaitForBlockers = true }) // a message would outlive its card
		touchAll(t, p.Board, 1, 0)
		other := engine.NewBoard(p.store.Store, p.Tail.Logger)
		p.store.inserted = func() {
			_, err := other.Delete(t.Context(), "acme", "c0", somebody)
			assert.NoError(t, err) //nolint:testifylint // in another goroutine
			time.Sleep(250 * time.Millisecond)
			p.store.inserted = nil
		}
		touchAll(t, p.Board, 1, 0)
		time.Sleep(time.Second)
		row, err := p.store.EffectGet(t.Context(), "acme", "acme/000000000002|rule")
		require.NoError(t, err)
		require.Equal(t, trigger.OutcomeCardGone, row.Outcome)
	})
}

// hangingBot never responds.
type hangingBot struct{}

func (hangingBot) Launch(ctx context.Context, _ trigger.LaunchRequest) (trigger.Launched, error) {
	<-ctx.Done()
	return trigger.Launched{}, ctx.Err()
}

func TestW4_TheSweepMarksTheLaneOfAPreclaimedRow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t)
		p.Worker.Evaluator.Launcher = hangingBot{}
		touchAll(t, p.Board, 1, 0)
		touchAll(t, p.Board, 1, 0)
		leaseEnd := p.store.Now().Add(engine.LeaseDefault)
		time.Sleep(2 * waiting.SweepEvery)
		lanes, err := p.store.LanesDue(t.Context(), leaseEnd, 10)
		require.NoError(t, err)
		require.Len(t, lanes, 1)
	})
}

func TestALaunchDoesNotReadItsCardsHistory(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t, func(s *trigger.Subscription) {
			s.OnLeave = trigger.LeaveCancel
			s.If.Columns = []string{"todo"}
			s.MaxPerCard = new(5)
		})
		touchAll(t, p.Board, 1, 0)
		old := make([]trigger.Effect, 400)
		for i := range old {
			old[i] = trigger.Effect{
				ID: fmt.Sprintf("acme/000000000001|old%03d", i), TenantID: "acme", Kind: trigger.KindLaunch, CardID: "c0", EventSeq: 1,
				State: trigger.StateDone, Outcome: trigger.OutcomeLaunched, CreatedAt: p.store.Now().Add(-48 * time.Hour),
			}
		}
		_, err := p.store.EffectMaterialize(t.Context(), "acme", old)
		require.NoError(t, err)
		for range 8 {
			touchAll(t, p.Board, 1, time.Second)
		}
		time.Sleep(time.Second)
		require.EqualValues(t, 5, p.launched.Load(), "max_per_card")
		_, err = p.Board.Edit(t.Context(), "acme", "c0", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			event, err := tracker.Edit{Column: "done"}.Apply(card)
			event.Actor = somebody
			return card, event, err
		})
		require.NoError(t, err)
		time.Sleep(time.Second)
		require.Less(t, p.store.take()["rows"], len(old)/2)
		row, err := p.store.EffectGet(t.Context(), "acme", "acme/000000000007|rule")
		require.NoError(t, err)
		require.Equal(t, trigger.OutcomeCardLeft, row.Outcome)
	})
}

func TestWaitingReportsShareTheirPolls(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t)
		p.store.delay.Store(int64(time.Millisecond))
		rows := make([]trigger.Effect, 50)
		for i := range rows {
			rows[i] = trigger.Effect{ID: trigger.EffectID(trigger.EventID("acme", int64(i+1)), "rule"), TenantID: "acme", Kind: trigger.KindLaunch, State: trigger.StateRunning}
		}
		_, err := p.store.EffectMaterialize(t.Context(), "acme", rows)
		require.NoError(t, err)
		var ended atomic.Int64
		for i := range rows {
			go func() {
				if p.Runs.AwaitReply(t.Context(), &rows[i], nil, time.Minute).State == trigger.StateDone {
					ended.Add(1)
				}
			}()
			time.Sleep(17 * time.Millisecond)
		}
		p.store.take()
		time.Sleep(10 * time.Second)
		require.LessOrEqual(t, p.store.take()["EffectList"], 2*10)
		_, err = p.store.EffectUpdateMany(t.Context(), rows[7:8], trigger.SetField("state", trigger.StateDone, trigger.StateRunning))
		require.NoError(t, err)
		time.Sleep(1100 * time.Millisecond)
		require.EqualValues(t, 1, ended.Load(), "as another replica wrote it")
		time.Sleep(time.Minute)
	})
}

func TestCardsMovedInOneMillisecondKeepTheirOrder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t)
		touchAll(t, p.Board, 5, 0)
		var positions []string
		for _, id := range []string{"c3", "c0", "c4", "c1", "c2"} {
			changed, err := p.Board.Edit(t.Context(), "acme", id, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				event, err := tracker.Edit{Column: "done", Position: p.Board.Bottom(card, "done", now)}.Apply(card)
				event.Actor = somebody
				return card, event, err
			})
			require.NoError(t, err)
			positions = append(positions, changed.Card.Position)
		}
		require.IsIncreasing(t, positions)
	})
}
