package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A change makes all open pages of a customer read their problems at the same moment. Two read, and the others wait.
func TestManyPagesReadTheMembersProblemsAtOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	member := b.role(t, trigger.RoleMember, "acme", "ada")
	synctest.Test(t, func(t *testing.T) {
		var reading atomic.Int32
		goOn := make(chan struct{})
		b.Store.On("ReceiptGet", func(context.Context) error {
			reading.Add(1)
			<-goOn
			return nil
		})
		statuses := make([]int, 10)
		var calls sync.WaitGroup
		for i := range statuses {
			calls.Go(func() {
				req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/tenants/acme/member-problems", http.NoBody)
				req.Header.Set("Authorization", "Bearer "+member)
				w := httptest.NewRecorder()
				b.api.ServeHTTP(w, req)
				statuses[i] = w.Code
			})
		}
		synctest.Wait()
		atOnce := reading.Load()
		close(goOn)
		calls.Wait()
		require.EqualValues(t, 2, atOnce)
		require.Equal(t, slices.Repeat([]int{http.StatusOK}, len(statuses)), statuses)
	})
}
