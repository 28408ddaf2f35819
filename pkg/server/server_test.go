package server

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/startstop"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// soon limits how long stopping may take in virtual time. It is much more than stopping needs, and less
// than any timeout that could hide a fault.
const soon = 15 * time.Second

func TestOneReplicaFromDeliveryToLaunch(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.Subscribe(t)
	require.Equal(t, "accepted", b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")}).hook(t).Status)
	sent := servertest.Recv(t, b.Launched)
	require.Equal(t, "acme/000000000001|greet", sent.EffectID)
	require.Regexp(t, `^acme/[0-9a-f-]{36}\|greet$`, sent.Key)
	require.Equal(t, 1, sent.Attempt)
	require.Equal(t, servertest.BotSecret, string(sent.Secret))
	require.NotContains(t, sent.Body, servertest.BotSecret)
	s := servertest.Recv(t, b.Settled)
	require.Equal(t, trigger.StateDone, s.To)

	page := as[api.Page[api.Effect]](t, 200, b.get(t, b.token(t, "acme"), "/v1/tenants/acme/effects?state=done"))
	require.Len(t, page.Items, 1)
	e := page.Items[0]
	require.Equal(t, sent.EffectID, e.ID)
	require.Equal(t, trigger.OutcomeLaunched, e.Outcome)
	require.Equal(t, "run-1", e.RunID)
	require.Equal(t, "replica-1", e.Worker)
	require.Equal(t, 1, e.Attempts)
	require.Nil(t, e.NotBefore)
}

func TestStartAndStop(t *testing.T) {
	t.Parallel()
	b := build(t)
	b.server.Stop() // without effect before Start
	require.NoError(t, b.server.Start(t.Context()))
	t.Cleanup(b.server.Stop)
	addr := b.server.Addr()
	b.URL = "http://" + addr
	require.Equal(t, http.StatusOK, b.get(t, "", "/readyz").Status)

	require.ErrorIs(t, b.server.Start(t.Context()), startstop.ErrRunning)
	require.Equal(t, addr, b.server.Addr(), "the second Start has no effect")
	require.Equal(t, http.StatusOK, b.get(t, "", "/readyz").Status)

	var all sync.WaitGroup
	for range 8 {
		all.Go(b.server.Stop)
	}
	all.Wait()
	_, err := b.Client.Get(b.URL + "/readyz") //nolint:bodyclose // there is no body
	require.Error(t, err)
	select {
	case err := <-b.server.Failed():
		require.NoError(t, err, "stopping is not a failure")
	default:
	}
	require.ErrorIs(t, b.server.Start(t.Context()), startstop.ErrRunning, "a stopped replica can't be started again")
}

func TestStartOnATakenPort(t *testing.T) {
	t.Parallel()
	ln, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = ln.Close() }()
	addr := ln.Addr().String()
	b := build(t, func(_ *bundle, p *Params) { p.Listen = addr })
	err = b.server.Start(t.Context())
	require.ErrorContains(t, err, addr)
	require.False(t, b.server.ready.Load())
	b.server.Stop() // returns, although nothing runs
}

func TestStartAgainAfterAFailure(t *testing.T) {
	t.Parallel()
	b := build(t)
	b.Store.Fail("ClockSync")
	require.ErrorIs(t, b.server.Start(t.Context()), servertest.ErrFault)
	b.Store.Heal()
	require.NoError(t, b.server.Start(t.Context()))
	b.server.Stop()
}

