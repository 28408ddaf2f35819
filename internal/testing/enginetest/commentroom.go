package enginetest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// longComments is how many comments of the maximum length fill a card.
const longComments = tracker.CommentsMaxBytes / tracker.CommentMaxBytes

// reportComment reports a tracker's comment of the maximum length for the card c1.
func (b *Bundle) reportComment(t *testing.T, id string, trust tracker.Trust, second int) tracker.Changed {
	t.Helper()
	changed, err := b.Board.AddTrackerComment(t.Context(), Tenant, "c1", board.TrackerComment{Comment: tracker.Comment{
		ID: id, Actor: Mona, Account: tracker.Account{Login: "mona", Presumed: trust}, URL: "https://tracker.example/1",
		At: time.Unix(int64(1e9+second), 0), Body: strings.Repeat("x", tracker.CommentMaxBytes),
	}})
	require.NoError(t, err)
	return changed
}

func (b *Bundle) TestE6_AFullCardMakesRoomForTrustedComments(t *testing.T) {
	b.Create(t, "c1", "open")
	b.reportComment(t, "plan", tracker.Trusted, 100)
	for n := range longComments + 1 {
		require.NotNil(t, b.reportComment(t, fmt.Sprint("outsider-", n), tracker.Outsider, 200+n).Event)
	}
	require.Equal(t, []string{"plan", "outsider-2"}, b.comments(t, "c1")[:2])

	want := []string{"plan"}
	for n := range longComments - 1 { // they arrive late: outsiders' later comments were dropped before
		want = append(want, fmt.Sprint("trusted-", n))
		require.NotNil(t, b.reportComment(t, want[n+1], tracker.Trusted, 101+n).Event)
	}
	require.NotNil(t, b.reportComment(t, "no-room", tracker.Outsider, 300).Event)
	require.Equal(t, want, b.comments(t, "c1"))

	b.Comment(t, "c1", "local", "Written on the card.")
	require.NotNil(t, b.reportComment(t, "earliest", tracker.Trusted, 0).Event)
	require.Equal(t, append(want[2:], "local", "earliest"), b.comments(t, "c1"))

	for id, second := range map[string]int{"plan": 100, "outsider-0": 200, "no-room": 300} {
		for _, trust := range []tracker.Trust{tracker.Trusted, tracker.Outsider} { // the author's access may have changed
			require.False(t, b.reportComment(t, id, trust, second).Written, "%s was added again", id)
		}
	}
	card := b.Card(t, "c1")
	comments, err := b.Board.Comments(t.Context(), card)
	require.NoError(t, err)
	size := 0
	for _, c := range comments {
		require.False(t, c.Excerpt, c.ID)
		size += len(c.Body)
	}
	require.Equal(t, []int{len(comments), size}, []int{card.CommentCount, card.CommentBytes})
}

// Earlier releases keep excerpts in Card.Overflow, and record nothing of those that they drop from there.
func (b *Bundle) TestE6_ACardWithExcerptsOfAnEarlierRelease(t *testing.T) {
	b.Create(t, "c1", "open")
	b.reportComment(t, "first", tracker.Trusted, 0)
	b.Change(t, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		for n := range 50 {
			card.Overflow = append(card.Overflow, tracker.Comment{ID: fmt.Sprint("excerpt-", n), At: time.Unix(int64(1e9+100+n), 0), Body: "x…", Excerpt: true})
		}
		return card, nil, nil
	})
	require.False(t, b.reportComment(t, "excerpt-49", tracker.Trusted, 149).Written)
	require.False(t, b.reportComment(t, "dropped", tracker.Trusted, 99).Written)
	b.reportComment(t, "new", tracker.Trusted, 200)
	comments, err := b.Board.Comments(t.Context(), b.Card(t, "c1"))
	require.NoError(t, err)
	require.Len(t, comments, 52)
	require.Len(t, comments[51].Body, tracker.CommentMaxBytes)
}
