package manytenants

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// commandLog records the commands that name a tenant, which polls don't.
type commandLog struct {
	mu    sync.Mutex
	names []string
}

func (l *commandLog) started(_ context.Context, e *event.CommandStartedEvent) {
	if !bytes.Contains(e.Command, []byte(tenantPrefix)) {
		return
	}
	collection, _ := e.Command.Lookup(e.CommandName).StringValueOK()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.names = append(l.names, e.CommandName+" "+collection)
}

func (l *commandLog) take() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	names := l.names
	l.names = nil
	return names
}

// counted is populated for a test that counts commands. JITTER doesn't delay its replica, as that would split the cohorts.
func counted(t *testing.T, tenants, cardsEach int, log *commandLog, more ...trigger.SubscriptionSpec) (*world, replica, []*card) {
	t.Helper()
	return populated(loop.WithoutLag(t.Context()), t, tenants, cardsEach, log, more...)
}

// populated returns a world whose tenants have some cards each, with a replica that has imported those.
func populated(ctx context.Context, t *testing.T, tenants, cardsEach int, log *commandLog, more ...trigger.SubscriptionSpec) (*world, replica, []*card) {
	t.Helper()
	w := newWorld(t, tenants, cardsEach)
	if storeports.Chains(w.store) == nil {
		t.Skip("writes share commands from MongoDB 8.0")
	}
	var cards []*card
	for _, tenant := range w.tenants {
		w.configure(tenant.id, more...)
		cards = append(cards, tenant.cards...)
	}
	r := w.start(ctx, "one", &event.CommandMonitor{Started: log.started})
	w.apply(r, cards, (*card).imported)
	w.awaitQuiet()
	return w, r, cards
}

// awaitQuiet waits until all events are matched and removed from their cards, and no row is about to be executed.
func (w *world) awaitQuiet() {
	quiet := func(coll string, filter bson.M) bool {
		n, err := w.store.Database().Collection(coll).CountDocuments(w.t.Context(), filter)
		require.NoError(w.t, err)
		return n == 0
	}
	// An action's event leads to a further row, so a second pass has to find nothing either.
	for range 2 {
		wait.Until(w.t, "the changes have no further effects", func() bool {
			return quiet("tenant_heads", bson.M{"dirty": true}) &&
				quiet("trigger_effects", bson.M{"state": bson.M{"$in": bson.A{trigger.StatePending, trigger.StateClaimed}}}) &&
				quiet("cards", bson.M{"pending_at": bson.M{"$exists": true}})
		})
	}
}

func (w *world) isReviewed(c *card) bool {
	stored, err := tracker.CardGet(w.t.Context(), w.store, c.tenantID, tracker.KeyedCardID(c.key))
	require.NoError(w.t, err)
	return stored.HasLabel("reviewed")
}

// A slow machine only adds commands, as a cohort stops waiting for a member. So each case repeats its batch until it
// needs no more than the limit.
func TestCommandsOfABatchOfManyTenants(t *testing.T) {
	t.Parallel()
	const tenants = 20
	timers := []trigger.SubscriptionSpec{
		{If: trigger.Conditions{Columns: []string{"doing"}}, For: "72h", Do: &trigger.CardAction{AddLabels: []string{"slow"}}},
		{Idle: "720h", Do: &trigger.CardAction{AddLabels: []string{"stale"}}},
	}
	for _, c := range []struct {
		name  string
		fired int // cards that enter "review"
		more  []trigger.SubscriptionSpec
		limit int
	}{
		// Nine at best: the card and its board, the card's write, the seq and its read-back, the event, the triggers,
		// the cursor and the cleanup. Each limit has some room, but none for a command of each tenant.
		{name: "no rule fires", limit: 12},
		// Each action also saves its plan, and looks up the card's earlier actions.
		{name: "two rules fire", fired: 2, limit: 30},
		// Also the board, the card's timers for the idle trigger, the new rows, and the review's reads.
		{name: "timers", more: timers, limit: 19},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			log := &commandLog{}
			w, r, cards := counted(t, tenants, 1, log, c.more...)
			var fewest []string
			defer func() { t.Log(len(fewest), fewest) }()
			round := 0
			wait.Until(t, "a batch within the limit", func() bool {
				round++
				fired := cards[round%2*c.fired:][:c.fired]
				launches := w.launches.Load()
				log.take()
				w.apply(r, cards, func(card *card) tracker.CardChange {
					if slices.Contains(fired, card) {
						return card.moved("review")
					}
					return card.moved("")
				})
				w.awaitQuiet()
				if got := log.take(); fewest == nil || len(got) < len(fewest) {
					fewest = got
				}
				for _, card := range cards {
					require.Equal(t, slices.Contains(fired, card), w.isReviewed(card), card.tenantID)
				}
				require.EqualValues(t, c.fired, w.launches.Load()-launches, "the feed sends each rule's result")
				return len(fewest) <= c.limit
			})
		})
	}
}

