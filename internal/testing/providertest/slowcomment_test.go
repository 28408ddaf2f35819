package providertest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slowGateway responds with 504 to each request that creates the warning, but the tracker finishes it half a minute later.
func slowGateway(next http.RoundTripper, requests *atomic.Int32) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		if r.Method != http.MethodPost || r.Body == nil {
			return next.RoundTrip(r)
		}
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		creates := strings.HasSuffix(r.URL.Path, "/comments") || bytes.Contains(body, []byte("commentCreate"))
		if !creates || !bytes.Contains(body, []byte(warningText)) {
			return next.RoundTrip(r)
		}
		requests.Add(1)
		time.Sleep(3 * time.Second)
		time.AfterFunc(30*time.Second, func() {
			if response, err := next.RoundTrip(r.WithContext(context.WithoutCancel(r.Context()))); err == nil {
				_ = response.Body.Close()
			}
		})
		return emptyResponse(r, http.StatusGatewayTimeout), nil
	})
}

func TestACommentThatOutlastsItsRequestIsPostedOnce(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, v *virtualWorld) {
		var requests atomic.Int32
		v.transport = slowGateway(v.transport, &requests)
		w := newClosingWorld(v, trigger.SubscriptionSpec{For: "1d"})
		w.edit("one", tracker.Edit{AddLabels: []string{"agent"}})
		time.Sleep(3 * time.Minute)
		require.Contains(t, w.issue.labels(), "seen")
		require.EqualValues(t, 1, requests.Load())
	})
}
