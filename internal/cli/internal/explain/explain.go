// Package explain prints why a card did or did not fire each trigger, for several commands.
package explain

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Cmd is `triggerd triggers explain` and `triggerd cards explain`.
type Cmd struct {
	Card string `arg:"" optional:"" twin:"" help:"The card, such as octo/hello#12 or work-7."`
	call.TenantFlag
	CardFlag     string `name:"card" env:"-" help:"The card, instead of the argument." placeholder:"CARD"`
	Subscription string `name:"trigger" env:"-" help:"Only this trigger; by default all that apply." placeholder:"TRIGGER"`
	call.OutputFlag
	call.APIFlags
}

// Run explains a card.
func (c *Cmd) Run(ctx context.Context, std output.Streams) error {
	if err := call.CheckCards(c.Card); err != nil {
		return err
	}
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error { return c.Print(ctx, a) })
}

// Print fetches the card's explanations from an open API, and prints them.
func (c *Cmd) Print(ctx context.Context, a *call.APIClient) error {
	page, all, err := c.explain(ctx, a)
	if err == nil && len(all) == 0 {
		err = a.TenantThere(ctx, c.Path("cards"))
	}
	if err != nil {
		return err
	}
	if len(all) > 0 && all[0].Answer == ops.AnswerCardUnknown {
		return &call.MissingError{What: fmt.Sprintf("there is no card %s of tenant %s: `triggerd cards ls --tenant %s` lists them", c.Card, c.Tenant, c.Tenant)}
	}
	if !c.ForPeople() {
		return c.OutputFlag.Print(a.Out, page)
	}
	if err := printPendingChange(a.Out, all); err != nil {
		return err
	}
	if c.Subscription == "" {
		if all = forCard(all); len(all) == 0 {
			return a.Say("No trigger applies to %s.", c.Card)
		}
	}
	rows := make([][2]string, len(all))
	for i := range all {
		rows[i] = [2]string{all[i].Subscription, output.LocalTimes(all[i].Sentence)}
		vague := slices.Contains([]string{"", wording.Unfired(string(all[i].Answer)).Text}, all[i].Short) // as from an older server
		if c.Subscription == "" && all[i].Answer == ops.AnswerCondition && !vague {
			rows[i][1] = "Not fired: " + all[i].Short + "."
		}
	}
	if err := output.PrintTexts(a.Out, rows); err != nil {
		return err
	}
	if c.Subscription != "" {
		if err := printWhy(a.Out, &all[0]); err != nil {
			return err
		}
	}
	for i := range all {
		if all[i].Relabel == "" {
			continue
		}
		card, label := output.ShellWord(c.Card), output.ShellWord(strings.ReplaceAll(all[i].Relabel, ",", `\,`))
		_, err := fmt.Fprintf(a.Out, `
To start %s:
    triggerd cards label %s --remove %s%s
    triggerd cards label %[2]s --add %[3]s%[4]s
`, all[i].Subscription, card, label, a.TenantHint(ctx, c.Tenant))
		if err != nil {
			return err
		}
	}
	return nil
}

// printPendingChange names a change that the card has yet to get, unless the sentence of a waiting launch does.
func printPendingChange(w io.Writer, all []ops.Explanation) error {
	awaitsIt := func(x ops.Explanation) bool { return x.Wait == string(wording.WaitCardChanges) }
	if len(all) == 0 || all[0].PendingChange == nil || slices.ContainsFunc(all, awaitsIt) {
		return nil
	}
	_, err := fmt.Fprintf(w, "%s\n\n", output.Plain(all[0].PendingChange.Text))
	return err
}

// forCard returns the explanations of the triggers that the card can fire: those that have fired, and then the nearest.
func forCard(all []ops.Explanation) []ops.Explanation {
	all = slices.DeleteFunc(all, func(x ops.Explanation) bool { return x.Unrelated })
	slices.SortStableFunc(all, ops.NearestFirst)
	slices.SortStableFunc(all, ops.FiredFirst)
	return all
}

// explain reads page by page: a page has no limit of its own.
func (c *Cmd) explain(ctx context.Context, a *call.APIClient) (*client.Page, []ops.Explanation, error) {
	query := url.Values{}
	if c.Subscription != "" {
		query.Set("subscription", c.Subscription)
	}
	all := &client.Page{Items: []json.RawMessage{}}
	var out []ops.Explanation
	for {
		var page client.Page
		_, err := a.Get(ctx, c.Path("cards", c.Card, "explain"), query, &page)
		switch {
		case err != nil && c.Subscription != "":
			return nil, nil, resource.SubscriptionResource.Missing(err, c.Tenant, c.Subscription)
		case err != nil:
			return nil, nil, call.NoTenant(c.Tenant, err)
		}
		for _, text := range page.Items {
			var e ops.Explanation
			if err := json.Unmarshal(text, &e); err != nil {
				return nil, nil, err
			}
			all.Items, out = append(all.Items, text), append(out, e)
		}
		if page.After() == "" {
			return all, out, nil
		}
		query.Set("after", page.After())
	}
}

// printWhy prints what an explanation rests on.
func printWhy(w io.Writer, e *ops.Explanation) error {
	if e.Verdict != nil && len(e.Verdict.Conditions) > 0 {
		if _, err := fmt.Fprintln(w); err != nil {
			return err
		}
		table := [][]string{{"CONDITION", "WANTED", "FOUND", "MET"}}
		for _, cond := range e.Verdict.Conditions {
			met := "no"
			if cond.Held {
				met = "yes"
			}
			if cond.Operand != "" {
				cond.Wanted = strings.Join(strings.Fields(cond.Operand), " ") + " to be true"
			}
			table = append(table, []string{cond.Name, output.Plain(cond.Wanted), output.Plain(cond.Found), met})
		}
		if err := output.PrintTable(w, table); err != nil {
			return err
		}
	}
	notes := e.Notes
	if e.Latest != nil {
		what := "does not fire it"
		if e.Latest.Fires {
			what = "fires it"
		}
		notes = append(notes, strings.TrimSpace(fmt.Sprintf("The card's newest event, %d, %s. %s", e.Latest.EventSeq, what, e.Latest.Summary)))
	}
	for _, n := range notes {
		if _, err := fmt.Fprintf(w, "\n%s\n", output.Plain(output.LocalTimes(n))); err != nil {
			return err
		}
	}
	return nil
}
