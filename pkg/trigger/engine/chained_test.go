package engine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestT1_APartOfABatchMovesNoCursor(t *testing.T) {
	t.Parallel()
	tail := &Tail{Clock: boardmem.New()}
	claimed := trigger.Effect{State: trigger.StateClaimed, NotBefore: tail.Clock.Now().Add(time.Hour)}
	both := []trigger.Effect{claimed, claimed}
	end := &batchEnd{batch: &matchedBatch{rows: both}}
	require.True(t, tail.completesBatch(t.Context(), both, end))
	require.False(t, tail.completesBatch(t.Context(), both[:1], end))
}
