package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const chaosTriggers = `tenants:
  - id: acme
    boards:
      - name: work
        columns: [{id: open}, {id: doing}, {id: done, terminal: true}]
    bots:
      - {name: safe, url: "%s", secret: {env: E2E_SECRET}}
      - {name: unsafe, url: "%s", replay: unsafe, secret: {env: E2E_SECRET}}
      - {name: puller, kind: pull}
    hooks:
      - {name: github, provider: github, board: work, columns: {open: open, closed: done}, secret: {env: E2E_SECRET}}
    subscriptions:
      - {name: fix, if: {labels_all: [bug]}, bot: safe, consume: [bug], max_per_minute: 0, max_per_card: 0}
      - {name: greet, on: {kinds: [card.created], board: work}, bot: safe, max_per_minute: 0, max_per_card: 0}
      - {name: ship, if: {labels_all: [ship]}, bot: unsafe, consume: [ship], max_per_minute: 0, max_per_card: 0}
      - {name: work, on: {to: doing, board: work}, bot: puller, max_per_minute: 0, max_per_card: 0}
`

// chaosFor returns how long TestChaos starts further rounds of faults: CHAOS_MINUTES, or 0.
func chaosFor(t *testing.T) time.Duration {
	t.Helper()
	text := os.Getenv("CHAOS_MINUTES")
	if text == "" {
		return 0
	}
	minutes, err := strconv.ParseFloat(text, 64)
	require.NoError(t, err, "CHAOS_MINUTES")
	return time.Duration(minutes * float64(time.Minute))
}

// TestChaos lets people and bots work with three replicas, while replicas are killed, stopped,
// frozen for longer than a lease and cut off, and the database is killed and stopped. In the end
//
//   - each answered change is in the log once, and each other one once at most,
//   - everything that the log owes has arrived once under its key,
//   - `triggerd fsck` finds nothing.
//
// The seed repeats what people do and what is disturbed, in this order, but not the timing.
func TestChaos(t *testing.T) {
	t.Parallel()
	long, seed := chaosFor(t), random.Seed(t)
	journal := newJournal(t)
	c := newChaosTest(t)
	everyone := newPeople(t, c, journal)
	everyone.fill()

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var all sync.WaitGroup
	for n := range uint64(6) {
		all.Go(func() { everyone.work(ctx, n+1, rand.New(rand.NewPCG(seed, n+1))) })
	}
	disturber{c, journal}.work(t, long, rand.New(rand.NewPCG(seed, 0)))
	cancel()
	all.Wait()

	began := time.Now()
	everyone.resume()
	c.decide(t)
	events := c.fleet.Check(t, "acme", c.accepted, c.owed(t))
	tally := exceptions.Enforce(t)
	journal.check(t, events, tally)
	c.checkDeletions(t, tally)
	t.Logf("%d actions, %d events, %d launches; all was done after %s", len(journal.entries), len(events), len(c.accepted()), time.Since(began).Round(time.Millisecond))
}

// chaosTest is three replicas with a database of their own, and three bots.
type chaosTest struct {
	fleet *chaos.Fleet
	db    *testdb.Breakable
	store *boardmongo.Store
	// url is that of any replica.
	url, hook, token string
	safe, unsafe     *chaos.Bot

	mu     sync.Mutex
	pulled map[string]int // how often work on a launch began
}

func newChaosTest(t *testing.T) *chaosTest {
	t.Helper()
	c := &chaosTest{db: testdb.Crashing(t), pulled: make(map[string]int)}
	uri, err := url.Parse(c.db.URI)
	require.NoError(t, err)
	c.store, err = boardmongo.Connect(t.Context(), boardmongo.Params{URI: c.db.URI, Database: "chaos"})
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.store.Close(context.Background()) })
	require.NoError(t, c.store.SchemaApply(t.Context()))

	c.safe = chaos.NewBot(t, func(r *http.Request, _ string, nth int) int {
		time.Sleep(rand.N(200 * time.Millisecond))
		if nth > 1 {
			return http.StatusOK
		}
		return []int{
			http.StatusOK, http.StatusOK, http.StatusOK, http.StatusOK, http.StatusOK, http.StatusOK,
			http.StatusServiceUnavailable, http.StatusInternalServerError, chaos.AnswerLost, chaos.AnswerHung,
		}[rand.N(10)]
	})
	c.unsafe = chaos.NewBot(t, func(r *http.Request, _ string, _ int) int {
		time.Sleep(rand.N(200 * time.Millisecond))
		return []int{
			http.StatusOK, http.StatusOK, http.StatusOK, http.StatusOK, http.StatusOK, http.StatusOK,
			http.StatusServiceUnavailable, http.StatusServiceUnavailable, chaos.AnswerLost, chaos.AnswerHung,
		}[rand.N(10)]
	})
	c.fleet = &chaos.Fleet{
		Flags: []string{"--mongo-uri", c.db.URI, "--database", "chaos"}, Database: uri.Host, Store: c.store,
		Env: []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey(), "E2E_SECRET=" + secret},
	}
	c.url = chaos.Front(t, func(*http.Request) *chaos.Replica {
		return c.fleet.Pick(rand.New(rand.NewPCG(rand.Uint64(), 0)))
	}).URL
	c.fleet.Serve = []string{"--public-url", c.url}
	c.hook = apply(t, c.fleet.Flags, c.fleet.Env, fmt.Sprintf(chaosTriggers, c.safe.URL, c.unsafe.URL))
	out, errOut, code := chaos.Run(t, c.fleet.Env, append([]string{"tokens", "create", "people", "--tenant", "acme", "--role", "editor"}, c.fleet.Flags...)...)
	require.Zero(t, code, errOut)
	c.token = strings.TrimSpace(out)
	for range 3 {
		c.fleet.Start(t, nil)
	}
	c.pull(t)
	return c
}

