package engine_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Start an agent when a card arrives in the column "ready".
func Example() {
	// For MongoDB, pass the store of boardmongo.Connect after its SchemaApply, and a key that you keep.
	result, err := launchOnce(context.Background(), boardmem.New(), seal.NewKey())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(result.To, result.Outcome, result.RunID)
	// Output: done launched fixer-run
}

// agent is a bot that is Go code. Package launch reaches bots over HTTP.
type agent struct{}

// Launch starts the work. After a crash it may be called again with the same r.Key.
func (agent) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{RunID: r.BotID + "-run"}, nil
}

// launchOnce starts an engine, creates a card, and waits for the result of its launch.
func launchOnce(ctx context.Context, store trigger.Store, sealKey string) (result trigger.Settle, err error) {
	sealer, err := seal.New(sealKey)
	if err != nil {
		return result, err
	}
	if err := configure(ctx, store); err != nil {
		return result, err
	}
	cardID := uuid.NewString()
	settled := make(chan trigger.Settle, 1)
	e := engine.New(engine.Params{
		Store: store, Sealer: sealer, Launcher: agent{}, Name: "replica-1",
		Logger: zerolog.New(os.Stderr).Level(zerolog.WarnLevel),
		Settled: func(row trigger.Effect, s trigger.Settle) {
			if row.CardID == cardID && s.To.Over() {
				settled <- s
			}
		},
	})
	if err := e.Start(ctx); err != nil {
		return result, err
	}
	defer e.Stop()

	_, err = e.Board.Edit(ctx, "home", cardID, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card := &tracker.Card{BoardID: "work", ColumnID: "ready", Title: "Fix the login page"}
		actor := tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}
		return card, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: actor, ToColumn: "ready"}, nil
	})
	if err != nil {
		return result, err
	}
	select {
	case result = <-settled:
		return result, nil
	case <-ctx.Done():
		return result, ctx.Err()
	}
}

// configure creates a tenant with a board, a bot and a trigger.
func configure(ctx context.Context, store trigger.Store) error {
	return errors.Join(
		create(ctx, store.Tenants(), &trigger.Tenant{ID: "home", Name: "Home", Revision: 1}),
		create(ctx, store.Boards(), &tracker.Board{
			TenantID: "home", ID: "work", Revision: 1,
			BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}, {ID: "ready"}}},
		}),
		create(ctx, store.Bots(), &trigger.Bot{
			TenantID: "home", ID: "fixer", Revision: 1,
			BotSpec: trigger.BotSpec{Replay: trigger.ReplaySafe},
		}),
		create(ctx, store.Subscriptions(), &trigger.Subscription{
			TenantID: "home", ID: "ship", Revision: 1,
			SubscriptionSpec: trigger.SubscriptionSpec{
				On: trigger.EventFilter{BoardID: "work", To: "ready"}, BotID: "fixer",
				MaxPerMinute: new(0), // by default, more than 100 matches in a minute pause the trigger
			},
		}),
	)
}

// create saves revision 1 of a resource. A conflict means that an earlier start has created it.
func create[T any](ctx context.Context, table trigger.Table[T], resource *T) error {
	if err := table.Save(ctx, resource); !errors.Is(err, tracker.ErrConflict) {
		return err
	}
	return nil
}
