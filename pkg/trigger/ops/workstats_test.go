package ops_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// The links of version 0.4.0 don't say when they were merged. Only the first pull request still has its receipt.
func TestWorkStats_OfAnEarlierRelease(t *testing.T) {
	b := enginetest.Embedded(t)
	now := b.Now()
	var runs []*trigger.Run
	for i, daysAgo := range []int{9, 9, 2} {
		url := fmt.Sprint("https://github.com/octo/hello/pull/", i+1)
		at := now.AddDate(0, 0, -daysAgo)
		runs = append(runs, &trigger.Run{State: trigger.RunSucceeded, URL: url, StartedAt: at, HeardAt: at, Usage: &trigger.RunUsage{Cost: new(1.0)}})
		b.Change(t, fmt.Sprint("card", i), func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			links := []tracker.Link{{Key: url, Value: url, Reported: true, State: tracker.PullMerged}}
			return &tracker.Card{BoardID: "b", ColumnID: "done", Title: "A card", Links: links}, &tracker.BoardEvent{Kind: tracker.KindCreated}, nil
		})
	}
	b.StoreFinished(t, runs...)
	merge := &tracker.PullRequest{State: tracker.PullMerged, MergedAt: now.AddDate(0, 0, -1)}
	require.NoError(t, b.Receipts().Save(t.Context(), &trigger.Receipt{TenantID: enginetest.Tenant, ID: "pull/" + runs[0].URL, Revision: 1, At: now, Pull: merge}))
	stats, err := ops.ReadWorkStats(t.Context(), b.Real, enginetest.Tenant, 7*24*time.Hour)
	require.NoError(t, err)
	require.Equal(t, []ops.BotStats{{
		Bot: "bot1", Runs: 1, CardsStarted: 1, Opened: 1, Merged: new(2), Closed: new(0), PullsUnknown: 1,
		MergeSeconds: new(int64(8 * 24 * 3600)), Usage: &trigger.RunUsage{Cost: new(1.0)},
	}}, stats.Bots)
}
