package runs

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api/listing"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type runsLsCmd struct {
	call.TenantFlag
	Bot   string        `env:"-" help:"Only runs of this bot." placeholder:"BOT"`
	State string        `env:"-" help:"Only runs in this state: running, needs_input, queued, waiting, held, unconfirmed, failed, done or any." placeholder:"STATE"`
	Card  string        `env:"-" help:"Only runs of this card, or with this text in the title." placeholder:"CARD"`
	Since time.Duration `env:"-" help:"Only runs that changed within this time: 90m, 7d."`
	All   bool          `env:"-" help:"Also list background work."`
	call.ListFlags
	call.APIFlags
}

// filter returns what the flags select.
func (c *runsLsCmd) filter() (*listing.RunFilter, error) {
	f := &listing.RunFilter{Tenant: c.Tenant, Bot: c.Bot, State: listing.RunStateNamed(c.State), Card: c.Card, All: c.All, After: c.After, Limit: c.Limit}
	if f.State.Key == "" && c.State != "" && c.State != "any" {
		var names []string
		for _, s := range listing.RunStates {
			names = append(names, s.Flag)
		}
		return nil, exit.UsageError{Err: tracker.Fieldf("--state", "must be %s or any", strings.Join(names, ", "))}
	}
	if c.Since < 0 {
		return nil, tracker.Fieldf("--since", "must be positive, such as 90m or 7d")
	}
	if c.Since > 0 {
		f.Since = c.Since.String()
	}
	return f, nil
}

// Run lists runs as the web UI does. Programs get those in progress, unless they ask for others.
func (c *runsLsCmd) Run(ctx context.Context, std output.Streams) error {
	filter, err := c.filter()
	if err := errors.Join(err, c.Check()); err != nil {
		return err
	}
	inProgress := filterFlags{State: string(trigger.StateRunning), Bot: c.Bot, Reason: "any"}
	selects := c.State != "" || c.Card != "" || c.Since != 0 || c.All
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		if c.ForPeople() || selects {
			err = c.printRuns(ctx, a, filter)
		} else {
			err = c.List(ctx, a, c.Path("effects"), inProgress.query(), nil)
		}
		return inProgress.unknown(ctx, a, c.Tenant, err)
	})
}

func (c *runsLsCmd) printRuns(ctx context.Context, a *call.APIClient, filter *listing.RunFilter) error {
	runs, err := listing.ReadRuns(ctx, a.Client, filter)
	if err == nil && len(runs.Rows) == 0 {
		err = a.TenantThere(ctx, c.Path("effects"))
	}
	if err != nil {
		return err
	}
	page := client.Page{Items: make([]json.RawMessage, len(runs.Rows))}
	for i := range runs.Rows {
		if page.Items[i], err = json.Marshal(&runs.Rows[i]); err != nil {
			return err
		}
	}
	if runs.Next != "" {
		page.Next, _ = json.Marshal(runs.Next) // a string
	}
	c.NamePage(ctx, a, c.Path("effects"), &page)
	if err := c.PrintItems(a, view.RunColumns, &page); err != nil {
		return err
	}
	switch {
	case runs.Next != "" && len(runs.Rows) == 0:
		a.Note("The search has stopped before the oldest launch: continue with --after '%s'.", runs.Next)
	case runs.Next != "":
		a.Note(call.MoreNote, runs.Next)
	case len(runs.Rows) == c.Limit:
		a.Note("There may be more: raise --limit.")
	}
	return nil
}
