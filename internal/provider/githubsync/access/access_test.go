package access_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// plain is a Sealer that only checks the owner.
type plain struct{}

func (plain) Seal(owner string, secret []byte) (trigger.Sealed, error) {
	return trigger.Sealed(owner + "=" + string(secret)), nil
}

func (plain) Open(owner string, sealed trigger.Sealed) ([]byte, error) {
	secret, ok := strings.CutPrefix(string(sealed), owner+"=")
	if !ok {
		return nil, errors.New("sealed for somebody else")
	}
	return []byte(secret), nil
}

func hook(token string) *trigger.Hook {
	return &trigger.Hook{TenantID: "acme", ID: "github~1", Revision: 1, Token: trigger.Sealed(trigger.HookOwner("acme", "github~1") + "=" + token)}
}

func replica(t *testing.T, store trigger.Store) *access.Access {
	t.Helper()
	transport := launch.NewHTTP(launch.HTTPParams{Timeout: wait.Deadline, Networks: launch.Loopback})
	t.Cleanup(transport.Close)
	return access.New(store, plain{}, transport, zerolog.Nop())
}

func busy(t *testing.T, err error) *trigger.LaunchError {
	t.Helper()
	var e *trigger.LaunchError
	require.ErrorAs(t, err, &e)
	require.True(t, e.Busy && e.Definite, e)
	return e
}

// The stand-in fails the test if a request comes while somebody was told to wait.
func TestReplicasShareALimit(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	h, store := hook(githubtest.Token), boardmem.New()
	h.Server = gh.URL
	one, err := replica(t, store).Client(t.Context(), h, "octo")
	require.NoError(t, err)
	other, err := replica(t, store).Client(t.Context(), h, "octo")
	require.NoError(t, err)
	_, err = one.Viewer(t.Context())
	require.NoError(t, err)

	gh.SlowDown(time.Minute)
	_, err = one.Viewer(t.Context())
	require.InDelta(t, time.Minute, busy(t, err).RetryAfter, float64(2*time.Second))
	sent := gh.Count("")
	for _, c := range []*githubapi.Client{one, other, other} {
		_, err = c.Repository(t.Context(), "octo/hello")
		require.InDelta(t, time.Minute, busy(t, err).RetryAfter, float64(2*time.Second))
	}
	require.Equal(t, sent, gh.Count(""))
}

func TestClientsOfHooks(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	gh.Repo("other/hello")
	ctx, store := t.Context(), boardmem.New()
	a := replica(t, store)

	_, err := a.Client(ctx, &trigger.Hook{TenantID: "acme", ID: "github~1"}, "octo")
	require.ErrorIs(t, err, access.ErrNone)
	h := hook("revoked")
	h.Server = gh.URL
	c, err := a.Client(ctx, h, "octo")
	require.NoError(t, err)
	_, err = c.Viewer(ctx)
	require.ErrorContains(t, err, "401")
	_, err = a.App(h)
	require.ErrorIs(t, err, access.ErrNone)

	// The next revision has another token.
	h.Revision, h.Token = 2, hook(githubtest.Token).Token
	c, err = a.Client(ctx, h, "octo")
	require.NoError(t, err)
	_, err = c.Viewer(ctx)
	require.NoError(t, err)
	h.Revision, h.ID = 3, "other~1"
	_, err = a.Client(ctx, h, "octo")
	require.ErrorContains(t, err, "open the token of connection other")

	// Each installation of an App has its own limits.
	app := gh.App("triggerd-octo", "", "")
	app.Install("octo")
	app.Install("other")
	h = hook(string(app.Key))
	h.Server, h.AppID, h.Revision = gh.URL, app.ID, 4
	c, err = a.Client(ctx, h, "Octo")
	require.NoError(t, err)
	_, err = c.Comment(ctx, "octo/hello", 1000, "Hello")
	require.ErrorContains(t, err, "404")
	c, err = a.Client(ctx, h, "other")
	require.NoError(t, err)
	_, err = c.Comment(ctx, "other/hello", 1000, "Hello")
	require.ErrorContains(t, err, "404")
	states, err := store.HookStates().List(ctx, "acme")
	require.NoError(t, err)
	require.Equal(t, []string{"github~1/quota/octo", "github~1/quota/other"}, []string{states[0].ID, states[1].ID})
	self, err := a.App(h)
	require.NoError(t, err)
	installed, err := self.Installations(ctx)
	require.NoError(t, err)
	require.Len(t, installed, 2)
}

