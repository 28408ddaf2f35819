package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/admit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// getAtOnce sends a concurrent request with each token, and counts the responses by status.
func getAtOnce(t *testing.T, a *API, tokens ...string) map[int]int {
	t.Helper()
	statuses := make(map[int]int)
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, token := range tokens {
		calls.Go(func() {
			req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/tenants/acme/boards", http.NoBody)
			req.Header.Set("Authorization", "Bearer "+token)
			w := httptest.NewRecorder()
			a.ServeHTTP(w, req)
			mu.Lock()
			defer mu.Unlock()
			statuses[w.Code]++
		})
	}
	calls.Wait()
	return statuses
}

// slowLookups lets each look-up of a token take 20 ms of virtual time, and returns their count.
func (b *bundle) slowLookups() *atomic.Int32 {
	var count atomic.Int32
	b.Store.On("TokenByHash", func(context.Context) error {
		count.Add(1)
		time.Sleep(20 * time.Millisecond)
		return nil
	})
	return &count
}

func TestAFreshReplicaRejectsNoValidToken(t *testing.T) {
	t.Parallel()
	const count = 500
	b := setup(t)
	create := func(session bool) (tokens []string) {
		for i := range count {
			_, text, err := TokenCreate(t.Context(), b.Mem, TokenParams{Name: strconv.Itoa(i), Role: trigger.RoleViewer, TenantID: "acme", Session: session})
			require.NoError(t, err)
			tokens = append(tokens, text)
		}
		return tokens
	}
	b.slowLookups()
	for name, tokens := range map[string][]string{
		"one token":        slices.Repeat([]string{b.token(t, "acme")}, count),
		"different tokens": create(false),
		"sessions":         create(true),
	} {
		synctest.Test(t, func(t *testing.T) {
			require.Equal(t, map[int]int{http.StatusOK: count}, getAtOnce(t, New(b.api.Params), tokens...), name)
		})
	}
}

func TestABurstOfInvalidTokensStopsOnlyUnknownOnes(t *testing.T) {
	t.Parallel()
	b := setup(t)
	known := b.token(t, "acme")
	unseen := b.token(t, "acme")
	looked := b.slowLookups()
	synctest.Test(t, func(t *testing.T) {
		getAtOnce(t, b.api, known)
		getAtOnce(t, b.api, slices.Repeat([]string{TokenPrefix + "wrong"}, 1000)...)
		require.LessOrEqual(t, int(looked.Load()), admit.Running+1)
		require.Equal(t, map[int]int{http.StatusOK: 500}, getAtOnce(t, b.api, slices.Repeat([]string{known}, 500)...))
		require.Equal(t, map[int]int{http.StatusTooManyRequests: 1}, getAtOnce(t, b.api, unseen))
		time.Sleep(admit.Running * time.Second / lookupsPerSecond)
		require.Equal(t, map[int]int{http.StatusOK: 1}, getAtOnce(t, b.api, unseen))
	})
}
