package triggers

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/triggersfile"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// PlanCmd is `triggerd plan`.
type PlanCmd struct {
	File     string `arg:"" optional:"" help:"A triggers.yaml, or - for standard input: plan as if it were applied now. By default the saved triggers are planned."`
	FileFlag string `name:"file" short:"f" env:"-" help:"The file, instead of the argument." placeholder:"FILE"`
	Days     int    `env:"-" help:"How many days to plan: 1 to 400." default:"30"`
	Board    string `env:"-" help:"Only the cards of this board." placeholder:"NAME"`
	Card     string `env:"-" help:"Only this card, such as octo/hello#12 or work-7, with a line for each step." placeholder:"CARD"`
	Diff     bool   `env:"-" help:"List only the cards whose steps the file changes, each before and after."`
	Prune    bool   `env:"-" help:"Plan the file as apply --prune leaves it."`
	Adopt    bool   `env:"-" help:"Plan the file as apply --adopt leaves it."`
	Tenant   string `help:"The tenant; by default that of the file, the login or the token, or the only one." placeholder:"ID"`
	call.OutputFlag
	call.APIFlags
}

// Run prints what happens to each card if nobody acts.
func (c *PlanCmd) Run(ctx context.Context, std output.Streams) (err error) {
	if err := c.checkFlags(); err != nil {
		return err
	}
	body := plan.Request{Days: c.Days, Board: c.Board, Card: c.Card, Prune: c.Prune, Adopt: c.Adopt}
	var file *triggersfile.File
	var listed []string
	if path := cmp.Or(c.File, c.FileFlag); path != "" {
		if file, err = triggersfile.Read(path); err != nil {
			return err
		}
		body.File = file.Text
		listed = file.Parsed.Tenants()
	}
	if err := c.resolveTenant(ctx, listed); err != nil {
		return err
	}
	return c.With(ctx, std, func(a *call.APIClient) error {
		sum, err := c.pages(ctx, a, body)
		switch {
		case err != nil && file != nil:
			return file.Place(err)
		case err != nil:
			return err
		}
		return c.show(a, sum)
	})
}

func (c *PlanCmd) show(a *call.APIClient, p *plan.Plan) error {
	if c.Diff {
		if p.Difference == nil {
			return errors.New("the server sent no comparison for --diff")
		}
		p.Cards = p.Differing()
		p.Difference.Spared = nil
	}
	if !c.ForPeople() {
		return c.Print(a.Out, p)
	}
	for _, warning := range p.Shared {
		a.Note("warning: %s", warning)
	}
	byStep := c.Card != "" || c.Output == "wide"
	if c.Diff {
		return printDifference(a.Streams, p, byStep)
	}
	err := printPlan(a.Streams, p, byStep)
	if p.Difference != nil {
		a.Note("%s", p.Difference.Text)
	}
	return err
}

func (c *PlanCmd) checkFlags() error {
	if c.File != "" && c.FileFlag != "" {
		return errors.New("pass the file either as the argument, or with --file")
	}
	if c.File == "" && c.FileFlag == "" && (c.Diff || c.Prune || c.Adopt) {
		return errors.New("--diff, --prune and --adopt need a file: triggerd plan FILE")
	}
	if c.Card != "" {
		if err := call.CheckCards(c.Card); err != nil {
			return err
		}
	}
	return input.CheckRange("--days", c.Days, 1, plan.DaysMax)
}

// resolveTenant chooses among the tenants that the file lists, if any. As in apply, those take precedence over defaults.
func (c *PlanCmd) resolveTenant(ctx context.Context, listed []string) (err error) {
	byDefault := c.Tenant == "" || c.Tenant == os.Getenv("TRIGGERD_TENANT")
	switch {
	case len(listed) == 1 && byDefault:
		c.Tenant = listed[0]
	case len(listed) > 0 && !slices.Contains(listed, c.Tenant):
		return tracker.Fieldf("--tenant", "must be one of the file's tenants: %s", strings.Join(listed, ", "))
	case c.Tenant == "":
		c.Tenant, err = c.DefaultTenant(ctx)
		return err
	}
	return call.CheckTenant(c.Tenant)
}