// counted counts how often the replicas read what they share.
type counted struct {
	*boardmem.Store
	reads *atomic.Int64
}

type countedStates struct {
	trigger.Table[trigger.HookState]
	reads *atomic.Int64
}

func (c counted) HookStates() trigger.Table[trigger.HookState] {
	return countedStates{c.Store.HookStates(), c.reads}
}

func (c countedStates) Get(ctx context.Context, tenantID, id string) (*trigger.HookState, error) {
	c.reads.Add(1)
	return c.Table.Get(ctx, tenantID, id)
}

// gitHub answers requests without a network, in the time of a test.
type gitHub struct {
	mu     sync.Mutex
	sent   []time.Time
	answer func(r *http.Request) (status int, header map[string]string)
}

func (g *gitHub) RoundTrip(r *http.Request) (*http.Response, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sent = append(g.sent, time.Now())
	answer := &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Date": {time.Now().UTC().Format(http.TimeFormat)}}, Body: io.NopCloser(strings.NewReader("{}")), Request: r}
	if g.answer != nil {
		status, header := g.answer(r)
		answer.StatusCode = status
		for name, value := range header {
			answer.Header.Set(name, value)
		}
	}
	return answer, nil
}

// clients returns clients for the same hook on different replicas.
func (g *gitHub) clients(t *testing.T, n int) (clients []*githubapi.Client, reads *atomic.Int64) {
	t.Helper()
	store := counted{boardmem.New(), new(atomic.Int64)}
	for range n {
		c, err := access.New(store, plain{}, g, zerolog.Nop()).Client(t.Context(), hook("token"), "")
		require.NoError(t, err)
		clients = append(clients, c)
	}
	return clients, store.reads
}

// persist repeats a request as it is told to.
func persist(f func() error) (tries int, err error) {
	for {
		tries++
		err := f()
		var e *trigger.LaunchError
		if !errors.As(err, &e) || !e.Busy {
			return tries, err
		}
		time.Sleep(e.RetryAfter)
	}
}

func TestChangesAreASecondApart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := &gitHub{}
		clients, _ := g.clients(t, 3)
		const each = 50
		var all sync.WaitGroup
		var tries atomic.Int64
		for i := range each * len(clients) {
			all.Go(func() {
				n, err := persist(func() error {
					return clients[i%len(clients)].EditComment(t.Context(), "octo/hello", int64(i), "text")
				})
				tries.Add(int64(n))
				if err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		require.Len(t, g.sent, each*len(clients))
		for i, at := range g.sent[1:] {
			require.GreaterOrEqual(t, at.Sub(g.sent[i]), time.Second)
		}
		require.Less(t, g.sent[len(g.sent)-1].Sub(g.sent[0]), 2*each*3*time.Second, "they use most of the time")
		require.Less(t, int(tries.Load()), 4*each*len(clients), "they don't all come again at the same time")
	})
}

func TestAnHourHas500NewComments(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := &gitHub{}
		clients, _ := g.clients(t, 2)
		for i := range 1500 {
			_, err := persist(func() error {
				_, err := clients[i%2].Comment(t.Context(), "octo/hello", 1, "text")
				return err
			})
			require.NoError(t, err)
		}
		for i, at := range g.sent {
			if i >= 500 {
				require.Greater(t, at.Sub(g.sent[i-500]), time.Hour)
			}
		}
		require.Less(t, g.sent[50].Sub(g.sent[0]), time.Minute, "the first ones are quick")
	})
}

