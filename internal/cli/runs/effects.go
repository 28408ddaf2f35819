package runs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// LaunchesCmd is `triggerd launches`.
type LaunchesCmd struct {
	Ls      effectsLsCmd      `cmd:"" help:"List launches with their card, result and reason: runs in progress first, then the newest."`
	Causes  causesCmd         `cmd:"" help:"Count failed launches, and those that wait for a failing bot, by cause, in one tenant or in all."`
	Show    effectsShowCmd    `cmd:"" help:"Show one launch, and the commands that apply to it."`
	Retry   effectsReplayCmd  `cmd:"" help:"Retry failed launches. The idempotency key is kept, unless the bot's run failed or was lost."`
	Rerun   effectsRerunCmd   `cmd:"" help:"Launch a done or failed launch again, with a new idempotency key and a new body."`
	Discard effectsDiscardCmd `cmd:"" help:"Discard pending, held or failed launches."`
	Release effectsReleaseCmd `cmd:"" help:"Release held launches, even if their trigger is paused."`
	Stop    effectsStopCmd    `cmd:"" help:"Ask a bot to stop a run."`
	Resolve effectsResolveCmd `cmd:"" help:"Resolve an unconfirmed launch: confirm that the bot received it, or send it again."`

	Watch  runsWatchCmd  `cmd:"" hidden:"" help:"Same as runs watch."`
	Logs   runsLogsCmd   `cmd:"" hidden:"" help:"Same as runs logs."`
	Answer runsAnswerCmd `cmd:"" hidden:"" help:"Same as runs answer."`
}

// Help implements kong.HelpProvider.
func (LaunchesCmd) Help() string {
	return `A launch is named after its event and its trigger: 12/ship. The name of its card works too, if it is clear which launch is meant.`
}

// filterFlags choose rows.
type filterFlags struct {
	State        string        `env:"-" help:"Only launches in this state: ${enum}." enum:"any,pending,claimed,running,done,failed,reconcile,held,waiting,discarded" default:"any"`
	Subscription string        `name:"trigger" env:"-" help:"Only launches of this trigger." placeholder:"TRIGGER"`
	Bot          string        `env:"-" help:"Only launches of this bot." placeholder:"BOT"`
	Reason       string        `env:"-" help:"Only launches that failed, are held or are waiting for this reason: ${enum}." enum:"any,not_due,blocked,order,unconnected,unwarned,answered,issue_open,card_changes,restore_paused,exhausted,permanent,lease_exhausted,poison,run_failed,run_lost,paused,storm,disabled,deleted,changed,bot_deleted,no_body,approval,card_limit,rounds,outsider,outsider_edit,not_planned" default:"any"`
	OlderThan    time.Duration `env:"-" help:"Only launches that have not changed for this long: 90m, 7d."`
	NewerThan    time.Duration `env:"-" help:"Only launches that changed within this time: 90m, 7d."`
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
		{"--trigger", f.Subscription != ""},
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
func (f *filterFlags) unknown(ctx context.Context, a *call.APIClient, tenant string, err error) error {
	return call.NoTenant(tenant, resource.UnknownName(ctx, a, err, tenant, map[*resource.Resource]string{&resource.BotResource: f.Bot, &resource.SubscriptionResource: f.Subscription}))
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

// effectTenant is the tenant of effects that are named by their short ids.
type effectTenant struct {
	Tenant string `help:"The tenant; by default that of the login or the token, or the only one." placeholder:"ID"`
}

// launchArg names a launch.
type launchArg struct {
	ID string `arg:"" name:"launch" help:"A launch, such as 12/ship, or its card, such as work-7."`
	effectTenant
}

func (c *launchArg) UsualTenant() *string {
	if !needsTenant(c.ID) {
		return nil
	}
	return &c.Tenant
}

// effectError tells what to do about an error.
func (t *effectTenant) effectError(ctx context.Context, a *call.APIClient, id string, err error) error {
	err = call.Missing(err, "there is no launch %s: `triggerd launches ls` lists them", id)
	if call.IsStatus(err, http.StatusConflict) {
		return fmt.Errorf("%s: %w; `triggerd launches show '%s'%s` shows it", id, err, id, t.tenantHint(ctx, a, id))
	}
	return err
}

type effectsShowCmd struct {
	launchArg
	call.WebFlag
	Log bool `env:"-" hidden:"" help:"Same as runs logs."`
	call.OutputFlag
	call.APIFlags
}

// Run shows one effect.
func (c *effectsShowCmd) Run(ctx context.Context, std output.Streams) error {
	if c.Log {
		return (&runsLogsCmd{launchArg: c.launchArg, APIFlags: c.APIFlags}).Run(ctx, std)
	}
	return c.withLaunch(ctx, &c.APIFlags, std, c.ID, "", func(a *call.APIClient, _, path string) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, path, nil, &text); err != nil {
			return err
		}
		if c.Web {
			return c.Browse(ctx, a, path)
		}
		if !c.ForPeople() {
			return c.Print(a.Out, text)
		}
		row, err := output.DecodeItem(c.NameColumns(ctx, a, path)(text))
		if err != nil {
			return err
		}
		if err := view.ShowEffect(a.Out, row, c.tenantHint(ctx, a, c.ID)); err != nil {
			return err
		}
		launch := view.EffectOf(row)
		err = view.ShowExchanges(std.Err, launch.Exchanges...)
		if launch.BodiesHidden {
			a.Note("Only those who may edit the bot see the bodies.")
		}
		return err
	})
}

