package runs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// actFlags are those of a decision about some rows, by their ids, or about
// many.
type actFlags struct {
	IDs []string `arg:"" optional:"" name:"launch" help:"Launches, such as 12/ship, or their cards, such as work-7."`

	All bool `env:"-" help:"Select all launches that match --state and the other filters. Without --digest or --yes, only shows what would change."`
	effectTenant
	AllTenants bool `env:"-" help:"With --all or --bulk, for retry, rerun and discard: cover all tenants. It needs an admin."`
	filterFlags
	Cause     []string `env:"-" help:"With --all: only launches with this cause, as triggerd launches causes or status prints it. Repeatable." placeholder:"ID"`
	Matching  bool     `env:"-" help:"With --all, for retry and rerun: skip launches whose card no longer matches the trigger or is finished, and failures that a later run has made good."`
	Corrected bool     `env:"-" help:"With --all, for rerun: only rejected launches whose template or args have changed since."`
	Yes       bool     `env:"-" help:"With --all: skip the preview. It first prints the command that resumes the same selection."`
	PerMinute int      `env:"-" help:"With --all: start at most this many launches per minute." placeholder:"N"`
	Digest    string   `env:"-" help:"With --all: the digest that the preview showed." placeholder:"HEX"`
	Bulk      string   `env:"-" help:"Instead of --all: the bulk decision that the preview showed, with its --digest." placeholder:"ID"`

	call.NoteFlag
	call.APIFlags
}

func (c *actFlags) scope() tenantScope { return tenantScope{c.Tenant, c.AllTenants} }

func (c *actFlags) UsualTenant() *string {
	if c.AllTenants {
		return nil
	}
	if c.All || c.Bulk != "" || slices.ContainsFunc(c.IDs, needsTenant) {
		return &c.Tenant
	}
	return nil
}

// CheckAct rejects flags that contradict each other, without calling the API.
func (c *actFlags) CheckAct() error {
	switch {
	case c.All && c.Bulk != "":
		return errors.New("--all starts a bulk decision and --bulk continues one: pass only one of them")
	case (c.All || c.Bulk != "") && len(c.IDs) > 0:
		return errors.New("pass either ids, or --all or --bulk")
	case c.Bulk != "" && c.Digest == "":
		return errors.New("--digest: is required with --bulk; use the digest that the preview showed")
	case !c.All && len(c.given()) > 0: // which would be ignored
		return fmt.Errorf("%s requires --all", c.given()[0])
	case !c.All && (len(c.Cause) > 0 || c.Matching || c.PerMinute != 0):
		return errors.New("--cause, --matching and --per-minute require --all")
	case !c.All && (c.Corrected || c.Yes):
		return errors.New("--corrected and --yes require --all")
	case c.Bulk != "" && c.Note != "":
		return errors.New("--note requires --all: a bulk decision keeps the note that it was created with")
	case c.All || c.Bulk != "":
		if c.Tenant == "" && !c.AllTenants {
			return tracker.Fieldf("--tenant", "is required with --all and --bulk")
		}
		if c.All && c.State == "any" {
			return tracker.Fieldf("--state", "is required with --all")
		}
		return errors.Join(c.scope().check(), c.check())
	case c.AllTenants:
		return errors.New("--all-tenants requires --all or --bulk")
	case c.Digest != "":
		return errors.New("--digest requires --all or --bulk")
	case len(c.IDs) == 0:
		return errors.New("pass the ids of launches or their cards (`triggerd launches ls` lists them), or --all with --tenant and --state")
	}
	for _, id := range c.IDs {
		if _, err := c.effectPath(id, ""); err != nil {
			return err
		}
	}
	return nil
}

func (c *actFlags) act(ctx context.Context, std output.Streams, action trigger.Action) error {
	if err := c.CheckAct(); err != nil {
		return err
	}
	if c.AllTenants && action == trigger.ActionRelease {
		return tracker.Fieldf("--all-tenants", "is only allowed with retry, rerun and discard")
	}
	return c.With(ctx, std, func(a *call.APIClient) error {
		if len(c.IDs) == 0 {
			return c.bulk(ctx, a, action)
		}
		var failed error
		for _, id := range c.IDs {
			var row api.Effect
			err := c.onLaunch(ctx, a, id, string(action), func(a *call.APIClient, _, path string) error {
				return a.Post(ctx, path, api.NoteBody{Note: c.Note}, &row)
			})
			if err != nil {
				if failed = err; ctx.Err() != nil {
					break
				}
				// The others of the list are decided about all the same.
				if len(c.IDs) > 1 {
					a.Note("triggerd: %s", call.Advice(failed))
					failed = exit.ErrSilent
				}
				continue
			}
			if row.ExceedsBudget {
				a.Note("%s", wording.ExceedsBudget)
			}
			if row.State == trigger.StateHeld {
				a.Note("%s", wording.Of(row.Row()).Sentences())
			}
			if row.Corrected {
				a.Note("%s `triggerd launches rerun` sends the corrected request.", wording.RetryRepeats)
			}
			if err := a.Say("%s is %s", trigger.ShortID(row.ID), row.State); err != nil {
				return err
			}
		}
		return failed
	})
}

