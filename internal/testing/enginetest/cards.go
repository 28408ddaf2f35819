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
		return card, &tracker.BoardEvent{Kind: tracker.KindCommented, Actor: Mona}, nil
	}
}

// Comment adds Mona's comment to a card.
func (b *Bundle) Comment(t *testing.T, card, id, text string) tracker.Changed {
	t.Helper()
	changed, err := b.Board.Comment(t.Context(), Tenant, card, tracker.Comment{ID: id, Actor: Mona, Body: text}, commenting(text))
	require.NoError(t, err)
	return changed
}

func (b *Bundle) comments(t *testing.T, card string) (ids []string) {
	t.Helper()
	list, err := b.Real.CardComments(t.Context(), Tenant, card)
	require.NoError(t, err)
	for _, c := range list {
		ids = append(ids, c.ID)
	}
	return ids
}

// TestCardComments: comments outlive every other write of their card, and go with
// it, also when another is made over its tombstone.
func (b *Bundle) TestCardComments(t *testing.T) {
	ctx := t.Context()
	b.Create(t, "c1", "open")
	require.Empty(t, b.comments(t, "c1"))
	first := b.Comment(t, "c1", "k1", "first\n.*$where")
	b.Comment(t, "c1", "k2", "second")
	list, err := b.Real.CardComments(ctx, Tenant, "c1")
	require.NoError(t, err)
	require.Equal(t, tracker.Comment{ID: "k1", Actor: Mona, At: first.Event.At, Body: "first\n.*$where"}, list[0])
	require.Equal(t, []string{"k1", "k2"}, b.comments(t, "c1"))
	require.Equal(t, "k1", first.Event.CommentID)
	require.Equal(t, tracker.KindCommented, first.Event.Kind)

	b.Change(t, "c1", Retitle("another"))
	out, err := b.Board.ChangeMany(ctx, Tenant, []string{"c1"}, Retitle("once more"))
	require.NoError(t, err)
	require.NoError(t, out[0].Err)
	b.Relayed(t, "c1")
	require.Equal(t, []string{"k1", "k2"}, b.comments(t, "c1"))
	card := b.Card(t, "c1")
	require.Equal(t, []int{2, len("first\n.*$where") + len("second")}, []int{card.CommentCount, card.CommentBytes})
	events := b.Events(t)
	require.Equal(t, "k2", events[2].CommentID)
	require.NotContains(t, fmt.Sprint(events), "second", "no event holds the text")

	_, err = b.Real.CardComments(ctx, "other", "c1")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.Real.CardComments(ctx, Tenant, "c9")
	require.ErrorIs(t, err, tracker.ErrNotFound)

	// A card made over the tombstone is another one.
	_, err = b.Board.Delete(ctx, Tenant, "c1", Mona)
	require.NoError(t, err)
	require.Equal(t, []string{"k1", "k2"}, b.comments(t, "c1"), "a tombstone's")
	b.Create(t, "c1", "open")
	require.Empty(t, b.comments(t, "c1"))
	require.Zero(t, b.Card(t, "c1").CommentCount)
	b.Comment(t, "c1", "k3", "third")
	require.Equal(t, []string{"k3"}, b.comments(t, "c1"))
	// And so is one made after it was buried.
	_, err = b.Board.Delete(ctx, Tenant, "c1", Mona)
	require.NoError(t, err)
	b.Relayed(t, "c1")
	b.Create(t, "c1", "open")
	require.Empty(t, b.comments(t, "c1"))
	// One may come with its card, too.
	at := b.Real.Now()
	w := tracker.CardWrite{
		Next:    &tracker.Card{TenantID: Tenant, ID: "c2", Incarnation: "i", Rev: 1, LastWrite: "w", BoardID: "b1", ColumnID: "open", Title: "t", CommentCount: 1},
		Comment: &tracker.Comment{ID: "k4", At: at},
	}
	require.NoError(t, b.Real.CardsWrite(ctx, w)[0])
	require.Equal(t, []string{"k4"}, b.comments(t, "c2"))
	over := *w.Next
	over.Incarnation = "j"
	over.Rev = 2
	require.NoError(t, b.Real.CardsWrite(ctx, tracker.CardWrite{PrevIncarnation: "i", PrevRev: 1, Next: &over, Comment: &tracker.Comment{ID: "k5", At: at}})[0])
	require.Equal(t, []string{"k5"}, b.comments(t, "c2"))

	for text, want := range map[string]string{"": "empty", strings.Repeat("x", tracker.CommentMaxBytes+1): "at most", "\xff": "UTF-8"} {
		require.ErrorContains(t, (&tracker.Card{}).AddComment(text), want)
	}
}

// DropLabel returns the change that removes a label.
func DropLabel(label string) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return card, &tracker.BoardEvent{Kind: tracker.KindUnlabeled, Actor: Mona, Removed: card.RemoveLabels([]string{label})}, nil
	}
}
