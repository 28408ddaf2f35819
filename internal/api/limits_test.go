package api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// timedCall lists the effects of acme with a token.
func timedCall(t *testing.T, api http.Handler, token string) (code int, took time.Duration) {
	t.Helper()
	req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/tenants/acme/effects", http.NoBody)
	req.Header.Set("Authorization", "Bearer "+token)
	w := httptest.NewRecorder()
	began := time.Now()
	api.ServeHTTP(w, req)
	if w.Code == http.StatusTooManyRequests {
		require.NotEmpty(t, w.Header().Get("Retry-After"))
	}
	return w.Code, time.Since(began)
}

// Calls with unknown tokens have a rate limit. Known tokens never wait. The time is
// virtual.
func TestGuessesHoldUpNoKnownToken(t *testing.T) {
	t.Parallel()
	b := setup(t)
	tokens := make([]string, 3)
	for i := range tokens {
		tokens[i] = b.token(t, "acme")
	}
	var looked atomic.Int32
	b.Store.On("TokenByHash", func(context.Context) error { looked.Add(1); return nil })
	synctest.Test(t, func(t *testing.T) {
		is := func(code int, token string) time.Duration {
			t.Helper()
			got, took := timedCall(t, b.api, token)
			require.Equal(t, code, got)
			return took
		}
		require.Zero(t, is(200, tokens[0]), "the first ones after a start don't wait")
		looked.Store(0)
		began := time.Now()
		guesses := make(map[int]int)
		var mu sync.Mutex
		var wg sync.WaitGroup
		for i := range 100 {
			wg.Go(func() {
				for time.Since(began) < 10*time.Second {
					code, _ := timedCall(t, b.api, TokenPrefix+"s3cret-guess-"+strconv.Itoa(i))
					mu.Lock()
					guesses[code]++
					mu.Unlock()
					// Simultaneous guesses can all pass the rate limit, which then delays later ones. So the callers are staggered.
					time.Sleep(100*time.Millisecond + time.Duration(i+1)*time.Microsecond)
				}
			})
		}
		time.Sleep(5 * time.Second)
		require.Zero(t, is(200, tokens[0]), "a known token never waits")
		require.Zero(t, is(401, ""), "nothing is looked up")
		wg.Wait()
		require.Greater(t, guesses[http.StatusTooManyRequests], 1000)
		require.LessOrEqual(t, int(looked.Load()), 13*lookupsPerSecond, "20 a second, a second's burst, and the last ones' wait")

		t.Log("one caller who guesses without a pause: another one's new token waits for its turn")
		for range 2 * lookupsPerSecond {
			is(401, TokenPrefix+"s3cret-guess")
		}
		require.LessOrEqual(t, is(200, tokens[1]), 2*time.Second/lookupsPerSecond)

		t.Log("a token that was good and is revoked is unknown again")
		stored, err := b.Mem.TokenByHash(t.Context(), tokenHash(tokens[0]))
		require.NoError(t, err)
		b.revoke(t, stored.ID)
		require.Zero(t, is(401, tokens[0]))
		require.NotZero(t, is(401, tokens[0]))
	})
	lines := strings.Count(b.Logs.String(), `"message":"API: a call had an invalid token"`)
	require.Positive(t, lines)
	require.Less(t, lines, 20, "a line a second")
}

