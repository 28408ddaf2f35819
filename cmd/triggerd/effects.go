package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type effectsCmd struct {
	Ls      effectsLsCmd      `cmd:"" help:"List what was launched, newest first: of which card, what came of it, and why."`
	Show    effectsShowCmd    `cmd:"" help:"Show one effect, and the commands that can follow."`
	Replay  effectsReplayCmd  `cmd:"" aliases:"retry" help:"Try failed launches again. The idempotency key stays, so that a bot can tell."`
	Rerun   effectsRerunCmd   `cmd:"" help:"Launch again what is done or failed. The idempotency key and the body are new."`
	Discard effectsDiscardCmd `cmd:"" aliases:"cancel" help:"Cancel launches that wait, and give up failed or held ones."`
	Release effectsReleaseCmd `cmd:"" help:"Launch what is held, even if its subscription is paused."`
	Stop    effectsStopCmd    `cmd:"" help:"Tell a bot to end a run."`
	Resolve effectsResolveCmd `cmd:"" help:"Say whether a bot got a launch that can't be repeated, or send it again."`
}

// Help implements kong.HelpProvider.
func (effectsCmd) Help() string {
	return `An effect is what one event launches for one subscription: 12/ship.

    triggerd effects ls --state failed --newer-than 1d
    triggerd effects show 12/ship
    triggerd effects replay 12/ship
    triggerd effects replay --all --state failed --bot implementer`
}

// filterFlags choose rows.
type filterFlags struct {
	State        string        `env:"-" help:"Only effects in this state: ${enum}." enum:"any,pending,claimed,running,done,failed,reconcile,held,discarded" default:"any"`
	Subscription string        `env:"-" help:"Only effects of this subscription." placeholder:"SUBSCRIPTION"`
	Bot          string        `env:"-" help:"Only effects of this bot." placeholder:"BOT"`
	Reason       string        `env:"-" help:"Only effects that failed, or are held, for this reason: ${enum}." enum:"any,exhausted,permanent,lease_exhausted,poison,run_failed,run_lost,paused,storm,disabled,deleted,changed,approval,card_limit,outsider,outsider_edit" default:"any"`
	OlderThan    time.Duration `env:"-" help:"Only effects that did not change for this long: 90m, 7d."`
	NewerThan    time.Duration `env:"-" help:"Only effects that changed within this time: 90m, 7d."`
}

func (f *filterFlags) check() error {
	for flag, d := range map[string]time.Duration{"--older-than": f.OlderThan, "--newer-than": f.NewerThan} {
		if d < 0 {
			return tracker.Fieldf(flag, "must be positive, such as 90m or 7d")
		}
	}
	return nil
}

// given names the filters that were given.
func (f *filterFlags) given() (flags []string) {
	for _, flag := range []struct {
		name string
		set  bool
	}{
		{"--state", f.State != "any"},
		{"--subscription", f.Subscription != ""},
		{"--bot", f.Bot != ""},
		{"--reason", f.Reason != "any"},
		{"--older-than", f.OlderThan != 0},
		{"--newer-than", f.NewerThan != 0},
	} {
		if flag.set {
			flags = append(flags, flag.name)
		}
	}
	return flags
}

// unknown says what a call with the filter did not find.
func (f *filterFlags) unknown(ctx context.Context, a *apiClient, tenant string, err error) error {
	return noTenant(tenant, a.unknown(ctx, err, tenant, map[*resource]string{&botResource: f.Bot, &subscriptionResource: f.Subscription}))
}

// query is the filter as the API takes it.
func (f *filterFlags) query() url.Values {
	b := f.body()
	q := url.Values{}
	for name, v := range map[string]string{
		"state": b.State, "subscription": b.Subscription, "bot": b.Bot, "reason": b.Reason, "older_than": b.OlderThan, "newer_than": b.NewerThan,
	} {
		if v != "" {
			q.Set(name, v)
		}
	}
	return q
}

func (f *filterFlags) body() api.BulkFilter {
	set := func(v string) string {
		if v == "any" {
			return ""
		}
		return v
	}
	ago := func(a time.Duration) string {
		if a == 0 {
			return ""
		}
		return a.String()
	}
	return api.BulkFilter{
		State: set(f.State), Subscription: f.Subscription, Bot: f.Bot, Reason: set(f.Reason), OlderThan: ago(f.OlderThan), NewerThan: ago(f.NewerThan),
	}
}

type effectsLsCmd struct {
	tenantFlag
	filterFlags
	listFlags
	apiFlags
}

// Run lists effects.
func (c *effectsLsCmd) Run(ctx context.Context, std streams) error {
	if err := errors.Join(c.filterFlags.check(), c.listFlags.check()); err != nil {
		return err
	}
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		return c.unknown(ctx, a, c.Tenant, c.list(ctx, a, c.path("effects"), c.query(), effectColumns))
	})
}

// effectTenant is the tenant of effects that are named by their short ids.
type effectTenant struct {
	Tenant string `help:"The tenant." placeholder:"ID"`
}

// effectPath returns the path of an effect's calls.
func (t *effectTenant) effectPath(id string, verb ...string) (string, error) {
	tenantID := t.Tenant
	if _, short := trigger.ParseShortID(id); !short {
		// As a bot gets it, with the tenant.
		var rest string
		tenantID, rest, _ = strings.Cut(id, "/")
		if !tracker.ValidName(tenantID) || !strings.ContainsAny(rest, "|>!") {
			return "", fmt.Errorf("%s: is no effect's id, such as 12/ship: `triggerd effects ls` lists them", id)
		}
	}
	if tenantID == "" {
		return "", tracker.Fieldf("--tenant", "is required")
	}
	return tenantPath(tenantID, append([]string{"effects", id}, verb...)...), checkTenant(tenantID)
}

