package engine_test

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// A one-shot label launches a bot once: the engine removes the label before the launch. Adding the label again
// launches the bot again. The helpers are in example_setup_test.go.
func Example_oneShotLabel() {
	const rules = `
boards: [{name: work, columns: [{id: todo}]}]
bots: [{name: deployer}]
triggers:
  - {name: ship, if: {labels_all: [ship-it]}, consume: [ship-it], bot: deployer}
`
	ctx := context.Background()
	store := boardmem.New()
	launches := make(chan trigger.LaunchRequest, 2)
	deployer := goBot(func(r trigger.LaunchRequest) error {
		launches <- r
		return nil
	})
	e := startWithRules(ctx, rules, engine.Params{Store: store, Launcher: deployer})
	defer e.Stop()

	content := &tracker.CardContent{Board: "work", Column: "todo", Labels: []string{"bug", "ship-it"}}
	for _, change := range []tracker.CardChange{
		{Key: "T-17", Version: 1, Actor: "mona", Create: content},
		{Key: "T-17", Version: 2, Actor: "mona", AddLabels: []string{"ship-it"}},
	} {
		changed, err := engine.ApplyCardChange(ctx, store, e.Board, "home", change)
		exitOn(err)
		fmt.Println("labels after the change:", changed.Card.Labels)

		<-launches
		card, err := tracker.CardGet(ctx, store, "home", changed.Card.ID)
		exitOn(err)
		fmt.Println("labels after the launch:", card.Labels)
	}
	// Output:
	// labels after the change: [bug ship-it]
	// labels after the launch: [bug]
	// labels after the change: [bug ship-it]
	// labels after the launch: [bug]
}
