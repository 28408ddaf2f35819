package providertest

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// notFound returns the response of a tracker that lists its only issue but does not find it; nil for other requests.
func notFound(r *http.Request, body string) *http.Response {
	response := emptyResponse(r, http.StatusOK)
	switch {
	case strings.Contains(r.URL.Path, "/issues/1"):
		response.StatusCode = http.StatusNotFound
	case strings.Contains(body, "timelineItems"):
		response.Body = io.NopCloser(strings.NewReader(`{"data":{"nodes":[null]},"errors":[{"type":"NOT_FOUND","path":["nodes",0],"message":"No node"}]}`))
	case strings.Contains(body, "query Issues("):
		response.Body = io.NopCloser(strings.NewReader(`{"data":{"issues":{"nodes":[]}}}`))
	default:
		return nil
	}
	return response
}

func TestAnIssueThatIsNotFoundForAWhileLosesNoChange(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byPolls, func(t *testing.T, w *virtualWorld) {
		var hidden atomic.Bool
		next := w.transport
		w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			var body []byte
			if r.Body != nil {
				body, _ = io.ReadAll(r.Body)
				r.Body = io.NopCloser(bytes.NewReader(body))
			}
			if response := notFound(r, string(body)); response != nil && hidden.Load() {
				return response, nil
			}
			return next.RoundTrip(r)
		})
		issue := w.openOld("one")
		w.connect()

		hidden.Store(true)
		issue.label("agent")
		issue.comment("/fix it")
		time.Sleep(4 * time.Minute) // until polls no longer list the issue
		problem := w.follow().Problem
		hidden.Store(false)
		time.Sleep(soon)
		require.Equal(t, map[string]int{"one: labeled": 1, "one: commented": 1}, w.fired())
		require.Contains(t, problem, issue.name)
		require.Empty(t, w.follow().Problem)
	})
}
