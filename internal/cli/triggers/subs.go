package triggers

import (
	"cmp"
	"context"
	"math"
	"net/http"
	"net/url"
	"slices"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/explain"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/rule/ruletype"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
)

// TriggersCmd is `triggerd triggers`.
type TriggersCmd struct {
	Ls      subsLsCmd                                                                                  `cmd:"" help:"List triggers: whether each is enabled, and when it last fired."`
	Show    subsShowCmd                                                                                `cmd:"" help:"Show one trigger."`
	Create  resource.CreateCmd[resource.SubscriptionKind, newSubscriptionFlags, *newSubscriptionFlags] `cmd:"" help:"Create a trigger: when a card does this, launch that bot."`
	Edit    resource.EditCmd[resource.SubscriptionKind, subscriptionFlags, *subscriptionFlags]         `cmd:"" help:"Edit a trigger."`
	Replace resource.ReplaceCmd[resource.SubscriptionKind]                                             `cmd:"" help:"Replace a trigger with the contents of a file."`
	Delete  resource.DeleteCmd[resource.SubscriptionKind]                                              `cmd:"" help:"Delete a trigger."`
	Enable  resource.EnableCmd[resource.SubscriptionKind]                                              `cmd:"" help:"Enable a trigger: it fires for events from now on."`
	Disable resource.DisableCmd[resource.SubscriptionKind]                                             `cmd:"" help:"Disable a trigger."`
	Pause   subsPauseCmd                                                                               `cmd:"" help:"Hold the launches of a trigger."`
	Resume  subsResumeCmd                                                                              `cmd:"" help:"Resume a trigger, and release or discard its held launches."`
	Run     subsRunCmd                                                                                 `cmd:"" help:"Launch the bot of a trigger now, regardless of its conditions. Or apply it to all matching cards."`
	Undo    subsUndoCmd                                                                                `cmd:"" help:"Pause a trigger, and revert what its actions have changed on cards."`

	Explain explain.Cmd   `cmd:"" help:"Explain why a card did or did not fire."`
	DryRun  subsDryRunCmd `cmd:"" help:"Test a trigger, or a draft, on past events. Launches nothing."`
	Log     subsLogCmd    `cmd:"" help:"List a trigger's launches."`
}

// subsFiredMax is how many of the tenant's latest effects subs ls reads, to say when each
// subscription fired last.
const subsFiredMax = 100

type subsLsCmd struct {
	call.TenantFlag
	call.ListFlags
	call.APIFlags
}

// Run lists subscriptions.
func (c *subsLsCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		cols := view.SubColumns
		if c.ForPeople() {
			latest, err := a.Pages(ctx, c.Path("effects"), nil, subsFiredMax)
			if err != nil {
				return call.NoTenant(c.Tenant, err)
			}
			if cols, err = firedColumn(latest); err != nil {
				return err
			}
		}
		query := url.Values{} // List adds the cursor
		if err := c.List(ctx, a, c.Path("subscriptions"), query, cols); err != nil {
			return call.NoTenant(c.Tenant, err)
		}
		if c.ForPeople() {
			noteFailures(ctx, a, c.Tenant, query, c.Limit)
		}
		return nil
	})
}

type subsShowCmd struct {
	resource.ShowCmd[resource.SubscriptionKind]
}

// Run shows a subscription.
func (c *subsShowCmd) Run(ctx context.Context, std output.Streams) error {
	return resource.WithResource[resource.SubscriptionKind](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		if err := c.Print(ctx, a, path); err != nil {
			return err
		}
		if c.ForPeople() {
			noteFailures(ctx, a, c.Tenant, url.Values{"name": {c.Name}}, math.MaxInt)
		}
		return nil
	})
}

// firedColumn returns view.SubColumns with one that says when each subscription fired last, by the
// tenant's latest effects.
func firedColumn(latest *client.Page) ([]output.Column, error) {
	fired, unknown := map[string]string{}, ""
	for _, text := range latest.Items {
		i, err := output.DecodeItem(text)
		if err != nil {
			return nil, err
		}
		at := wording.Ago(i.Time("created_at"))
		if name := i.Str("subscription"); fired[name] == "" {
			fired[name] = at
		}
		if latest.After() != "" {
			unknown = "over " + at
		}
	}
	column := output.Column{Head: "FIRED", Show: func(i output.Item) string { return cmp.Or(fired[i.Str("name")], unknown) }}
	return slices.Insert(slices.Clone(view.SubColumns), 4, column), nil
}

