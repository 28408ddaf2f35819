package providertest

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestAFailingPartStopsNoOtherIssueAndLosesNothing(t *testing.T) {
	t.Parallel()
	for _, part := range []issuePart{historyPart, commentsPart, blockersPart} {
		t.Run(string(part), func(t *testing.T) {
			t.Parallel()
			onEachTracker(t, byPolls, func(t *testing.T, w *virtualWorld) {
				bad := w.openOld("bad")
				good := w.openOld("good")
				w.connect()

				bad.fail(part)
				bad.label("agent")
				bad.comment("/fix it")
				good.label("agent")
				time.Sleep(soon)
				require.Subset(t, w.fired(), map[string]int{"good: labeled": 1})
				time.Sleep(2 * time.Minute) // until polls no longer list the issue
				require.Contains(t, w.follow().Problem, bad.name)

				bad.fail(noPart)
				time.Sleep(catchUp)
				require.Empty(t, w.follow().Problem)
				require.Equal(t, map[string]int{"good: labeled": 1, "bad: labeled": 1, "bad: commented": 1}, w.fired())
			})
		})
	}
}

func TestAnOutageLosesNoChangeInEitherDirection(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusUnauthorized, http.StatusServiceUnavailable} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			t.Parallel()
			onEachFeed(t, func(t *testing.T, w *virtualWorld) {
				read := w.openOld("read")
				written := w.openOld("written")
				w.connect()

				w.rejection.Store(int64(status))
				read.label("agent")
				read.comment("/fix it")
				w.edit("written", tracker.Edit{AddLabels: []string{"seen"}})
				time.Sleep(soon)
				require.Empty(t, written.labels())

				w.rejection.Store(0)
				time.Sleep(catchUp)
				require.Equal(t, map[string]int{"read: labeled": 1, "read: commented": 1}, w.fired())
				require.Equal(t, []string{"seen"}, written.labels())
			})
		})
	}
}
