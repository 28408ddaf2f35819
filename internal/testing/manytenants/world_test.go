package manytenants

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const tenantPrefix = "customer-"

// world has tenants with a feed and five rules each. One rule labels the cards that enter the column "review".
type world struct {
	t *testing.T
	// store is the test's own connection, whose commands no monitor sees.
	store    *boardmongo.Store
	tenants  []*tenant
	launches atomic.Int64
}

type tenant struct {
	id    string
	cards []*card
}

// card is the application's side of a card.
type card struct {
	tenantID, key string
	version       int64
	state         tracker.CardState
}

type replica struct {
	*engine.Engine
	store *boardmongo.Store
}

func newWorld(t *testing.T, tenants, cards int) *world {
	t.Helper()
	w := &world{t: t, store: testdb.Store(t)}
	for i := range tenants {
		one := &tenant{id: fmt.Sprintf("%s%04d", tenantPrefix, i)}
		for j := range cards {
			one.cards = append(one.cards, &card{tenantID: one.id, key: fmt.Sprintf("c%d", j)})
		}
		w.tenants = append(w.tenants, one)
	}
	return w
}

// configure saves a tenant with its board, its feed, its rules and some more triggers.
func (w *world) configure(id string, more ...trigger.SubscriptionSpec) {
	ctx := w.t.Context()
	require.NoError(w.t, w.store.Tenants().Save(ctx, &trigger.Tenant{ID: id, Revision: 1}))
	_, err := w.store.HeadLift(ctx, id)
	require.NoError(w.t, err)
	columns := []tracker.Column{{ID: "todo"}, {ID: "doing"}, {ID: "review"}, {ID: "done", Terminal: true}}
	changed, err := engine.ApplyBoardChange(ctx, w.store, engine.NewBoard(w.store, zerolog.Nop()), id, tracker.BoardChange{Board: "work", Version: 1, Columns: columns})
	require.NoError(w.t, err)
	require.NoError(w.t, w.store.Bots().Save(ctx, &trigger.Bot{TenantID: id, ID: "app", Revision: 1, BotSpec: trigger.BotSpec{URL: "http://app.invalid/"}}))
	rule := func(on trigger.EventFilter, label string) trigger.SubscriptionSpec {
		return trigger.SubscriptionSpec{On: on, Do: &trigger.CardAction{AddLabels: []string{label}}}
	}
	specs := append([]trigger.SubscriptionSpec{
		{Feed: true, BotID: "app"},
		rule(trigger.EventFilter{To: "review"}, "reviewed"),
		rule(trigger.EventFilter{To: "done"}, "finished"),
		rule(trigger.EventFilter{From: "done"}, "reopened"),
		rule(trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindAssigned}}, "assigned"),
		rule(trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCommented}}, "discussed"),
	}, more...)
	for i, spec := range specs {
		sub := &trigger.Subscription{TenantID: id, ID: fmt.Sprintf("rule%d", i), SubscriptionSpec: spec}
		if !sub.Feed {
			sub.On.BoardID = changed.Board.ID
		}
		sub.Edited(w.store.Now())
		require.NoError(w.t, w.store.Subscriptions().Save(ctx, sub))
	}
}

// Launch implements trigger.Launcher.
func (w *world) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	w.launches.Add(1)
	return trigger.Launched{}, nil
}

// start starts a replica whose commands the monitor sees.
func (w *world) start(ctx context.Context, name string, monitor *event.CommandMonitor) replica {
	store, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(w.t), Database: w.store.Database().Name(), Monitor: monitor})
	require.NoError(w.t, err)
	w.t.Cleanup(func() { require.NoError(w.t, store.Close(context.WithoutCancel(ctx))) })
	sealer, err := seal.New(seal.NewKey())
	require.NoError(w.t, err)
	e := engine.New(engine.Params{Store: store, Launcher: w, Sealer: sealer, Name: name, Logger: zerolog.New(zerolog.NewTestWriter(w.t)).Level(zerolog.WarnLevel)})
	require.NoError(w.t, e.Start(ctx))
	w.t.Cleanup(e.Stop)
	return replica{e, store}
}

// imported returns the change that imports the card.
func (c *card) imported() tracker.CardChange {
	c.version++
	c.state = tracker.CardState{Column: "todo"}
	content := &tracker.CardContent{Board: "work", Column: "todo", Title: "Card " + c.key}
	return tracker.CardChange{Key: c.key, Version: c.version, Import: content, State: new(c.state)}
}

// moved returns the change that moves the card to a column, or for "" to one that fires no rule.
func (c *card) moved(column string) tracker.CardChange {
	if column == "" {
		column = "todo"
		if c.state.Column == column {
			column = "doing"
		}
	}
	c.version++
	c.state = tracker.CardState{Column: column}
	return tracker.CardChange{Key: c.key, Version: c.version, Actor: "mona", Move: column, RemoveLabels: []string{"reviewed"}, State: new(c.state)}
}

// apply applies a change of each card, as a cohort like the outbox's reader.
func (w *world) apply(r replica, cards []*card, change func(*card) tracker.CardChange) {
	w.begin(r, cards, change)()
}

// begin is apply in the background. end waits for it.
func (w *world) begin(r replica, cards []*card, change func(*card) tracker.CardChange) (end func()) {
	var calls sync.WaitGroup
	var cohort batch.Cohort
	_, begun := cohort.Join(w.t.Context())
	errs := make([]error, len(cards))
	for i, c := range cards {
		next := change(c)
		ctx, leave := cohort.Join(w.t.Context())
		calls.Go(func() {
			defer leave()
			_, errs[i] = engine.ApplyCardChange(ctx, r.store, r.Board, c.tenantID, next)
		})
	}
	begun()
	return func() {
		calls.Wait()
		require.NoError(w.t, errors.Join(errs...))
	}
}
