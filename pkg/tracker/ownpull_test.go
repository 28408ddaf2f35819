package tracker

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPendingPathsFillACard(t *testing.T) {
	t.Parallel()
	push := BoardEvent{Files: &PullFiles{Paths: []string{strings.Repeat("a", PullFilesMaxBytes)}}}
	card := Card{Pending: []BoardEvent{push, {}}}
	require.False(t, card.PendingFull())
	card.Pending = append(card.Pending, push)
	require.True(t, card.PendingFull())
}
