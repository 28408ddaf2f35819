package monitor

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/model/problemkind"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// StatusCmd is `triggerd status`.
type StatusCmd struct {
	Tenant string `help:"The tenant. By default that of the login or the token, or else all tenants." placeholder:"ID"`
	Fleet  bool   `env:"-" help:"All tenants, even if TRIGGERD_TENANT names one."`
	Person string `env:"-" help:"Only this person's questions, holds and pull requests." placeholder:"LOGIN"`
	call.OutputFlag
	call.APIFlags

	// notImplied is set if a command without --tenant would not concern Tenant.
	notImplied bool
	// failures are those of the report.
	failures ops.Failures
}

// tenantFlag returns what a printed command needs to concern a tenant.
func (c *StatusCmd) tenantFlag(tenant string) string {
	implied := tenant == c.Tenant && !c.notImplied
	if tenant == "" || implied {
		return ""
	}
	return " --tenant " + tenant
}

// OptionalTenant returns the flag that narrows the command to one tenant.
func (c *StatusCmd) OptionalTenant() *string { return &c.Tenant }

// Help implements kong.HelpProvider.
func (StatusCmd) Help() string {
	return `Each problem is listed with the commands that show or fix it. For monitoring, the exit code is 0 if there are no problems, and 3 otherwise. For all tenants, the problems of members are only counted, and don't change the exit code.`
}

// Run says what is not all right.
func (c *StatusCmd) Run(ctx context.Context, std output.Streams) error {
	if c.Person != "" && !c.ForPeople() {
		return tracker.Fieldf("--person", "applies only to the table: JSON and YAML have the problems by cause")
	}
	path, where := client.Path("status"), "all tenants"
	if c.Tenant != "" && !c.Fleet {
		if err := call.CheckTenant(c.Tenant); err != nil {
			return err
		}
		path, where = call.TenantPath(c.Tenant, "status"), "tenant "+c.Tenant
	}
	err := c.With(ctx, std, func(a *call.APIClient) error {
		var text json.RawMessage
		_, err := a.Get(ctx, path, nil, &text)
		switch {
		case c.Tenant != "" && !c.Fleet:
			err = call.NoTenant(c.Tenant, err)
		case call.IsStatus(err, http.StatusForbidden), call.IsStatus(err, http.StatusNotFound):
			err = tracker.Fieldf("--tenant", "is required, because the token is not an admin token")
		}
		var report ops.HealthReport
		if err == nil {
			err = json.Unmarshal(text, &report)
		}
		if err == nil && c.ForPeople() && slices.ContainsFunc(report.Troubles, isShardDown) {
			// Each inbox on that shard would take several timeouts of the store.
			return cmp.Or(c.troubles(a.Out, report.Troubles), exit.ErrTroubles)
		}
		if err == nil {
			if c.ForPeople() {
				err = c.say(ctx, a, &report, where)
			} else {
				err = c.Print(a.Out, text)
			}
		}
		if err == nil && c.ForPeople() && c.Tenant != "" && !c.Fleet {
			err = c.sayUsage(ctx, a)
		}
		if err == nil && c.hasProblems(&report) {
			err = exit.ErrTroubles
		}
		return err
	})
	return c.reportNoMajority(std, err)
}

func isShardDown(t ops.Trouble) bool { return t.Kind == shards.DownCode }

