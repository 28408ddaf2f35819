package boardmongo_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const (
	// downFor is how long the database is down.
	downFor = 8 * time.Second
	// requestTimeout is how long a caller waits while the database is down.
	requestTimeout = 3 * time.Second

	changers = 50
	cards    = 20
)

// TestTheDatabaseDiesUnderLoad stops the database during 50 changes of cards, tries 50 more
// while it is down, and starts it again. Then:
//
//   - each change that succeeded is in the log exactly once, in the order of its card,
//   - each other change was applied completely or not at all,
//   - each caller that timed out returned while the database was still down,
//   - the two running replicas bring every cursor to the end and relay all pending events.
//
// These are E1 (no lost changes), E2 (once in the log), E3 (nothing is lost) and T2 (errors
// skip nothing). The test crashes a database of its own. It also cuts and stalls connections
// to a running one.
func TestTheDatabaseDiesUnderLoad(t *testing.T) {
	t.Parallel()
	down := random.Longer(downFor)
	t.Run("TestE1_E2_E3_T2_Crash", func(t *testing.T) {
		t.Parallel()
		dieUnderLoad(t, testdb.Crashing(t), 0, down)
	})
	t.Run("TestE1_E2_E3_T2_ConnectionsCut", func(t *testing.T) {
		tier.Soak(t)
		t.Parallel()
		dieUnderLoad(t, testdb.Cut(t), 10, down/2)
	})
	t.Run("TestE1_E2_E3_T2_ConnectionsStall", func(t *testing.T) {
		tier.Soak(t)
		t.Parallel()
		dieUnderLoad(t, testdb.Stalled(t), 0, down/2)
	})
}

// load makes changes and records their results.
type load struct {
	boards []*engine.Board

	mu       sync.Mutex
	tried    map[string]bool   // by title
	answered map[string]string // eid by title
	failed   map[string]error
	next     atomic.Int64
}

const chaosTenant = "acme"

func cardOf(i int64) string { return fmt.Sprintf("c%02d", i%cards) }

// change makes one change as a request does. An error of the relay is ignored.
func (l *load) change(ctx context.Context) error {
	n := l.next.Add(1)
	title := fmt.Sprintf("change %05d", n)
	card := cardOf(n)
	board := l.boards[n%int64(len(l.boards))]
	l.mu.Lock()
	l.tried[title] = true
	l.mu.Unlock()
	changed, err := board.Change(ctx, chaosTenant, card, func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		c.Title = title
		return c, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}}, nil
	})
	if err == nil {
		_, _ = board.Relay.Card(ctx, chaosTenant, card)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.failed[title] = err
		return err
	}
	l.answered[title] = changed.Event.EID
	return nil
}

func (l *load) answers() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.answered)
}

// dieUnderLoad makes changes while it interrupts the database: first some short interruptions,
// in which answers are lost, and then a long one.
func dieUnderLoad(t *testing.T, db *testdb.Breakable, blinks int, down time.Duration) {
	t.Helper()
	ctx := t.Context()
	database := fmt.Sprintf("t_chaos_%d", time.Now().UnixNano())
	stores := []*boardmongo.Store{openStoreAt(t, db.URI, database, newCommands()), openStoreAt(t, db.URI, database, newCommands())}
	store := stores[0]
	t.Cleanup(func() { // when the loops have ended
		ctx, cancel := context.WithTimeout(context.Background(), wait.Deadline)
		defer cancel()
		require.NoError(t, db.Start())
		require.NoError(t, store.Database().Drop(ctx))
	})
	log := testLog(t).Level(zerolog.ErrorLevel) // what fails meanwhile is no news
	l := &load{tried: map[string]bool{}, answered: map[string]string{}, failed: map[string]error{}}
	for i, s := range stores {
		replica := engine.New(engine.Params{Store: s, Logger: log, Name: fmt.Sprint("replica-", i)})
		tail := tailOn(t, s)
		tail.HoleWait, tail.Prefers, tail.Logger = time.Second, replica.Members.Prefers, log
		relay := &board.Relay{Cards: s, Log: s, Heads: s, Logger: log, Wake: tail.Wake}
		l.boards = append(l.boards, &engine.Board{Cards: s, Log: s, Clock: s, Relay: relay})
		start(t, replica.Members)
		start(t, tail)
		replica.Sweeper.Relay, replica.Sweeper.Interval, replica.Sweeper.After = relay, 300*time.Millisecond, time.Second
		start(t, replica.Sweeper)
	}
	require.NoError(t, store.Subscriptions().Save(ctx, &trigger.Subscription{
		TenantID: chaosTenant, ID: "s1", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: "b1", On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindEdited}}},
	}))
	ids := make([]string, cards)
	for i := range ids {
		ids[i] = cardOf(int64(i))
	}
	created, err := l.boards[0].ChangeMany(ctx, chaosTenant, ids, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: "todo", Title: "new"}, &tracker.BoardEvent{Kind: tracker.KindCreated, ToColumn: "todo"}, nil
	})
	require.NoError(t, err)
	for _, c := range created {
		require.NoError(t, c.Err)
	}

	// 50 changes are under way until the database goes down. Then each goroutine makes one
	// more, spread over the outage. Callers time out only during the outage.
	gone := make(chan struct{})
	var working sync.WaitGroup
	ctx, stopWorking := context.WithCancel(ctx)
	defer working.Wait()
	defer stopWorking()
	underWay, timeOut := context.WithCancel(ctx)
	defer timeOut()
	var returned atomic.Int64
	for i := range changers {
		working.Go(func() {
			defer returned.Add(1)
			l.changeUntil(underWay, gone)
			_ = retry.Sleep(ctx, time.Duration(i)*(down-requestTimeout)/changers)
			ctx, cancel := context.WithTimeout(ctx, requestTimeout)
			defer cancel()
			_ = l.change(ctx)
		})
	}
	wait.Until(t, "changes under way", func() bool { return l.answers() >= 2*changers })
	for range blinks {
		before := l.answers()
		require.NoError(t, db.Stop())
		require.NoError(t, db.Start())
		wait.Until(t, "changes under way", func() bool { return l.answers() >= before+changers/2 })
	}
	require.NoError(t, db.Stop())
	close(gone)
	time.AfterFunc(requestTimeout, timeOut)
	wait.Until(t, "the callers to time out", func() bool { return returned.Load() == changers })
	require.GreaterOrEqual(t, len(l.failed), changers, "the database is down")

	// These changes meet the database as it comes back.
	for range cards {
		working.Go(func() { _ = l.change(ctx) })
	}
	require.NoError(t, db.Start())
	working.Wait()
	t.Logf("%d changes tried, %d answered, %d failed", len(l.tried), len(l.answered), len(l.failed))
	l.awaitConsistent(t, store)

	// Everything works again.
	for range cards {
		require.NoError(t, l.change(ctx))
	}
	l.awaitConsistent(t, store)
}