// Like TestCommandsOfABatchOfManyTenants, each case repeats its batch until it needs no more than the limit.
func TestCommandsOfAWideBatch(t *testing.T) { //nolint:tparallel // a busy sibling would split the batches
	t.Parallel()
	for _, c := range []struct {
		name                  string
		tenants, cards, fired int
		limit                 int
	}{
		{name: "more tenants than the tail has slots", tenants: 130, cards: 1, limit: 11},
		{name: "several actions of each tenant", tenants: 8, cards: 3, fired: 24, limit: 32},
	} {
		t.Run(c.name, func(t *testing.T) {
			log := &commandLog{}
			w, r, cards := counted(t, c.tenants, c.cards, log)
			wait.Until(t, "a batch within the limit", func() bool {
				if c.fired > 0 { // each action reads the row of its card's previous action, so each batch has new cards
					for i, was := range cards {
						cards[i] = &card{tenantID: was.tenantID, key: uuid.NewString()}
					}
					w.apply(r, cards, (*card).imported)
					w.awaitQuiet()
				}
				launches := w.launches.Load()
				log.take()
				w.apply(r, cards, func(card *card) tracker.CardChange {
					if slices.Contains(cards[:c.fired], card) {
						return card.moved("review")
					}
					return card.moved("")
				})
				w.awaitQuiet()
				sent := log.take()
				t.Log(len(sent), sent)
				require.EqualValues(t, c.fired, w.launches.Load()-launches, "the feed sends each rule's result")
				return len(sent) <= c.limit
			})
		})
	}
}

// A transaction locks a document of one tenant until the test ends, so its write hangs in the command of all tenants.
func TestT6_ATenantWhoseWritesHangHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	for name, lock := range map[string]func(ctx context.Context, db *mongo.Database, head *trigger.Head) error{
		"its seq": func(ctx context.Context, db *mongo.Database, head *trigger.Head) error {
			_, err := db.Collection("tenant_heads").UpdateByID(ctx, head.TenantID, bson.M{"$set": bson.M{"lock": 1}})
			return err
		},
		"its event": func(ctx context.Context, db *mongo.Database, head *trigger.Head) error {
			_, err := db.Collection("board_events").InsertOne(ctx, bson.M{"_id": trigger.EventID(head.TenantID, head.Seq+1)})
			return err
		},
		"its row": func(ctx context.Context, db *mongo.Database, head *trigger.Head) error {
			_, err := db.Collection("trigger_effects").InsertOne(ctx, bson.M{"_id": trigger.EffectID(trigger.EventID(head.TenantID, head.Seq+1), "rule1")})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, r, cards := populated(t.Context(), t, 5, 1, &commandLog{})
			hanging := cards[2]
			head, err := w.store.HeadGet(t.Context(), hanging.tenantID)
			require.NoError(t, err)
			session, err := w.store.Database().Client().StartSession()
			require.NoError(t, err)
			defer session.EndSession(t.Context())
			require.NoError(t, session.StartTransaction())
			require.NoError(t, lock(mongo.NewSessionContext(t.Context(), session), w.store.Database(), head))

			applied := w.begin(r, cards, func(c *card) tracker.CardChange { return c.moved("review") })
			wait.Until(t, "the other tenants' results", func() bool { return w.launches.Load() >= int64(len(cards)-1) })
			require.False(t, w.isReviewed(hanging))

			require.NoError(t, session.AbortTransaction(t.Context()))
			applied()
			wait.Until(t, "the last tenant's result", func() bool { return w.launches.Load() >= int64(len(cards)) })
			require.True(t, w.isReviewed(hanging))
		})
	}
}
