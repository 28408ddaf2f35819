package policies

import (
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// slowFirstEdit delays the first request that edits an issue.
type slowFirstEdit struct {
	next  http.RoundTripper
	delay time.Duration
	once  sync.Once
}

func (s *slowFirstEdit) RoundTrip(r *http.Request) (*http.Response, error) {
	var delay time.Duration
	if r.Method == http.MethodPatch {
		s.once.Do(func() { delay = s.delay })
	}
	time.Sleep(delay)
	return s.next.RoundTrip(r)
}

// The timer falls due while the issue is still closed, and the request that reopens it is on its way.
func TestW33_AClosingWaitsForAReopeningOnItsWay(t *testing.T) {
	tier.Slow(t)
	npm.Require(t)
	t.Parallel()
	const quiet = 5 * time.Second
	for _, on := range []trackerKind{github, gitea} {
		synctest.Test(t, func(t *testing.T) {
			r := newDrillRun(t, drill{tracker: on, feed: webhooks, plots: []plot{{}}}, virtualTimes)
			r.URL = virtualURL
			r.Client.Transport = serverProxy{r}
			r.useStandIn()
			defer r.courier.sending.Wait()
			r.site.transport = &slowFirstEdit{next: r.site.transport, delay: quiet + 3*time.Second}
			r.importIssues()
			defer r.stopServer()
			r.apply(`
triggers:
  - {name: reopen, on: {board: team}, if: {labels_all: [approved]}, outsiders: allow, do: {move: todo, add_labels: [stale]}}
  - {name: close, on: {board: team}, if: {labels_all: [stale]}, for: ` + quiet.String() + `, outsiders: allow, do: {move: done}}`)
			for _, does := range []string{"+closed", "+approved"} {
				r.edit(r.issues[0], does)
				time.Sleep(time.Minute)
			}

			e := r.endings()[0]
			past := issuePast(e.changes)
			require.True(t, e.state["stale"], e.timeline())
			warnedFor := past.latest(adding(closed)).Sub(past.latest(adding("stale")))
			require.GreaterOrEqual(t, warnedFor, quiet-trackerPrecision, "%s\n%s", on, e.timeline())
		})
	}
}