type subsPauseCmd struct {
	resource.NamedFlags
	call.NoteFlag
	call.APIFlags
}

// Run pauses a subscription.
func (c *subsPauseCmd) Run(ctx context.Context, std output.Streams) error {
	return resource.WithResource[resource.SubscriptionKind](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		var p api.SubscriptionPause
		if err := a.Post(ctx, path+"/pause", api.NoteBody{Note: c.Note}, &p); err != nil {
			return err
		}
		return a.Say("trigger %s is paused by %s: its launches are held until you resume it", p.Name, p.By)
	})
}

type subsRunCmd struct {
	resource.NamedFlags
	Card string `env:"-" help:"The card to run it for, such as octo/hello#12 or work-7. Triggers that fire for cards need one, or --all." placeholder:"CARD" xor:"cards"`
	All  bool   `env:"-" help:"Apply it to all unfinished cards that meet its conditions now. It is the default for a schedule with a board." xor:"cards"`
	Yes  bool   `env:"-" help:"Don't ask before running it for all cards."`
	call.OutputFlag
	call.APIFlags
}

// Run runs a subscription.
func (c *subsRunCmd) Run(ctx context.Context, std output.Streams) error {
	if c.Card != "" {
		if err := call.CheckCards(c.Card); err != nil {
			return err
		}
	}
	return resource.WithResource[resource.SubscriptionKind](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		if c.Card == "" {
			var sub api.Subscription
			if _, err := a.Get(ctx, path, nil, &sub); err != nil {
				return err
			}
			if c.All || sub.Sweeps() {
				return c.runAll(ctx, std, a, path, !c.Yes && sub.Type() != ruletype.Digest)
			}
		}
		var run api.RunStarted
		if err := a.Create(ctx, path+"/run", api.RunBody{Card: api.CardText(c.Card)}, &run); err != nil {
			return err
		}
		return c.printRan(ctx, a, run)
	})
}

type subsResumeCmd struct {
	resource.NamedFlags
	Discard bool `env:"-" help:"Discard its unsent launches instead of releasing them."`
	call.APIFlags
}

// Run resumes a subscription.
func (c *subsResumeCmd) Run(ctx context.Context, std output.Streams) error {
	body, became := api.ResumeBody{Held: "release"}, "released"
	if c.Discard {
		body.Held, became = "discard", "discarded"
	}
	return resource.WithResource[resource.SubscriptionKind](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		var p api.SubscriptionPause
		if err := a.Post(ctx, path+"/resume", body, &p); err != nil {
			return err
		}
		if err := a.Say("trigger %s is resumed; %d held launches were %s, others follow within seconds", p.Name, p.Released+p.Discarded, became); err != nil {
			return err
		}
		if p.Warning != "" {
			a.Note("warning: %s", p.Warning)
		}
		if c.Discard {
			a.Note("Timers that are not due keep waiting, except those of a storm that caused the pause. The number includes those.")
		}
		return nil
	})
}

type subsLogCmd struct {
	resource.NamedFlags
	All bool `env:"-" help:"Also list timers that wait, or have ended without firing, in the table."`
	call.ListFlags
	call.APIFlags
}

// Run lists what a subscription made.
func (c *subsLogCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	return resource.WithResource[resource.SubscriptionKind](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		var sub api.Subscription
		if c.ForPeople() && !c.All {
			// A deleted trigger can still have a log.
			if _, err := a.Get(ctx, path, nil, &sub); err != nil && !call.IsStatus(err, http.StatusNotFound) {
				return err
			}
		}
		if sub.For == "" && sub.Idle == "" {
			return c.List(ctx, a, path+"/log", nil, view.EffectColumns)
		}
		if err := c.List(ctx, a, path+"/log", url.Values{"no_timers": {"true"}}, view.EffectColumns); err != nil {
			return err
		}
		a.Note("Timers that have not fired are left out: --all lists them.")
		return nil
	})
}
