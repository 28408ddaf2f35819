package main

import (
	"cmp"
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
)

type subsCmd struct {
	Ls      subsLsCmd                                                                `cmd:"" help:"List triggers: whether each is enabled, and when it last fired."`
	Show    showCmd[subscriptionKind]                                                `cmd:"" help:"Show one trigger."`
	Create  createCmd[subscriptionKind, newSubscriptionFlags, *newSubscriptionFlags] `cmd:"" help:"Create a trigger: when a card does this, launch that bot."`
	Edit    editCmd[subscriptionKind, subscriptionFlags, *subscriptionFlags]         `cmd:"" help:"Edit a trigger."`
	Replace replaceCmd[subscriptionKind]                                             `cmd:"" help:"Replace a trigger with the contents of a file."`
	Delete  deleteCmd[subscriptionKind]                                              `cmd:"" help:"Delete a trigger."`
	Enable  enableCmd[subscriptionKind]                                              `cmd:"" help:"Enable a trigger: it fires for events from now on."`
	Disable disableCmd[subscriptionKind]                                             `cmd:"" help:"Disable a trigger."`
	Pause   subsPauseCmd                                                             `cmd:"" help:"Hold the launches of a trigger."`
	Resume  subsResumeCmd                                                            `cmd:"" help:"Resume a trigger, and release or discard its held launches."`
	Run     subsRunCmd                                                               `cmd:"" help:"Launch the bot of a trigger now, regardless of its conditions. Or apply it to all matching cards."`

	Explain subsExplainCmd `cmd:"" help:"Explain why a card did or did not fire."`
	DryRun  subsDryRunCmd  `cmd:"" help:"Test a trigger, or a draft, on past events. Launches nothing."`
	Log     subsLogCmd     `cmd:"" help:"List a trigger's launches."`
}

// subsFiredMax is how many of the tenant's latest effects subs ls reads, to say when each
// subscription fired last.
const subsFiredMax = 100

type subsLsCmd struct {
	tenantFlag
	listFlags
	apiFlags
}

// Run lists subscriptions.
func (c *subsLsCmd) Run(ctx context.Context, std streams) error {
	if err := c.check(); err != nil {
		return err
	}
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		cols := subColumns
		if c.forPeople() {
			latest, err := a.Pages(ctx, c.path("effects"), nil, subsFiredMax)
			if err != nil {
				return noTenant(c.Tenant, err)
			}
			if cols, err = firedColumn(latest); err != nil {
				return err
			}
		}
		return noTenant(c.Tenant, c.list(ctx, a, c.path("subscriptions"), nil, cols))
	})
}

// firedColumn returns subColumns with one that says when each subscription fired last, by the
// tenant's latest effects.
func firedColumn(latest *client.Page) ([]column, error) {
	fired, unknown := map[string]string{}, ""
	for _, text := range latest.Items {
		i, err := decodeItem(text)
		if err != nil {
			return nil, err
		}
		at := wording.Ago(i.time("created_at"))
		if name := i.str("subscription"); fired[name] == "" {
			fired[name] = at
		}
		if latest.After() != "" {
			unknown = "over " + at
		}
	}
	column := column{head: "FIRED", show: func(i item) string { return cmp.Or(fired[i.str("name")], unknown) }}
	return slices.Insert(slices.Clone(subColumns), 3, column), nil
}

type subsPauseCmd struct {
	namedFlags
	noteFlag
	apiFlags
}

// Run pauses a subscription.
func (c *subsPauseCmd) Run(ctx context.Context, std streams) error {
	return withResource[subscriptionKind](ctx, std, &c.apiFlags, c.tenantFlag, c.Name, func(a *apiClient, path string) error {
		var p api.SubscriptionPause
		if err := a.Post(ctx, path+"/pause", api.NoteBody{Note: c.Note}, &p); err != nil {
			return err
		}
		return a.say("trigger %s is paused by %s: its launches are held until you resume it", p.Name, p.By)
	})
}

type subsRunCmd struct {
	namedFlags
	Card string `env:"-" help:"The card to run it for, such as octo/hello#12 or work-7. Triggers that fire for cards need one, or --all." placeholder:"CARD" xor:"cards"`
	All  bool   `env:"-" help:"Apply it to all unfinished cards that meet its conditions now. It is the default for a schedule with a board." xor:"cards"`
	Yes  bool   `env:"-" help:"Don't ask before running it for all cards."`
	outputFlag
	apiFlags
}

// Run runs a subscription.
func (c *subsRunCmd) Run(ctx context.Context, std streams) error {
	if c.Card != "" {
		if err := checkCards(c.Card); err != nil {
			return err
		}
	}
	return withResource[subscriptionKind](ctx, std, &c.apiFlags, c.tenantFlag, c.Name, func(a *apiClient, path string) error {
		if c.Card == "" {
			var sub api.Subscription
			if _, err := a.Get(ctx, path, nil, &sub); err != nil {
				return err
			}
			if c.All || sub.Sweeps() {
				return c.runAll(ctx, std, a, path, !c.Yes && !sub.Digest)
			}
		}
		var run api.RunStarted
		if err := a.Create(ctx, path+"/run", api.RunBody{Card: api.CardText(c.Card)}, &run); err != nil {
			return err
		}
		return c.printRan(a, run)
	})
}

type subsResumeCmd struct {
	namedFlags
	Discard bool `env:"-" help:"Discard its unsent launches instead of releasing them."`
	apiFlags
}

// Run resumes a subscription.
func (c *subsResumeCmd) Run(ctx context.Context, std streams) error {
	body, became := api.ResumeBody{Held: "release"}, "released"
	if c.Discard {
		body.Held, became = "discard", "discarded"
	}
	return withResource[subscriptionKind](ctx, std, &c.apiFlags, c.tenantFlag, c.Name, func(a *apiClient, path string) error {
		var p api.SubscriptionPause
		if err := a.Post(ctx, path+"/resume", body, &p); err != nil {
			return err
		}
		return a.say("trigger %s is resumed; %d held launches were %s, others follow within seconds", p.Name, p.Released+p.Discarded, became)
	})
}
