package serve

import (
	"context"
	"fmt"
	"io"
	"net/url"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/manage/example"
)

// DemoCommands are the commands of another group that the demo shows.
type DemoCommands interface {
	Plan(ctx context.Context, a *call.APIClient, tenant string) error
	Sweep(ctx context.Context, a *call.APIClient, name resource.NamedFlags) error
	Undo(ctx context.Context, a *call.APIClient, name resource.NamedFlags) error
}

const (
	wrongSweep     = "tidy"
	wrongSweepFile = `triggers:
  - name: ` + wrongSweep + `
    on: {board: ` + example.Board + `, schedule: "@monthly"}
    do: {move: closed}
`
)

// showPolicy shows the example's plan, a wrong sweep and its undo.
func (d *demo) showPolicy(ctx context.Context, a *call.APIClient) error {
	a.Err = io.Discard // progress, and advice on commands that the reader can't run
	if err := a.Post(ctx, call.TenantPath(d.tenant, "example"), nil, nil); err != nil {
		return err
	}
	d.say("\nOn a second board, a policy warns quiet cards, and later moves them to Closed.")
	d.say("It spares the pinned Roadmap.")
	d.say("\n$ triggerd plan")
	if err := d.commands.Plan(ctx, a, d.tenant); err != nil {
		return err
	}
	sweep := resource.NamedFlags{Name: wrongSweep, TenantFlag: call.TenantFlag{Tenant: d.tenant}}
	if err := d.showSweep(ctx, a, sweep); err != nil {
		return err
	}
	return d.showUndo(ctx, a, sweep)
}

func (d *demo) showSweep(ctx context.Context, a *call.APIClient, sweep resource.NamedFlags) error {
	d.say("\nSomebody adds a sweep for stale cards, but forgets its condition:\n\n%s", indent(wrongSweepFile))
	if err := a.Post(ctx, call.TenantPath(d.tenant, "apply"), api.ApplyBody{File: wrongSweepFile}, nil); err != nil {
		return err
	}
	d.say("$ triggerd triggers run %s --yes", sweep.Name)
	if err := d.commands.Sweep(ctx, a, sweep); err != nil {
		return err
	}
	if err := d.waitForAllCardsIn(ctx, "closed"); err != nil {
		return err
	}
	d.say("\n$ triggerd cards ls --board %s", example.Board)
	list := call.ListFlags{Limit: 100, OutputFlag: call.OutputFlag{Output: "table"}}
	return list.List(ctx, a, call.TenantPath(d.tenant, "cards"), url.Values{"board": {example.Board}}, view.CardColumns)
}

func (d *demo) showUndo(ctx context.Context, a *call.APIClient, sweep resource.NamedFlags) error {
	d.say("\n$ triggerd triggers undo %s --yes", sweep.Name)
	if err := d.commands.Undo(ctx, a, sweep); err != nil {
		return err
	}
	if err := d.waitForAllCardsIn(ctx, "reported"); err != nil {
		return err
	}
	d.say("\nAll %d cards are open again.", len(example.Cards()))
	return nil
}

func (d *demo) waitForAllCardsIn(ctx context.Context, column string) error {
	ctx, cancel := context.WithTimeout(ctx, demoWait)
	defer cancel()
	board, err := d.store.Boards().Get(ctx, d.tenant, example.Board)
	if err != nil {
		return fmt.Errorf("read the board %s: %w", example.Board, err)
	}
	return until(ctx, "the cards in the column "+column, func() (bool, error) {
		n, err := d.store.CardCount(ctx, d.tenant, board.ID, column)
		return n == len(example.Cards()), err
	})
}
