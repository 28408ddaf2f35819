package tracker

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMakeRoom_RemembersEveryDroppedComment(t *testing.T) {
	t.Parallel()
	comment := func(n int) *Comment {
		return &Comment{ID: fmt.Sprint("c", n), At: time.Unix(int64(n), 0), Body: "text", URL: "https://tracker.example/1"}
	}
	const total = CommentsMax + droppedTrustedMax + 10
	card := &Card{}
	var stored []Comment
	for n := range total {
		keep, fits := card.MakeRoom(stored, comment(n))
		require.True(t, fits)
		stored = append(slices.Clone(keep), *comment(n))
	}
	require.Len(t, stored, CommentsMax)
	require.Len(t, card.Dropped.Trusted.Latest, droppedTrustedMax)
	for n := range total {
		require.True(t, card.HasComment(stored, comment(n)), "comment %d would fire again", n)
	}
	late := comment(10)
	late.ID = "late"
	require.False(t, card.HasComment(stored, late))
}
