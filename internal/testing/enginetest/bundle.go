package enginetest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Tenant is the tenant of most tests.
const Tenant = "acme"

// Bundle is one store with an engine on it.
type Bundle struct {
	*Faults
	Real     trigger.Store
	Board    *engine.Board
	Relay    *board.Relay
	Tail     *engine.Tail
	Launches *launches
	outside  trigger.Outward
	open     func(t *testing.T) trigger.Store
}

// another is a bundle on a store of its own.
func (b *Bundle) another(t *testing.T) *Bundle {
	t.Helper()
	return newBundle(t, b.open(t))
}

func newBundle(t *testing.T, store trigger.Store) *Bundle {
	t.Helper()
	b := &Bundle{Faults: &Faults{Store: store}, Real: store, Launches: &launches{}}
	b.Relay = &board.Relay{Cards: b.Faults, Log: b.Faults, Heads: b.Faults, FillTimeout: wait.Deadline}
	b.Board = &engine.Board{Cards: b.Faults, Log: b.Faults, Clock: b.Faults, Relay: b.Relay}
	b.Tail = b.newTail(io.Discard)
	return b
}

func (b *Bundle) newTail(log io.Writer) *engine.Tail {
	return &engine.Tail{
		Cards: b.Faults, Log: b.Faults, Heads: b.Faults, Config: b.Faults, Outbox: b.Faults, Lanes: b.Faults, Clock: b.Faults, Epochs: b.Faults,
		Logger: zerolog.New(zerolog.SyncWriter(log)),
	}
}

func (b *Bundle) evaluator() *engine.Evaluator {
	return &engine.Evaluator{
		Board: b.Board, Store: b.Faults, Config: b.Faults, Launcher: b.Launches, Outward: b.outside, Sealer: plainSealer{}, Logger: zerolog.Nop(), Tail: b.Tail,
	}
}

// launches records what was launched and answers with err, if set; the first
// `down` launches meet a bot that is down.
type launches struct {
	mu   sync.Mutex
	reqs []trigger.LaunchRequest
	err  error
	down int
}

func (l *launches) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reqs = append(l.reqs, r)
	if l.down > 0 {
		l.down--
		return trigger.Launched{}, &trigger.LaunchError{Message: "status 503"}
	}
	return trigger.Launched{RunID: "run-" + r.Key}, l.err
}

// All returns the requests so far.
func (l *launches) All() []trigger.LaunchRequest {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]trigger.LaunchRequest(nil), l.reqs...)
}

// plainSealer seals nothing; what secrets are kept as is not this suite's.
type plainSealer struct{}

func (plainSealer) Seal(_ string, secret []byte) (trigger.Sealed, error) {
	return trigger.Sealed(secret), nil
}

func (plainSealer) Open(_ string, s trigger.Sealed) ([]byte, error) { return []byte(s), nil }

// Mona is the person who acts in the tests.
var Mona = tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}

// Create creates a card with labels in a column.
func (b *Bundle) Create(t *testing.T, id, column string, labels ...string) tracker.Changed {
	t.Helper()
	return b.Change(t, id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card != nil {
			return nil, nil, nil
		}
		return &tracker.Card{BoardID: "b1", ColumnID: column, Title: "Card " + id, Body: "text", Labels: labels},
			&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona, ToColumn: column}, nil
	})
}

// Change changes a card, without relaying its events.
func (b *Bundle) Change(t *testing.T, id string, f tracker.Changer) tracker.Changed {
	t.Helper()
	changed, err := b.Board.Change(t.Context(), Tenant, id, f)
	require.NoError(t, err)
	return changed
}

// Retitle is the smallest change.
func Retitle(title string) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Title = title
		return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: Mona}, nil
	}
}

// AddLabel returns the change that adds a label.
func AddLabel(label string) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card.HasLabel(label) {
			return nil, nil, nil
		}
		card.Labels = append(card.Labels, label)
		return card, &tracker.BoardEvent{Kind: tracker.KindLabeled, Actor: Mona, Added: []string{label}}, nil
	}
}

// Relayed relays the card's pending events.
func (b *Bundle) Relayed(t *testing.T, id string) map[string]int64 {
	t.Helper()
	seqs, err := b.Relay.Card(t.Context(), Tenant, id)
	require.NoError(t, err)
	return seqs
}

// Drain drains until the cursor is at the end.
func (b *Bundle) Drain(t *testing.T) {
	t.Helper()
	for {
		d, err := b.Tail.Drain(t.Context(), Tenant)
		require.NoError(t, err)
		if !d.More && !d.Moved {
			return
		}
	}
}

// Events returns the tenant's log.
func (b *Bundle) Events(t *testing.T) []trigger.Event {
	t.Helper()
	events, err := b.Real.EventList(t.Context(), Tenant, 0, 1_000_000)
	require.NoError(t, err)
	return events
}

// board events without voids, as "kind card" lines.
func lines(events []trigger.Event) (out []string) {
	for _, e := range events {
		if e.Source != trigger.SourceVoid {
			out = append(out, string(e.Kind)+" "+e.CardID)
		}
	}
	return out
}

// Row returns a row by its id.
func (b *Bundle) Row(t *testing.T, id string) *trigger.Effect {
	t.Helper()
	row, err := b.Real.EffectGet(t.Context(), Tenant, id)
	require.NoError(t, err)
	return row
}

// Rows returns the tenant's first 1,000 rows.
func (b *Bundle) Rows(t *testing.T) []trigger.Effect {
	t.Helper()
	rows, err := b.Real.EffectList(t.Context(), trigger.EffectQuery{TenantID: Tenant, Limit: 1000})
	require.NoError(t, err)
	return rows
}

