package handover_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func onCreation(name, rest string) string {
	return "{name: " + name + ", on: {board: b1, kinds: [card.created]}, max_per_minute: 0, " + rest + "}"
}

// conflicting has rules that apply in the order z, a, a-b. The ids of the last two sort the other way.
var conflicting = tidy(
	onCreation("z", "rank: -1, do: {move: ready, assign: [mona]}"),
	onCreation("a", "do: {move: doing}"),
	onCreation("a-b", `do: {move: review, comment: "For ${card.assignees.join(' ')}"}`),
)

func (w *world) card(id string) *tracker.Card {
	w.t.Helper()
	card, err := w.Board.CardGet(w.t.Context(), tenant, id)
	require.NoError(w.t, err)
	return card
}

func TestA2_EqualCardsEndAlike(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		cards := tier.Count(50, 200)
		w.apply(conflicting)
		replicas := []*enginetest.Replica{w.Replica, enginetest.NewReplica(w.Store, "r2", enginetest.AcceptsAll)}
		defer replicas[0].StartCore(t)()
		defer replicas[1].StartCore(t)()
		for n := range cards {
			w.Replica = replicas[n%2]
			w.addCard()
		}
		endings := make(map[string]int)
		for _, id := range w.cards {
			q := trigger.EffectQuery{TenantID: tenant, CardIDs: []string{id}, Limit: 10}.Select(trigger.ViewStatus)
			wait.Until(t, "the four actions of "+id, func() bool {
				rows, err := w.Store.EffectList(t.Context(), q)
				require.NoError(t, err)
				return len(rows) == 4 && !slices.ContainsFunc(rows, func(row trigger.Effect) bool { return row.State != trigger.StateDone })
			})
			endings[w.card(id).ColumnID+", "+strings.Join(w.served(id, nil), ", ")]++
		}
		require.Equal(t, map[string]int{"review, For mona, Other": cards}, endings)
	})
}

func TestA2_AnActionWaitsForTheRestOfItsEventsRows(t *testing.T) {
	inVirtualTime(t, func(w *world) {
		w.apply(conflicting)
		other := enginetest.NewReplica(w.Store, "r2", enginetest.AcceptsAll)
		require.NoError(w.t, other.Worker.Start(w.t.Context()))
		defer other.Worker.Stop()
		w.Replica = enginetest.NewReplica(backwards{w.Store}, "r1", enginetest.AcceptsAll)
		w.addCard()
		w.Drain(w.t, tenant)
		time.Sleep(time.Minute)
		require.Equal(w.t, "review", w.card("c0").ColumnID)
	})
}

func TestA2_AnActionFollowsItsSiblingWithoutAPoll(t *testing.T) {
	inVirtualTime(t, func(w *world) {
		w.apply(conflicting)
		w.addCard()
		w.Drain(w.t, tenant)
		w.Worker.Poll = time.Hour
		require.NoError(w.t, w.Worker.Start(w.t.Context()))
		defer w.Worker.Stop()
		time.Sleep(time.Second)
		require.Equal(w.t, map[trigger.State]int{trigger.StateDone: 4}, w.States(w.t))
		require.Equal(w.t, "review", w.card("c0").ColumnID)
	})
}

// backwards inserts rows slowly, and the last one first.
type backwards struct{ trigger.Store }

func (b backwards) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	for i, row := range slices.Backward(rows) {
		if _, err := b.Store.EffectMaterialize(ctx, tenantID, rows[i:i+1]); err != nil {
			return nil, err
		}
		if err := b.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: tenantID, Lane: row.Lane, Due: b.Now()}}); err != nil {
			return nil, err
		}
		time.Sleep(2 * time.Second)
	}
	return b.Store.EffectMaterialize(ctx, tenantID, rows)
}

