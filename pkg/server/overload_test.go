package server

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/admit"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type floodKey struct{}

// serve handles a request in process.
func (b *bundle) serve(r *http.Request) answer {
	w := httptest.NewRecorder()
	b.server.http.Handler.ServeHTTP(w, r)
	return answer{Status: w.Code, Header: w.Header(), Body: w.Body.String()}
}

// flood sends requests that hang in a store operation until end is called, and returns how many got there.
func (b *bundle) flood(t *testing.T, op string, n int, request func() *http.Request) (reached int64, end func()) {
	t.Helper()
	var count atomic.Int64
	var requests sync.WaitGroup
	release := make(chan struct{})
	b.Store.On(op, func(ctx context.Context) error {
		if ctx.Value(floodKey{}) == nil {
			return nil
		}
		count.Add(1)
		<-release
		return servertest.ErrFault
	})
	for range n {
		r := request()
		requests.Go(func() { b.serve(r.WithContext(context.WithValue(r.Context(), floodKey{}, true))) })
	}
	synctest.Wait()
	end = sync.OnceFunc(func() {
		close(release)
		requests.Wait()
	})
	t.Cleanup(end)
	return count.Load(), end
}

func requireOverloaded(t *testing.T, a answer) {
	t.Helper()
	require.Equal(t, http.StatusServiceUnavailable, a.Status, a.Body)
	require.Equal(t, "2", a.Header.Get("Retry-After"))
	require.Equal(t, "overloaded", a.problem(t).Code)
}

func TestOverloadOfTheAPI(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := build(t)
		b.URL = "http://localhost"
		tokens := make(map[string]string)
		for _, tenant := range []string{"acme", "other"} {
			_, token, err := api.TokenCreate(t.Context(), b.Mem, api.TokenParams{Name: "test", Role: trigger.RoleEditor, TenantID: tenant})
			require.NoError(t, err)
			tokens[tenant] = token
			require.Equal(t, http.StatusOK, b.serve(b.Request(t, token, "GET", "/v1/me", "", "")).Status)
		}
		create := func(tenant, board string) *http.Request {
			return b.Request(t, tokens[tenant], "POST", "/v1/tenants/"+tenant+"/cards", "", `{"board":"`+board+`","column":"todo","title":"A"}`)
		}
		audited := func() int {
			entries, err := b.Mem.Audit().List(t.Context(), "acme")
			require.NoError(t, err)
			return len(entries)
		}
		reached, end := b.flood(t, "BoardGet", admit.Running, func() *http.Request { return create("acme", "issues") })
		require.EqualValues(t, admit.Running/2, reached)

		began := time.Now()
		require.Equal(t, http.StatusCreated, b.serve(create("other", "board-o")).Status)
		require.Equal(t, http.StatusOK, b.serve(b.Request(t, "", "GET", "/healthz", "", "")).Status)
		b.server.ready.Store(true)
		require.Equal(t, http.StatusOK, b.serve(b.Request(t, "", "GET", "/readyz", "", "")).Status)
		b.server.reports.Base = b.URL
		row, bot := &trigger.Effect{TenantID: "acme", ID: "acme/000000000001|rule"}, &trigger.Bot{BotSpec: trigger.BotSpec{Reports: true}}
		report := strings.TrimPrefix(b.server.reports.Fill(row, bot, b.server.reports.Mark(row)), b.URL)
		require.Equal(t, http.StatusOK, b.serve(b.Request(t, "", "POST", report, "", "{}")).Status)
		require.Zero(t, time.Since(began), "none of them has waited")

		requireOverloaded(t, b.serve(create("acme", "issues")))
		page := b.Request(t, "", "GET", "/w/acme", "", "")
		page.AddCookie(&http.Cookie{Name: "triggerd", Value: tokens["acme"]})
		shown := b.serve(page)
		require.Equal(t, http.StatusServiceUnavailable, shown.Status)
		require.Equal(t, "2", shown.Header.Get("Retry-After"))
		require.Contains(t, shown.Body, "The server is busy")
		require.Equal(t, admit.Running/2, audited(), "rejected calls write nothing")

		end()
		require.Equal(t, http.StatusCreated, b.serve(create("acme", "issues")).Status)
	})
}

func TestOverloadOfWebhooks(t *testing.T) {
	t.Parallel()
	body := servertest.Payload(t, "issues.opened")
	for _, op := range []string{"HookGet", "ReceiptGet"} {
		t.Run(op, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				b := build(t)
				b.URL = "http://localhost"
				reached, end := b.flood(t, op, admit.Running/2+5, func() *http.Request { return b.request(t, delivery{body: body}) })
				require.EqualValues(t, admit.Running/2, reached)
				other := delivery{tenant: "other", hook: servertest.OtherID, secret: servertest.OtherSecret, body: body}
				require.Equal(t, "accepted", b.serve(b.request(t, other)).hook(t).Status)
				rejected := delivery{id: "rejected", body: body}
				requireOverloaded(t, b.serve(b.request(t, rejected)))
				require.Empty(t, b.Events(t))
				end()
				require.Equal(t, "accepted", b.serve(b.request(t, rejected)).hook(t).Status)
			})
		})
	}
}