// The replica runs until Stop, also if the context that was passed to Start ends
// before.
func TestTheStartingContextEnds(t *testing.T) {
	t.Parallel()
	b := build(t)
	b.Subscribe(t)
	ctx, cancel := context.WithCancel(t.Context())
	require.NoError(t, b.server.Start(ctx))
	defer b.server.Stop()
	cancel()
	b.URL = "http://" + b.server.Addr()
	require.Equal(t, "accepted", b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")}).hook(t).Status)
	require.Equal(t, trigger.StateDone, servertest.Recv(t, b.Settled).To)
}

func TestServingErrorIsReported(t *testing.T) {
	t.Parallel()
	b := start(t)
	require.NoError(t, b.server.listener.Close())
	require.ErrorIs(t, servertest.Recv(t, b.server.Failed()), net.ErrClosed)
}

// Stop waits for a launch that is in flight, and stores its result.
func TestW10_StopFinishesWhatIsInFlight(t *testing.T) {
	t.Parallel()
	began, end := make(chan struct{}), make(chan struct{})
	b := start(t, withLaunch(func(ctx context.Context, _ trigger.LaunchRequest) (trigger.Launched, error) {
		close(began)
		select {
		case <-end:
			return trigger.Launched{RunID: "run-late"}, nil
		case <-ctx.Done():
			return trigger.Launched{}, ctx.Err()
		}
	}))
	b.Subscribe(t)
	require.Equal(t, "accepted", b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")}).hook(t).Status)
	servertest.Recv(t, began)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		b.server.Stop()
	}()
	wait.Until(t, "/readyz to fail", func() bool { return b.get(t, "", "/readyz").Status != http.StatusOK })
	require.Equal(t, http.StatusOK, b.get(t, "", "/healthz").Status, "requests are still answered")
	// Deliveries are still stored, and other replicas launch their bots.
	other := servertest.Changed(t, "issues.opened", map[string]any{"issue.number": 2})
	require.Equal(t, "accepted", b.deliver(t, delivery{body: other}).hook(t).Status)
	select {
	case <-stopped:
		require.Fail(t, "Stop did not wait for the launch")
	default:
	}
	close(end)
	servertest.Recv(t, stopped)
	row, err := b.Mem.EffectGet(t.Context(), "acme", "acme/000000000001|greet")
	require.NoError(t, err)
	require.Equal(t, trigger.StateDone, row.State)
	require.Equal(t, "run-late", row.RunID)
	require.Len(t, b.Events(t), 2)
}

// After the grace period a launch is cut short, its row can be tried again, and Stop
// returns. A grace period of 0 means that Stop does not wait.
func TestW10_StopGivesAHangingBotUp(t *testing.T) {
	t.Parallel()
	for _, grace := range []time.Duration{0, 100 * time.Millisecond} {
		t.Run(grace.String(), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				asked := make(chan struct{}, 1)
				hangs := withLaunch(func(ctx context.Context, _ trigger.LaunchRequest) (trigger.Launched, error) {
					asked <- struct{}{}
					<-ctx.Done()
					return trigger.Launched{}, &trigger.LaunchError{Message: "cancelled", Cause: ctx.Err()}
				})
				b := build(t, withTiming(func(timing *Timing) { timing.Grace = grace }), hangs).startVirtual(t)
				b.Subscribe(t)

				require.Equal(t, "accepted", b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")}).hook(t).Status)
				servertest.Recv(t, asked)
				at := time.Now()
				b.server.Stop()
				took := time.Since(at)
				require.GreaterOrEqual(t, took, grace)
				require.Less(t, took, grace+soon)

				s := servertest.Recv(t, b.Settled)
				require.Equal(t, trigger.StatePending, s.To)
				row, err := b.Mem.EffectGet(t.Context(), "acme", s.EffectID)
				require.NoError(t, err)
				require.Equal(t, trigger.StatePending, row.State)
				require.Equal(t, 1, row.Attempts, "the attempt was started, so it counts")
				require.Len(t, row.Errors, 1)
			})
		})
	}
}

// Requests that hang longer than the grace period are cut off, too.
func TestStopCutsAHangingRequestOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := build(t, withTiming(func(timing *Timing) { timing.Grace = 100 * time.Millisecond })).startVirtual(t)
		asked, cut := make(chan struct{}), make(chan error, 1)
		b.Store.On("HookGet", func(ctx context.Context) error {
			close(asked)
			<-ctx.Done()
			cut <- ctx.Err()
			return ctx.Err()
		})
		req := b.request(t, delivery{body: servertest.Payload(t, "issues.opened")})
		failed := make(chan error, 1)
		go func() {
			resp, err := b.Client.Do(req)
			if err == nil {
				if _ = resp.Body.Close(); resp.StatusCode == http.StatusServiceUnavailable {
					err = errors.New("the answer was faster than the cut")
				}
			}
			failed <- err
		}()
		servertest.Recv(t, asked)
		at := time.Now()
		b.server.Stop()
		require.Less(t, time.Since(at), soon)
		require.ErrorIs(t, servertest.Recv(t, cut), context.Canceled, "cancelled by Stop, not by its own timeout")
		require.Error(t, servertest.Recv(t, failed), "GitHub lists the delivery as failed, and it can be redelivered")
		time.Sleep(time.Second) // net/http lingers before it closes a connection with an unread body
	})
}

func TestHealthAndReadiness(t *testing.T) {
	t.Parallel()
	b := build(t)
	ask := func(path string) answer {
		w := httptest.NewRecorder()
		b.server.http.Handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody))
		b.CheckHidden(t, "an answer", w.Body.String())
		return answer{w.Code, w.Header(), w.Body.String()}
	}
	check := func(ready int, when string) {
		t.Helper()
		require.Equal(t, http.StatusOK, ask("/healthz").Status, when)
		a := ask("/readyz")
		require.Equal(t, ready, a.Status, when)
		if ready != http.StatusOK {
			require.NotEmpty(t, a.problem(t).Detail)
		}
	}
	check(503, "before Start")
	require.NoError(t, b.server.Start(t.Context()))
	defer b.server.Stop()
	check(200, "after Start")
	b.URL = "http://" + b.server.Addr()
	require.JSONEq(t, `{"status":"ready"}`, b.get(t, "", "/readyz").Body)
	require.JSONEq(t, `{"status":"ok"}`, b.get(t, "", "/healthz").Body)
	b.Store.Fail("ClockSync")
	check(503, "the store does not respond")
	b.Store.Heal()
	check(200, "the store answers again")
	b.server.Stop()
	check(503, "after Stop")
}

