package runs

import (
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type effectsLsCmd struct {
	call.TenantFlag
	AllTenants bool `env:"-" help:"List the launches of all tenants instead, by tenant and oldest first. It needs an admin, and --state failed, reconcile or held."`
	filterFlags
	Card string `env:"-" help:"Only launches of this card." placeholder:"CARD"`
	All  bool   `env:"-" help:"Also list timers, write-backs, webhooks and other background work in the table."`
	call.ListFlags
	call.APIFlags
}

// Run lists launches.
func (c *effectsLsCmd) Run(ctx context.Context, std output.Streams) error {
	if err := errors.Join(c.check(), c.Check()); err != nil {
		return err
	}
	if c.AllTenants {
		return c.listFleet(ctx, std)
	}
	query := c.query()
	if c.Card != "" {
		query.Set("card", c.Card)
	}
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		var err error
		if c.ForPeople() {
			err = c.table(ctx, a, query)
		} else {
			err = c.List(ctx, a, c.Path("effects"), query, nil)
		}
		if c.Card != "" {
			err = call.NoCard(c.Tenant, c.Card, err)
		}
		return c.unknown(ctx, a, c.Tenant, err)
	})
}

// leavesOut reports whether the table omits a launch. A filter asks for the timers and actions that it selects.
func (c *effectsLsCmd) leavesOut(e *api.Effect) bool {
	asked := c.Subscription != "" || c.Reason != "any" || (c.State != "any" && c.State != string(trigger.StateDone))
	return !c.All && isBackground(e) && (!asked || e.Job().ForHook())
}

const (
	// leftOutMax is how much background work a table looks past, such as the timers of all cards.
	leftOutMax = 50_000
	// skipPage is how much of it one request skips.
	skipPage = 100
	// readsMax is how often a table reads more launches to fill its limit.
	readsMax = 200
)

// skipBackground moves a cursor past the pages that have only what the table omits, and counts those launches.
func (c *effectsLsCmd) skipBackground(ctx context.Context, a *call.APIClient, query url.Values, after string) (next string, skipped int, _ error) {
	for next = after; next != "" && skipped < leftOutMax; {
		query.Set("after", next)
		page, err := a.Pages(ctx, c.Path("effects"), query, skipPage)
		if err != nil {
			return "", 0, err
		}
		launches, err := decodeLaunches(page.Items)
		showsSome := slices.ContainsFunc(launches, func(e api.Effect) bool { return !c.leavesOut(&e) })
		if err != nil || len(launches) == 0 || showsSome {
			return next, skipped, err
		}
		skipped += len(launches)
		next = page.After()
	}
	return next, skipped, nil
}

// table prints the runs in progress, however old they are, and then the other launches.
func (c *effectsLsCmd) table(ctx context.Context, a *call.APIClient, query url.Values) error {
	var shown client.Page
	var ids []string
	leftOut := 0
	read := func(state, after string) (next string, err error) {
		query.Set("state", state)
		query.Set("after", after)
		withChanges := maps.Clone(query) // skipBackground does without their cost
		withChanges.Set("changes", "true")
		page, err := a.Pages(ctx, c.Path("effects"), withChanges, c.Limit-len(ids))
		if err != nil {
			return "", err
		}
		launches, err := decodeLaunches(page.Items)
		for i := range launches {
			e := &launches[i]
			onFirstPage := c.State == "any" && c.After != "" && e.State == trigger.StateRunning
			switch {
			case onFirstPage, slices.Contains(ids, e.ID):
			case c.leavesOut(e):
				leftOut++
			default:
				ids = append(ids, e.ID)
				shown.Items = append(shown.Items, page.Items[i])
			}
		}
		return page.After(), err
	}
	if c.State == "any" && c.After == "" {
		if _, err := read(string(trigger.StateRunning), ""); err != nil {
			return err
		}
	}
	next, ended := c.After, false
	for range readsMax {
		if ended || len(ids) >= c.Limit || leftOut >= leftOutMax {
			break
		}
		listed := len(ids)
		var err error
		if next, err = read(c.body().State, next); err != nil {
			return err
		}
		if len(ids) == listed {
			var skipped int
			if next, skipped, err = c.skipBackground(ctx, a, query, next); err != nil {
				return err
			}
			leftOut += skipped
		}
		ended = next == ""
	}
	if len(ids) == 0 {
		if err := a.TenantThere(ctx, c.Path("effects")); err != nil {
			return err
		}
	}
	if len(ids) == 0 && c.Card != "" {
		if _, err := a.Get(ctx, c.Path("cards", c.Card), nil, nil); err != nil {
			return err
		}
	}
	c.NamePage(ctx, a, c.Path("effects"), &shown)
	if err := c.PrintItems(a, view.EffectColumns, &shown); err != nil {
		return err
	}
	if leftOut > 0 {
		a.Note("%d left out (timers, write-backs and other background work): --all lists them.", leftOut)
	}
	if next != "" {
		a.Note(call.MoreNote, next)
	} else if !ended {
		a.Note("There may be more: raise --limit.")
	}
	return nil
}