// bulkStep is how many seconds the command lets the API work between two lines
// of progress.
const bulkStep = 1

// bulk decides about many rows: first it shows what it would touch, then, told
// the digest of that, it acts on just those.
func (c *actFlags) bulk(ctx context.Context, a *call.APIClient, action trigger.Action) error {
	path := func(segments ...string) string {
		return c.scope().path(append([]string{"effects", "bulk"}, segments...)...)
	}
	var b api.Bulk
	var err error
	if c.All {
		body := api.BulkBody{Action: string(action), Filter: c.body(), Causes: c.Cause, Matching: c.Matching, Corrected: c.Corrected, PerMinute: c.PerMinute, Note: c.Note}
		err = c.scope().explain(ctx, a, &c.filterFlags, a.Create(ctx, path(), body, &b))
	} else {
		_, err = a.Get(ctx, path(c.Bulk), nil, &b)
		err = call.Missing(err, "--bulk: this bulk decision of %s no longer exists: start again with --all", c.scope())
	}
	switch {
	case err != nil:
		return err
	case b.Action != action:
		return fmt.Errorf("--bulk: this bulk decision is to %s", verb(b.Action))
	}
	again := fmt.Sprintf("triggerd launches %s%s --bulk %s --digest %s", verb(action), c.scope().flag(), b.ID, b.Digest)
	if c.All && b.Count == 0 {
		if err := a.TenantThere(ctx, path()); err != nil {
			return err
		}
	}
	skipsPreview := c.Yes && c.Digest == "" && b.Count > 0
	if skipsPreview {
		a.Note("If this is interrupted, resume within a day with: %s", again)
	}
	if c.All && b.Corrected > 0 {
		a.Note("%s", wording.BulkCorrected(b.Corrected))
		a.Note("%s: %s", wording.SendCorrected, c.sendCorrected())
	}
	if b.ExceedsBudget > 0 {
		a.Note("%s", wording.BulkExceedsBudget(b.ExceedsBudget))
	}
	if c.Digest == "" && !skipsPreview {
		return c.show(a, &b, again)
	}
	if c.Digest != b.Digest && !skipsPreview {
		return fmt.Errorf("--digest: the matching launches have changed since the preview: now there are %d, digest %s; preview them again without --digest", b.Count, b.Digest)
	}
	if err := c.runBulk(ctx, a, &b, path); err != nil {
		return fmt.Errorf("%w\nContinue with: %s", err, again)
	}
	switch {
	case b.Stopped:
		return fmt.Errorf("stopped after %d of %d; changes already applied are kept", b.Done, b.Count)
	case !b.Finished:
		return fmt.Errorf("interrupted after %d of %d; changes already applied are kept. Continue with: %s", b.Done, b.Count, again)
	}
	if err := a.Say("%s: %d applied, %d rejected", verb(action), b.Applied, b.Refused); err != nil {
		return err
	}
	if b.Held > 0 {
		a.Note("%s `triggerd launches ls --state held%s` gives the reasons.", wording.BulkHeld(b.Held), c.scope().flag())
	}
	if skipsPreview && b.LeftOut > 0 {
		a.Note("%s skipped: the same command without --yes says why.", wording.Plural(b.LeftOut, "launch"))
	}
	if b.Refused > 0 {
		a.Note("Rejected launches had changed since the preview, and were skipped.")
	}
	if b.More {
		a.Note("More launches match: run the command again.")
	}
	return nil
}

// sendCorrected returns the command that reruns the corrected launches of the selection.
func (c *actFlags) sendCorrected() string {
	words := []string{"triggerd launches rerun --all --state failed --corrected"}
	for _, id := range c.Cause {
		words = append(words, "--cause", output.ShellWord(id))
	}
	command := strings.Join(words, " ")
	if c.Matching {
		command += " --matching"
	}
	if c.PerMinute > 0 {
		command += fmt.Sprint(" --per-minute ", c.PerMinute)
	}
	return command + c.flags() + c.scope().flag()
}

