package e2e_test

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/growth"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const sweepingTenant = `  - id: large
    boards:
      - {name: work, columns: [{id: todo}, {id: doing}]}
    triggers:
      - name: nag
        on: {board: work, schedule: "0 0 29 2 *"}
        if: {labels_none: [pinned]}
        max_per_minute: 10
        do: {comment: "Any news?", move: doing}
`

// fillBoard creates cards on the board work of the tenant large, and returns their ids. Every tenth is pinned.
func fillBoard(tb testing.TB, store trigger.Store, boardID string, n int) (ids []string) {
	tb.Helper()
	for i := range n {
		ids = append(ids, strconv.Itoa(i))
	}
	cards := board.New(store, zerolog.Nop())
	for some := range slices.Chunk(ids, 200) {
		results, err := cards.ChangeEach(tb.Context(), "large", some, func(id string) tracker.Changer {
			return func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				card := &tracker.Card{BoardID: boardID, ColumnID: "todo", Title: id}
				if id[len(id)-1] == '0' {
					card.Labels = []string{"pinned"}
				}
				return card, nil, nil
			}
		})
		require.NoError(tb, err)
		for _, result := range results {
			require.NoError(tb, result.Err)
		}
	}
	return ids
}

// makeDue makes the latest time of a schedule due, as after an outage.
func makeDue(tb testing.TB, store trigger.Store, sub *trigger.Subscription) {
	tb.Helper()
	missed := time.Date(2024, 2, 29, 0, 0, 0, 0, time.UTC)
	moved, err := store.ScheduleMove(tb.Context(), sub, trigger.ScheduleStatus{NextAt: missed, DueAt: missed})
	require.NoError(tb, err)
	require.True(tb, moved)
}

// logLength returns how many seqs the log of the tenant large has.
func logLength(tb testing.TB, store trigger.Store) int {
	tb.Helper()
	head, err := store.HeadGet(tb.Context(), "large")
	require.NoError(tb, err)
	return int(head.Seq)
}

// sweepEnded reports whether the sweep of the trigger nag is finished, and no worker has work.
func sweepEnded(tb testing.TB, store trigger.Store) bool {
	tb.Helper()
	sub, err := store.Subscriptions().Get(tb.Context(), "large", "nag")
	require.NoError(tb, err)
	require.False(tb, sub.Paused, sub.PausedWhy)
	head, err := store.HeadGet(tb.Context(), "large")
	require.NoError(tb, err)
	if !sub.Schedule.Sweep.Progress.Done || head.Cursor < sub.Schedule.LastSeq {
		return false
	}
	return !slices.ContainsFunc([]trigger.State{trigger.StatePending, trigger.StateClaimed, trigger.StatePending}, func(state trigger.State) bool {
		rows, err := store.EffectList(tb.Context(), trigger.EffectQuery{TenantID: "large", EffectFilter: trigger.EffectFilter{State: state}, Limit: 1})
		require.NoError(tb, err)
		return len(rows) > 0
	})
}

// BenchmarkSweep measures a schedule over cards on MongoDB, from its due time until each matching card has its comment.
func BenchmarkSweep(b *testing.B) {
	for _, cards := range []int{2_000, 20_000} {
		b.Run(strconv.Itoa(cards), func(b *testing.B) {
			for range b.N {
				b.StopTimer()
				store := testdb.Store(b)
				fillBoard(b, store, "work", cards)
				sub := &trigger.Subscription{TenantID: "large", ID: "nag", SubscriptionSpec: trigger.SubscriptionSpec{
					On: trigger.EventFilter{BoardID: "work", Schedule: "0 0 29 2 *"},
					If: trigger.Conditions{LabelsNone: []string{"pinned"}}, Do: &trigger.CardAction{Comment: "Any news?"},
				}}
				sub.Edited(store.Now())
				require.NoError(b, store.Subscriptions().Save(b.Context(), sub))
				makeDue(b, store, sub)
				replica := engine.New(engine.Params{Store: store, Logger: zerolog.Nop(), Name: "bench"})
				b.ReportAllocs()
				b.StartTimer()
				require.NoError(b, replica.Start(b.Context()))
				for !sweepEnded(b, store) {
					time.Sleep(50 * time.Millisecond) // a large sweep may outlast wait.Deadline
				}
				b.StopTimer()
				replica.Stop()
				require.GreaterOrEqual(b, logLength(b, store), 2*cards*9/10)
			}
		})
	}
}

func TestT11_ASweepSurvivesKills(t *testing.T) {
	t.Parallel()
	sweepThroughKills(t, 100)
}

// sweepThroughKills kills both replicas when a sweep has begun, and again when its actions have. It reports whether
// the sweep was still in progress after that, when another tenant's launch arrived.
func sweepThroughKills(t *testing.T, cards int) (overtaken bool) {
	t.Helper()
	bot := chaos.NewBot(t, func(*http.Request, string, int) int { return http.StatusOK })
	store := testdb.Store(t)
	fleet := &chaos.Fleet{
		Store: store, Flags: []string{"--mongo-uri", testdb.URI(t), "--database", store.Database().Name()},
		Env: []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey(), "E2E_SECRET=" + secret},
	}
	hook := apply(t, fleet.Flags, fleet.Env, fmt.Sprintf(triggers, bot.URL)+sweepingTenant)
	sub, err := store.Subscriptions().Get(t.Context(), "large", "nag")
	require.NoError(t, err)
	ids := fillBoard(t, store, sub.On.BoardID, cards)
	replicas := []*chaos.Replica{fleet.Start(t, nil), fleet.Start(t, nil)}
	makeDue(t, store, sub)
	for _, events := range []int{1, cards} {
		wait.Until(t, "the sweep's events", func() bool { return logLength(t, store) >= events })
		for _, r := range replicas {
			r.Kill()
		}
		t.Logf("killed both replicas after %d events", logLength(t, store))
		for i, r := range replicas {
			replicas[i] = fleet.Start(t, r)
		}
	}
	resumed := min(logLength(t, store)+cards/20, 2*cards*9/10)
	wait.Until(t, "further actions", func() bool { return logLength(t, store) >= resumed })
	opened := payloads(t)["issues.opened"]
	began := time.Now()
	status, _ := deliver(t, replicas[0].Addr, hook, opened, "other-tenant")
	require.Less(t, status, http.StatusMultipleChoices)
	wait.Until(t, "the other tenant's launch", func() bool { return len(bot.Accepted()) > 0 })
	t.Logf("the other tenant's launch took %s, and arrived after %d events", time.Since(began), logLength(t, store))
	overtaken = !sweepEnded(t, store)
	wait.Until(t, "the end of the sweep", func() bool { return sweepEnded(t, store) })

	all, err := board.ReadCards(t.Context(), store, "large", ids)
	require.NoError(t, err)
	got := map[string]int{}
	for _, card := range all {
		got[fmt.Sprintf("%v in %s with %d comments", card.Labels, card.ColumnID, card.CommentCount)]++
	}
	require.Equal(t, map[string]int{"[pinned] in todo with 0 comments": cards / 10, "[] in doing with 1 comments": cards * 9 / 10}, got)
	return overtaken
}

// BenchmarkForecast measures the forecast of a schedule over cards.
func BenchmarkForecast(b *testing.B) {
	growth.Benchmark(b, func(b *testing.B, store trigger.Store, cards int) func() {
		b.Helper()
		require.NoError(b, store.Boards().Save(b.Context(), &tracker.Board{
			TenantID: "large", ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}}},
		}))
		ids := fillBoard(b, store, "work", cards)
		// A tenant without any event gets no forecast.
		_, err := board.New(store, zerolog.Nop()).Edit(b.Context(), "large", ids[0], func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}}, nil
		})
		require.NoError(b, err)
		draft := &trigger.Subscription{TenantID: "large", ID: "nag", SubscriptionSpec: trigger.SubscriptionSpec{
			On: trigger.EventFilter{BoardID: "work", Schedule: "@daily"},
			If: trigger.Conditions{LabelsNone: []string{"pinned"}}, Do: &trigger.CardAction{AddLabels: []string{"stale"}},
		}}
		return func() {
			dry, err := ops.NewExplainer(store).DryRun(b.Context(), "large", draft, ops.DryRunParams{CountTime: time.Hour})
			require.NoError(b, err)
			require.Contains(b, dry.Forecast[0], "adds stale to "+strconv.Itoa(cards*9/10))
		}
	})
}
