package triggers

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/model/consent"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/instant"
)

// undoShown is how many restored values the question lists.
const undoShown = 50

type subsUndoCmd struct {
	resource.NamedFlags
	Since     *string     `env:"-" help:"Undo the changes from this time on: an age such as 2h, a date, or a time such as 2027-03-31T09:00:00Z. A time without a zone is in UTC. Default: a schedule's latest sweep that changed a card, or else a day." placeholder:"TIME"`
	Card      input.Names `env:"-" help:"Undo only the changes of these cards, such as octo/hello#12. The trigger's work on other cards stays held." placeholder:"CARD"`
	Label     input.Names `env:"-" help:"Undo only the changes of cards that have one of these labels now, or had it after the change." placeholder:"LABEL"`
	Reactions bool        `env:"-" help:"Also revert what other triggers' actions have changed in reaction. Those triggers keep running."`
	Comment   string      `env:"-" help:"Post this correction wherever the trigger's comment was posted, and the undo leaves no value." placeholder:"TEXT"`
	Yes       bool        `env:"-" help:"Don't ask before undoing."`
	DryRun    bool        `env:"-" help:"List all changes that it would undo, and change nothing."`
	call.OutputFlag
	call.APIFlags
}

// Run undoes a trigger's changes.
func (c *subsUndoCmd) Run(ctx context.Context, std output.Streams) error {
	if c.Since != nil && *c.Since == "" { // such as a script's unset variable
		return errors.New("--since is empty: pass a time such as 2h, or leave the flag out")
	}
	if c.Card != nil && len(c.Card) == 0 {
		return errors.New("--card is empty: pass a card, or leave the flag out to undo all")
	}
	if c.Label != nil && len(c.Label) == 0 {
		return errors.New("--label is empty: pass a label, or leave the flag out to undo all")
	}
	return resource.WithResource[resource.SubscriptionKind](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		return c.undo(ctx, a, path)
	})
}

func (c *subsUndoCmd) options() undo.Options {
	return undo.Options{Reactions: c.Reactions, Comment: c.Comment, Cards: c.Card, Labels: c.Label}
}

// since returns --since for the server, which does not know the abbreviation of the local zone.
func (c *subsUndoCmd) since() string {
	if c.Since == nil {
		return ""
	}
	if at, _, ok := instant.Parse(*c.Since, time.Now()); ok {
		return at.Format(time.RFC3339Nano)
	}
	return *c.Since
}

func (c *subsUndoCmd) undo(ctx context.Context, a *call.APIClient, path string) error {
	plan, err := c.steps(ctx, a, client.Request{Path: path + "/undo/dry-run", Reads: true}, c.since(), func(s *undo.Summary) {
		a.Note("reading the log: %d%%, %s to restore", s.Percent, wording.Plural(s.Cards, "card"))
	})
	if err != nil {
		return err
	}
	c.note(a, plan.Period())
	switch {
	case c.DryRun:
		return c.report(a, plan, len(plan.Restored), false)
	case !c.Yes:
		if err := c.confirm(a, plan); err != nil {
			return err
		}
	}
	again := plan.Command(c.Name) + c.options().Flags() + " --tenant " + c.Tenant
	fmt.Fprintf(a.Err, "If this is interrupted, `%s` completes it.\n", output.PlainLines(again)) // Note would join the comment's lines
	done, err := c.steps(ctx, a, client.Request{Path: path + "/undo"}, plan.Absolute(), func(s *undo.Summary) {
		if s.Percent == 0 && s.Cards == 0 {
			a.Note("stopping the trigger: %s discarded", wording.Plural(s.Discarded, "action"))
		} else {
			a.Note("restored %d of %s", s.Cards, wording.Plural(max(s.Cards, plan.Cards), "card"))
		}
	})
	if err != nil {
		return err
	}
	return c.report(a, done, 0, true)
}

