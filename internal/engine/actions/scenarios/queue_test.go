package scenarios_test

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// countsReads counts the rows and the cards' events that the engine reads. Each write of a card takes some time.
type countsReads struct {
	trigger.Store
	read atomic.Int64
}

func (c *countsReads) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	rows, err := c.Store.EffectList(ctx, q)
	c.read.Add(int64(len(rows)))
	return rows, err
}

func (c *countsReads) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	rows, err := c.Store.EffectClaim(ctx, p)
	c.read.Add(int64(len(rows)))
	return rows, err
}

func (c *countsReads) EventListByCard(ctx context.Context, tenantID, cardID string, before int64, limit int) ([]trigger.Event, error) {
	events, err := c.Store.EventListByCard(ctx, tenantID, cardID, before, limit)
	c.read.Add(int64(len(events)))
	return events, err
}

func (c *countsReads) EffectUpdate(ctx context.Context, f trigger.Fence, step trigger.Step) error {
	time.Sleep(5 * time.Millisecond)
	return c.Store.EffectUpdate(ctx, f, step)
}

func siblingName(n int) string { return fmt.Sprintf("t%04d", n) }

// siblings saves triggers for a move to review. Each comments with its name, besides what more returns for it.
func (w *appWorld) siblings(count int, more func(n int) string) (names []string) {
	w.t.Helper()
	var rules []string
	for n := range count {
		names = append(names, siblingName(n))
		rules = append(rules, fmt.Sprintf("name: %s, on: {board: work, to: review}, max_per_minute: 0, do: {comment: %[1]s%s}", siblingName(n), more(n)))
	}
	w.rules(rules...)
	return names
}

func onlyComments(int) string { return "" }

func togglesLabel(n int) string { return []string{", remove_labels: [x]", ", add_labels: [x]"}[n%2] }

// comments returns a card's comments from the log, because the card keeps only the latest.
func (w *appWorld) comments(key string) (texts []string) {
	w.t.Helper()
	events, err := w.Store.EventListByCard(w.t.Context(), tenant, tracker.KeyedCardID(key), math.MaxInt64, 2000)
	require.NoError(w.t, err)
	for i := range slices.Backward(events) {
		if comment := events[i].Comment; comment != nil {
			texts = append(texts, comment.Text)
		}
	}
	return texts
}

func (w *appWorld) moveToReview(key string) {
	w.t.Helper()
	w.create(key)
	w.send(key, tracker.CardChange{Actor: "mona", Move: "review"})
}

// work runs two replicas on a store for a virtual time.
func (w *appWorld) work(store trigger.Store, d time.Duration) {
	w.t.Helper()
	defer enginetest.NewReplica(store, "r2", enginetest.AcceptsAll).StartCore(w.t)()
	defer enginetest.NewReplica(store, "r3", enginetest.AcceptsAll).StartCore(w.t)()
	enginetest.Pass(d)
}

// readsPerAction moves some cards, and checks that each gets its actions in order.
func readsPerAction(t *testing.T, cards, actions int, more func(int) string) (reads float64) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newAppWorld(t, boardmem.New())
		names := w.siblings(actions, more)
		for n := range cards {
			w.moveToReview(strconv.Itoa(n))
			w.send(strconv.Itoa(n), tracker.CardChange{Actor: "mona", AddLabels: []string{"later"}}) // so that actions read the history
		}
		counted := &countsReads{Store: w.Store}
		// One replica, because each reads the queue once, and chance decides how many take part.
		defer enginetest.NewReplica(counted, "r2", enginetest.AcceptsAll).StartCore(t)()
		enginetest.Pass(2*time.Second + time.Duration(actions)*20*time.Millisecond) // too short to poll for each turn
		for n := range cards {
			require.Equal(t, names, w.comments(strconv.Itoa(n)))
		}
		assert.Equal(t, more(1) != "", w.card("0").HasLabel("x"))
		reads = float64(counted.read.Load()) / float64(cards*actions)
	})
	t.Logf("%d events with %d actions: %.1f reads for each", cards, actions, reads)
	return reads
}

