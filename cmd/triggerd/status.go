package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// errTroubles says that `status` found something.
var errTroubles = errors.New("not all is well")

type statusCmd struct {
	Tenant string `help:"The tenant; all, which takes an admin's token, by default." placeholder:"ID"`
	Fleet  bool   `env:"-" help:"All tenants, also if TRIGGERD_TENANT names one."`
	outputFlag
	apiFlags
}

// Help implements kong.HelpProvider.
func (statusCmd) Help() string {
	return `Each trouble comes with the command that shows or mends it. The exit code is 0 if all is well, and 3 if not, for monitoring.`
}

// Run says what is not all right.
func (c *statusCmd) Run(ctx context.Context, std streams) error {
	path, where := client.Path("status"), "all tenants"
	if c.Tenant != "" && !c.Fleet {
		if err := checkTenant(c.Tenant); err != nil {
			return err
		}
		path, where = tenantPath(c.Tenant, "status"), "tenant "+c.Tenant
	}
	return c.with(ctx, std, func(a *apiClient) error {
		var text json.RawMessage
		_, err := a.Get(ctx, path, nil, &text)
		switch {
		case where != "all tenants":
			err = noTenant(c.Tenant, err)
		case isStatus(err, http.StatusForbidden), isStatus(err, http.StatusNotFound):
			err = tracker.Fieldf("--tenant", "is required, because the token is not an admin's")
		}
		var report ops.HealthReport
		if err == nil {
			err = json.Unmarshal(text, &report)
		}
		if err == nil {
			if c.forPeople() {
				err = c.say(a, &report, where)
			} else {
				err = c.print(a.out, text)
			}
		}
		if err == nil && len(report.Troubles) > 0 {
			err = errTroubles
		}
		return err
	})
}

func (c *statusCmd) say(a *apiClient, report *ops.HealthReport, where string) error {
	if len(report.Troubles) == 0 {
		return a.say("All is well in %s.", where)
	}
	for i := range report.Troubles {
		if err := c.trouble(a.out, &report.Troubles[i]); err != nil {
			return err
		}
	}
	if report.MoreTenants {
		a.note("There may be more: only the first tenants with troubles were looked at.")
	}
	return nil
}

// trouble prints one trouble: what, how many, since when and why, then the commands.
func (c *statusCmd) trouble(w io.Writer, t *ops.Trouble) error {
	what, commands := c.describe(t)
	var details []string
	switch {
	case t.Since != nil && t.Count > 1:
		details = append(details, "first "+ago(*t.Since))
	case t.Since != nil:
		details = append(details, ago(*t.Since))
	}
	if t.Until != nil {
		details = append(details, "ends "+ago(*t.Until))
	}
	switch {
	case t.Card != "" && t.Count > 1:
		details = append(details, "latest "+t.Card)
	case t.Card != "":
		details = append(details, t.Card)
	}
	if details != nil {
		what += " (" + strings.Join(details, ", ") + ")"
	}
	if t.Cause != "" {
		what += ": " + strings.TrimRight(t.Cause, ".")
	}
	if t.Tenant != "" && t.Tenant != c.Tenant {
		what = t.Tenant + ": " + what
	}
	for i, command := range commands {
		if t.Tenant != "" && t.Tenant != c.Tenant && !strings.Contains(command, "tenants ") {
			command += " --tenant " + t.Tenant
		}
		commands[i] = "triggerd " + command
	}
	severe := slices.Contains([]ops.TroubleKind{
		ops.TroubleNoReplica, ops.TroubleSecret, ops.TroubleLog, ops.TroubleFailed, ops.TroubleReconcile, ops.TroubleHook, ops.TroubleWebhook, ops.TroubleReference, ops.TroubleSubscriptionFails,
	}, t.Kind)
	return printTrouble(w, severe, what, commands...)
}

// printTrouble prints what is wrong, and below it what to do.
func printTrouble(w io.Writer, severe bool, what string, do ...string) error {
	mark, colour := "!", "33"
	if severe {
		mark, colour = "✗", "31"
	}
	if colourful(w) {
		mark = "\x1b[" + colour + "m" + mark + "\x1b[0m"
	}
	var text strings.Builder
	if err := printTexts(&text, [][2]string{{"", what}}); err != nil {
		return err
	}
	_, err := fmt.Fprint(w, mark, strings.TrimPrefix(text.String(), " "))
	for _, line := range do {
		if err == nil {
			_, err = fmt.Fprintln(w, "    "+line)
		}
	}
	return err
}

