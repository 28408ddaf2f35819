package api

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCommentsByAPI(t *testing.T) {
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	b.newCard(t, "c1")
	path := acme + "/cards/c1/comments"
	var want []string
	for i := range 5 {
		a := b.send(t, e, "POST", path, "", fmt.Sprintf(`{"body":"comment %d\nof two lines"}`, i))
		c := as[Comment](t, 201, a)
		want = append(want, c.ID)
		require.Equal(t, path+"/"+c.ID, a.Header.Get("Location"))
		require.Equal(t, c, as[Comment](t, 200, b.get(t, e, a.Header.Get("Location"))))
		event := b.lastEvent(t)
		require.Equal(t, []string{string(tracker.KindCommented), c.ID}, []string{string(event.Kind), event.CommentID})
		require.Equal(t, "ed", c.Actor.Name)
	}
	require.NotContains(t, b.get(t, e, acme+"/events").Body, "of two lines")
	require.NotContains(t, b.get(t, e, acme+"/cards/c1").Body, "of two lines")
	require.Equal(t, 5, as[CardDetail](t, 200, b.get(t, e, acme+"/cards/c1")).Comments)
	var got []string
	for after := ""; ; {
		page := as[Page[Comment]](t, 200, b.get(t, e, path+"?limit=2&after="+after))
		for _, c := range page.Items {
			got = append(got, c.ID)
		}
		if after = page.Next; after == "" {
			break
		}
	}
	require.Equal(t, want, got)
	refusedField(t, b.get(t, e, path+"?after="+newCursor("comments", "none")), "query.after")
	require.Equal(t, 404, b.get(t, e, path+"/none").Status)
	require.Equal(t, 404, b.send(t, e, "POST", acme+"/cards/none/comments", "", `{"body":"x"}`).Status)
	for i := range tracker.CommentsMax - 5 {
		_, err := b.engine.Board.Comment(t.Context(), "acme", "c1", tracker.Comment{ID: fmt.Sprint("k", i)}, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return card, &tracker.BoardEvent{Kind: tracker.KindCommented}, card.AddComment("x")
		})
		require.NoError(t, err)
	}
	last := as[Comment](t, 201, b.send(t, e, "POST", path, "", `{"body":"one more"}`))
	require.Equal(t, last, as[Comment](t, 200, b.get(t, e, path+"/"+last.ID)))
	require.Equal(t, 404, b.get(t, e, path+"/"+want[0]).Status, "the oldest has made room")
	require.Equal(t, tracker.CommentsMax, as[CardDetail](t, 200, b.get(t, e, acme+"/cards/c1")).Comments)
}

// A call may be overtaken by its own repetition, at any step. There is still only one
// comment and one event.
func TestCommentOvertakenByItsRepeat(t *testing.T) {
	t.Parallel()
	for _, at := range []string{"CardsGet", "CardsWrite"} {
		t.Run(at, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.newCard(t, "c1")
			editor := b.role(t, trigger.RoleEditor, "acme", "e")
			comment := func() answer { return b.keyed(t, editor, acme+"/cards/c1/comments", `{"body":"text"}`, "key-1") }
			var again string
			var overtaken atomic.Bool
			b.Store.On(at, func(context.Context) error {
				if overtaken.CompareAndSwap(false, true) {
					again = comment().id(t)
				}
				return nil
			})
			first := comment().id(t)
			require.Equal(t, again, first)
			comments, err := b.Mem.CardComments(t.Context(), "acme", "c1")
			require.NoError(t, err)
			require.Len(t, comments, 1)
			card, err := tracker.CardGet(t.Context(), b.Mem, "acme", "c1")
			require.NoError(t, err)
			require.Equal(t, 1, card.CommentCount)
		})
	}
}