func TestA2_ActionsCostInProportionToTheirNumber(t *testing.T) {
	t.Parallel()
	tier.Slow(t)
	for name, more := range map[string]func(int) string{"comments": onlyComments, "opposing labels": togglesLabel} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			few := readsPerAction(t, 1, 40, more)
			assert.LessOrEqual(t, 400*readsPerAction(t, 1, 400, more), 12*40*few)
			assert.LessOrEqual(t, readsPerAction(t, 10, 40, more), 1.5*few, "with ten times the backlog")
		})
	}
}

func TestA2_ALongQueueKeepsItsOrder(t *testing.T) {
	t.Parallel()
	for name, story := range map[string]func(*testing.T, *appWorld){
		"held and failed siblings block none": func(t *testing.T, w *appWorld) {
			names := w.siblings(20, func(n int) string { return map[int]string{7: `, assign: ["${card.labels[5]}"]`}[n] })
			w.PauseSub(t, w.subID(names[3]))
			w.moveToReview("T-1")
			w.work(w.Store, 3*time.Second)
			assert.Equal(t, slices.Concat(names[:3], names[4:7], names[8:]), w.comments("T-1"))
		},
		"siblings that are released later": func(t *testing.T, w *appWorld) {
			names := w.siblings(60, onlyComments)
			for _, name := range names[:20] {
				w.PauseSub(t, w.subID(name))
			}
			w.moveToReview("T-1")
			stop := w.StartCore(t)
			enginetest.Pass(2 * time.Second)
			stop()
			for _, name := range slices.Backward(names[:20]) {
				time.Sleep(time.Millisecond)
				w.ResumeSub(t, w.subID(name))
			}
			defer w.StartCore(t)()
			enginetest.Pass(5 * time.Second)
			assert.Equal(t, slices.Concat(names[20:], names[:20]), w.comments("T-1"))
		},
		"a replica dies with a claim": func(t *testing.T, w *appWorld) {
			names := w.siblings(20, onlyComments)
			w.moveToReview("T-1")
			w.Drain(t, tenant)
			claim := trigger.ClaimParams{Worker: "dead", ClaimID: "lost", Now: w.Store.Now(), LeaseEnd: w.Store.Now().Add(time.Minute)}
			_, err := w.Store.EffectUpdateMany(t.Context(), w.Rows(t, tenant)[5:6], claim.Claim())
			require.NoError(t, err)
			w.work(w.Store, 50*time.Second)
			assert.Equal(t, names[:5], w.comments("T-1"))
			w.work(w.Store, 30*time.Second)
			assert.Equal(t, names, w.comments("T-1"))
		},
		"no action wakes the next": func(t *testing.T, w *appWorld) {
			names := w.siblings(20, onlyComments)
			w.moveToReview("T-1")
			w.work(losesWakeUps{&countsReads{Store: w.Store}}, 2*time.Minute)
			assert.Equal(t, names, w.comments("T-1"))
		},
		"opposing actions of several events": func(t *testing.T, w *appWorld) {
			names := w.siblings(10, togglesLabel)
			w.create("T-1")
			for range 5 {
				w.send("T-1", tracker.CardChange{Actor: "mona", Move: "review"})
				w.send("T-1", tracker.CardChange{Actor: "mona", Move: "doing"})
			}
			w.work(&countsReads{Store: w.Store}, time.Minute)
			assert.Equal(t, slices.Repeat(names, 5), w.comments("T-1"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { story(t, newAppWorld(t, boardmem.New())) })
		})
	}
}

// losesWakeUps makes no pending row due. That is how a crash or a replica of version 0.10.0 ends an action.
type losesWakeUps struct{ trigger.Store }

func (losesWakeUps) EffectUpdateMany(context.Context, []trigger.Effect, trigger.Step) (int, error) {
	return 0, nil
}