func TestTheSharedStateIsReadOnceASecond(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := &gitHub{}
		clients, reads := g.clients(t, 1)
		for range 1000 {
			_, err := clients[0].Repository(t.Context(), "octo/hello")
			require.NoError(t, err)
			time.Sleep(10 * time.Millisecond)
		}
		require.LessOrEqual(t, reads.Load(), int64(10))
	})
}

func TestPauses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		status, header := http.StatusTooManyRequests, map[string]string{}
		g := &gitHub{answer: func(*http.Request) (int, map[string]string) { return status, header }}
		clients, _ := g.clients(t, 2)
		get := func(i int) error {
			_, err := clients[i%2].Repository(t.Context(), "octo/hello")
			return err
		}
		// GitHub says nothing of a time: each pause is twice as long as the one before.
		began := time.Now()
		for i := range 8 {
			wait := busy(t, get(i)).RetryAfter
			_ = busy(t, get(i)) // is not sent
			time.Sleep(max(wait, busy(t, get(i+1)).RetryAfter))
		}
		require.Len(t, g.sent, 8)
		for i, want := range []float64{0, 1, 3, 7, 15, 31, 63, 124} {
			require.InDelta(t, want*float64(time.Minute), g.sent[i].Sub(began), float64(10*time.Second), i)
		}

		// A short pause is only waited for.
		status, header = http.StatusTooManyRequests, map[string]string{"Retry-After": "2"}
		_ = busy(t, get(0))
		status, header = http.StatusOK, nil
		began = time.Now()
		require.NoError(t, get(1))
		require.Equal(t, 2*time.Second, time.Since(began).Round(time.Second))
	})
}

func TestBackgroundWorkSlowsDownAndLeavesAReserve(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		reset, left := time.Now().Add(20*time.Minute), 5000
		g := &gitHub{answer: func(*http.Request) (int, map[string]string) {
			left--
			return http.StatusOK, map[string]string{"X-RateLimit-Limit": "5000", "X-RateLimit-Remaining": strconv.Itoa(left), "X-RateLimit-Reset": strconv.FormatInt(reset.Unix(), 10)}
		}}
		a := access.New(boardmem.New(), plain{}, g, zerolog.Nop())
		urgent, err := a.Client(t.Context(), hook("token"), "")
		require.NoError(t, err)
		patient, err := a.Background(t.Context(), hook("token"), "")
		require.NoError(t, err)
		for left > 1000 {
			_, err = patient.Repository(t.Context(), "octo/hello")
			require.NoError(t, err)
		}
		require.Zero(t, a.Backoff(hook("token")))
		for time.Until(reset) > time.Minute { // polls that would take 2,280 requests at their usual interval
			for range 30 {
				_, err = patient.Repository(t.Context(), "octo/hello")
				require.NoError(t, err)
			}
			require.Less(t, a.Backoff(hook("token")), 90*time.Second)
			time.Sleep(max(15*time.Second, a.Backoff(hook("token"))))
		}
		require.Greater(t, left, 150)
		for {
			if _, err = patient.Repository(t.Context(), "octo/hello"); err != nil {
				break
			}
		}
		require.WithinDuration(t, reset, time.Now().Add(busy(t, err).RetryAfter), time.Second)
		require.Equal(t, 50, left)
		for left > 0 {
			_, err = urgent.Repository(t.Context(), "octo/hello")
			require.NoError(t, err)
		}
		_, err = urgent.Repository(t.Context(), "octo/hello")
		_ = busy(t, err)
		require.Zero(t, left, "GitHub need not refuse a request")
		time.Sleep(20*time.Minute + time.Second)
		left = 5000
		_, err = patient.Repository(t.Context(), "octo/hello")
		require.NoError(t, err)
	})
}
