// Ownboard is an application that keeps its cards in its own collection, and embeds triggerd to launch Go code
// when one becomes ready. MONGO_URI names a replica set. It uses the databases ownboard and ownboard_triggers.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"

	"github.com/rs/zerolog"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func main() {
	uri := os.Getenv("MONGO_URI")
	if uri == "" {
		log.Fatal("set MONGO_URI to the connection string of a replica set")
	}
	if err := run(context.Background(), uri, "ownboard", "ownboard_triggers", os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, uri, appDatabase, triggersDatabase string, out io.Writer) error {
	client, err := mongo.Connect(options.Client().ApplyURI(uri))
	if err != nil {
		return err
	}
	defer func() { _ = client.Disconnect(ctx) }()

	// triggerd gets a database of its own, because it has collections such as cards and boards too.
	store, err := boardmongo.Connect(ctx, boardmongo.Params{Client: client, Database: triggersDatabase})
	if err != nil {
		return err
	}
	launched := make(shipper, 1)
	triggers, err := start(ctx, store, launched, os.Stderr)
	if err != nil {
		return err
	}
	defer triggers.Stop()

	app := board{cards: client.Database(appDatabase).Collection("cards"), triggers: store.Database()}
	if err := app.move(ctx, card{ID: "T-1", Column: "ready"}); !errors.Is(err, errNoOwner) {
		return err
	}
	fmt.Fprintln(out, "T-1 was rolled back")
	if err := app.move(ctx, card{ID: "T-2", Column: "ready", Owner: "mona"}); err != nil {
		return err
	}
	select {
	case c := <-launched:
		_, err = fmt.Fprintln(out, "launched for", c.ID)
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// card is the application's own type. triggerd sees it only as the data of an event.
type card struct {
	ID     string `bson:"_id" json:"_id"`
	Column string `bson:"column" json:"column"`
	Owner  string `bson:"owner" json:"owner"`
}

type board struct {
	cards    *mongo.Collection
	triggers *mongo.Database
}

var errNoOwner = errors.New("a card needs an owner")

// move saves the card and its event in one transaction.
func (b board) move(ctx context.Context, c card) error {
	session, err := b.cards.Database().Client().StartSession()
	if err != nil {
		return err
	}
	defer session.EndSession(ctx)
	_, err = session.WithTransaction(ctx, func(ctx context.Context) (any, error) {
		if _, err := b.cards.ReplaceOne(ctx, bson.M{"_id": c.ID}, c, options.Replace().SetUpsert(true)); err != nil {
			return nil, err
		}
		if err := boardmongo.InsertEvent(ctx, b.triggers, boardmongo.OutboxEvent{TenantID: "home", Kind: "ticket.moved", Data: c}); err != nil {
			return nil, err
		}
		if c.Owner == "" {
			return nil, errNoOwner // any error rolls back both writes
		}
		return nil, nil
	})
	return err
}

// shipper is the Go code that the trigger launches. It passes each card to a channel.
type shipper chan card

// Launch implements trigger.Launcher. After a crash it may be called again with the same r.Key.
func (s shipper) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	var body struct {
		Event struct {
			Data card `json:"data"`
		} `json:"event"`
	}
	if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
		return trigger.Launched{}, err
	}
	select {
	case s <- body.Event.Data:
		return trigger.Launched{}, nil
	case <-ctx.Done():
		return trigger.Launched{}, ctx.Err()
	}
}

// rules is a triggers.yaml. Its bot has no URL, because the launcher is Go code.
const rules = `
bots:
  - name: shipper
triggers:
  - name: ship
    on: {kinds: [ticket.moved]}
    when: event.data.column == "ready"
    bot: shipper
    max_per_minute: 0 # by default, more than 100 matches in a minute pause the trigger
`

// start creates triggerd's collections, applies the rules to the tenant home, and starts the engine.
func start(ctx context.Context, store *boardmongo.Store, launcher trigger.Launcher, warnings io.Writer) (*engine.Engine, error) {
	if err := store.SchemaApply(ctx); err != nil {
		return nil, err
	}
	sealer, err := seal.New(seal.NewKey()) // keep the key if your bots have secrets
	if err != nil {
		return nil, err
	}
	file, err := apply.ParseWithGoBots("rules", []byte(rules))
	if err != nil {
		return nil, err
	}
	params := apply.Params{Store: store, Sealer: sealer, Clock: store, Getenv: os.LookupEnv, ReadFile: os.ReadFile}
	if _, err := apply.Apply(ctx, file, params); err != nil {
		return nil, err
	}
	logger := zerolog.New(warnings).Level(zerolog.WarnLevel).With().Timestamp().Logger()
	triggers := engine.New(engine.Params{Store: store, Sealer: sealer, Launcher: launcher, Logger: logger, Name: "ownboard-1"})
	return triggers, triggers.Start(ctx)
}