// describe says what a trouble is, and which commands show or mend it.
func (c *statusCmd) describe(t *ops.Trouble) (what string, commands []string) {
	of := func(thing string) string {
		switch {
		case t.Count == 1:
			return "1 " + thing
		case t.AtLeast:
			return fmt.Sprintf("%d or more %s", t.Count, plural(thing))
		}
		return fmt.Sprintf("%d %s", t.Count, plural(thing))
	}
	show := "effects show " + trigger.ShortID(t.Effect)
	launches := of("launch") + " of " + t.Bot
	if t.Projection != "" {
		launches = of("move") + " by the projection " + t.Projection
	}
	if t.Hook != "" {
		launches = of("change") + " for GitHub, by the hook " + t.Hook + ","
	}
	switch t.Kind {
	case ops.TroubleNoReplica:
		return "no server runs, so nothing is launched", []string{"serve"}
	case ops.TroubleSecret:
		return of("secret") + " of bots and hooks can't be opened", nil
	case ops.TroubleReference:
		for _, of := range [][3]string{{t.Subscription, "subscription", "subs"}, {t.Projection, "projection", "projections"}, {t.Hook, "hook", "hooks"}} {
			if of[0] != "" {
				return of[1] + " " + of[0] + " refers to something deleted", []string{of[2] + " edit " + of[0] + " " + flagFor(t.Cause)}
			}
		}
	case ops.TroubleLog:
		if t.Count == 0 {
			return "the tenant can't be read", []string{"tenants show " + t.Tenant}
		}
		return of("event") + " not read", []string{"tenants show " + t.Tenant}
	case ops.TroubleFailed:
		if t.Reason == trigger.ReasonPoison {
			return of("event") + " could not be handled", []string{show}
		}
		commands = []string{show}
		if t.Hook != "" {
			what, commands = of("change")+" not written to GitHub by the hook "+t.Hook, append(commands, "github check "+t.Hook)
			if t.Count == 1 {
				return what, append(commands, "effects replay "+trigger.ShortID(t.Effect))
			}
			return what, append(commands, "effects replay --all --state failed --reason "+string(t.Reason))
		}
		if t.BotKind == trigger.BotGitHub && t.Status == http.StatusForbidden { // GitHub knows the token
			t.Cause += ". Give the bot's token that access on GitHub, then replay"
		} else if t.Status == http.StatusUnauthorized || t.Status == http.StatusForbidden { // it refuses the signature
			t.Cause += ". Give triggerd the bot's secret, then replay"
			commands = append(commands, "bots rotate "+t.Bot+" --secret-file FILE")
		}
		return launches + " failed", append(commands, strings.TrimSpace("effects replay --all --state failed --reason "+string(t.Reason)+botFlag(t.Bot)))
	case ops.TroubleReconcile:
		return launches + " may or may not have reached the bot", []string{show}
	case ops.TroubleNeedsInput:
		return of("run") + " of " + t.Bot + " waiting for an answer", []string{"runs show " + trigger.ShortID(t.Effect)}
	case ops.TroubleHook:
		return "the hook " + t.Hook + " can't follow GitHub", []string{"github check " + t.Hook}
	case ops.TroubleWebhook:
		return "the hook " + t.Hook + " refused the latest webhook", []string{"github check " + t.Hook}
	case ops.TroubleSubscriptionFails:
		return "subscription " + t.Subscription + " can't be evaluated", []string{"subs show " + t.Subscription}
	case ops.TroubleSubscriptionPaused:
		what = "subscription " + t.Subscription + " is paused"
		if t.Count > 0 {
			what += ", and " + of("launch") + " held"
		}
		return what, []string{"subs resume " + t.Subscription}
	case ops.TroubleHeld:
		return fmt.Sprintf("%s of subscription %s held: %s", of("launch"), t.Subscription, whyHeld[t.Reason]),
			[]string{show, "effects release --all --state held --reason " + string(t.Reason) + " --subscription " + t.Subscription}
	case ops.TroubleRetrying:
		return launches + " failing, with more tries to come", []string{show}
	case ops.TroubleWaiting:
		if t.Cause == "" {
			t.Cause = "does a server run?"
		}
		return launches + " waiting", []string{show}
	case ops.TroublePaused:
		switch {
		case t.Tenant == "":
			return "all launches are paused", []string{"resume --fleet"}
		case t.Bot == "":
			return "the tenant's launches are paused", []string{"tenants resume " + t.Tenant}
		}
		return "launches of " + t.Bot + " are paused", []string{"resume --tenant " + t.Tenant + " --bot " + t.Bot}
	}
	return cmp.Or(string(t.Kind), "trouble"), nil
}

// flagFor returns the flag of an edit that changes a field with a reference.
func flagFor(field string) string {
	name, _, _ := strings.Cut(field, "[")
	if of, _, _ := strings.Cut(name, "."); of == "columns" && !strings.HasSuffix(name, ".open") && !strings.HasSuffix(name, ".closed") {
		return "--map FROM=TO"
	}
	name = name[strings.LastIndex(name, ".")+1:]
	return "--" + strings.TrimSuffix(strings.ReplaceAll(name, "_", "-"), "s") + " NAME"
}

func plural(thing string) string {
	if strings.HasSuffix(thing, "ch") {
		return thing + "es"
	}
	return thing + "s"
}

func botFlag(bot string) string {
	if bot == "" {
		return ""
	}
	return " --bot " + bot
}