// Simultaneous guesses are all looked up, because none has failed yet. Later guesses are rejected until the rate has
// made up for them. The time is virtual.
func TestSimultaneousGuessesKeepTheAverageRate(t *testing.T) {
	t.Parallel()
	const guessers = 5 * lookupsPerSecond
	const rejectedFor = 3 * time.Second // five seconds' look-ups, less a second's burst and a second's wait
	b := setup(t)
	synctest.Test(t, func(t *testing.T) {
		var looked atomic.Int32
		answer := make(chan struct{})
		b.Store.On("TokenByHash", func(context.Context) error {
			looked.Add(1)
			<-answer
			return nil
		})
		guess := func() int {
			code, _ := timedCall(t, b.api, TokenPrefix+"s3cret-guess")
			return code
		}
		var wg sync.WaitGroup
		for range guessers {
			wg.Go(func() { guess() })
		}
		synctest.Wait()
		close(answer)
		require.EqualValues(t, guessers, looked.Load())

		time.Sleep(rejectedFor - time.Millisecond)
		wg.Wait()
		require.Equal(t, http.StatusTooManyRequests, guess())
		require.EqualValues(t, guessers, looked.Load(), "the rejected guess is not looked up")

		time.Sleep(time.Millisecond)
		require.Equal(t, http.StatusUnauthorized, guess())
	})
}

func TestKnownTokensAreBounded(t *testing.T) {
	t.Parallel()
	var l lookups
	for i := range 3 * knownMax {
		l.note(strconv.Itoa(i), &trigger.Token{})
		require.LessOrEqual(t, l.known.Len(), knownMax)
	}
	require.Equal(t, "tenant/acme", l.share(strconv.Itoa(3*knownMax-1), "acme"))
}

// Concurrent calls of expensive operations are limited for each tenant. Other tenants are
// not affected.
func TestDearCallsAreFewAtOnce(t *testing.T) {
	t.Parallel()
	for op, c := range map[string]struct {
		most   int
		reads  string // of the store, by each call
		method string
		path   string
		body   string
	}{
		"explain": {2, "EventListByCard", http.MethodGet, "/v1/tenants/%s/cards/c1/explain", ""},
		"dry run": {2, "HeadGet", http.MethodPost, "/v1/tenants/%s/subscriptions/dry-run", goodDraft},
		"plan":    {2, "SubscriptionList", http.MethodPost, "/v1/tenants/%s/plan", "{}"},
	} {
		t.Run(op, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			admin := b.token(t, "")
			require.NoError(t, b.Mem.Bots().Save(t.Context(), &trigger.Bot{TenantID: "other", ID: servertest.BotID, Revision: 1}))
			under, goOn := make(chan struct{}, 10), make(chan struct{})
			b.Store.On(c.reads, func(context.Context) error {
				under <- struct{}{}
				<-goOn
				return nil
			})
			call := func(tenant string) answer {
				return b.do(t, b.requestAs(t, c.method, fmt.Sprintf(c.path, tenant), admin, c.body, ""))
			}
			var calls sync.WaitGroup
			for _, tenant := range slices.Concat(slices.Repeat([]string{"acme"}, c.most), []string{"other"}) {
				calls.Go(func() {
					if got := call(tenant); got.Status != http.StatusOK {
						t.Errorf("%s: %s", tenant, got.Body)
					}
				})
				servertest.Recv(t, under)
			}
			refused := call("acme")
			close(goOn)
			calls.Wait()
			require.Equal(t, http.StatusTooManyRequests, refused.Status, refused.Body)
			require.Equal(t, "1", refused.Header.Get("Retry-After"))
			require.Equal(t, http.StatusOK, call("acme").Status, "there is room again")
		})
	}
}