// Bot creates a bot.
func (b *Bundle) Bot(t *testing.T, id string) {
	t.Helper()
	require.NoError(t, b.Real.Bots().Save(t.Context(), &trigger.Bot{
		TenantID: Tenant, ID: id, BotSpec: trigger.BotSpec{URL: "http://bot.invalid/" + id, Replay: trigger.ReplaySafe, RetryFor: "0"}, Secret: "s", Revision: 1,
	}))
}

// Subscribe makes an enabled subscription that fires when a card comes to
// carry the label.
func (b *Bundle) Subscribe(t *testing.T, id, label string, with ...func(*trigger.Subscription)) *trigger.Subscription {
	t.Helper()
	s := &trigger.Subscription{
		TenantID: Tenant, ID: id, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: "bot1", If: trigger.Conditions{LabelsAll: []string{label}}},
	}
	for _, f := range with {
		f(s)
	}
	require.NoError(t, match.Validate(s))
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), s))
	return s
}

// OneShot makes a subscription consume a label.
func OneShot(label string) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) { s.Consume = []string{label} }
}

// Effect returns a row without an event behind it.
func Effect(n int, lane string, notBefore time.Time) trigger.Effect {
	return trigger.Effect{
		ID: trigger.EffectID(trigger.EventID(Tenant, int64(n)), "s1"), TenantID: Tenant, Kind: trigger.KindLaunch,
		Lane: lane, State: trigger.StatePending, NotBefore: notBefore, SubscriptionID: "s1", BotID: "bot1",
		EventSeq: int64(n), CreatedAt: notBefore, UpdatedAt: notBefore,
	}
}

// Materialize stores rows.
func (b *Bundle) Materialize(t *testing.T, rows ...trigger.Effect) {
	t.Helper()
	_, err := b.Real.EffectMaterialize(t.Context(), Tenant, rows)
	require.NoError(t, err)
}

// ClaimParams claims under a fresh claim id, with a lease from now.
func (b *Bundle) ClaimParams(lane string, limit int, lease time.Duration) trigger.ClaimParams {
	now := b.Real.Now()
	return trigger.ClaimParams{
		TenantID: Tenant, Lane: lane, Worker: "w1", ClaimID: uuid.NewString(), Now: now, LeaseEnd: now.Add(lease), Limit: limit,
	}
}

// ClaimOne claims the next row of a lane.
func (b *Bundle) ClaimOne(t *testing.T, lane string, lease time.Duration) trigger.Effect {
	t.Helper()
	rows, err := b.Real.EffectClaim(t.Context(), b.ClaimParams(lane, 1, lease))
	require.NoError(t, err)
	require.Len(t, rows, 1)
	return rows[0]
}

// Settle applies s, and reports whether its claim still held.
func (b *Bundle) Settle(t *testing.T, s trigger.Settle) bool {
	t.Helper()
	stands, err := b.Real.EffectSettleMany(t.Context(), []trigger.Settle{s})
	require.NoError(t, err)
	return stands[0]
}

// Done returns the result of a successful launch of the row.
func (b *Bundle) Done(row trigger.Effect) trigger.Settle {
	return trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: trigger.StateDone, Outcome: trigger.OutcomeLaunched, RunID: "r"}
}

// Allocate takes seqs as an emitter does, making the head if there is none.
func (b *Bundle) Allocate(ctx context.Context, tenantID string, n int) (int64, error) {
	first, err := b.Real.SeqAllocate(ctx, tenantID, n, false)
	if errors.Is(err, tracker.ErrNotFound) {
		if _, err := b.Real.HeadLift(ctx, tenantID); err != nil {
			return 0, err
		}
		return b.Real.SeqAllocate(ctx, tenantID, n, false)
	}
	return first, err
}

func openEmbedded(*testing.T) trigger.Store { return boardmem.New() }

// Embedded is an engine on an embedded store of the test's own. The test runs in
// parallel with others.
func Embedded(t *testing.T) *Bundle {
	t.Helper()
	t.Parallel()
	b := newBundle(t, boardmem.New())
	b.open = openEmbedded
	return b
}

// EmbeddedVirtual is Embedded in virtual time, for a test whose result depends on how much time passes.
func EmbeddedVirtual(t *testing.T, test func(t *testing.T, b *Bundle)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := newBundle(t, boardmem.New())
		b.open = openEmbedded
		test(t, b)
	})
}

// Outcomes describes the rows in the order of their events: subscription, card and outcome.
func (b *Bundle) Outcomes(t *testing.T) (out []string) {
	t.Helper()
	for _, row := range b.Rows(t) {
		out = append(out, fmt.Sprintf("%s%s %s %s", row.SubscriptionID, row.ProjectionID, row.CardID, row.Outcome))
	}
	return out
}

// Chain builds a cause from pairs of subscription and card.
func Chain(links ...string) (c tracker.Cause) {
	for i := 0; i < len(links); i += 2 {
		c = c.Then(links[i], links[i+1])
	}
	return c
}

// Pause pauses or resumes a subscription directly in the store.
func (b *Bundle) Pause(t *testing.T, sub *trigger.Subscription, paused bool) {
	t.Helper()
	sub.Paused = paused
	sub.Revision++
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
}

// Edit saves a change of a subscription.
func (b *Bundle) Edit(t *testing.T, id string, f func(*trigger.Subscription)) {
	t.Helper()
	s, err := b.Real.Subscriptions().Get(t.Context(), Tenant, id)
	require.NoError(t, err)
	f(s)
	s.Revision++
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), s))
}
