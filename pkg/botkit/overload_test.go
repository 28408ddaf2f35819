package botkit

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// overloadedOnce rejects the first request.
type overloadedOnce struct {
	retryAfter string
	rejected   bool
}

func (o *overloadedOnce) RoundTrip(*http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if !o.rejected {
		o.rejected = true
		w.Header().Set("Retry-After", o.retryAfter)
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	return w.Result(), nil
}

func TestAReportWaitsForRetryAfter(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]time.Duration{"2": 2 * time.Second, "3600": retryAfterMax, "": 100 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			r := &Run{client: &http.Client{Transport: &overloadedOnce{retryAfter: header}}}
			r.ReportURL = "http://localhost/report"
			began := time.Now()
			require.NoError(t, retrySend(t.Context(), time.Minute, func(ctx context.Context) error {
				_, err := r.request(ctx, http.MethodPost, "application/json", nil, 0)
				return err
			}))
			require.Equal(t, want, time.Since(began))
		})
	}
}
