package providertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// conversation returns the comments on a card, as "login: text".
func (w *virtualWorld) conversation(title string) (texts []string) {
	card := w.card(title)
	stored, err := w.Mem.CardComments(w.t.Context(), tenantID, card.ID)
	require.NoError(w.t, err)
	for _, c := range card.Comments(stored) {
		texts = append(texts, c.Actor.ID+": "+c.Body)
	}
	return texts
}

func TestEachNewCommentFiresOnce(t *testing.T) {
	t.Parallel()
	onEachFeed(t, func(t *testing.T, w *virtualWorld) {
		issue := w.open("one")
		issue.comment("/fix long ago")
		time.Sleep(time.Hour)
		w.connect()
		want := w.conversation("one") // only GitHub's import copies comments

		for n, f := range []fate{late, lost, repeated, punctual} {
			text := fmt.Sprint("/fix ", n)
			w.courier.with(f, func() { issue.comment(text) })
			want = append(want, writer+": "+text)
			time.Sleep(2 * time.Second)
		}
		time.Sleep(catchUp)

		require.Equal(t, map[string]int{"one: commented": 4}, w.fired())
		require.ElementsMatch(t, want, w.conversation("one"))
	})
}

func TestACommentMayOvertakeItsIssue(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
		w.connect()
		var issue *standInIssue
		w.courier.with(late, func() { issue = w.open("one") })
		time.Sleep(time.Second)

		issue.comment("/fix it")
		time.Sleep(soon)

		require.Equal(t, map[string]int{"one: commented": 1}, w.fired())
		require.Equal(t, []string{writer + ": /fix it"}, w.conversation("one"))
	})
}
