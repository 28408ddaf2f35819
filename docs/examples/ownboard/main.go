// Ownboard is an application that keeps its own boards and cards, and embeds triggerd to run rules on them.
// board.go sends the changes and receives the feed. `make ownboard` runs it on a temporary MongoDB.
//
// MONGO_URI names a replica set. The program uses the databases ownboard and ownboard_triggers.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"time"

	"github.com/rs/zerolog"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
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
	app := newBoard(client.Database(appDatabase), store.Database())
	sealer, err := seal.New(seal.NewKey()) // keep the key if your bots have secrets
	if err != nil {
		return err
	}
	triggers, err := start(ctx, store, sealer, app, os.Stderr)
	if err != nil {
		return err
	}
	defer triggers.Stop()
	if err := signUp(ctx, store, sealer, app); err != nil {
		return err
	}
	return play(ctx, app, out)
}

// play acts as a user, and prints what the rules do to the application's own card.
func play(ctx context.Context, app board, out io.Writer) error {
	id := cardID{Tenant: "home", Key: bson.NewObjectID().Hex()}
	if err := app.create(ctx, id, "mona", "Fix the login"); err != nil {
		return err
	}
	fmt.Fprintln(out, "mona creates a card")
	if err := app.move(ctx, id, "mona", "done"); !errors.Is(err, errNoOwner) {
		return err
	}
	fmt.Fprintln(out, "her move to done is rolled back:", errNoOwner)
	if err := app.move(ctx, id, "mona", "ready"); err != nil {
		return err
	}
	fmt.Fprintln(out, "she moves the card to ready")

	var c card
	var comments []string
	for !slices.Contains(c.Labels, "stale") || len(comments) == 0 {
		time.Sleep(100 * time.Millisecond)
		if err := app.cards.FindOne(ctx, bson.M{"_id": id}).Decode(&c); err != nil {
			return err
		}
		if err := app.comments.Distinct(ctx, "text", bson.M{"card": id}).Decode(&comments); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(out, "the feed returns the results: assignees %q, labels %q, comments %q\n", c.Assignees, c.Labels, comments)
	return err
}

// feed is a triggers.yaml. Its bot has no URL, because the launcher is Go code.
const feed = `
bots:
  - name: app
triggers:
  - {name: sync, feed: true, bot: app}`

// rules are further triggers of that file.
const rules = `
  - name: claim
    on: {board: work, to: ready}
    do: {assign: ["${actor.login}"], add_labels: [claimed]}
    max_per_minute: 0 # by default, more than 100 matches in a minute pause the trigger
  - name: remind
    on: {board: work}
    if: {labels_all: [claimed]}
    idle: 2s
    do: {add_labels: [stale], comment: "Is anyone working on this?"}
    max_per_minute: 0
`

// columns are those of the application's board.
var columns = []tracker.Column{{ID: "todo", Name: "To do"}, {ID: "ready", Name: "Ready"}, {ID: "done", Name: "Done", Terminal: true}}

// start creates triggerd's collections, and starts the engine.
func start(ctx context.Context, store *boardmongo.Store, sealer trigger.Sealer, launcher trigger.Launcher, warnings io.Writer) (*engine.Engine, error) {
	if err := store.SchemaApply(ctx); err != nil {
		return nil, err
	}
	logger := zerolog.New(warnings).Level(zerolog.WarnLevel).With().Timestamp().Logger()
	triggers := engine.New(engine.Params{Store: store, Sealer: sealer, Launcher: launcher, Logger: logger, Name: "ownboard-1"})
	return triggers, triggers.Start(ctx)
}

// signUp creates the tenant home with its feed, declares its board, and adds the rules that name the board.
func signUp(ctx context.Context, store *boardmongo.Store, sealer trigger.Sealer, app board) error {
	applyFile := func(text string) error {
		file, err := apply.ParseWithGoBots("rules", []byte(text))
		if err != nil {
			return err
		}
		_, err = apply.Apply(ctx, file, apply.Params{Store: store, Sealer: sealer, Clock: store, Getenv: os.LookupEnv, ReadFile: os.ReadFile})
		return err
	}
	if err := applyFile(feed); err != nil {
		return err
	}
	if err := app.setColumns(ctx, "home", columns); err != nil {
		return err
	}
	for {
		switch _, err := store.Boards().Get(ctx, "home", "work"); {
		case err == nil:
			return applyFile(feed + rules)
		case !errors.Is(err, tracker.ErrNotFound):
			return err
		}
		time.Sleep(100 * time.Millisecond) // the engine has yet to read the outbox
	}
}