func (c *subsUndoCmd) confirm(a *call.APIClient, plan *undo.Summary) error {
	if err := c.report(a, plan, undoShown, false); err != nil {
		return err
	}
	if !c.ForPeople() || consent.Of(input.Prompt(a.Streams, "Undo "+c.Name+"? [y/N]")) == consent.None {
		return fmt.Errorf("trigger %s was not undone: confirm with --since %s --yes", c.Name, plan.Absolute()+c.options().Flags())
	}
	return nil
}

// steps repeats a request until no step is left, and sums up the responses. It calls progress between the steps.
func (c *subsUndoCmd) steps(ctx context.Context, a *call.APIClient, r client.Request, since string, progress func(*undo.Summary)) (*undo.Summary, error) {
	r.Method = http.MethodPost
	r.Body = undo.Request{Since: since, Options: c.options()}
	var sum undo.Summary
	for {
		var step undo.Summary
		if _, err := a.Do(ctx, r, &step); err != nil {
			return nil, err
		}
		sum.Add(&step)
		if sum.Next == "" {
			return &sum, nil
		}
		progress(&sum)
		r.Query = url.Values{"continue": {sum.Next}}
	}
}

// report prints some of the restored values, all that are left, and the sentences. done is false for a dry run.
func (c *subsUndoCmd) report(a *call.APIClient, s *undo.Summary, shown int, done bool) error {
	if !c.ForPeople() {
		return c.Print(a.Out, s)
	}
	restored := output.Table{Rows: [][]string{{"CARD", "UNDO"}}}
	for _, v := range s.Restored[:min(shown, len(s.Restored))] {
		restored.Rows = append(restored.Rows, []string{v.Card, v.Reversal()})
	}
	if more := len(s.Restored) - shown; shown > 0 && more > 0 {
		restored.Rows = append(restored.Rows, []string{"…", fmt.Sprintf("and %d more, which --dry-run lists", more)})
	}
	left := output.Table{Rows: [][]string{{"CARD", "SKIPPED", "WHY"}}}
	for _, v := range s.Left {
		left.Rows = append(left.Rows, []string{v.Card, v.Reversal(), v.Why})
	}
	created := output.Table{Rows: [][]string{{"CREATED CARD", "TITLE"}}}
	for _, card := range s.CreatedCards {
		created.Rows = append(created.Rows, []string{card, s.Titles[card]})
	}
	for _, table := range []output.Table{restored, left, created} {
		if len(table.Rows) == 1 {
			continue
		}
		if err := table.Print(a.Out); err != nil {
			return err
		}
	}
	for _, sentence := range c.sentences(s, done) {
		if err := a.Say("%s", sentence); err != nil {
			return err
		}
	}
	c.note(a, s.Consequences(done))
	if command := s.RerunCommand(); done && command != "" {
		a.Note("  To rerun: %s --tenant %s", command, c.Tenant)
	}
	return nil
}

func (c *subsUndoCmd) sentences(s *undo.Summary, done bool) []string {
	sentences := s.Plan(c.Name)
	if done {
		sentences = s.Result(c.Name)
	}
	for _, r := range s.Reactions {
		sentences = append(sentences, r.Sentence(r.Trigger))
		if r.Actions > 0 && !c.Reactions {
			sentences = append(sentences, fmt.Sprintf("  To undo it: %s --reactions --tenant %s", s.Command(c.Name)+c.options().RestrictionFlags(), c.Tenant))
		}
		if r.Queued > 0 {
			sentences = append(sentences, fmt.Sprintf("  Its queued launches can still start. To hold them: triggerd triggers pause %s --tenant %s", r.Trigger, c.Tenant))
		}
	}
	return sentences
}

// note prints sentences for people to standard error.
func (c *subsUndoCmd) note(a *call.APIClient, sentences []string) {
	if !c.ForPeople() {
		return
	}
	for _, sentence := range sentences {
		a.Note("%s", sentence)
	}
}
