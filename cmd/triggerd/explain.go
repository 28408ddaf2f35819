package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

type subsExplainCmd struct {
	Card string `arg:"" optional:"" twin:"" help:"The card, such as octo/hello#12 or work-7."`
	tenantFlag
	CardFlag     string `name:"card" env:"-" help:"The card, instead of the argument." placeholder:"CARD"`
	Subscription string `name:"trigger" env:"-" help:"Only this trigger; by default all that apply." placeholder:"TRIGGER"`
	outputFlag
	apiFlags
}

// Run explains a card.
func (c *subsExplainCmd) Run(ctx context.Context, std streams) error {
	if err := checkCards(c.Card); err != nil {
		return err
	}
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error { return c.print(ctx, a) })
}

func (c *subsExplainCmd) print(ctx context.Context, a *apiClient) error {
	page, all, err := c.explain(ctx, a)
	if err == nil && len(all) == 0 {
		err = a.tenantThere(ctx, c.path("cards"))
	}
	if err != nil {
		return err
	}
	if len(all) > 0 && all[0].Answer == ops.AnswerCardUnknown {
		return &missingError{what: fmt.Sprintf("there is no card %s of tenant %s: `triggerd cards ls --tenant %s` lists them", c.Card, c.Tenant, c.Tenant)}
	}
	if !c.forPeople() {
		return c.outputFlag.print(a.out, page)
	}
	if c.Subscription == "" {
		if all = forCard(all); len(all) == 0 {
			return a.say("No trigger applies to %s.", c.Card)
		}
	}
	rows := make([][2]string, len(all))
	for i := range all {
		rows[i] = [2]string{all[i].Subscription, localTimes(all[i].Sentence)}
		vague := slices.Contains([]string{"", wording.Unfired(string(all[i].Answer)).Text}, all[i].Short) // as from an older server
		if c.Subscription == "" && all[i].Answer == ops.AnswerCondition && !vague {
			rows[i][1] = "Not fired: " + all[i].Short + "."
		}
	}
	if err := printTexts(a.out, rows); err != nil {
		return err
	}
	if c.Subscription != "" {
		if err := printWhy(a.out, &all[0]); err != nil {
			return err
		}
	}
	for i := range all {
		if all[i].Relabel == "" {
			continue
		}
		card, label := shellWord(c.Card), shellWord(strings.ReplaceAll(all[i].Relabel, ",", `\,`))
		_, err := fmt.Fprintf(a.out, `
To start %s:
    triggerd cards label %s --remove %s
    triggerd cards label %[2]s --add %[3]s
`, all[i].Subscription, card, label)
		if err != nil {
			return err
		}
	}
	return nil
}

// forCard returns the explanations of the triggers that the card can fire, nearest first.
func forCard(all []ops.Explanation) []ops.Explanation {
	all = slices.DeleteFunc(all, func(x ops.Explanation) bool { return x.Unrelated })
	slices.SortStableFunc(all, ops.NearestFirst)
	return all
}

// shellWord quotes a text for a command line that people paste.
func shellWord(text string) string {
	if completable.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(plain(text), "'", `'\''`) + "'"
}