func TestNewRefusesTimingsThatBreakGuarantees(t *testing.T) {
	t.Parallel()
	p := Params{Store: build(t).Store, Timing: TimingDefault()}
	p.Timing.Lease = time.Second
	_, err := New(p)
	var field *tracker.FieldError
	require.ErrorAs(t, err, &field)
}

func TestTimingValidate(t *testing.T) {
	t.Parallel()
	require.NoError(t, TimingDefault().Validate())
	for name, c := range map[string]struct {
		change func(*Timing)
		flags  []string // the error names them; nil if the timing is valid
	}{
		"no lease":                    {func(t *Timing) { t.Lease = 0 }, []string{"--lease"}},
		"a negative lease":            {func(t *Timing) { t.Lease = -1 }, []string{"--lease"}},
		"no attempt deadline":         {func(t *Timing) { t.AttemptDeadline = 0 }, []string{"--attempt-deadline"}},
		"no HTTP timeout":             {func(t *Timing) { t.HTTPTimeout = 0 }, []string{"--http-timeout"}},
		"no retry base":               {func(t *Timing) { t.RetryBase = 0 }, []string{"--retry-base"}},
		"no retry cap":                {func(t *Timing) { t.RetryCap = 0 }, []string{"--retry-cap"}},
		"no store timeout":            {func(t *Timing) { t.StoreTimeout = 0 }, []string{"--store-timeout"}},
		"no poll":                     {func(t *Timing) { t.Poll = 0 }, []string{"--poll"}},
		"lease of the deadline":       {func(t *Timing) { t.Lease = t.AttemptDeadline }, []string{"--attempt-deadline", "--lease"}},
		"lease below the deadline":    {func(t *Timing) { t.Lease = time.Second }, []string{"--attempt-deadline", "--lease"}},
		"lease above the deadline":    {func(t *Timing) { t.Lease = t.AttemptDeadline + 1 }, nil},
		"deadline of the timeout":     {func(t *Timing) { t.AttemptDeadline = t.HTTPTimeout }, []string{"--http-timeout", "--attempt-deadline"}},
		"timeout above the deadline":  {func(t *Timing) { t.HTTPTimeout = time.Hour }, []string{"--http-timeout", "--attempt-deadline"}},
		"timeout below the deadline":  {func(t *Timing) { t.HTTPTimeout = t.AttemptDeadline - 1 }, nil},
		"retry base above the cap":    {func(t *Timing) { t.RetryBase = t.RetryCap + 1 }, []string{"--retry-base", "--retry-cap"}},
		"retry base of the cap":       {func(t *Timing) { t.RetryBase = t.RetryCap }, nil},
		"no grace":                    {func(t *Timing) { t.Grace = 0 }, nil},
		"negative grace":              {func(t *Timing) { t.Grace = -1 }, []string{"--grace"}},
		"no slots":                    {func(t *Timing) { t.Slots = 0 }, []string{"--slots"}},
		"one slot":                    {func(t *Timing) { t.Slots = 1 }, []string{"--slots"}},
		"two slots":                   {func(t *Timing) { t.Slots = 2 }, nil},
		"too many slots":              {func(t *Timing) { t.Slots = 10_001 }, []string{"--slots"}},
		"no tail batch":               {func(t *Timing) { t.TailBatch = 0 }, []string{"--tail-batch"}},
		"negative tail batch":         {func(t *Timing) { t.TailBatch = -1 }, []string{"--tail-batch"}},
		"too large a tail batch":      {func(t *Timing) { t.TailBatch = 10_001 }, []string{"--tail-batch"}},
		"the largest slots and batch": {func(t *Timing) { t.Slots, t.TailBatch = 10_000, 10_000 }, nil},
	} {
		timing := TimingDefault()
		c.change(&timing)
		err := timing.Validate()
		if c.flags == nil {
			require.NoError(t, err, name)
			continue
		}
		require.Error(t, err, name)
		for _, f := range c.flags {
			require.ErrorContains(t, err, f, name)
		}
	}
}

// Each line of the log is JSON. That none contains a secret is checked at the end of
// each test.
func TestTheLogIsJSON(t *testing.T) {
	t.Parallel()
	b := build(t)
	b.Subscribe(t)
	require.NoError(t, b.server.Start(t.Context()))
	t.Cleanup(b.server.Stop)
	b.URL = "http://" + b.server.Addr()
	require.Equal(t, "accepted", b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")}).hook(t).Status)
	servertest.Recv(t, b.Settled)
	b.server.Stop()
	lines := strings.Split(strings.TrimSpace(b.Logs.String()), "\n")
	require.GreaterOrEqual(t, len(lines), 3, "ready, effect done, stopped")
	for _, line := range lines {
		require.True(t, json.Valid([]byte(line)), line)
		require.Contains(t, line, `"replica":"replica-1"`)
	}
}