// runBulk goes on with a bulk decision until it is through, or ctx ends: then b
// says how far it is.
func (c *actFlags) runBulk(ctx context.Context, a *call.APIClient, b *api.Bulk, path func(...string) string) error {
	run := struct {
		Digest  string `json:"digest"`
		Seconds int    `json:"seconds"`
	}{b.Digest, bulkStep}
	for !b.Finished && !b.Stopped {
		err := a.Post(ctx, path(b.ID, "run"), run, b)
		if ctx.Err() != nil {
			lctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
			defer cancel()
			if _, err := a.Get(lctx, path(b.ID), nil, b); err != nil {
				return fmt.Errorf("interrupted; changes already applied are kept: %w", err)
			}
			return nil
		}
		if err != nil {
			return err
		}
		a.Note("%d of %d: %d applied, %d rejected", b.Done, b.Count, b.Applied, b.Refused)
	}
	return nil
}

// show says what a bulk decision would touch.
func (c *actFlags) show(a *call.APIClient, b *api.Bulk, again string) error {
	var text strings.Builder
	list := func(id, card, title string) {
		if tenant, _, _ := strings.Cut(id, "/"); c.AllTenants {
			text.WriteString("  " + output.Plain(tenant))
		}
		fmt.Fprintln(&text, strings.TrimRight(output.Plain(fmt.Sprintf("  %s  %s  %s", trigger.ShortID(id), card, title)), " "))
	}
	more := func(n int) {
		if n > 0 {
			fmt.Fprintf(&text, "  and %d more\n", n)
		}
	}
	of := c.scope().String()
	if b.Tenants > 0 {
		of = wording.Plural(b.Tenants, "tenant")
	}
	if b.Count == 0 {
		fmt.Fprintf(&text, "No launch of %s to %s matches.\n", of, verb(b.Action))
	} else {
		fmt.Fprintf(&text, "%s of %s to %s. Nothing was changed yet.\n", wording.Plural(b.Count, "launch"), of, verb(b.Action))
	}
	for i, card := range b.Cards {
		list(b.Sample[i], card.Name, card.Title)
	}
	more(b.Count - len(b.Cards))
	if b.More {
		fmt.Fprintln(&text, "More launches match. Repeat the command after these.")
	}
	if b.LeftOut > 0 {
		fmt.Fprintf(&text, "%s skipped:\n", wording.Plural(b.LeftOut, "launch"))
	}
	for i := range b.LeftOutSample {
		l := &b.LeftOutSample[i]
		list(l.ID, l.Card, l.Title+" ("+wording.LeftOut(l)+")")
	}
	more(b.LeftOut - len(b.LeftOutSample))
	if b.Count > 0 {
		fmt.Fprintf(&text, "  digest %s\nTo %s exactly these, within a day:\n  %s\n", b.Digest, verb(b.Action), again)
	}
	_, err := io.WriteString(a.Out, text.String())
	if c.AllTenants && b.Count > 1 && b.Action != trigger.ActionDiscard {
		tenant, _, _ := strings.Cut(b.Sample[0], "/")
		a.Note("Try one first: triggerd launches %s %s --tenant %s", verb(b.Action), output.ShellWord(trigger.ShortID(b.Sample[0])), tenant)
	}
	return err
}

// verb returns the command for an action.
func verb(a trigger.Action) string { return strings.Replace(string(a), "replay", "retry", 1) }

type effectsReplayCmd struct{ actFlags }

// Run replays effects.
func (c *effectsReplayCmd) Run(ctx context.Context, std output.Streams) error {
	return c.act(ctx, std, trigger.ActionReplay)
}

type effectsRerunCmd struct{ actFlags }

// Run runs effects again.
func (c *effectsRerunCmd) Run(ctx context.Context, std output.Streams) error {
	return c.act(ctx, std, trigger.ActionRerun)
}

type effectsDiscardCmd struct{ actFlags }

// Run discards effects.
func (c *effectsDiscardCmd) Run(ctx context.Context, std output.Streams) error {
	return c.act(ctx, std, trigger.ActionDiscard)
}

type effectsReleaseCmd struct{ actFlags }

// Run releases effects.
func (c *effectsReleaseCmd) Run(ctx context.Context, std output.Streams) error {
	return c.act(ctx, std, trigger.ActionRelease)
}