// Many people may save and enable at the same time. Two expressions of a tenant are compiled at a time,
// and the others wait.
func TestManySaveAtOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "ed")
	synctest.Test(t, func(t *testing.T) {
		var calls sync.WaitGroup
		var statuses [http.StatusTooManyRequests + 1]atomic.Int32
		start := func(path, body string) {
			calls.Go(func() {
				req := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/tenants/acme/subscriptions"+path, strings.NewReader(body))
				req.Header.Set("Authorization", "Bearer "+editor)
				if body != "" {
					req.Header.Set("Content-Type", "application/json")
				}
				w := httptest.NewRecorder()
				b.api.ServeHTTP(w, req)
				statuses[w.Code].Add(1)
			})
		}
		save := func(i int) { start("", strings.Replace(goodSubscription, "fresh", fmt.Sprint("fresh-", i), 1)) }
		var saving *atomic.Int32
		hold := func() (goOn func()) {
			held, n := make(chan struct{}), new(atomic.Int32)
			saving = n
			b.Store.On("SubscriptionSave", func(context.Context) error { n.Add(1); <-held; return nil })
			return func() { close(held); calls.Wait() }
		}

		goOn := hold()
		for i := range 20 {
			save(i)
		}
		synctest.Wait()
		require.EqualValues(t, 2, saving.Load())
		goOn()
		require.EqualValues(t, 20, statuses[http.StatusCreated].Load())

		for i := range 20 {
			start(fmt.Sprint("/fresh-", i, "/disable"), "")
		}
		calls.Wait()
		require.EqualValues(t, 20, statuses[http.StatusOK].Load())
		goOn = hold()
		for i := range 20 {
			start(fmt.Sprint("/fresh-", i, "/enable"), "")
		}
		synctest.Wait()
		require.EqualValues(t, 2, saving.Load())
		goOn()
		require.EqualValues(t, 40, statuses[http.StatusOK].Load())

		goOn = hold()
		for i := range 2 + waitingMax + 3 {
			save(100 + i)
		}
		synctest.Wait()
		require.EqualValues(t, 3, statuses[http.StatusTooManyRequests].Load(), "so many don't wait")
		time.Sleep(saveWait + time.Second)
		synctest.Wait()
		require.EqualValues(t, 3+waitingMax, statuses[http.StatusTooManyRequests].Load(), "nobody waits for ever")
		goOn()
	})
}

// slowBody signals when it is first read, and delivers its data later.
type slowBody struct {
	read, arrive chan struct{}
	io.Reader
}

func (s slowBody) Read(p []byte) (int, error) {
	s.read <- struct{}{}
	<-s.arrive
	return s.Reader.Read(p)
}

func TestSlowBodiesOfDryRunsHoldUpNoExplanation(t *testing.T) {
	t.Parallel()
	b := setup(t)
	viewer := b.token(t, "acme")
	read, arrive := make(chan struct{}, 100), make(chan struct{})
	var calls sync.WaitGroup
	for range 2 { // as many as may be under way
		calls.Go(func() {
			req := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/tenants/acme/subscriptions/dry-run",
				slowBody{read, arrive, strings.NewReader(goodDraft)})
			req.Header.Set("Authorization", "Bearer "+viewer)
			b.api.ServeHTTP(httptest.NewRecorder(), req)
		})
		servertest.Recv(t, read)
	}
	a := b.get(t, viewer, "/v1/tenants/acme/cards/c1/explain")
	close(arrive)
	calls.Wait()
	require.Equal(t, http.StatusOK, a.Status, a.Body)
}

// Many calls read all subscriptions of a tenant, so their size has a limit. A tenant beyond it can
// still disable and shorten them.
func TestHowLargeATenantsSubscriptionsMayBe(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	spec := func(name, arg string) string {
		return fmt.Sprintf(`{"name":%q,"bot":"implementer","on":{"kinds":["card.created"]},"args":{"a":%q}}`, name, arg)
	}
	require.Equal(t, 201, b.ask(t, editor, "POST", subs, spec("one", "xx"), "").Status)
	full := trigger.Subscription{TenantID: "acme", ID: "full", Revision: 1}
	full.Args = map[string]string{"a": strings.Repeat("x", 2<<20)}
	require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), &full))

	a := b.ask(t, editor, "POST", subs, spec("two", "x"), "")
	requireRefused(t, a, 422)
	require.Contains(t, a.problem(t).Errors[0].Message, "total more than 2 MiB")
	requireRefused(t, b.ask(t, editor, "PUT", subs+"/one", spec("one", "xxx"), "*"), 422)
	require.Equal(t, 200, b.ask(t, editor, "PUT", subs+"/one", spec("one", "x"), "*").Status)
	require.Equal(t, 200, b.ask(t, editor, "POST", subs+"/one/disable", "", "*").Status)
}