// explain reads page by page: a page has no limit of its own.
func (c *subsExplainCmd) explain(ctx context.Context, a *apiClient) (*client.Page, []ops.Explanation, error) {
	query := url.Values{}
	if c.Subscription != "" {
		query.Set("subscription", c.Subscription)
	}
	all := &client.Page{Items: []json.RawMessage{}}
	var out []ops.Explanation
	for {
		var page client.Page
		_, err := a.Get(ctx, c.path("cards", c.Card, "explain"), query, &page)
		switch {
		case err != nil && c.Subscription != "":
			return nil, nil, subscriptionResource.missing(err, c.Tenant, c.Subscription)
		case err != nil:
			return nil, nil, noTenant(c.Tenant, err)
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
			table = append(table, []string{cond.Name, plain(cond.Wanted), plain(cond.Found), met})
		}
		if err := printTable(w, table); err != nil {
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
		if _, err := fmt.Fprintf(w, "\n%s\n", plain(localTimes(n))); err != nil {
			return err
		}
	}
	return nil
}

type subsDryRunCmd struct {
	Name string `arg:"" optional:"" help:"The trigger's name; or pass --file."`
	tenantFlag
	File   string `short:"f" env:"-" help:"A draft with the fields of a trigger, as YAML or JSON." placeholder:"FILE"`
	Card   string `env:"-" help:"Only events of this card, such as octo/hello#12 or work-7." placeholder:"CARD"`
	Last   int    `env:"-" help:"How many events, starting with the newest: 1 to 1000." default:"50"`
	Before int64  `env:"-" help:"Only events before this number: the value that the previous page printed."`
	Since  string `env:"-" help:"All events within this period, such as 7d, with one result for each card. --last is then the number of cards." placeholder:"TIME"`
	outputFlag
	apiFlags
}

// Run makes a dry run.
func (c *subsDryRunCmd) Run(ctx context.Context, std streams) error {
	switch {
	case (c.Name == "") == (c.File == ""):
		return errors.New("pass either a trigger's name, or a draft with --file")
	case c.Before < 0:
		return tracker.Fieldf("--before", "must not be negative")
	}
	if err := checkRange("--last", c.Last, 1, ops.DryRunLastMax); err != nil {
		return err
	}
	call := client.Request{Method: http.MethodPost, Path: c.path("subscriptions", "dry-run"), Reads: true, Query: url.Values{"last": {strconv.Itoa(c.Last)}}}
	if c.File != "" {
		draft, err := subscriptionResource.bodyOf(c.File)
		if err != nil {
			return err
		}
		call.Body = draft
	}
	if c.Card != "" {
		if err := checkCards(c.Card); err != nil {
			return err
		}
		call.Query.Set("card", c.Card)
	}
	if c.Since != "" {
		call.Query.Set("since", c.Since)
	}
	if c.Before > 0 {
		call.Query.Set("before", strconv.FormatInt(c.Before, 10))
	}
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		if c.Name != "" {
			call.Path = c.path("subscriptions", c.Name, "dry-run")
		}
		var dry ops.DryRun
		_, err := a.Do(ctx, call, &dry)
		switch {
		case err != nil && c.Name != "":
			return subscriptionResource.missing(err, c.Tenant, c.Name)
		case err != nil:
			return noTenant(c.Tenant, err)
		case len(dry.Verdicts) == 0:
			if err := a.tenantThere(ctx, call.Path); err != nil {
				return err
			}
		}
		if !c.forPeople() {
			return c.print(a.out, dry)
		}
		for _, w := range dry.Warnings {
			a.note("warning: %s", w)
		}
		if dry.Matching != nil {
			if err := printMatching(a.out, dry.Matching); err != nil {
				return err
			}
			_, err := fmt.Fprintf(a.out, "Nothing was written.\n%s\n", strings.Join(dry.Notes, "\n"))
			return err
		}
		return printDryRun(a.out, &dry, c.Output == "wide")
	})
}

// printDryRun prints a line for each event. A wide one has the whole reason, also of those that fire.
func printDryRun(w io.Writer, dry *ops.DryRun, wide bool) error {
	t := table{rows: [][]string{{"EVENT", "CARD", "KIND", "FIRES", "WHY"}}, cut: []bool{4: !wide}}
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
		t.rows = append(t.rows, []string{strconv.FormatInt(v.EventSeq, 10), cmp.Or(v.Card, v.CardID), string(v.EventKind), fires, why})
	}
	if err := t.print(w); err != nil {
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

type subsLogCmd struct {
	namedFlags
	listFlags
	apiFlags
}

// Run lists what a subscription made.
func (c *subsLogCmd) Run(ctx context.Context, std streams) error {
	if err := c.check(); err != nil {
		return err
	}
	return withResource[subscriptionKind](ctx, std, &c.apiFlags, c.tenantFlag, c.Name, func(a *apiClient, path string) error {
		return c.list(ctx, a, path+"/log", nil, effectColumns)
	})
}
