package providertest

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// An issue without a card does not block, so a launch would start before the next poll.
func TestABlockerWhoseWebhookWasLostGetsItsCardFirst(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, false)
	first := w.repo.Open(t, writer, "first")
	second := w.repo.Open(t, writer, "second")
	blocked := w.repo.Open(t, writer, "blocked")
	second.BlockBy(t, writer, first)
	blocked.BlockBy(t, writer, second)
	first.BlockBy(t, writer, blocked) // Gitea rejects only cycles of two
	w.addWebhook()

	blocked.Label(t, writer, "agent")

	require.Equal(t, map[string]int{"blocked: labeled": 1}, w.fired())
	card := w.card("blocked")
	require.Len(t, card.BlockerIDs(), 1)
	blocker, err := tracker.CardGet(t.Context(), w.Mem, card.TenantID, card.BlockerIDs()[0])
	require.NoError(t, err)
	require.Equal(t, "second", blocker.Title)
	require.False(t, blocker.CreatedAt.After(card.CreatedAt))
	require.Equal(t, []string{w.card("first").ID}, blocker.BlockerIDs())
}

func TestAnUnreadableBlockerHoldsUpNoWebhook(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, false)
	blocker := w.repo.Open(t, writer, "blocker")
	blocked := w.repo.Open(t, writer, "blocked")
	blocked.BlockBy(t, writer, blocker)
	w.addWebhook()
	w.fail("/issues/1", http.StatusInternalServerError)

	blocked.Label(t, writer, "agent")

	require.Equal(t, map[string]int{"blocked: labeled": 1}, w.fired())
}

// firstWrites is a store that records new cards as they are first written.
type firstWrites struct {
	*boardmem.Store
	mu    sync.Mutex
	cards []*tracker.Card
}

func (s *firstWrites) CardsWrite(ctx context.Context, writes ...tracker.CardWrite) []error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, write := range writes {
		if write.PrevRev == 0 {
			s.cards = append(s.cards, write.Next.Clone())
		}
	}
	return s.Store.CardsWrite(ctx, writes...)
}

// A crash may follow any write, and the sweeper then relays the card's first event.
func TestAPollCreatesACardWithItsBlockers(t *testing.T) {
	t.Parallel()
	w := newGiteaWorld(t, false)
	blocked := w.repo.Open(t, writer, "blocked")
	blocked.BlockBy(t, writer, w.repo.Open(t, writer, "blocker"))
	written := &firstWrites{Store: w.Mem}
	w.store = written

	require.Empty(t, w.pollOnce())

	w.replica.Stop()
	require.Len(t, written.cards, 2)
	require.Equal(t, "blocker", written.cards[0].Title)
	require.Equal(t, []string{written.cards[0].ID}, written.cards[1].BlockerIDs())
}

// Linear lists the newest issues first.
func TestABlockerOnALaterPageOfLinearGetsItsCardFirst(t *testing.T) {
	t.Parallel()
	const moreThanAPage = 20
	s, w := newLinearWorld(t)
	w.replica.Stop()
	s.Age = 0
	blocker := s.Open("ENG", "blocker")
	for range moreThanAPage {
		s.Open("ENG", "other")
	}
	s.Open("ENG", "blocked").Relate("blocks", blocker)
	written := &firstWrites{Store: w.Mem}
	w.store = written

	require.Empty(t, w.pollOnce())

	w.replica.Stop()
	related := slices.DeleteFunc(written.cards, func(c *tracker.Card) bool { return c.Title == "other" })
	require.Len(t, related, 2)
	require.Equal(t, "blocker", related[0].Title)
	require.Equal(t, []string{related[0].ID}, related[1].BlockerIDs())
}
