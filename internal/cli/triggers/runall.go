package triggers

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/model/consent"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// runAll applies a trigger to all matching cards. If ask is set, it first shows them and asks.
func (c *subsRunCmd) runAll(ctx context.Context, std output.Streams, a *call.APIClient, path string, ask bool) error {
	if ask {
		var found ops.Matching
		if _, err := a.Get(ctx, path+"/cards", nil, &found); err != nil {
			return err
		}
		if c.ForPeople() {
			if err := printMatching(a.Out, &found); err != nil {
				return err
			}
		}
		if found.Total == 0 {
			return c.printRan(ctx, a, api.RunStarted{Cards: &found.Total})
		}
		cards := wording.Plural(found.Total, "card")
		if !c.ForPeople() || consent.Of(input.Prompt(std, fmt.Sprintf("Run %s for %s? [y/N]", c.Name, cards))) == consent.None {
			return fmt.Errorf("trigger %s was not run for its %s: confirm with --yes", c.Name, cards)
		}
	}
	var run api.RunStarted
	if err := a.Create(ctx, path+"/run", api.RunBody{All: true}, &run); err != nil {
		return err
	}
	return c.printRan(ctx, a, run)
}

// printRan says what a manual run has started.
func (c *subsRunCmd) printRan(ctx context.Context, a *call.APIClient, run api.RunStarted) error {
	switch {
	case !c.ForPeople():
		return c.Print(a.Out, run)
	case run.Cards == nil:
		return a.Say("trigger %s fired: `triggerd launches show %s%s` shows the result", c.Name, trigger.ShortID(run.Effect), a.TenantHint(ctx, c.Tenant))
	case *run.Cards == 0:
		return a.Say("trigger %s has no card to fire for", c.Name)
	}
	return a.Say("trigger %[1]s fires for %[2]s: `triggerd triggers log %[1]s%[3]s` shows the results", c.Name, wording.Plural(*run.Cards, "card"), a.TenantHint(ctx, c.Tenant))
}

// printMatching prints the cards that a trigger would fire for, and when.
func printMatching(w io.Writer, found *ops.Matching) error {
	t := output.Table{Rows: [][]string{{"CARD", "AT", "FIRES", "TITLE"}}, Cut: []bool{3: true}}
	for _, card := range found.Cards {
		fires := "yes"
		switch {
		case card.Error != "":
			fires = "error: " + card.Error
		case card.Outsider == trigger.OutsidersHold:
			fires = "held"
		case card.Outsider == trigger.OutsidersIgnore:
			fires = "ignored"
		case card.Failure != "":
			fires = "fails: " + card.Failure
		case card.Undecided:
			fires = "maybe"
		case card.Unchanged:
			fires = "yes, without a change"
		}
		t.Rows = append(t.Rows, []string{card.Name, wording.Time(card.DueAt), fires, card.Title})
	}
	if len(found.Cards) > 0 {
		if err := t.Print(w); err != nil {
			return err
		}
	}
	sum := "It would fire for " + wording.Plural(found.Total, "card")
	if found.Busy > 0 {
		sum += fmt.Sprintf(", and skip %d whose earlier launch is held or in progress", found.Busy)
	}
	if found.Errors > 0 {
		sum += ". Its conditions can't be evaluated for " + wording.Plural(found.Errors, "card")
	}
	lines := []string{sum + "."}
	for _, line := range found.Forecast {
		lines = append(lines, redact.OneLine(line))
	}
	_, err := fmt.Fprintln(w, strings.Join(lines, "\n    "))
	return err
}
