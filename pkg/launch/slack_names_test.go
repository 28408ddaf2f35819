package launch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSlack_NamesColumns(t *testing.T) {
	t.Parallel()
	body := &trigger.LaunchBody{Event: trigger.LaunchEvent{ColumnNames: map[string]string{"column-2": "<В работе>"}}}
	body.Event.BoardEvent = tracker.BoardEvent{Kind: tracker.KindMoved, FromColumn: "todo", ToColumn: "column-2"}
	require.Equal(t, "moved from todo to &lt;В работе&gt;", sendSlack(t, body))
}
