package triggers

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/explain"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/model/ruletype"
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
	Pause   subsPauseCmd                                                                               `cmd:"" help:"Hold the launches of a trigger, or of a whole policy."`
	Resume  subsResumeCmd                                                                              `cmd:"" help:"Resume a trigger or a policy, and release or discard its held launches."`
	Run     subsRunCmd                                                                                 `cmd:"" help:"Launch the bot of a trigger now, regardless of its conditions. Or apply it to all matching cards."`
	Undo    subsUndoCmd                                                                                `cmd:"" help:"Pause a trigger, and revert what its actions have changed on cards."`

	Explain explain.Cmd   `cmd:"" help:"Explain why a card did or did not fire."`
	DryRun  subsDryRunCmd `cmd:"" help:"Test a trigger, or a draft, on past events. Launches nothing."`
	Log     subsLogCmd    `cmd:"" help:"List what a trigger, or every trigger, has changed and launched."`

	Versions subsVersionsCmd `cmd:"" help:"List a trigger's earlier versions, or print one."`
}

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
		var stats triggerStats
		if c.ForPeople() {
			stats = readStats(ctx, a, c.Tenant, url.Values{"after": {c.After}}, c.Limit)
		}
		cols := slices.Insert(slices.Clone(view.SubColumns), 4, output.Column{Head: "FIRED", Show: stats.fired})
		cols = slices.Insert(cols, 2, output.Column{Head: "POLICY", Path: "status.policy"})
		if err := c.List(ctx, a, c.Path("subscriptions"), nil, cols); err != nil {
			return call.NoTenant(c.Tenant, err)
		}
		stats.noteFailures(ctx, a, c.Tenant)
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
			readStats(ctx, a, c.Tenant, url.Values{"name": {c.Name}}, 1).noteFailures(ctx, a, c.Tenant)
		}
		return nil
	})
}

type subsPauseCmd struct {
	PauseTarget
	call.NoteFlag
	call.APIFlags
}

// Run pauses a subscription.
func (c *subsPauseCmd) Run(ctx context.Context, std output.Streams) error {
	if c.Policy != "" {
		return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error { return c.pausePolicy(ctx, a) })
	}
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
	PauseTarget
	Discard bool `env:"-" help:"Discard its unsent launches instead of releasing them. The discarded timers of an action start again, unless it closes or locks."`
	call.APIFlags
}

// Run resumes a subscription.
func (c *subsResumeCmd) Run(ctx context.Context, std output.Streams) error {
	body, became := api.ResumeBody{Held: "release"}, "released"
	if c.Discard {
		body.Held, became = "discard", "discarded"
	}
	if c.Policy != "" {
		return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error { return c.resumePolicy(ctx, a, body, became) })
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
			noteTimers(a, c.Tenant, p)
			a.Note("Timers that are not due keep waiting, except those of a storm that caused the pause. The number includes those.")
		}
		return nil
	})
}

type subsLogCmd struct {
	Name string `arg:"" optional:"" help:"The trigger's name; all triggers by default."`
	call.TenantFlag
	All bool `env:"-" help:"Also list timers that wait, or have ended without firing, in the table."`
	call.ListFlags
	call.APIFlags
}

// Run lists what a subscription made.
func (c *subsLogCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	if c.Name == "" {
		return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
			query := url.Values{"no_timers": {strconv.FormatBool(c.ForPeople() && !c.All)}}
			cols := slices.Insert(slices.Clone(view.EffectColumns), 1, output.Column{Head: "TRIGGER", Path: "subscription"})
			return call.NoTenant(c.Tenant, c.List(ctx, a, c.Path("subscription-log"), query, cols))
		})
	}
	return resource.WithResource[resource.SubscriptionKind](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		var sub api.Subscription
		if c.ForPeople() {
			// A deleted trigger can still have a log.
			if _, err := a.Get(ctx, path, nil, &sub); err != nil && !call.IsStatus(err, http.StatusNotFound) {
				return err
			}
		}
		if skipped := sub.Skipped; skipped.Why != "" { // such times have no row
			a.Note("Skipped: %s.", skipped.Text())
		}
		if c.All || (sub.For == "" && sub.Idle == "") {
			return c.List(ctx, a, path+"/log", nil, view.EffectColumns)
		}
		if err := c.List(ctx, a, path+"/log", url.Values{"no_timers": {"true"}}, view.EffectColumns); err != nil {
			return err
		}
		a.Note("Timers that have not fired are left out: --all lists them.")
		return nil
	})
}
