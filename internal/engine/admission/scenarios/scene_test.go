// Package scenarios_test plays bots that are down, slow, busy or reject some launches, in virtual time.
package scenarios_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const tenant = enginetest.Tenant

var (
	errServer      = &trigger.LaunchError{Message: "500", Status: http.StatusInternalServerError}
	errUnreachable = &trigger.LaunchError{Message: "connection refused", Definite: true}
)

func busy(retryAfter time.Duration) error {
	return &trigger.LaunchError{Message: "429", Status: http.StatusTooManyRequests, Definite: true, Busy: true, RetryAfter: retryAfter}
}

// behavior is a bot's response to the launch for a card. Its calls don't overlap.
type behavior func(card string) error

func accepts(string) error { return nil }

func rejectsBad(card string) error {
	if strings.HasPrefix(card, "bad") {
		return errServer
	}
	return nil
}

// window accepts limit requests in each second of the clock.
func window(limit int) behavior {
	used := make(map[int64]int)
	return func(string) error {
		second := time.Now().Unix()
		if used[second]++; used[second] > limit {
			return busy(time.Second)
		}
		return nil
	}
}

// bucket is a token bucket.
func bucket(perSecond, size float64) behavior {
	var tokens float64
	var filledAt time.Time
	return func(string) error {
		tokens = min(size, tokens+time.Since(filledAt).Seconds()*perSecond)
		filledAt = time.Now()
		if tokens < 1 {
			return busy(time.Second)
		}
		tokens--
		return nil
	}
}

type request struct {
	card string
	at   time.Time
	err  error
}

// scene is one bot, its trigger and some replicas with default settings.
type scene struct {
	t        *testing.T
	store    *countingStore
	replicas []*enginetest.Replica
	stops    []func()
	created  map[string]time.Time

	mu       sync.Mutex
	behavior behavior
	// workTime is how long the bot takes for a request, unless it is busy.
	workTime time.Duration
	requests []request
}

func play(t *testing.T, replicas int, b behavior, test func(t *testing.T, s *scene)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &scene{t: t, store: &countingStore{Store: boardmem.New()}, behavior: b, workTime: 10 * time.Millisecond, created: make(map[string]time.Time)}
		for i := range replicas {
			s.replicas = append(s.replicas, enginetest.NewReplica(s.store, fmt.Sprint("r", i), s.launch))
			s.stops = append(s.stops, s.replicas[i].StartCore(t))
		}
		s.replicas[0].Bot(t, tenant, "bot")
		s.editBot(func(b *trigger.Bot) { b.RetryFor = "" })
		s.replicas[0].Subscribe(t, tenant, "s1", "bot", "go", func(s *trigger.Subscription) { s.MaxPerMinute = new(0) })
		enginetest.Pass(1300 * time.Millisecond)
		test(t, s)
	})
}

func (s *scene) launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	var body trigger.LaunchBody
	if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
		return trigger.Launched{}, err
	}
	time.Sleep(rand.N(3 * time.Millisecond)) // the network
	s.mu.Lock()
	err := s.behavior(body.Card.ID)
	s.requests = append(s.requests, request{card: body.Card.ID, at: time.Now(), err: err})
	took := s.workTime
	s.mu.Unlock()
	if failure, ok := errors.AsType[*trigger.LaunchError](err); ok && failure.Busy {
		took = 2 * time.Millisecond
	}
	time.Sleep(took)
	return trigger.Launched{}, err
}

func (s *scene) behave(b behavior, workTime time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.behavior = b
	s.workTime = workTime
}

func (s *scene) editBot(edit func(*trigger.Bot)) {
	bot, err := s.store.Bots().Get(s.t.Context(), tenant, "bot")
	require.NoError(s.t, err)
	edit(bot)
	bot.Revision++
	require.NoError(s.t, s.store.Bots().Save(s.t.Context(), bot))
}

// send creates n cards through alternating replicas, and returns their ids.
func (s *scene) send(prefix string, n int) (cards []string) {
	for range n {
		i := len(s.created)
		card := fmt.Sprintf("%s%05d", prefix, i)
		s.created[card] = time.Now()
		s.replicas[i%len(s.replicas)].CreateCard(s.t, tenant, card, "go")
		cards = append(cards, card)
	}
	return cards
}

// since returns the requests from a time on.
func (s *scene) since(from time.Time) []request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.requests), func(r request) bool { return r.at.Before(from) })
}

func (s *scene) all() []request { return s.since(time.Time{}) }

// await requires that the bot accepts each card once within a time from now. It returns the longest delay.
func (s *scene) await(within time.Duration, cards ...string) (longest time.Duration) {
	s.t.Helper()
	for end := time.Now().Add(within); ; enginetest.Pass(min(time.Second, time.Until(end))) {
		accepted := make(map[string]time.Time)
		for _, r := range s.all() {
			if r.err != nil {
				continue
			}
			if _, twice := accepted[r.card]; twice {
				s.t.Fatalf("%s was accepted twice", r.card)
			}
			accepted[r.card] = r.at
		}
		missing := slices.DeleteFunc(slices.Clone(cards), func(card string) bool { return !accepted[card].IsZero() })
		if len(missing) > 0 {
			require.True(s.t, time.Now().Before(end), "%d launches, such as %s, did not arrive within %s", len(missing), missing[0], within)
			continue
		}
		for _, card := range cards {
			longest = max(longest, accepted[card].Sub(s.created[card]))
		}
		return longest
	}
}

// awaitOpenBreaker waits until the bot's pause will last for at least ten more seconds.
func (s *scene) awaitOpenBreaker() {
	s.t.Helper()
	for range 3600 {
		pauses, err := trigger.ReadPauses(s.t.Context(), s.store.Pauses(), time.Now().Add(10*time.Second))
		require.NoError(s.t, err)
		if len(pauses) > 0 {
			return
		}
		enginetest.Pass(time.Second)
	}
	s.t.Fatal("the breaker did not open")
}

// countingStore counts the claimed rows, and the commands for paces.
type countingStore struct {
	*boardmem.Store
	claimed, paceCommands atomic.Int64
	// successors counts the rows that were claimed as the next in their line.
	successors atomic.Int64
	// writeTime is the mean duration of the worker's writes.
	writeTime atomic.Int64
}

func (s *countingStore) awaitWrite() {
	time.Sleep(time.Duration(2 * rand.Float64() * float64(s.writeTime.Load())))
}

func (s *countingStore) LaneReschedule(ctx context.Context, lane trigger.Lane, due time.Time) (bool, error) {
	defer s.awaitWrite()
	return s.Store.LaneReschedule(ctx, lane, due)
}

func (s *countingStore) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	defer s.awaitWrite()
	claimed, err := s.Store.EffectClaim(ctx, p)
	s.claimed.Add(int64(len(claimed)))
	return claimed, err
}

func (s *countingStore) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	n, err := s.Store.EffectUpdateMany(ctx, rows, step)
	if step.To() == trigger.StateClaimed {
		s.successors.Add(int64(n))
	}
	return n, err
}

func (s *countingStore) HookStates() trigger.Table[trigger.HookState] {
	return intercept.Table(s.Store.HookStates(), func(_ context.Context, call, _ string, do func() error) error {
		if call == "Save" {
			defer s.awaitWrite()
		}
		s.paceCommands.Add(1)
		time.Sleep(time.Millisecond) // so that replicas conflict
		return do()
	})
}