type effectsStopCmd struct {
	launchArg
	call.NoteFlag
	call.APIFlags
}

// Run asks for the end of a run.
func (c *effectsStopCmd) Run(ctx context.Context, std output.Streams) error {
	return c.withLaunch(ctx, &c.APIFlags, std, c.ID, "stop", func(a *call.APIClient, _, path string) error {
		var out api.Stopped
		if err := a.Post(ctx, path, api.NoteBody{Note: c.Note}, &out); err != nil {
			return err
		}
		if out.State.Over() {
			return a.Say("the run of %s was stopped", out.Bot)
		}
		if out.Told {
			return a.Say("%s was asked to stop", out.Bot)
		}
		a.Note("If the bot has crashed, `triggerd launches discard` ends the run now, and frees its slot.")
		return a.Say("%s will be asked to stop when the run next reports", out.Bot)
	})
}

// RunsCmd is `triggerd runs`.
type RunsCmd struct {
	Ls     runsLsCmd      `cmd:"" help:"List runs with their card, cost and status: those in progress first."`
	Show   effectsShowCmd `cmd:"" help:"Show a run's steps, its whole question or result, and the commands that apply to it."`
	Watch  runsWatchCmd   `cmd:"" help:"Follow a run's output until it ends."`
	Logs   runsLogsCmd    `cmd:"" help:"Print a run's log."`
	Stop   effectsStopCmd `cmd:"" help:"Ask the bot to stop a run."`
	Ask    runsAskCmd     `cmd:"" help:"Inside a run: ask a question, wait, and print the answer."`
	Answer runsAnswerCmd  `cmd:"" help:"Answer the question of a run."`

	Approve runsApproveCmd `cmd:"" help:"Show a request for permission, and allow it once."`

	Retry effectsReplayCmd `cmd:"" hidden:"" help:"Same as launches retry."`
	Rerun effectsRerunCmd  `cmd:"" hidden:"" help:"Same as launches rerun."`
}

// Help implements kong.HelpProvider.
func (RunsCmd) Help() string {
	return `A run is what a bot does after it accepts a launch. Bots with --reports report their progress.`
}

type effectsResolveCmd struct {
	launchArg
	Confirmed bool   `env:"-" help:"The bot received it: mark the launch as done."`
	RunID     string `env:"-" help:"With --confirmed: the bot's id for the run." placeholder:"ID"`
	SendAgain bool   `env:"-" help:"Send it once more; the bot may receive it twice."`
	StartedAt string `env:"-" name:"delivery-started-at" help:"With --send-again: the delivery that you checked, as delivery_started_at in launches show." placeholder:"TIME"`
	Yes       bool   `env:"-" help:"With --send-again: accept that the bot may receive it twice."`
	call.NoteFlag
	call.APIFlags
}

// Run resolves one effect.
func (c *effectsResolveCmd) Run(ctx context.Context, std output.Streams) error {
	body := api.ResolveBody{As: "confirmed", RunID: c.RunID, Note: c.Note}
	switch {
	case c.Confirmed == c.SendAgain:
		return errors.New("pass either --confirmed (the bot received it) or --send-again: check the bot's own log to decide")
	case c.Confirmed && (c.StartedAt != "" || c.Yes):
		return errors.New("--delivery-started-at and --yes require --send-again")
	case c.SendAgain && c.RunID != "":
		return errors.New("--run-id requires --confirmed")
	case c.SendAgain && c.StartedAt == "":
		return fmt.Errorf("--delivery-started-at: is required with --send-again, as `triggerd launches show '%s'` shows it", c.ID)
	case c.SendAgain && !c.Yes:
		return errors.New("--yes: is required with --send-again: the bot may receive it twice")
	case c.SendAgain:
		at, err := time.Parse(time.RFC3339Nano, c.StartedAt)
		if err != nil {
			return tracker.Fieldf("--delivery-started-at", "must be a time as launches show prints it: 2026-11-30T09:33:48.111Z")
		}
		body.As, body.StartedAt, body.Confirm = "send_again", &at, true
	}
	return c.withLaunch(ctx, &c.APIFlags, std, c.ID, "resolve", func(a *call.APIClient, _, path string) error {
		var row api.Effect
		if err := a.Post(ctx, path, body, &row); err != nil {
			return err
		}
		return a.Say("%s is %s", trigger.ShortID(row.ID), row.State)
	})
}