// effectError tells what to do about an error.
func effectError(id string, err error) error {
	err = missing(err, "there is no effect %s: `triggerd effects ls` lists them", id)
	if isStatus(err, http.StatusConflict) {
		return fmt.Errorf("%s: %w; `triggerd effects show '%s'` shows it", id, err, id)
	}
	return err
}

type effectsShowCmd struct {
	ID string `arg:"" help:"The effect's id, from effects ls."`
	effectTenant
	outputFlag
	apiFlags
}

// Run shows one effect.
func (c *effectsShowCmd) Run(ctx context.Context, std streams) error {
	path, err := c.effectPath(c.ID)
	if err != nil {
		return err
	}
	return c.with(ctx, std, func(a *apiClient) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, path, nil, &text); err != nil {
			return effectError(c.ID, err)
		}
		if !c.forPeople() {
			return c.print(a.out, text)
		}
		row, err := decodeItem(c.nameColumns(ctx, a, path)(text))
		if err != nil {
			return err
		}
		return showEffect(a.out, row)
	})
}

type effectsStopCmd struct {
	ID string `arg:"" help:"The effect's id, from runs ls."`
	effectTenant
	noteFlag
	apiFlags
}

// Run asks for the end of a run.
func (c *effectsStopCmd) Run(ctx context.Context, std streams) error {
	path, err := c.effectPath(c.ID, "stop")
	if err != nil {
		return err
	}
	return c.with(ctx, std, func(a *apiClient) error {
		var out api.Stopped
		if err := a.Post(ctx, path, api.NoteBody{Note: c.Note}, &out); err != nil {
			return effectError(c.ID, err)
		}
		if out.Told {
			return a.say("%s was told to stop", out.Bot)
		}
		return a.say("%s is told to stop when triggerd next hears of the run", out.Bot)
	})
}

type runsCmd struct {
	Ls   runsLsCmd      `cmd:"" help:"List the runs that go on: of which card, and what the bot says. -o wide has where to watch."`
	Show effectsShowCmd `cmd:"" help:"Show a run: each step of it, and what can follow."`
	Stop effectsStopCmd `cmd:"" help:"Tell the bot to end a run."`
}

// Help implements kong.HelpProvider.
func (runsCmd) Help() string {
	return `A run is what a bot does after it accepted a launch. Bots that report (--reports) say how it goes. Runs that ended are among the effects: triggerd effects ls.`
}

type runsLsCmd struct {
	tenantFlag
	Bot string `env:"-" help:"Only runs of this bot." placeholder:"BOT"`
	listFlags
	apiFlags
}

// Run lists the runs that go on.
func (c *runsLsCmd) Run(ctx context.Context, std streams) error {
	if err := c.check(); err != nil {
		return err
	}
	f := filterFlags{State: string(trigger.StateRunning), Bot: c.Bot, Reason: "any"}
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		return f.unknown(ctx, a, c.Tenant, c.list(ctx, a, c.path("effects"), f.query(), runColumns))
	})
}

type effectsResolveCmd struct {
	ID        string `arg:"" help:"The effect's id, from effects ls --state reconcile."`
	Confirmed bool   `env:"-" help:"The bot did get it: the effect is done."`
	RunID     string `env:"-" help:"With --confirmed: what the bot called the run." placeholder:"ID"`
	SendAgain bool   `env:"-" help:"Send it once more; the bot may get it twice."`
	StartedAt string `env:"-" name:"delivery-started-at" help:"With --send-again: the delivery that you looked at, delivery_started_at of effects show." placeholder:"TIME"`
	Yes       bool   `env:"-" help:"With --send-again: yes, the bot may get it twice."`
	effectTenant
	noteFlag
	apiFlags
}

// Run resolves one effect.
func (c *effectsResolveCmd) Run(ctx context.Context, std streams) error {
	path, err := c.effectPath(c.ID, "resolve")
	if err != nil {
		return err
	}
	body := api.ResolveBody{As: "confirmed", RunID: c.RunID, Note: c.Note}
	switch {
	case c.Confirmed == c.SendAgain:
		return errors.New("say either --confirmed (the bot did get it) or --send-again: the bot's own log tells")
	case c.Confirmed && (c.StartedAt != "" || c.Yes):
		return errors.New("--delivery-started-at and --yes go with --send-again")
	case c.SendAgain && c.RunID != "":
		return errors.New("--run-id goes with --confirmed")
	case c.SendAgain && c.StartedAt == "":
		return fmt.Errorf("--delivery-started-at: is required with --send-again, as `triggerd effects show '%s'` shows it", c.ID)
	case c.SendAgain && !c.Yes:
		return errors.New("--yes: is required with --send-again: the bot may get it twice")
	case c.SendAgain:
		at, err := time.Parse(time.RFC3339Nano, c.StartedAt)
		if err != nil {
			return tracker.Fieldf("--delivery-started-at", "must be a time as effects show prints it: 2026-11-30T09:33:48.111Z")
		}
		body.As, body.StartedAt, body.Confirm = "send_again", &at, true
	}
	return c.with(ctx, std, func(a *apiClient) error {
		var row api.Effect
		if err := a.Post(ctx, path, body, &row); err != nil {
			return effectError(c.ID, err)
		}
		return a.say("%s is %s", trigger.ShortID(row.ID), row.State)
	})
}
