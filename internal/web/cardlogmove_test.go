package web

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestAMoveFromAnUnknownColumnNamesOnlyItsTarget(t *testing.T) {
	t.Parallel()
	entry := &ops.TimelineEntry{EventBrief: ops.EventBrief{Kind: tracker.KindMoved}, ToColumn: "done"}
	words := func() string { return fmt.Sprint(did(entry, func(id string) strong { return strong(id) })) }
	require.NotContains(t, words(), "from")
	entry.FromColumn = "todo"
	require.Contains(t, words(), "from")
}
