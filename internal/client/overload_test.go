package client

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAWriteIsRepeatedAfterOverload(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began, calls := time.Now(), 0
		c, err := New(Params{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if calls++; calls < tries {
				w.Header().Set("Retry-After", "2")
				problem(w, http.StatusServiceUnavailable, `{"code":"overloaded"}`)
			}
		})})
		require.NoError(t, err)
		require.NoError(t, c.Post(t.Context(), "/v1/move", nil, nil))
		require.Equal(t, (tries-1)*2*time.Second, time.Since(began))
	})
}
