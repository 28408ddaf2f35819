package providertest

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/poll"
)

// requestCount counts requests to GitHub. A conditional request is one with the response 304, which is free.
type requestCount struct{ rest, conditional, graphQL int }

// meter is a transport that counts requests.
type meter struct {
	next  http.RoundTripper
	mu    sync.Mutex
	count requestCount
}

func (m *meter) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := m.next.RoundTrip(r)
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case strings.HasSuffix(r.URL.Path, "/graphql"):
		m.count.graphQL++
	case err == nil && response.StatusCode == http.StatusNotModified:
		m.count.conditional++
	default:
		m.count.rest++
	}
	return response, err
}

// take returns the requests since its previous call.
func (m *meter) take() requestCount {
	m.mu.Lock()
	defer m.mu.Unlock()
	count := m.count
	m.count = requestCount{}
	return count
}

// requestLimits has the most requests for a repository of 30 issues. A change has two entries: its first ten seconds,
// and the rest of ten minutes. Both include the polls of that time.
var requestLimits = map[feed]map[string]requestCount{
	byPolls: {
		"import":         {3, 0, 7},
		"idle hour":      {13, 180, 121},
		"label":          {3, 0, 4},
		"label, later":   {7, 20, 44},
		"comment":        {3, 0, 4},
		"comment, later": {7, 20, 44},
		"swap":           {2, 0, 4},
		"swap, later":    {7, 20, 44},
	},
	byWebhooks: {
		"import":         {3, 0, 4},
		"idle hour":      {2, 0, 25},
		"label":          {1, 0, 0},
		"label, later":   {1, 0, 6},
		"comment":        {1, 0, 0},
		"comment, later": {1, 0, 6},
		"swap":           {0, 0, 0},
		"swap, later":    {1, 0, 6},
	},
}

func TestGitHubRequestsStayWithinTheirLimits(t *testing.T) {
	t.Parallel()
	for _, f := range []feed{byPolls, byWebhooks} {
		t.Run(string(f), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				for name, got := range measureRequests(t, f) {
					limit := requestLimits[f][name]
					t.Logf("%s, %s: %+v", f, name, got)
					assert.LessOrEqual(t, got.rest, limit.rest, "%s: REST", name)
					assert.LessOrEqual(t, got.rest+got.conditional, limit.rest+limit.conditional, "%s: REST and conditional", name)
					assert.LessOrEqual(t, got.graphQL, limit.graphQL, "%s: GraphQL", name)
				}
			})
		})
	}
}

// measureRequests uses the timing of `triggerd serve`.
func measureRequests(t *testing.T, f feed) map[string]requestCount {
	t.Helper()
	w := newVirtualWorld(t, gitHubStandIn, f)
	w.timing.GitHubPoll = poll.FastDefault
	m := &meter{next: w.transport}
	w.transport = m
	issue := w.open("one")
	issue.comment("long ago")
	issue.blockBy(w.open("blocker"))
	for n := range 28 {
		time.Sleep(time.Hour)
		w.open(fmt.Sprint("other ", n))
	}
	time.Sleep(time.Hour)

	w.connect()
	counts := map[string]requestCount{"import": m.take()}
	issue.comment("This shows triggerd whether webhooks arrive.")
	time.Sleep(11 * time.Minute)
	m.take()
	time.Sleep(time.Hour)
	counts["idle hour"] = m.take()
	measure := func(change string) {
		time.Sleep(10 * time.Second)
		counts[change] = m.take()
		time.Sleep(10*time.Minute - 10*time.Second)
		counts[change+", later"] = m.take()
	}
	issue.label("agent")
	measure("label")
	issue.comment("/fix it")
	measure("comment")
	issue.unlabel("agent")
	time.Sleep(200 * time.Millisecond)
	issue.label("seen")
	measure("swap")

	require.Equal(t, map[string]int{"one: labeled": 1, "one: commented": 1}, w.fired())
	require.Equal(t, []string{"seen"}, w.card("one").Labels)
	return counts
}
