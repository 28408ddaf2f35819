package providertest

import (
	"bytes"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// A poll reads the issue first, and its history afterwards.
func TestW17_AChangeDuringAPollHasOneEvent(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newVirtualWorld(t, gitHubStandIn, byPolls)
		var toUnlabel atomic.Pointer[standInIssue]
		github := w.transport
		w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			if asksForHistory(r) {
				if issue := toUnlabel.Swap(nil); issue != nil {
					time.Sleep(4 * time.Second)
					issue.unlabel("seen")
				}
			}
			return github.RoundTrip(r)
		})
		w.connect()
		issue := w.openOld("one")
		before := len(w.Events(t))

		toUnlabel.Store(issue)
		issue.label("seen")
		time.Sleep(2 * soon)

		require.Equal(t, []tracker.Kind{tracker.KindLabeled, tracker.KindUnlabeled}, w.Kinds(t)[before:])
	})
}

// asksForHistory reports whether a request to GitHub selects the history of issues.
func asksForHistory(r *http.Request) bool {
	if r.Body == nil {
		return false
	}
	query, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(query))
	return bytes.Contains(query, []byte("UNLABELED_EVENT"))
}
