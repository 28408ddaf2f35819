package engine_test

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// An application keeps its own cards, and sends their changes. The feed returns what the rules have done to them.
// The helpers are in example_setup_test.go.
func Example_feed() {
	const rules = `
boards: [{name: work, columns: [{id: ready}]}]
bots: [{name: app}]
triggers:
  - {name: sync, feed: true, bot: app}
  - name: claim
    on: {board: work, to: ready}
    do: {assign: ["${actor.login}"], add_labels: [claimed]}
`
	ctx := context.Background()
	store := boardmem.New()
	feed := make(chan trigger.LaunchState, 2)
	app := goBot(func(r trigger.LaunchRequest) error {
		var body trigger.LaunchBody
		if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
			return err
		}
		feed <- *body.State // a real application stores the state before it returns
		return nil
	})
	e := startWithRules(ctx, rules, engine.Params{Store: store, Launcher: app})
	defer e.Stop()

	// On MongoDB, boardmongo.InsertCardChange sends the change in the application's own transaction.
	change := tracker.CardChange{Key: "T-17", Version: 1, Actor: "mona", Create: &tracker.CardContent{Board: "work", Column: "ready"}}
	_, err := engine.ApplyCardChange(ctx, store, e.Board, "home", change)
	exitOn(err)

	// The creation and the rule's edit each send a state, in any order. Keep the newest state of the current version.
	var card trigger.LaunchState
	for range 2 {
		if state := <-feed; state.Version == change.Version && state.Rev > card.Rev {
			card = state
		}
	}
	fmt.Println(card.Key, card.Column, card.Assignees, card.Labels)
	// Output: T-17 ready [mona] [claimed]
}
