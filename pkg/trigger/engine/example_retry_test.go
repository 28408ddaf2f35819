package engine_test

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// A launch that the bot rejects stays in the store as a failed row. After the repair, an operator retries the row.
// The Go packages call a retry a replay. The helpers are in example_setup_test.go.
func Example_retryFailedRow() {
	const rules = `
boards: [{name: work, columns: [{id: ready}]}]
bots: [{name: deployer}]
triggers:
  - {name: ship, on: {board: work, to: ready}, bot: deployer}
`
	ctx := context.Background()
	store := boardmem.New()
	var repaired atomic.Bool
	deployer := goBot(func(trigger.LaunchRequest) error {
		if repaired.Load() {
			return nil
		}
		// Without Permanent, the engine would retry by itself for a day. Definite says that the bot has not begun.
		return &trigger.LaunchError{Message: "the token has expired", Permanent: true, Definite: true}
	})
	states := make(chan trigger.State, 2)
	e := startWithRules(ctx, rules, engine.Params{
		Store: store, Launcher: deployer,
		Settled: func(_ trigger.Effect, s trigger.Settle) { states <- s.To },
	})
	defer e.Stop()

	change := tracker.CardChange{Key: "T-17", Version: 1, Actor: "mona", Create: &tracker.CardContent{Board: "work", Column: "ready"}}
	_, err := engine.ApplyCardChange(ctx, store, e.Board, "home", change)
	exitOn(err)
	fmt.Println("first attempt:", <-states)

	repaired.Store(true)
	query := trigger.EffectQuery{TenantID: "home", EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}, Limit: 100}
	failed, err := store.EffectList(ctx, query)
	exitOn(err)
	deadLetters := ops.NewDeadLetters(store, e.Board, zerolog.Nop())
	deadLetters.Wake = e.Worker.Wake // saves the wait for the next poll
	for _, row := range failed {
		fmt.Println(trigger.ShortID(row.ID), "failed because", row.Errors[0].Message)
		_, err := deadLetters.Decide(ctx, trigger.Decision{TenantID: "home", EffectID: row.ID, Action: trigger.ActionReplay, By: "ada"})
		exitOn(err)
		fmt.Println("retry:", <-states)
	}
	// Output:
	// first attempt: failed
	// 1/ship failed because the token has expired
	// retry: done
}
