package providertest

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestEditsAndDeletionsReachTheCardAndLaunchNothing(t *testing.T) {
	t.Parallel()
	onEachFeed(t, func(t *testing.T, w *virtualWorld) {
		w.connect()
		issue := w.openOld("one")
		issue.comment("use users_old")
		issue.comment("the password")
		time.Sleep(time.Second) // concurrent webhooks have no order
		issue.comment("thanks")
		time.Sleep(2 * time.Minute)
		logged, active := len(w.Events(t)), w.card("one").LastActive()
		edit := logged

		issue.editComment("use users_old", "/fix users_new")
		issue.deleteComment("the password")
		time.Sleep(time.Second)
		if w.feed == byPolls {
			issue.label("seen") // so that a poll reads the issue
			time.Sleep(soon)
			logged++
		} else {
			require.True(t, w.card("one").LastActive().After(active))
		}

		require.Equal(t, []string{writer + ": /fix users_new", writer + ": thanks"}, w.conversation("one"))
		require.Equal(t, 2, w.card("one").CommentCount)
		time.Sleep(catchUp)
		require.Empty(t, w.fired())
		require.Len(t, w.Events(t), logged+1)
		require.True(t, w.Events(t)[edit].IsMinor())
	})
}

func TestLateWebhooksRestoreNoComment(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
		w.connect()
		issue := w.open("one")
		issue.comment("first")
		time.Sleep(soon)

		w.courier.with(late, func() {
			issue.editComment("first", "second")
			issue.comment("/fix the wrong issue")
			issue.comment("a typo")
		})
		time.Sleep(time.Second)
		issue.editComment("second", "third")
		issue.deleteComment("/fix the wrong issue")
		issue.editComment("a typo", "/fix no typo")
		time.Sleep(soon)

		require.Equal(t, []string{writer + ": third", writer + ": /fix no typo"}, w.conversation("one"))
		require.Empty(t, w.fired())
	})
}

func TestAPartialListDeletesNoComment(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byPolls, func(t *testing.T, w *virtualWorld) {
		w.connect()
		issue := w.open("one")
		var want []string
		for n := range 25 {
			issue.comment(strconv.Itoa(n))
			want = append(want, fmt.Sprint(writer, ": ", n))
			time.Sleep(time.Second)
		}
		time.Sleep(3 * time.Minute)

		issue.deleteComment("24")
		issue.fail(commentsPart)
		issue.label("seen")
		time.Sleep(soon)
		require.Equal(t, want, w.conversation("one"))

		issue.fail(noPart)
		issue.unlabel("seen")
		time.Sleep(soon)
		require.Equal(t, want[:24], w.conversation("one"))
	})
}

func TestAPullRequestsEditsAndDeletionsReachItsCard(t *testing.T) {
	t.Parallel()
	onEachFeed(t, func(t *testing.T, w *virtualWorld) {
		if w.openPull == nil {
			return // Linear does not report these comments
		}
		w.Spec.LinkPullRequests = true
		w.connect()
		issue := w.open("one")
		issue.comment("on the issue")
		time.Sleep(soon)
		pull := w.openPull("Closes #1")
		time.Sleep(soon)
		pull.comment("old")
		pull.comment("wrong")
		time.Sleep(2 * time.Minute)
		require.Len(t, w.conversation("one"), 3)

		pull.editComment("old", "new")
		pull.deleteComment("wrong")
		pull.comment("last")
		issue.label("seen")
		time.Sleep(soon)

		require.Equal(t, []string{writer + ": on the issue", writer + ": new", writer + ": last"}, w.conversation("one"))
	})
}
