package boardmongo_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/tools/explain"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const quarter = 90 * 24 * time.Hour

// storeQuarter spreads runs of 25 cents over 90 days, each followed by a plain launch. A card has two runs, and a
// pull request that is merged after an hour.
func storeQuarter(tb testing.TB, store trigger.Store, runs int) {
	tb.Helper()
	var rows []trigger.Effect
	var cards []tracker.CardWrite
	kilobyte := strings.Repeat("Some text.", 100)
	for i := range runs {
		at := store.Now().Add(-quarter + time.Hour + (quarter-3*time.Hour)/time.Duration(runs)*time.Duration(i)).Truncate(time.Second)
		url := fmt.Sprint("https://github.com/octo/hello/pull/", i/2+1)
		card := &tracker.Card{
			TenantID: waiter, ID: fmt.Sprint("card", i/2), Incarnation: "i", Rev: 1, BoardID: "b", ColumnID: "done", Title: "Fix the rounding", Body: kilobyte,
			UpdatedAt: at.Add(time.Hour), Links: []tracker.Link{{Key: url, Value: url, Reported: true, State: tracker.PullMerged, EndedAt: at.Add(time.Hour)}},
		}
		if i%2 == 0 {
			cards = append(cards, tracker.CardWrite{Next: card})
		}
		event := trigger.EventID(waiter, int64(i+1))
		plain := trigger.Effect{
			ID: trigger.EffectID(event, "tell"), TenantID: waiter, Kind: trigger.KindLaunch, State: trigger.StateDone, BotID: "agent", CardID: card.ID,
			CreatedAt: at, UpdatedAt: at, Event: trigger.Event{BoardEvent: tracker.BoardEvent{Before: card.Snapshot(), After: card.Snapshot()}},
		}
		row := plain
		row.ID = trigger.EffectID(event, "start")
		row.Rendered = strings.Repeat(kilobyte, 3)
		hear := func(r trigger.Report) { row.Run = row.Hear(&r, &trigger.BotSpec{Reports: true}, at).Run }
		hear(trigger.Report{State: trigger.RunGoing, Text: "Reading the issue"})
		hear(trigger.Report{State: trigger.RunNeedsInput, Text: "Round up or down?"})
		hear(trigger.Report{State: trigger.RunSucceeded, Text: "Done", URL: url, Work: &trigger.RunWork{Branch: card.ID}, Usage: &trigger.RunUsage{Cost: new(0.25), Currency: "USD"}})
		row.Run.Detail = kilobyte
		rows = append(rows, row, plain)
	}
	for some := range slices.Chunk(rows, 500) {
		_, err := store.EffectMaterialize(tb.Context(), waiter, some)
		require.NoError(tb, err)
	}
	for some := range slices.Chunk(cards, 500) {
		for _, err := range store.CardsWrite(tb.Context(), some...) {
			require.NoError(tb, err)
		}
	}
}

func requireQuarter(tb testing.TB, store trigger.Store, runs int) {
	tb.Helper()
	stats, err := ops.ReadWorkStats(tb.Context(), store, waiter, quarter)
	require.NoError(tb, err)
	require.Equal(tb, []ops.BotStats{{
		Bot: "agent", Runs: runs, CardsStarted: runs / 2, Rounds: runs / 2, Questions: runs, Opened: runs / 2, Merged: new(runs / 2), Closed: new(0),
		MergeSeconds: new(int64(3600)), Usage: &trigger.RunUsage{Cost: new(float64(runs) / 4), Currency: "USD"},
	}}, stats.Bots)
}

// requireIndexed checks that the statistics read each run and each card once, by an index.
func (w *waitingTenant) requireIndexed(runs int) {
	w.sent.reset()
	requireQuarter(w.tb, w.store, runs)
	documents := 0
	for _, find := range w.sent.finds() {
		plan, err := explain.Command(w.tb.Context(), w.store.Database(), find.body)
		require.NoError(w.tb, err)
		require.Empty(w.tb, plan.Scans, find.coll)
		require.False(w.tb, plan.Sorts, find.coll)
		documents += plan.Read
	}
	require.Equal(w.tb, runs+runs/2, documents)
}

func TestW27_StatisticsReadOnlyRunsAndTheirCards(t *testing.T) {
	t.Parallel()
	const runs = 600 // more than a page
	w := newWaitingTenant(t, 0)
	storeQuarter(t, w.store, runs)
	w.requireIndexed(runs)
}

// BenchmarkOverview measures what the page Overview reads for 90 days, on both stores.
func BenchmarkOverview(b *testing.B) {
	for _, runs := range []int{1000, 10_000} {
		measure := func(b *testing.B, store trigger.Store) {
			for b.Loop() {
				_, err := ops.ReadOverview(b.Context(), store, waiter)
				require.NoError(b, err)
				requireQuarter(b, store, runs)
			}
		}
		b.Run(fmt.Sprint("mongodb/", runs), func(b *testing.B) {
			w := newWaitingTenant(b, 0)
			storeQuarter(b, w.store, runs)
			measure(b, w.store)
			w.requireIndexed(runs)
			row, err := w.store.Database().Collection("trigger_effects").FindOne(b.Context(), bson.M{"run": bson.M{"$exists": true}}).Raw()
			require.NoError(b, err)
			b.ReportMetric(float64(len(row)), "stored-B/run")
		})
		b.Run(fmt.Sprint("file/", runs), func(b *testing.B) {
			path := filepath.Join(b.TempDir(), "data")
			store, err := boardmem.Open(path)
			require.NoError(b, err)
			storeQuarter(b, store, runs)
			require.NoError(b, store.Close()) // its cache would have most of the smaller number
			store, err = boardmem.Open(path)
			require.NoError(b, err)
			b.Cleanup(func() { require.NoError(b, store.Close()) })
			measure(b, store)
		})
	}
}
