package cli

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// stuckOutbox has a repeat, a rejected change and a later one for the card T-1.
type stuckOutbox struct{ *boardmem.Store }

func (stuckOutbox) PendingVersions(context.Context, string, []string) (map[string]cardoutbox.Pending, error) {
	return map[string]cardoutbox.Pending{"T-1": {Versions: []int64{3, 1, 2}}}, nil
}

func (stuckOutbox) PendingDocument(context.Context, string, string, int64) (cardoutbox.PendingDocument, bool, error) {
	return cardoutbox.PendingDocument{ID: "7", Cause: "due: must be a date", Rejected: true}, true, nil
}

func TestACardNamesItsStuckChangeWithoutATimer(t *testing.T) {
	t.Parallel()
	s := newWaitSceneOn(t, func(b *servertest.Bundle) trigger.Store { return stuckOutbox{b.Mem} })
	_, err := board.New(s.Mem, zerolog.Nop()).Change(t.Context(), "acme", s.row.CardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.AppKey = "T-1"
		card.Version = 1
		return card, nil, nil
	})
	require.NoError(t, err)
	s.start()
	for view, text := range map[string]string{
		"show": s.cli.ok(t, "cards", "show", "issues-1"), "explain": s.cli.ok(t, "cards", "explain", "issues-1"), "page": s.page("cards/issues-1"),
	} {
		assert.Contains(t, withoutWraps(text), "The change with version 2 was rejected (due: must be a date). Its _id in card_outbox is 7.", view)
	}
}
