package follow

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/feedback"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// stalled is a transport that calls stall once: before its first request, or after it has read the statuses.
type stalled struct {
	next  http.RoundTripper
	early bool
	stall func()
	done  bool
}

func (s *stalled) RoundTrip(r *http.Request) (*http.Response, error) {
	switch {
	case s.done:
	case s.early:
		s.done = true
		s.stall()
	case strings.HasSuffix(r.URL.Path, "/status"):
		s.done = true
		defer s.stall()
	}
	return s.next.RoundTrip(r)
}

// beginReading starts to read the pull request, as a poll or a look-up does, and returns when that has stalled.
func (v *reviewing) beginReading(ctx context.Context, early bool) (finish func()) {
	v.pass(time.Second)
	hook, err := v.store.Hooks().Get(ctx, tenant, hookID)
	require.NoError(v.t, err)
	reader := feedback.Reader{Cards: inbound.Cards{Store: v.r, Board: v.r.Board}, Hook: hook, Follow: v.follow()}
	reached := make(chan struct{})
	stalling, resume := context.WithCancel(ctx)
	transport := &stalled{next: v.r, early: early, stall: func() {
		close(reached)
		<-stalling.Done()
	}}
	ended := make(chan error, 1)
	go func() {
		_, err := reader.Read(ctx, githubapi.New(transport, v.URL, githubtest.Token), v.repo.Name, int64(v.pull.Number), time.Time{})
		ended <- err
	}()
	wait.Receive(v.t, "the reading to stall", reached)
	return func() {
		v.pass(time.Second)
		resume()
		require.NoError(v.t, wait.Receive(v.t, "the end of the reading", ended))
	}
}

// A check fails just after a push. Of two readings, only the one that began first sees that.
func TestOverlappingReadingsLoseNoFailedCheck(t *testing.T) {
	t.Parallel()
	for name, order := range map[string][]int{"the stale one ends last": {0, 1}, "the stale one ends first": {1, 0}} {
		t.Run(name, func(t *testing.T) {
			inWorlds(t, func(t *testing.T, w *world) {
				v := reviewingIn(w, classic)
				v.pull.Push("mona")
				finish := []func(){v.beginReading(t.Context(), true), v.beginReading(t.Context(), false)}
				v.pull.Status("tests", "failure")
				for _, i := range order {
					finish[i]()
				}
				require.Len(t, v.feedback().FailedChecks(), 1, "without it, the round would end as outdated")
				require.Equal(t, []string{checksFailed}, v.news())
			})
		})
	}
}
