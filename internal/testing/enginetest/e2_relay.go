package enginetest

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// A store may end an insert to let another one of the same events go on, with
// the first of them in.
func (b *Bundle) TestE2_InsertThatLetAnotherGoFirst(t *testing.T) {
	var events []trigger.Event
	for i := range 3 {
		events = append(events, trigger.Event{TenantID: Tenant, Source: trigger.SourceCustom, BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprint("custom:", i), Kind: "custom.thing", CardID: "c1", At: b.Now(),
		}})
	}
	once := sync.Once{}
	b.SetHook(func(op string) {
		if op == "EventInsertMany" {
			once.Do(func() {
				first := events[0]
				first.Seq = 1
				assert.NoError(t, b.Real.EventInsertMany(t.Context(), Tenant, []trigger.Event{first}))
			})
		}
	})
	met := false
	b.SetCut(func(point string) error {
		if point != "EventInsertMany:before" || met {
			return nil
		}
		met = true
		return fmt.Errorf("insert: %w", trigger.ErrContended)
	})
	seqs, err := b.Relay.Append(t.Context(), Tenant, append([]trigger.Event(nil), events...), time.Now())
	require.NoError(t, err)
	require.Equal(t, map[string]int64{"custom:0": 1, "custom:1": 4, "custom:2": 5}, seqs)
	RequireContiguous(t, b)
	head, err := b.Real.HeadGet(t.Context(), Tenant)
	require.NoError(t, err)
	require.Zero(t, head.PatienceMS, "no void took a seq")
}

func (b *Bundle) TestE2_TwoAppendsOfTheSameEvents(t *testing.T) {
	var events []trigger.Event
	for i := range 20 {
		events = append(events, trigger.Event{TenantID: Tenant, Source: trigger.SourceCustom, BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprint("custom:", i), Kind: "custom.thing", CardID: "c1", At: b.Now(),
		}})
	}
	got := make([]map[string]int64, 4)
	var wg sync.WaitGroup
	for i := range got {
		wg.Go(func() {
			// Each has a list of its own, and they overlap.
			seqs, err := b.Relay.Append(t.Context(), Tenant, append([]trigger.Event(nil), events[i*3:i*3+11]...), time.Now())
			assert.NoError(t, err)
			got[i] = seqs
		})
	}
	wg.Wait()
	seqs := make(map[string]int64)
	for _, e := range b.Events(t) {
		if e.Source != trigger.SourceVoid {
			require.NotContains(t, seqs, e.EID)
			seqs[e.EID] = e.Seq
		}
	}
	require.Len(t, seqs, 20)
	for i := range got {
		require.Len(t, got[i], 11)
		for eid, seq := range got[i] {
			require.Equal(t, seqs[eid], seq, "all were told the same seq")
		}
	}
	RequireContiguous(t, b)
}