// pull runs two processes of the bot that fetches its launches, until the test ends.
func (c *chaosTest) pull(t *testing.T) {
	t.Helper()
	var all sync.WaitGroup
	t.Cleanup(all.Wait)
	for n := range 2 {
		puller := botkit.Puller{Server: c.url, Token: c.token, Tenant: "acme", Bot: "puller", Instance: fmt.Sprint("puller", n), Parallel: 4, Beat: 200 * time.Millisecond}
		all.Go(func() {
			err := puller.Run(t.Context(), func(ctx context.Context, run *botkit.Run) error {
				c.mu.Lock()
				c.pulled[run.Key]++
				c.mu.Unlock()
				time.Sleep(rand.N(time.Second))
				if rand.N(10) == 0 {
					return errors.New("no idea how to do this")
				}
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
}

// accepted returns the keys of all launches. Keys of the bots that must not get a launch twice are
// there as often as they got it.
func (c *chaosTest) accepted() []string {
	keys := c.safe.Accepted()
	for _, key := range c.unsafe.Accepted() {
		for range c.unsafe.Times(key) {
			keys = append(keys, key)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for key, n := range c.pulled {
		for range n {
			keys = append(keys, key)
		}
	}
	return keys
}

// owed returns what chaosTriggers owe for an event.
func (c *chaosTest) owed(t *testing.T) func(e *trigger.Event) (keys []string) {
	t.Helper()
	subs, err := c.store.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	return func(e *trigger.Event) (keys []string) {
		appears := func(label string) bool {
			return e.After != nil && e.After.HasLabel(label) && (e.Before == nil || !e.Before.HasLabel(label))
		}
		for i, fires := range []bool{
			appears("bug"), e.Kind == tracker.KindCreated, appears("ship"), e.Kind == tracker.KindMoved && e.ToColumn == "doing",
		} {
			if fires {
				keys = append(keys, trigger.EffectID(e.ID(), subs[i].ID))
			}
		}
		return keys
	}
}

// checkDeletions counts the launches that a deletion has ended. Those include none of greet, which is a message, unless
// the card was an issue's.
func (c *chaosTest) checkDeletions(t *testing.T, tally *exceptions.Tally) {
	t.Helper()
	fields := []string{"id", "subscription_id", "outcome", "event.after.title", "event.after.external"}
	rows, err := c.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 1_000_000, Fields: fields})
	require.NoError(t, err)
	for i := range rows {
		row := &rows[i]
		tally.Excepts("deletedBeforeLaunch", row.Outcome == trigger.OutcomeCardGone)
		if tracker.NameOf(row.SubscriptionID) == "greet" && row.Event.After.External == nil {
			require.NotEqual(t, trigger.OutcomeCardGone, row.Outcome, row.ID)
		}
	}
}

// decide does what is left to people, until nothing is: it looks whether the unsafe bot got the
// launches whose result is unknown.
func (c *chaosTest) decide(t *testing.T) {
	t.Helper()
	// A replica that was frozen may still send what it had begun.
	time.Sleep(chaos.Lease)
	var left []string
	defer func() {
		if len(left) > 0 {
			t.Logf("launches that did not end: %q", left)
		}
	}()
	chaos.Eventually(t, "all launches to end", func() bool {
		rows, err := c.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 1_000_000, Fields: []string{"state", "reason", "delivery_started_at", "key", "generation"}})
		require.NoError(t, err)
		left = nil
		for _, row := range rows {
			if row.State.Over() || row.Reason == trigger.ReasonRunFailed {
				continue
			}
			decision := call{method: http.MethodPost, path: []string{"effects", row.ID, "resolve"}, body: map[string]any{"as": "confirmed"}}
			status := 0
			switch {
			case row.State == trigger.StateReconcile && c.unsafe.Times(row.IdempotencyKey()) == 0:
				decision.body = map[string]any{"as": "send_again", "delivery_started_at": row.DeliveryStartedAt, "confirm": true}
				fallthrough
			case row.State == trigger.StateReconcile:
				status = c.call(decision, nil)
			case row.State == trigger.StateFailed && row.Reason == trigger.ReasonLeaseExhausted:
				decision.path[2], decision.body = "replay", nil
				status = c.call(decision, nil)
			}
			left = append(left, fmt.Sprintf("%s: %s %s, decided: %d", row.ID, row.State, row.Reason, status))
		}
		return len(left) == 0
	})
}
