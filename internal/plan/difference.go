package plan

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/plan/planned"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Difference compares a plan with the plan of the saved triggers.
type Difference struct {
	Text   string     `json:"text" doc:"the totals that differ, as a sentence"`
	Before Totals     `json:"before" doc:"the totals under the saved triggers"`
	Cards  int        `json:"cards" doc:"how many cards have other steps"`
	Spared []CardPlan `json:"spared,omitempty" doc:"the cards that have steps only under the saved triggers"`
}

// SavedSteps are a card's steps under the saved triggers.
type SavedSteps struct {
	Steps []CardStep `json:"steps"`
	Cut   string     `json:"cut,omitempty"`
}

// Saved returns the card of a compared plan with its steps under the saved triggers.
func (c *CardPlan) Saved() *CardPlan {
	saved := *c
	if c.Before != nil {
		saved.Steps = c.Before.Steps
		saved.Cut = c.Before.Cut
	}
	return &saved
}

// sameStep ignores which trigger acts, so that a rename is no difference. Attempts can shift a step into the next second.
func sameStep(a, b CardStep) bool {
	return a.Text == b.Text && a.Move == b.Move && a.At.Sub(b.At).Abs() <= time.Second
}

// compare plays a card under the saved triggers, and keeps those steps if they differ.
func (t *tenant) compare(ctx context.Context, s *seed, card *CardPlan, until time.Time) error {
	was, err := t.baseline.playCard(ctx, s, until)
	if err != nil {
		return err
	}
	if !slices.EqualFunc(was.steps, card.Steps, sameStep) || was.cut != card.Cut {
		card.Before = &SavedSteps{Steps: append([]CardStep{}, was.steps...), Cut: was.cut}
	}
	return nil
}

// Differing returns the cards of a compared plan whose steps differ.
func (p *Plan) Differing() []CardPlan {
	cards := slices.DeleteFunc(append([]CardPlan{}, p.Cards...), func(c CardPlan) bool { return c.Before == nil })
	return append(cards, p.Difference.Spared...)
}

func (p *Plan) finishDifference() {
	d := p.Difference
	d.Spared = sortedCards(d.Spared)
	d.Before = Totals{}
	for _, card := range slices.Concat(p.Cards, d.Spared) {
		d.Before.add(card.Saved())
	}
	d.Cards = len(p.Differing())
	d.Text = p.differenceWords(false)
}

// differenceWords returns "With this change, in 30 days: 135 → 219 issues close. The steps of 149 cards differ."
func (p *Plan) differenceWords(forMembers bool) string {
	was := &p.Difference.Before
	is := &p.Totals
	var parts phrases
	add := func(before, after int, what string) {
		parts.addIf(before != after, wording.Grouped(before)+" → "+wording.Grouped(after)+" "+what)
	}
	add(was.ClosedIssues, is.ClosedIssues, "issues close")
	add(was.ClosedPulls, is.ClosedPulls, "pull requests close")
	add(was.Finished, is.Finished, "local cards close")
	add(was.MayClose, is.MayClose, "may close")
	add(was.Locked, is.Locked, "are locked")
	add(was.Changed, is.Changed, "cards change")
	if forMembers {
		add(was.Launches, is.Launches, "requests")
		add(was.Held, is.Held, "cards wait")
	} else {
		add(was.Launches, is.Launches, "launches")
		add(was.Held, is.Held, "cards with a hold")
	}
	add(was.Failed, is.Failed, "cards with a failure")
	parts.addIf(len(parts) == 0, "the same totals")
	text := "With this change, in " + wording.Plural(p.Days, "day") + ": " + strings.Join(parts, ", ") +
		". The steps of " + wording.Many(p.Difference.Cards, "card") + " differ."
	if len(p.Incomplete) > 0 || was.Cut+is.Cut > 0 {
		text += " These numbers are incomplete."
	}
	return text
}

// Compare words what unsaved configuration changes in a tenant's plan. It stops after a time, and then says so
// and sets cut. The sentence is empty if no card differs, or if the tenant has neither timers nor sweeps.
func Compare(ctx context.Context, store *planned.Store, tenantID string, limit time.Duration) (sentence string, cut bool, err error) {
	saved, err := store.Store.Subscriptions().List(ctx, tenantID)
	actsByTime := func(s trigger.Subscription) bool { return !s.Disabled && (s.Timed() || s.Sweeps()) }
	if err != nil || !slices.ContainsFunc(slices.Concat(saved, store.NewTriggers), actsByTime) {
		return "", false, err
	}
	p := Params{Store: store, Baseline: store.Store, TenantID: tenantID}
	deadline := time.Now().Add(limit)
	var sum Plan
	for {
		p.Time = time.Until(deadline)
		page, next, err := Page(ctx, p)
		if err != nil {
			return "", false, err
		}
		sum.Add(page)
		if next != nil && time.Now().Before(deadline) {
			p.Place = *next
			continue
		}
		sum.Finish()
		_, forMembers := store.Store.(member.View)
		sum.Difference.Text = sum.differenceWords(forMembers)
		incomplete := sum.Difference.Text + " Incomplete: the comparison was cut after " + wording.Many(sum.Scanned, "card") + "."
		switch {
		case next != nil && forMembers:
			return incomplete, true, nil
		case next != nil:
			return incomplete + " To compare all, run triggerd plan FILE --diff.", true, nil
		case sum.Difference.Cards == 0:
			return "", false, nil
		}
		return sum.Difference.Text, false, nil
	}
}