func (b *Bundle) TestE2_TwoRelaysOfOneCardKeepItsOrder(t *testing.T) {
	ctx := t.Context()
	b.Create(t, "c1", "open")
	// The first relay has seen one event and is held up before it inserts;
	// meanwhile the card changes and another relay relays both.
	plain := &board.Relay{Cards: b.Real, Log: b.Real, Heads: b.Real, FillTimeout: wait.Deadline}
	once := sync.Once{}
	b.SetHook(func(op string) {
		if op == "EventInsertMany" {
			once.Do(func() {
				_, err := b.Board.Change(ctx, Tenant, "c1", Retitle("second"))
				require.NoError(t, err)
				_, err = plain.Card(ctx, Tenant, "c1")
				require.NoError(t, err)
			})
		}
	})
	b.Relayed(t, "c1")
	b.SetHook(nil)
	require.Equal(t, []string{"card.created c1", "card.edited c1"}, lines(b.Events(t)), "in the card's order, each once")
	RequireContiguous(t, b)
	card, err := tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.Empty(t, card.Pending)

	// Many relays of one card at once.
	b.Create(t, "c2", "open")
	for i := range 9 {
		b.Change(t, "c2", Retitle(strconv.Itoa(i)))
	}
	var wg sync.WaitGroup
	for range 6 {
		wg.Go(func() {
			if _, err := plain.Card(ctx, Tenant, "c2"); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	b.Relayed(t, "c2")
	var revs []int64
	for _, e := range b.Events(t) {
		if e.CardID == "c2" {
			revs = append(revs, e.CardRev)
		}
	}
	require.Equal(t, []int64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}, revs)
	RequireContiguous(t, b)
}

func (b *Bundle) TestE2_LoserFillsItsAllocationWithVoids(t *testing.T) {
	ctx := t.Context()
	b.Create(t, "c1", "open")
	b.Change(t, "c1", Retitle("a"))
	b.Change(t, "c1", Retitle("b"))
	// The seq of the second event is voided before the relay inserts it.
	once := sync.Once{}
	b.SetHook(func(op string) {
		if op == "EventInsertMany" {
			once.Do(func() { require.NoError(t, b.Real.EventFillVoids(ctx, Tenant, []int64{2})) })
		}
	})
	seqs := b.Relayed(t, "c1")
	events := b.Events(t)
	require.Equal(t, []string{"card.created c1", "card.edited c1", "card.edited c1"}, lines(events))
	require.Equal(t, trigger.SourceVoid, events[1].Source)
	require.Equal(t, "void:2", events[1].EID)
	require.Equal(t, trigger.SourceVoid, events[2].Source, "the rest of the allocation is given up")
	require.Len(t, seqs, 3)
	RequireContiguous(t, b)
}

func (b *Bundle) TestE2_FailedInsertLeavesNoHole(t *testing.T) {
	for _, point := range []string{"EventInsertMany:before", "EventInsertMany:after"} {
		id := strings.ReplaceAll(point, ":", "-")
		b.Create(t, id, "open")
		b.SetCut(FailOnce(t, point))
		_, err := b.Relay.Card(t.Context(), Tenant, id)
		require.ErrorIs(t, err, ErrCut)
		RequireContiguous(t, b)
		b.Relayed(t, id)
		RequireContiguous(t, b)
	}
	require.Len(t, lines(b.Events(t)), 2, "each event once")
}

// strictLog refuses to fill for a caller that has left, as a database does.
type strictLog struct{ trigger.EventLog }

func (l strictLog) EventFillVoids(ctx context.Context, tenantID string, seqs []int64) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return l.EventLog.EventFillVoids(ctx, tenantID, seqs)
}

func (b *Bundle) TestE2_FillOutlivesItsCaller(t *testing.T) {
	b.Relay.Log = strictLog{b.Faults}
	b.Create(t, "c1", "open")
	b.Change(t, "c1", Retitle("new"))
	ctx, cancel := context.WithCancel(t.Context())
	b.SetHook(func(op string) {
		if op == "EventInsertMany" {
			cancel()
		}
	})
	b.SetCut(FailOnce(t, "EventInsertMany:before"))
	_, err := b.Relay.Card(ctx, Tenant, "c1")
	require.ErrorIs(t, err, ErrCut)
	b.SetHook(nil)
	head, err := b.Real.HeadGet(t.Context(), Tenant)
	require.NoError(t, err)
	require.EqualValues(t, 2, head.Seq)
	refs, err := b.Real.EventRefs(t.Context(), Tenant, 0, head.Seq, 10)
	require.NoError(t, err)
	require.Len(t, refs, 2, "no hole is left to hold up the tenant")
}

func (b *Bundle) TestE2_LosingToAVoidRaisesThePatience(t *testing.T) {
	ctx := t.Context()
	b.Create(t, "c1", "open")
	patience := func() int64 {
		head, err := b.Real.HeadGet(ctx, Tenant)
		require.NoError(t, err)
		return head.PatienceMS
	}
	// Each insert comes after a void took its seq, five times.
	losses := 0
	b.SetHook(func(op string) {
		if op != "EventInsertMany" || losses == 5 {
			return
		}
		losses++
		head, err := b.Real.HeadGet(ctx, Tenant)
		require.NoError(t, err)
		require.NoError(t, b.Real.EventFillVoids(ctx, Tenant, []int64{head.Seq}))
	})
	seqs := b.Relayed(t, "c1")
	b.SetHook(nil)
	require.Len(t, seqs, 1)
	require.Equal(t, trigger.PatienceMax.Milliseconds(), patience(), "doubled, up to the operation's timeout")
	RequireContiguous(t, b)

	// Meeting another relay of the same event is no loss.
	b.Create(t, "other", "open")
	plain := board.Relay{Cards: b.Real, Log: b.Real, Heads: b.Real}
	once := sync.Once{}
	b.SetHook(func(op string) {
		if op == "EventInsertMany" {
			once.Do(func() {
				_, err := plain.Card(ctx, Tenant, "other")
				require.NoError(t, err)
			})
		}
	})
	_, err := b.Real.HeadLift(ctx, "fresh")
	require.NoError(t, err)
	b.Relayed(t, "other")
	RequireContiguous(t, b)
}
