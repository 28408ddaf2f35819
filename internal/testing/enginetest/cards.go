package enginetest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// commenting counts a comment and makes its event.
func commenting(text string) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, tracker.ErrNotFound
		}
		if err := card.AddComment(text); err != nil {
			return nil, nil, err
		}
		return card, &tracker.BoardEvent{Kind: tracker.KindCommented, Actor: human}, nil
	}
}

func (b *bundle) comment(t *testing.T, card, id, text string) tracker.Changed {
	t.Helper()
	changed, err := b.board.Comment(t.Context(), tenant, card, tracker.Comment{ID: id, Actor: human, Body: text}, commenting(text))
	require.NoError(t, err)
	return changed
}

func (b *bundle) comments(t *testing.T, card string) (ids []string) {
	t.Helper()
	list, err := b.real.CardComments(t.Context(), tenant, card)
	require.NoError(t, err)
	for _, c := range list {
		ids = append(ids, c.ID)
	}
	return ids
}

// TestCardComments: comments outlive every other write of their card, and go with
// it, also when another is made over its tombstone.
func (b *bundle) TestCardComments(t *testing.T) {
	ctx := t.Context()
	b.create(t, "c1", "open")
	require.Empty(t, b.comments(t, "c1"))
	first := b.comment(t, "c1", "k1", "first\n.*$where")
	b.comment(t, "c1", "k2", "second")
	list, err := b.real.CardComments(ctx, tenant, "c1")
	require.NoError(t, err)
	require.Equal(t, tracker.Comment{ID: "k1", Actor: human, At: first.Event.At, Body: "first\n.*$where"}, list[0])
	require.Equal(t, []string{"k1", "k2"}, b.comments(t, "c1"))
	require.Equal(t, "k1", first.Event.CommentID)
	require.Equal(t, tracker.KindCommented, first.Event.Kind)

	b.change(t, "c1", retitle("another"))
	out, err := b.board.ChangeMany(ctx, tenant, []string{"c1"}, retitle("once more"))
	require.NoError(t, err)
	require.NoError(t, out[0].Err)
	b.relayed(t, "c1")
	require.Equal(t, []string{"k1", "k2"}, b.comments(t, "c1"))
	card := b.card(t, "c1")
	require.Equal(t, []int{2, len("first\n.*$where") + len("second")}, []int{card.CommentCount, card.CommentBytes})
	events := b.events(t)
	require.Equal(t, "k2", events[2].CommentID)
	require.NotContains(t, fmt.Sprint(events), "second", "no event holds the text")

	_, err = b.real.CardComments(ctx, "other", "c1")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.real.CardComments(ctx, tenant, "c9")
	require.ErrorIs(t, err, tracker.ErrNotFound)

	// A card made over the tombstone is another one.
	_, err = b.board.Delete(ctx, tenant, "c1", human)
	require.NoError(t, err)
	require.Equal(t, []string{"k1", "k2"}, b.comments(t, "c1"), "a tombstone's")
	b.create(t, "c1", "open")
	require.Empty(t, b.comments(t, "c1"))
	require.Zero(t, b.card(t, "c1").CommentCount)
	b.comment(t, "c1", "k3", "third")
	require.Equal(t, []string{"k3"}, b.comments(t, "c1"))
	// And so is one made after it was buried.
	_, err = b.board.Delete(ctx, tenant, "c1", human)
	require.NoError(t, err)
	b.relayed(t, "c1")
	b.create(t, "c1", "open")
	require.Empty(t, b.comments(t, "c1"))
	// One may come with its card, too.
	at := b.real.Now()
	w := tracker.CardWrite{
		Next:    &tracker.Card{TenantID: tenant, ID: "c2", Incarnation: "i", Rev: 1, LastWrite: "w", BoardID: "b1", ColumnID: "open", Title: "t", CommentCount: 1},
		Comment: &tracker.Comment{ID: "k4", At: at},
	}
	require.NoError(t, b.real.CardsWrite(ctx, w)[0])
	require.Equal(t, []string{"k4"}, b.comments(t, "c2"))
	over := *w.Next
	over.Incarnation = "j"
	over.Rev = 2
	require.NoError(t, b.real.CardsWrite(ctx, tracker.CardWrite{PrevIncarnation: "i", PrevRev: 1, Next: &over, Comment: &tracker.Comment{ID: "k5", At: at}})[0])
	require.Equal(t, []string{"k5"}, b.comments(t, "c2"))

	for text, want := range map[string]string{"": "empty", strings.Repeat("x", tracker.CommentMaxBytes+1): "at most", "\xff": "UTF-8"} {
		require.ErrorContains(t, (&tracker.Card{}).AddComment(text), want)
	}
}