// pages requests all pages, and reports its progress between them.
func (c *PlanCmd) pages(ctx context.Context, a *call.APIClient, body plan.Request) (*plan.Plan, error) {
	request := client.Request{Method: http.MethodPost, Path: call.TenantPath(c.Tenant, "plan"), Body: body, Reads: true, Query: url.Values{}}
	if body.File != "" {
		request.Query.Set("compare", "true")
	}
	var sum plan.Plan
	for {
		var page plan.Plan
		if _, err := a.Do(ctx, request, &page); err != nil {
			if call.IsStatus(err, http.StatusNotFound) {
				err = cmp.Or(a.TenantThere(ctx, request.Path), err)
			}
			return nil, err
		}
		sum.Add(&page)
		if sum.Next == "" {
			sum.Finish()
			return &sum, nil
		}
		a.Note("planned %s so far, %s with steps", wording.Many(sum.Scanned, "card"), wording.Grouped(len(sum.Cards)))
		request.Query.Set("continue", sum.Next)
	}
}

// printPlan prints the caveats to standard output too, so that a plan that is saved or posted keeps them.
func printPlan(std output.Streams, p *plan.Plan, byStep bool) error {
	if warnings := p.Warnings(); len(warnings) > 0 {
		if err := std.SayAll(append(warnings, "")); err != nil {
			return err
		}
	}
	last := append([]string{p.Summary()}, p.Notes...)
	if len(p.Cards) == 0 {
		return std.SayAll(last)
	}
	table := cardsTable
	if byStep {
		table = stepsTable
	}
	if err := table(p).Print(std.Out); err != nil {
		return err
	}
	return std.SayAll(append([]string{""}, last...))
}

// titleMax keeps one long title from pushing all steps off the screen.
const titleMax = 48

func shortTitle(card *plan.CardPlan) string {
	title := []rune(card.Title)
	if len(title) > titleMax {
		title = append(title[:titleMax-1], '…')
	}
	return string(title)
}

func cardsTable(p *plan.Plan) *output.Table {
	t := &output.Table{Rows: [][]string{{"CARD", "TITLE", "IF NOBODY ACTS"}}, Cut: []bool{false, true, false}}
	for i := range p.Cards {
		card := &p.Cards[i]
		t.Rows = append(t.Rows, []string{card.Name, shortTitle(card), card.Line(p.From.Local())})
	}
	return t
}

const stepTimeFormat = "Mon 2006-01-02 15:04 MST"

func stepsTable(p *plan.Plan) *output.Table {
	t := &output.Table{Rows: [][]string{{"CARD", "DUE", "TRIGGER", "IF NOBODY ACTS", "TITLE"}}, Cut: []bool{4: true}}
	for i := range p.Cards {
		card := &p.Cards[i]
		for j := range card.Steps {
			step := &card.Steps[j]
			t.Rows = append(t.Rows, []string{card.Name, step.At.Local().Format(stepTimeFormat), step.Trigger, step.Text, card.Title})
		}
		if card.Cut != "" {
			t.Rows = append(t.Rows, []string{card.Name, "", "", "cut: " + card.Cut, card.Title})
		}
	}
	return t
}

// printDifference prints the difference of the totals, and each card's steps before and after.
func printDifference(std output.Streams, p *plan.Plan, byStep bool) error {
	lead := append(p.Warnings(), p.Difference.Text)
	if len(p.Cards) == 0 {
		return std.SayAll(lead)
	}
	if err := std.SayAll(append(lead, "")); err != nil {
		return err
	}
	t := &output.Table{Rows: [][]string{{"CARD", "TITLE", "BEFORE", "AFTER"}}, Cut: []bool{false, true, false, false}}
	for i := range p.Cards {
		card := &p.Cards[i]
		before := card.Saved().Line(p.From.Local())
		after := card.Line(p.From.Local())
		if byStep || before == after { // the days alone don't show the difference
			before = timedLine(card.Saved())
			after = timedLine(card)
		}
		t.Rows = append(t.Rows, []string{card.Name, shortTitle(card), cmp.Or(before, "nothing"), cmp.Or(after, "nothing")})
	}
	if err := t.Print(std.Out); err != nil || len(p.Notes) == 0 {
		return err
	}
	return std.SayAll(append([]string{""}, p.Notes...))
}

// timedLine words a card's steps with their times and triggers.
func timedLine(card *plan.CardPlan) string {
	var parts []string
	for _, step := range card.Steps {
		parts = append(parts, step.At.Local().Format(stepTimeFormat)+" "+cmp.Or(step.Trigger, step.Projection)+": "+step.Text)
	}
	if card.Cut != "" {
		parts = append(parts, "cut: "+card.Cut)
	}
	return strings.Join(parts, " · ")
}