// changeUntil makes one change after another, until stop is closed or ctx ends.
func (l *load) changeUntil(ctx context.Context, stop <-chan struct{}) {
	for ctx.Err() == nil {
		select {
		case <-stop:
			return
		default:
			_ = l.change(ctx)
		}
	}
}

// awaitConsistent waits until the replicas are at rest and check passes. Its reads are no snapshot, and a
// write whose caller has timed out may arrive between them. A lost, doubled or misplaced event fails every look.
func (l *load) awaitConsistent(t *testing.T, store *boardmongo.Store) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		require.True(c, atRest(t.Context(), store), "cursor at its end, no event pending")
		l.check(t.Context(), c, store)
	}, wait.Deadline, 100*time.Millisecond)
}

// atRest reports whether nothing is left to do. After an error it returns false.
func atRest(ctx context.Context, store *boardmongo.Store) bool {
	dirty, err := store.Database().Collection("tenant_heads").CountDocuments(ctx, bson.D{{Key: "dirty", Value: true}})
	if err != nil || dirty > 0 {
		return false
	}
	pending, err := store.Database().Collection("cards").CountDocuments(ctx, bson.D{{Key: "$or", Value: bson.A{
		bson.D{{Key: "pending_at", Value: bson.D{{Key: "$exists", Value: true}}}},
		bson.D{{Key: "pending.0", Value: bson.D{{Key: "$exists", Value: true}}}},
	}}})
	return err == nil && pending == 0
}

// check compares the log with the cards and with the results of the calls.
func (l *load) check(ctx context.Context, t require.TestingT, store *boardmongo.Store) {
	events, err := store.EventList(ctx, chaosTenant, 0, 1_000_000)
	require.NoError(t, err)
	byCard := map[string][]trigger.Event{}
	eids := map[string]string{} // by title
	edits := 0
	for i, e := range events {
		require.EqualValues(t, i+1, e.Seq, "the log has no hole")
		if e.Source == trigger.SourceVoid {
			continue
		}
		byCard[e.CardID] = append(byCard[e.CardID], e)
		if e.Kind != tracker.KindEdited {
			continue
		}
		edits++
		title := e.After.Title
		require.True(t, l.tried[title], title)
		require.Empty(t, eids[title], "%s is in the log twice", title)
		eids[title] = e.EID
	}
	for title, eid := range l.answered {
		require.Equal(t, eid, eids[title], "%s was answered", title)
	}

	for i := range int64(cards) {
		card, err := tracker.CardGet(ctx, store, chaosTenant, cardOf(i))
		require.NoError(t, err)
		log := byCard[card.ID]
		require.Len(t, log, int(card.Rev), "a change is the card and its event, or neither")
		require.Equal(t, card.Title, log[len(log)-1].After.Title)
		for j, e := range log {
			require.EqualValues(t, j+1, e.CardRev, "%s in its order", card.ID)
			if j > 0 {
				require.Equal(t, log[j-1].After, e.Before, "%s: before is what the one before left", card.ID)
			}
		}
	}

	// Each edit fired once.
	cur, err := store.Database().Collection("trigger_effects").Find(ctx, bson.D{})
	require.NoError(t, err)
	var rows []stored[trigger.Effect]
	require.NoError(t, cur.All(ctx, &rows))
	require.Len(t, rows, edits)
	for _, row := range rows {
		require.Equal(t, eids[row.V.Event.After.Title], row.V.Event.EID)
	}
	head, err := store.HeadGet(ctx, chaosTenant)
	require.NoError(t, err)
	require.Equal(t, head.Seq, head.Cursor)
	require.EqualValues(t, len(events), head.Seq)
}
