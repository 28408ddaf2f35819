package waiting

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type fixedVersions map[string]cardoutbox.Pending

func (f fixedVersions) PendingVersions(context.Context, string, []string) (map[string]cardoutbox.Pending, error) {
	return f, nil
}

func TestSendersHaveTheChangesOfBothSources(t *testing.T) {
	t.Parallel()
	further := fixedVersions{"a": {Versions: []int64{3}, FirstNote: 7, LastNote: 9}, "b": {Truncated: true}}
	both := bothSources{outbox: fixedVersions{"a": {Versions: []int64{2}, Unversioned: true}}, further: further}
	got, err := both.PendingVersions(t.Context(), "acme", []string{"a", "b"})
	require.NoError(t, err)
	assert.Equal(t, map[string]cardoutbox.Pending{
		"a": {Versions: []int64{3, 2}, Unversioned: true, FirstNote: 7, LastNote: 9}, "b": {Truncated: true},
	}, got)

	assert.Equal(t, further, (&Senders{Further: further}).Versions(boardmem.New()))
	assert.Nil(t, (&Senders{}).Versions(boardmem.New()))
}

func TestW17_ATimerAwaitsOnlyTheNotesOfItsLook(t *testing.T) {
	t.Parallel()
	now := time.Now()
	row := &trigger.Effect{DueAt: now}
	for i, step := range []struct {
		version int64
		pending cardoutbox.Pending
		applied bool
	}{
		{version: 1, pending: cardoutbox.Pending{FirstNote: 5, LastNote: 6}},
		{version: 2, pending: cardoutbox.Pending{FirstNote: 6, LastNote: 7}},
		{version: 2, pending: cardoutbox.Pending{Versions: []int64{3}, FirstNote: 7, LastNote: 8}},
		{version: 3, pending: cardoutbox.Pending{Versions: []int64{4}, FirstNote: 8, LastNote: 9}, applied: true},
	} {
		card := &tracker.Card{Version: step.version}
		awaited, _ := AwaitedBy(row, card, step.pending, now)
		assert.Equal(t, step.applied, awaited.Applied(card, step.pending), "step %d", i)
		row.Postponed = awaited.Postponement(unclaimed)
	}
}
