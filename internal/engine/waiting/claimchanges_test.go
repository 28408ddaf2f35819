package waiting

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// halfPageCards has an empty outbox, and a card of half a page for each id.
type halfPageCards struct{ cardoutbox.PendingReader }

func (halfPageCards) PendingVersions(context.Context, string, []string) (map[string]cardoutbox.Pending, error) {
	return map[string]cardoutbox.Pending{}, nil
}

func (halfPageCards) CardsGet(ctx context.Context, _ string, ids []string) (cards []*tracker.Card, _ error) {
	for _, id := range ids {
		if bytelimit.Of(ctx).Take(bytelimit.Page / 2) {
			cards = append(cards, &tracker.Card{ID: id, Deleted: id[0] == '-'})
		}
	}
	return cards, nil
}

func TestT6_AClaimKeepsOnePageOfKeyedCards(t *testing.T) {
	t.Parallel()
	ids := []string{"a", "-b", "c", "-d", "e"}
	changes := &ClaimChanges{keys: ids, cardIDs: ids}
	require.NoError(t, changes.Read(t.Context(), halfPageCards{}, halfPageCards{}, "acme", time.Time{}))
	for _, id := range ids {
		card, err := changes.CardGet(t.Context(), "acme", id)
		if id[0] == '-' {
			require.ErrorIs(t, err, tracker.ErrNotFound)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, id, card.ID)
	}
	require.Len(t, changes.cards, 2)
}
