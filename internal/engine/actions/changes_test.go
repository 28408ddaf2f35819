package actions

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestT6_LargeHistoriesAreNotCached(t *testing.T) {
	t.Parallel()
	edit := trigger.Event{BoardEvent: tracker.BoardEvent{Before: &tracker.Snapshot{}, After: &tracker.Snapshot{}, Body: new(strings.Repeat("x", 64<<10))}}
	for edits, want := range map[int]bool{10: true, 40: false} {
		var qs Queues
		row := &trigger.Effect{TenantID: "acme", CardID: "c"}
		qs.byCard.Put(cardKeyOf(row), &queue{}, queuesMax)
		var recent history.Recent
		for range edits {
			recent.Changes = append(recent.Changes, edit)
		}
		qs.keepChanges(row, recent)
		_, cached := qs.histories.Get(cardKeyOf(row))
		require.Equal(t, want, cached, "%d edits", edits)
	}
}