func TestA2_AHeldFailedOrWaitingActionBlocksNone(t *testing.T) {
	inVirtualTime(t, func(w *world) {
		w.apply(tidy(
			onCreation("held", "do: {move: doing}"),
			onCreation("failed", `do: {comment: "${card.labels[5]}"}`),
			nudges("timer", "for: 3d"),
			onCreation("z", "do: {move: review}"),
		))
		w.PauseSub(w.t, "held")
		w.runTimers()
		w.addCard("bug")
		w.runTimers()
		assert.Equal(w.t, "review", w.card("c0").ColumnID)
		assert.Equal(w.t, map[trigger.State]int{trigger.StateHeld: 1, trigger.StateFailed: 1, trigger.StateWaiting: 1, trigger.StateDone: 2}, w.States(w.t))
	})
}

// orderReads counts the reads with which an action finds its place.
type orderReads struct {
	trigger.Store
	count atomic.Int64
}

func (o *orderReads) HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error) {
	o.count.Add(1)
	return o.Store.HeadGet(ctx, tenantID)
}

func (o *orderReads) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	o.count.Add(1)
	return o.Store.EffectList(ctx, q)
}

func TestA2_ALoneActionReadsNoOtherRow(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.apply(tidy(onCreation("a", "if: {labels_all: [bug]}, do: {comment: Hello}")))
		reads := &orderReads{Store: w.Store}
		w.Replica = enginetest.NewReplica(reads, "r1", enginetest.AcceptsAll)
		w.addCard()
		w.Drain(t, tenant)
		claim := trigger.ClaimParams{TenantID: tenant, Lane: trigger.LaneActions, ClaimID: "claim", Worker: "r1", Limit: 1, Now: w.Store.Now().Add(time.Second)}
		claim.LeaseEnd = claim.Now.Add(time.Minute)
		rows, err := w.Store.EffectClaim(t.Context(), claim)
		require.NoError(t, err)
		require.Len(t, rows, 1)
		reads.count.Store(0)
		require.Equal(t, trigger.OutcomeApplied, w.Worker.Evaluator.Evaluate(t.Context(), &rows[0]).Outcome)
		require.Zero(t, reads.count.Load())
	})
}

func TestA2_ResumingAPolicyKeepsTheOrder(t *testing.T) {
	inVirtualTime(t, func(w *world) {
		w.apply(tidy(
			onCreation("a", "do: {move: doing, add_labels: [waiting]}"),
			onCreation("b", "do: {move: review}"),
			"{name: c, on: {kinds: [card.assigned]}, do: {remove_labels: [waiting]}}",
		))
		w.pausePolicy()
		defer w.StartCore(w.t)()
		w.addCard()
		w.Change(w.t, tenant, "c0", enginetest.EditBy(enginetest.Mona, tracker.Edit{Assign: []string{"mona"}}))
		time.Sleep(5 * time.Second)
		slow := hooked{w.Store, func() error {
			time.Sleep(time.Second)
			return nil
		}}
		w.Dead.Outbox = slow
		w.Dead.Store = slow
		w.resumePolicy(false)
		time.Sleep(time.Minute)
		assert.Equal(w.t, "review", w.card("c0").ColumnID)
		assert.Empty(w.t, w.card("c0").Labels)
	})
}

func TestSavingNamesTheTriggerWhoseColumnStays(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ a, b, winner, column string }{
		"by name":       {"do: {move: doing}", "do: {move: review}", "b", "review"},
		"by rank":       {"rank: 1, do: {move: doing}", "do: {move: review}", "a", "doing"},
		"finished":      {"do: {move: done}", "do: {move: review}", "a", "done"},
		"equal columns": {"do: {move: doing}", "do: {move: doing}", "", "doing"},
		"other cards":   {"if: {labels_all: [x]}, do: {move: doing}", "if: {labels_none: [x]}, do: {move: review}", "", "review"},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(w *world) {
				result := w.apply(tidy(onCreation("a", c.a), onCreation("b", c.b))).String()
				if c.winner == "" {
					assert.NotContains(w.t, result, "wins")
				} else {
					assert.Contains(w.t, result, "fires both, "+c.winner+" wins")
				}
				w.addCard()
				w.runTimers()
				assert.Equal(w.t, c.column, w.card("c0").ColumnID)
			})
		})
	}
}
