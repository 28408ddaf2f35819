package waiting

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// versionLog has the changes of one card. Each one's seq is its version.
type versionLog struct {
	trigger.EventLog
	newest int64
}

func (l versionLog) EventListByCard(_ context.Context, _, _ string, before int64, limit int) (events []trigger.Event, _ error) {
	for seq := min(l.newest, before-1); seq > 0 && len(events) < limit; seq-- {
		events = append(events, trigger.Event{Seq: seq, BoardEvent: tracker.BoardEvent{Change: tracker.AppliedChange{Version: seq}}})
	}
	return events, nil
}

func TestW17_ABusyCardNeedsOnlyItsAwaitedChangesMatched(t *testing.T) {
	t.Parallel()
	awaited := Awaited{since: time.Now(), upTo: 3}
	for name, c := range map[string]struct {
		version, logged, cursor int64
		matched                 bool
	}{
		"the awaited change is not logged":  {version: 3, logged: 2, cursor: 2},
		"the awaited change is not matched": {version: 3, logged: 3, cursor: 2},
		"all changes are matched":           {version: 3, logged: 3, cursor: 3, matched: true},
		"the tail is far behind":            {version: 9, logged: 8, cursor: 2},
		"only later changes are left":       {version: 9, logged: 8, cursor: 4, matched: true},
	} {
		card := &tracker.Card{Version: c.version, Pending: make([]tracker.BoardEvent, c.version-c.logged)}
		matched, err := awaited.Matched(t.Context(), versionLog{newest: c.logged}, card, &trigger.Head{Seq: c.logged, Cursor: c.cursor})
		require.NoError(t, err)
		assert.Equal(t, c.matched, matched, name)
	}
}
