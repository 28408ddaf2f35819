// Ownboard is an application that keeps its own boards and cards, and embeds triggerd's server to run rules on them.
// board.go sends the changes, feed.go receives the results, and card.go translates between the two kinds of cards.
// `make ownboard` runs it on a temporary MongoDB.
//
// MONGO_URI names a replica set. The program uses the databases ownboard and ownboard_triggers.
package main

import (
	"bufio"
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
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func main() {
	uri := os.Getenv("MONGO_URI")
	if uri == "" {
		log.Fatal("set MONGO_URI to the connection string of a replica set")
	}
	if err := run(context.Background(), uri, "ownboard", "ownboard_triggers", os.Stdin, os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, uri, appDatabase, triggersDatabase string, in io.Reader, out io.Writer) error {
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
	sealer, err := seal.New(seal.NewKey()) // a real application keeps the key, which encrypts its customers' secrets
	if err != nil {
		return err
	}
	triggers, err := start(ctx, store, sealer, app, os.Stderr)
	if err != nil {
		return err
	}
	defer triggers.Stop()

	team := bson.NewObjectID()
	mona := bson.NewObjectID()
	if err := signUp(ctx, store, sealer, app, team, mona); err != nil {
		return err
	}
	if err := play(ctx, app, team, mona, out); err != nil {
		return err
	}
	link, err := triggers.MemberSignInLink(ctx, team.Hex(), mona.Hex())
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "Mona edits her team's triggers at %s\nPress Enter to stop.\n", link)
	bufio.NewScanner(in).Scan()
	return nil
}

// play acts as a user, and prints what the rules do to the application's own card.
func play(ctx context.Context, app board, team, mona bson.ObjectID, out io.Writer) error {
	c := card{ID: bson.NewObjectID(), Team: team, Title: "Fix the login", Column: "todo", Due: time.Date(2037, 3, 31, 17, 0, 0, 0, time.UTC)}
	if err := app.create(ctx, c, mona); err != nil {
		return err
	}
	fmt.Fprintln(out, "Mona creates a card")
	if err := app.move(ctx, c.ID, mona, "done"); !errors.Is(err, errNoOwner) {
		return err
	}
	fmt.Fprintln(out, "her move to done is rolled back:", errNoOwner)
	if err := app.move(ctx, c.ID, mona, "ready"); err != nil {
		return err
	}
	fmt.Fprintln(out, "she moves the card to ready")

	var comments []string
	for !slices.Contains(c.Labels, "stale") || len(comments) == 0 {
		time.Sleep(100 * time.Millisecond)
		if err := app.cards.FindOne(ctx, bson.M{"_id": c.ID}).Decode(&c); err != nil {
			return err
		}
		if err := app.comments.Distinct(ctx, "text", bson.M{"card": c.ID}).Decode(&comments); err != nil {
			return err
		}
	}
	fmt.Fprintf(out, "the feed returns the results: labels %q, comments %q\n", c.Labels, comments)
	fmt.Fprintf(out, "the card is assigned to her ObjectId: %t, and is still due at %s\n", slices.Contains(c.Assignees, mona), c.Due.UTC().Format(time.DateTime))
	return nil
}

// feed is a triggers.yaml that takes the tenant's id. Its bot has no URL, because the launcher is Go code.
const feed = `
tenants:
  - id: %q
    bots:
      - name: app
    triggers:
      - {name: sync, feed: true, compact: true, bot: app}`

// rules are further triggers of that file.
const rules = `
      - name: claim
        on: {board: work, to: ready}
        do: {assign: ["${actor.login}"], add_labels: [claimed]}
      - name: remind
        on: {board: work}
        if: {labels_all: [claimed]}
        idle: 2s
        do: {add_labels: [stale], comment: "Is anyone working on this?"}
`

// columns are those of the application's board.
var columns = []tracker.Column{{ID: "todo", Name: "To do"}, {ID: "ready", Name: "Ready"}, {ID: "done", Name: "Done", Terminal: true}}

// start creates triggerd's collections, and starts the server.
func start(ctx context.Context, store *boardmongo.Store, sealer trigger.Sealer, app trigger.Launcher, warnings io.Writer) (*server.Server, error) {
	if err := store.SchemaApply(ctx); err != nil {
		return nil, err
	}
	triggers, err := server.New(server.Params{
		Store:    store,
		Sealer:   sealer,
		Launcher: launcher{Launcher: launch.New(launch.HTTPParams{}), app: app},
		Logger:   zerolog.New(warnings).Level(zerolog.WarnLevel).With().Timestamp().Logger(),
	})
	if err != nil {
		return nil, err
	}
	return triggers, triggers.Start(ctx)
}

// signUp creates a team's tenant with its feed, declares its board, and adds the rules that name the board.
func signUp(ctx context.Context, store *boardmongo.Store, sealer trigger.Sealer, app board, team, mona bson.ObjectID) error {
	applyFile := func(text string) error {
		file, err := apply.ParseWithGoBots("rules", fmt.Appendf(nil, text, team.Hex()))
		if err != nil {
			return err
		}
		_, err = apply.Apply(ctx, file, apply.Params{Store: store, Sealer: sealer, Clock: store, Getenv: os.LookupEnv, ReadFile: os.ReadFile})
		return err
	}
	if err := applyFile(feed); err != nil {
		return err
	}
	if err := app.declare(ctx, team, columns, []tracker.BoardPerson{{ID: mona.Hex(), Name: "Mona"}}); err != nil {
		return err
	}
	return applyFile(feed + rules) // this waits until the server has read the board from the outbox
}
