package engine_test

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// hangingLog never returns the events of tenants whose names begin with "slow".
type hangingLog struct {
	trigger.EventLog
	hanging atomic.Int64
}

func (l *hangingLog) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	if !strings.HasPrefix(tenantID, "slow") {
		return l.EventLog.EventList(ctx, tenantID, after, upTo)
	}
	l.hanging.Add(1)
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestT6_SteppingInDelaysNoOwnTenant(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := boardmem.New()
		log := &hangingLog{EventLog: s}
		tail := &engine.Tail{
			Cards: s, Log: log, Heads: s, Config: s, Outbox: s, Lanes: s, Clock: s, Epochs: s,
			Prefers: func(tenantID string) bool { return tenantID == "acme" },
		}
		board := engine.NewBoard(s, zerolog.Nop())
		for i := range 20 {
			_, err := board.Edit(t.Context(), "slow"+strconv.Itoa(i), "c", touch)
			require.NoError(t, err)
		}
		require.NoError(t, tail.Start(t.Context()))
		defer tail.Stop()
		time.Sleep(5 * time.Second)
		require.EqualValues(t, 8, log.hanging.Load())

		touchAll(t, board, 1, 0)
		time.Sleep(time.Second)
		head, err := s.HeadGet(t.Context(), "acme")
		require.NoError(t, err)
		require.EqualValues(t, 1, head.Cursor)
	})
}

// slowUsage responds to the second save of a day's count a second after applying it.
type slowUsage struct {
	trigger.Table[trigger.Usage]
	saves atomic.Int64
}

func (u *slowUsage) Save(ctx context.Context, v *trigger.Usage) error {
	err := u.Table.Save(ctx, v)
	takes := 10 * time.Millisecond
	if u.saves.Add(1) == 2 {
		takes = time.Second
	}
	select {
	case <-time.After(takes):
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

type withUsage struct {
	engine.EvaluatorConfig
	usage trigger.Table[trigger.Usage]
}

func (c withUsage) Usage() trigger.Table[trigger.Usage] { return c.usage }

func TestW13_ASlowCountIsNotRepeated(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const limit = 10
		p := startWholePath(t)
		tenant := &trigger.Tenant{ID: "acme", Revision: 1}
		tenant.LaunchesPerDay = limit
		require.NoError(t, p.store.Tenants().Save(t.Context(), tenant))
		p.Worker.Evaluator.Config = withUsage{p.store, &slowUsage{Table: p.store.Usage()}}
		touchAll(t, p.Board, limit, 0)
		touchAll(t, p.Board, limit, 0)
		time.Sleep(10 * time.Second)
		require.EqualValues(t, limit, p.launched.Load())
	})
}

// The relay of a deletion is slow, so the trigger runs while the card's tombstone is still stored.
func TestE4_AOneShotLabelDoesNotReviveADeletedCard(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t, func(s *trigger.Subscription) {
			s.On.Kinds = []tracker.Kind{tracker.KindDeleted}
			s.If.LabelsAll = []string{"go"}
			s.Consume = []string{"go"}
		})
		_, err := p.Board.Edit(t.Context(), "acme", "c", func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card, event, err := touch(card, now)
			card.Labels = []string{"go"}
			return card, event, err
		})
		require.NoError(t, err)
		time.Sleep(time.Second)
		slow := &meteredStore{Store: p.store.Store, calls: make(map[string]int), inserted: func() { time.Sleep(time.Second) }}
		other := engine.NewBoard(slow, zerolog.Nop())
		_, err = other.Delete(t.Context(), "acme", "c", somebody)
		require.NoError(t, err)
		_, err = other.Relay.Card(t.Context(), "acme", "c")
		require.NoError(t, err)

		_, err = p.Board.CardGet(t.Context(), "acme", "c")
		require.ErrorIs(t, err, tracker.ErrNotFound)
		require.Equal(t, []string{"board c 1", "board c 2"}, p.log(t))
		row, err := p.store.EffectGet(t.Context(), "acme", "acme/000000000002|rule")
		require.NoError(t, err)
		require.Equal(t, trigger.OutcomeCardGone, row.Outcome)
	})
}

// Under overload many relays time out, and leave their events to the sweeper.
func TestE3_ASweepRelaysATenantsCardsTogether(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const cards = 150
		p := startWholePath(t)
		touchAll(t, p.Board, cards, 0)
		time.Sleep(time.Second)
		for i := range cards {
			_, err := p.Board.Change(t.Context(), "acme", "c"+strconv.Itoa(i), touch)
			require.NoError(t, err)
		}
		p.store.take()
		p.store.delay.Store(int64(50 * time.Millisecond))
		time.Sleep(board.SweepAfterDefault + 2*board.SweepEveryDefault + 3*time.Second)
		require.Len(t, p.log(t), 2*cards)
		require.Equal(t, 2, p.store.take()["SeqAllocate"], "one for each page")
	})
}

// damagedCard fails each read that includes the card "c0".
type damagedCard struct{ *boardmem.Store }

func (s damagedCard) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	if slices.Contains(ids, "c0") {
		return nil, assert.AnError
	}
	return s.Store.CardsGet(ctx, tenantID, ids)
}

func TestE3_ADamagedCardBlocksNoOtherInASweep(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := boardmem.New()
		for _, id := range []string{"c0", "c1", "c2"} {
			_, err := engine.NewBoard(s, zerolog.Nop()).Change(t.Context(), "acme", id, touch)
			require.NoError(t, err)
		}
		time.Sleep(board.SweepAfterDefault + time.Second)
		sweeper := &board.Sweeper{Cards: s, Relay: engine.NewBoard(damagedCard{s}, zerolog.Nop()).Relay, Clock: s}
		swept, err := sweeper.Sweep(t.Context())
		require.ErrorIs(t, err, assert.AnError)
		require.Equal(t, 3, swept)
		events, err := s.EventList(t.Context(), "acme", 0, 10)
		require.NoError(t, err)
		require.Len(t, events, 2)
	})
}
