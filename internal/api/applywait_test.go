package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// postFile applies a file, and returns the response's status.
func postFile(ctx context.Context, api *API, token, path, file string) int {
	text, _ := json.Marshal(file)
	req := httptest.NewRequestWithContext(ctx, http.MethodPost, path, strings.NewReader(`{"file":`+string(text)+`}`))
	req.Header.Set("Authorization", "Bearer "+token)
	w := httptest.NewRecorder()
	api.ServeHTTP(w, req)
	return w.Code
}

func TestAppliesWaitTheirTurn(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	synctest.Test(t, func(t *testing.T) {
		var calls sync.WaitGroup
		var statuses [600]atomic.Int32
		start := func(tenant string) {
			calls.Go(func() {
				statuses[postFile(t.Context(), b.api, admin, "/v1/tenants/"+tenant+"/apply", "tenants: [{id: "+tenant+"}]")].Add(1)
			})
		}
		var running atomic.Int32
		hold := func() (release func()) {
			held := make(chan struct{})
			running.Store(0)
			b.Store.On("BoardList", func(context.Context) error { running.Add(1); <-held; return nil })
			return func() { close(held); calls.Wait() }
		}

		release := hold()
		for range 1 + appliesWaitingMax + 3 {
			start("acme")
		}
		start("other")
		synctest.Wait()
		require.EqualValues(t, 2, running.Load(), "one for each tenant")
		release()
		require.EqualValues(t, 2+appliesWaitingMax, statuses[http.StatusOK].Load())
		require.EqualValues(t, 3, statuses[http.StatusTooManyRequests].Swap(0))

		release = hold()
		start("acme")
		start("acme")
		time.Sleep(applyWait + time.Second)
		synctest.Wait()
		require.EqualValues(t, 1, statuses[http.StatusTooManyRequests].Load(), "the wait is bounded")
		release()
	})
}

// It isn't parallel, because the last call must get its turn within applyWait, also on a busy machine.
func TestFiftyTenantsSignUpAtOnce(t *testing.T) {
	store := testdb.Store(t)
	api := New(Params{Store: store, Sealer: setup(t).Sealer, Logger: zerolog.Nop()})
	_, admin, err := TokenCreate(t.Context(), store, TokenParams{Name: "application", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	atOnce := func(n int, path string, file func(i int) string) {
		statuses := make([]int, n)
		var calls sync.WaitGroup
		for i := range n {
			calls.Go(func() { statuses[i] = postFile(t.Context(), api, admin, path, file(i)) })
		}
		calls.Wait()
		for i, status := range statuses {
			require.Equal(t, http.StatusOK, status, "call %d", i)
		}
	}

	atOnce(50, "/v1/apply", func(i int) string {
		return fmt.Sprintf("tenants: [{id: t%d, bots: [{name: echo, kind: echo}], subscriptions: [{name: s, on: {kinds: [card.moved]}, bot: echo}]}]", i)
	})
	for i := range 50 {
		_, err := store.Subscriptions().Get(t.Context(), fmt.Sprint("t", i), "s")
		require.NoError(t, err)
	}

	atOnce(10, "/v1/tenants/t0/apply", func(i int) string { return fmt.Sprintf("boards: [{name: work, columns: [{id: c%d}]}]", i) })
	board, err := store.Boards().Get(t.Context(), "t0", "work")
	require.NoError(t, err)
	require.Len(t, board.Columns, 1)
}