func (c *StatusCmd) say(ctx context.Context, a *call.APIClient, report *ops.HealthReport, where string) error {
	c.notImplied = c.Tenant != "" && !a.ImpliesTenant(ctx, c.Tenant)
	if report.Failures != nil {
		c.failures = *report.Failures
	}
	c.failures.Outages = report.Outages
	if c.coversFleet() {
		c.failures = c.failures.OfOperator()
	}
	troubles := c.ownTroubles(report)
	rest, err := c.sayUrgent(a, troubles)
	if err != nil {
		return err
	}
	if err := c.sayProgress(a, report.Progress); err != nil {
		return err
	}
	c.noteBacklogs(a, report)
	others, err := c.sayInboxes(ctx, a, rest)
	if err != nil {
		return err
	}
	defer noteOmitted(a, report)
	if report.MoreTenants {
		where = "the tenants that were checked"
	}
	if !c.hasProblems(report) && report.Members != nil {
		return cmp.Or(a.Say("No problems of the operator in %s.", where), sayMembers(a, report.Members))
	}
	if !c.hasProblems(report) {
		return a.Say("No problems in %s.", where)
	}
	if err := c.troubles(a.Out, others); err != nil {
		return err
	}
	if slices.ContainsFunc(troubles, func(t ops.Trouble) bool { return t.Kind == ops.TroubleFailed && t.Bot != "" }) {
		if _, err := fmt.Fprintln(a.Out, "A retry by cause skips finished cards, and failures that a later run has made good."); err != nil {
			return err
		}
	}
	return sayMembers(a, report.Members)
}

// noteBacklogs prints the backlogs that no trouble describes.
func (c *StatusCmd) noteBacklogs(a *call.APIClient, report *ops.HealthReport) {
	for _, b := range report.Backlogs {
		describes := func(t ops.Trouble) bool { return t.Tenant == b.Tenant && t.Bot == b.Bot && t.Cause == b.String() }
		isInTable := b.OutageID != "" && c.foldsOutages()
		isMembers := b.ByMember && c.coversFleet()
		if isInTable || isMembers || slices.ContainsFunc(report.Troubles, describes) {
			continue
		}
		name := b.Bot
		if b.Tenant != c.Tenant {
			name = b.Tenant + ": " + name
		}
		a.Note("%s: %s", name, output.LocalTimes(b.String()))
	}
}

// sayUsage prints the tenant's usage, if its bots report any. Only a bot with runs can, and the overview reads many rows.
func (c *StatusCmd) sayUsage(ctx context.Context, a *call.APIClient) error {
	var bots api.Page[api.Bot]
	if _, err := a.Get(ctx, call.TenantPath(c.Tenant, "bots"), url.Values{"limit": {"100"}}, &bots); err != nil {
		return err
	}
	if bots.Next == "" && !slices.ContainsFunc(bots.Items, func(b api.Bot) bool { return b.KnowsRuns() }) {
		return nil
	}
	var overview ops.Overview
	if _, err := a.Get(ctx, call.TenantPath(c.Tenant, "overview"), nil, &overview); err != nil || overview.Usage == nil {
		return err
	}
	launches := 0
	for _, hour := range overview.Hours {
		launches += hour.Launches
	}
	return a.Say("Usage in 24 hours: %s", wording.UsageSum(overview.Usage, launches))
}

// trouble prints one trouble: what, how many, since when and why, then the commands. selector is the flag that
// selects its launches in a bulk decision.
func (c *StatusCmd) trouble(w io.Writer, t *ops.Trouble, selector string) error {
	what := t.Title()
	commands := advise(t, selector)
	var details []string
	switch {
	case t.Since != nil && t.Count > 1:
		details = append(details, "first "+wording.Ago(*t.Since))
	case t.Since != nil:
		details = append(details, wording.Ago(*t.Since))
	}
	if t.Until != nil {
		details = append(details, "ends "+wording.Ago(*t.Until))
	}
	switch {
	case t.Card != "" && t.Count > 1 && t.Kind != ops.TroubleBusy:
		details = append(details, "latest "+t.Card)
	case t.Card != "":
		details = append(details, t.Card)
	}
	if details != nil {
		what += " (" + strings.Join(details, ", ") + ")"
	}
	what += t.AfterTitle(t.Cause)
	if t.Tenant != "" && t.Tenant != c.Tenant {
		what = t.Tenant + ": " + what
	}
	for i, command := range commands {
		args := strings.Split(command, " ")
		if args[0] != "tenants" && !slices.Contains(args, "--tenant") {
			command += c.tenantFlag(t.Tenant)
		}
		commands[i] = "triggerd " + command
	}
	if cause := c.causeOf(t); cause != nil && cause.Corrected > 0 {
		commands = slices.Insert(commands, 0, wording.SendCorrected+": triggerd "+view.SendCorrected(cause.ID)+c.tenantFlag(t.Tenant))
	}
	if t.Next != "" {
		commands = append(commands, output.Plain(t.Next))
	}
	return output.PrintTrouble(w, t.Severity != ops.SeverityInfo, what, commands...)
}

