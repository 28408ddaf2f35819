package triggers

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

type subsDryRunCmd struct {
	Name string `arg:"" optional:"" help:"The trigger's name. With --file, it chooses among the file's triggers."`
	call.TenantFlag
	File   string `short:"f" env:"-" help:"A draft, as YAML or JSON: the fields of a trigger, a copied entry, or a whole triggers.yaml." placeholder:"FILE"`
	Card   string `env:"-" help:"Only events of this card, such as octo/hello#12 or work-7." placeholder:"CARD"`
	Last   int    `env:"-" help:"How many events, starting with the newest: 1 to 1000." default:"50"`
	Before int64  `env:"-" help:"Only events before this number: the value that the previous page printed."`
	Since  string `env:"-" help:"All events within this period, such as 7d, with one result for each card. --last is then the number of cards." placeholder:"TIME"`
	All    bool   `env:"-" help:"List up to 10,000 matching cards, instead of 50."`
	call.OutputFlag
	call.APIFlags
}

// Run makes a dry run.
func (c *subsDryRunCmd) Run(ctx context.Context, std output.Streams) error {
	switch {
	case c.Name == "" && c.File == "":
		return errNameOrDraft
	case c.Before < 0:
		return tracker.Fieldf("--before", "must not be negative")
	}
	if err := input.CheckRange("--last", c.Last, 1, ops.DryRunLastMax); err != nil {
		return err
	}
	request := client.Request{Method: http.MethodPost, Path: c.Path("subscriptions", "dry-run"), Reads: true, Query: url.Values{"last": {strconv.Itoa(c.Last)}}}
	var drafts []output.Item
	if c.File != "" {
		var err error
		if drafts, err = readDrafts(c.File, c.Tenant, c.Name); err != nil {
			return err
		}
	}
	if c.Card != "" {
		if err := call.CheckCards(c.Card); err != nil {
			return err
		}
		request.Query.Set("card", c.Card)
	}
	if c.Since != "" {
		request.Query.Set("since", c.Since)
	}
	if c.File != "" && c.Card == "" && len(drafts) == 1 {
		request.Query.Set("compare", "true")
	}
	if c.All {
		request.Query.Set("all", "true")
	}
	if c.Before > 0 {
		request.Query.Set("before", strconv.FormatInt(c.Before, 10))
	}
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		switch len(drafts) {
		case 0:
			request.Path = c.Path("subscriptions", c.Name, "dry-run")
		case 1:
			request.Body = drafts[0]
		default:
			return c.tryEach(ctx, a, request, drafts)
		}
		return c.try(ctx, a, request)
	})
}

// tryEach makes a dry run of each trigger of a file.
func (c *subsDryRunCmd) tryEach(ctx context.Context, a *call.APIClient, request client.Request, drafts []output.Item) error {
	if !c.ForPeople() {
		return tracker.Fieldf("--output", "shows one trigger, and the file has several: name one, or use `triggerd plan`")
	}
	separator := ""
	for _, draft := range drafts {
		fmt.Fprintf(a.Out, "%strigger %s\n", separator, draft.Str("name"))
		separator = "\n"
		request.Body = draft
		if err := c.try(ctx, a, request); err != nil {
			return err
		}
	}
	a.Note("Each trigger was tried alone. To see them together, run `triggerd plan %s`.", output.ShellWord(c.File))
	return nil
}

// try makes one dry run, and prints it.
func (c *subsDryRunCmd) try(ctx context.Context, a *call.APIClient, request client.Request) error {
	var dry ops.DryRun
	_, err := a.Do(ctx, request, &dry)
	switch {
	case err != nil && c.File == "":
		return resource.SubscriptionResource.Missing(err, c.Tenant, c.Name)
	case err != nil:
		return call.NoTenant(c.Tenant, err)
	case len(dry.Verdicts) == 0:
		if err := a.TenantThere(ctx, request.Path); err != nil {
			return err
		}
	}
	if !c.ForPeople() {
		return c.Print(a.Out, dry)
	}
	for _, w := range dry.Warnings {
		a.Note("warning: %s", w)
	}
	call.NoteAll(a, dry.IfSaved)
	if dry.Difference != "" {
		a.Note("%s", dry.Difference)
	}
	if dry.Matching != nil {
		slices.SortStableFunc(dry.Matching.Cards, func(a, b ops.MatchingCard) int {
			return cmp.Or(a.DueAt.Compare(b.DueAt), plan.CompareNames(a.Name, b.Name))
		})
		dry.Matching.Forecast = dry.Forecast
		if err := printMatching(a.Out, dry.Matching); err != nil {
			return err
		}
		_, err := fmt.Fprintf(a.Out, "Nothing was written.\n%s\n", strings.Join(dry.Notes, "\n"))
		return err
	}
	for _, line := range dry.Forecast {
		a.Note("%s", line)
	}
	return printDryRun(a.Out, &dry, c.Output == "wide")
}

// printDryRun prints a line for each event. A wide one has the whole reason, also of those that fire.
func printDryRun(w io.Writer, dry *ops.DryRun, wide bool) error {
	t := output.Table{Rows: [][]string{{"EVENT", "CARD", "KIND", "FIRES", "WHY"}}, Cut: []bool{4: !wide}}
	for i := range dry.Verdicts {
		v := &dry.Verdicts[i]
		fires, why := "no", ""
		switch {
		case v.LoopCut:
			fires, why = "cut", wording.Outcome(trigger.OutcomeLoopCut).Text
		case v.Outsider == trigger.OutsidersHold:
			fires = "held"
			why = wording.Hold(trigger.ReasonOutsider).Text
		case v.Outsider == trigger.OutsidersIgnore:
			fires = "ignored"
			why = wording.Outcome(trigger.OutcomeOutsiderIgnored).Text
		case v.Failure != "":
			fires = "fails"
			why = v.Failure
		case v.Fires:
			fires = "yes"
		case v.Error != "":
			fires, why = "error", v.Error
		case len(v.Unmet()) > 0:
			why = v.Unmet()[0].Short
		}
		if wide && !v.LoopCut {
			why = v.Summary
		}
		t.Rows = append(t.Rows, []string{strconv.FormatInt(v.EventSeq, 10), cmp.Or(v.Card, v.CardID), string(v.EventKind), fires, why})
	}
	if err := t.Print(w); err != nil {
		return err
	}
	of, what := len(dry.Verdicts), "events"
	if !dry.From.IsZero() {
		of, what = dry.Cards, "cards"
	}
	_, err := fmt.Fprintf(w, "\n%d of %d %s fire it. Nothing was written.\n", dry.Fired, of, what)
	for _, n := range dry.Notes {
		if err == nil {
			_, err = fmt.Fprintln(w, n)
		}
	}
	if err == nil && dry.Next > 0 {
		_, err = fmt.Fprintf(w, "Earlier events: --before %d\n", dry.Next)
	}
	return err
}
