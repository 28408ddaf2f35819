package waiting

import (
	"context"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// largeCards has a card for each id, of which four fill a page.
type largeCards struct {
	trigger.Store
	most int // in one read
}

func (s *largeCards) CardsGet(ctx context.Context, tenantID string, ids []string) (cards []*tracker.Card, _ error) {
	for _, id := range ids {
		if bytelimit.Of(ctx).Take(bytelimit.Page / 4) {
			cards = append(cards, &tracker.Card{TenantID: tenantID, ID: id})
		}
	}
	s.most = max(s.most, len(cards))
	return cards, nil
}

func (*largeCards) HeadGet(_ context.Context, tenantID string) (*trigger.Head, error) {
	return &trigger.Head{TenantID: tenantID}, nil
}

func TestT6_WaitsOfLargeCardsAreDecidedInParts(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store := &largeCards{Store: boardmem.New()}
	due := make([]trigger.Effect, 20) // two for each card
	for i := range due {
		due[i] = trigger.Effect{
			TenantID: "acme", ID: trigger.EffectID(trigger.EventID("acme", int64(i+1)), "gone"), SubscriptionID: "gone",
			Kind: trigger.KindLaunch, Lane: "bot:b", CardID: strconv.Itoa(i % 10), State: trigger.StateWaiting, Reason: trigger.ReasonNotDue,
		}
	}
	_, err := store.EffectMaterialize(ctx, "acme", due)
	require.NoError(t, err)
	all := trigger.EffectQuery{TenantID: "acme", Limit: 100}
	due, err = store.EffectList(ctx, all)
	require.NoError(t, err)
	w := &Waits{Store: store, Releaser: &Releaser{Outbox: store, Lanes: store, Clock: store}, Matchers: &rows.Matchers{}}

	view, err := w.read(ctx, due)
	require.NoError(t, err)
	require.Len(t, view.due, 8)
	require.Len(t, view.rest, 12)
	for i := range view.due {
		require.NotNil(t, view.cards[view.due[i].CardID], "a card that was not read would count as deleted")
	}

	require.NoError(t, w.Decide(ctx, due))
	require.Equal(t, 4, store.most)
	decided, err := store.EffectList(ctx, all)
	require.NoError(t, err)
	require.Len(t, decided, len(due))
	for i := range decided {
		require.True(t, decided[i].State.Over(), "the trigger is deleted, so each row ends")
	}
}