// advise returns the commands that show or fix a trouble, and adapts its cause to the terminal. The table of
// problems has the commands that don't depend on the trouble's details.
func advise(t *ops.Trouble, selector string) (commands []string) {
	placeholders := strings.NewReplacer("{launch}", trigger.ShortID(t.Effect), "{selector}", selector,
		"{tenant}", t.Tenant, "{trigger}", t.Subscription, "{bot}", t.Bot, "{connection}", t.Hook)
	for _, command := range problemkind.Of(string(t.Kind)).Commands {
		commands = append(commands, placeholders.Replace(command))
	}
	switch t.Kind {
	case ops.TroubleReference:
		for _, of := range [][2]string{{t.Subscription, "triggers"}, {t.Projection, "projections"}, {t.Hook, "connections"}} {
			if of[0] != "" {
				return []string{of[1] + " edit " + of[0] + " " + flagFor(t.Cause)}
			}
		}
	case ops.TroubleFailed:
		if t.Reason == trigger.ReasonPoison {
			return commands
		}
		replay := "launches retry --all --state failed " + selector
		if t.Webhooks {
			return append(commands, replay)
		}
		if t.Hook != "" {
			return append(commands, "connections check "+t.Hook, replay)
		}
		if t.BotKind == trigger.BotGitHub && t.Status == http.StatusForbidden { // GitHub knows the token
			t.Cause += ". Give the bot's token that access on GitHub, then retry"
		} else if t.Status == http.StatusUnauthorized || t.Status == http.StatusForbidden { // it refuses the signature
			t.Cause += ". Give triggerd the bot's secret, then retry"
			for bot := range strings.SplitSeq(t.Bot, ", ") {
				commands = append(commands, "bots rotate "+bot+" --secret-file FILE")
			}
		}
		return append(commands, replay)
	case ops.TroubleNeedsInput:
		t.Cause = wording.QuestionLine(t.Cause, false)
	case ops.TroubleSubscriptionPaused:
		resume := "triggers resume " + t.Subscription
		if t.Unprotected { // otherwise the resumed trigger acts on the cards that the label protected
			commands = []string{"triggers edit " + t.Subscription + " --no-label ALL_PROTECTING_LABELS"}
		}
		if t.Count == 0 {
			return append(commands, resume)
		}
		return append(commands, "triggers log "+t.Subscription, resume, resume+" --discard")
	case ops.TroubleWaiting:
		if t.Cause == "" {
			t.Cause = "no replica has claimed them"
		}
		t.Cause = output.LocalTimes(t.Cause)
	case ops.TroublePaused:
		if t.Until != nil {
			t.Cause += " (" + waitcause.Of(waitcause.CircuitOpen).Text + ")"
		}
		switch {
		case t.Tenant == "":
			return []string{"resume --fleet"}
		case t.Bot == "":
			return []string{"tenants resume " + t.Tenant}
		}
	}
	return commands
}

// flagFor returns the flag of an edit that changes a field with a reference.
func flagFor(field string) string {
	name, _, _ := strings.Cut(field, "[")
	if flag, path, _ := strings.Cut(name, "."); flag == "do" || flag == "then" {
		return "--" + flag + " " + path + "=NAME"
	}
	if of, _, _ := strings.Cut(name, "."); of == "columns" && !strings.HasSuffix(name, ".open") && !strings.HasSuffix(name, ".closed") {
		return "--map FROM=TO"
	}
	name = name[strings.LastIndex(name, ".")+1:]
	if flag := map[string]string{"labels_all": "label", "labels_any": "any-label", "labels_none": "no-label"}[name]; flag != "" {
		return "--" + flag + " NAME"
	}
	return "--" + strings.TrimSuffix(strings.ReplaceAll(name, "_", "-"), "s") + " NAME"
}
