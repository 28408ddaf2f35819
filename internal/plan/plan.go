// Package plan shows what a tenant's triggers do to each card if nobody acts (A7, the plan comes true).
//
// It has no rules of its own. It copies one card and its unfinished rows into a sandbox, which is a store in memory
// with its own clock. An engine.Stepper then runs the real tail, announcer and evaluator on that store, while the
// clock jumps from one due time to the next.
//
//   - tenant.go reads the configuration, cards.go the cards, and unfinished.go their rows.
//   - sandbox.go is the store, play.go its clock, and sweeps.go its scheduler.
//   - handover.go passes on the work of the triggers that a file drops.
//   - record.go turns the engine's results into steps, and stands in for write-back.
//   - difference.go compares a plan with that of the saved triggers.
//   - gaps.go and firings.go serve the forecast of a single trigger.
//   - result.go has the response, and words.go its sentences.
//
// Package handover passes on the work of a trigger that its policy has dropped. Package repair says what an edit
// does to unfinished launches. The room is in layer 7 of docs/dev/architecture.md. Its packages may import
// pkg/trigger/engine and the layers below it, but not pkg/trigger/ops.
package plan

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Limits of a plan.
const (
	DaysDefault = 30
	DaysMax     = 400
	// stepsMax and evaluationsMax apply to each card. An attempt at a row counts as attemptCost evaluations.
	stepsMax       = 50
	evaluationsMax = 4000
	attemptCost    = 10
	// cardTimeMax ends a card whose expressions are too slow to use up its evaluations.
	cardTimeMax = 2 * time.Second
	// pageStepsMax bounds the size of a page.
	pageStepsMax = 5000
)

// Request is the body of a request for a plan.
type Request struct {
	File  string `json:"file,omitempty" maxLength:"1048576" format:"multiline" doc:"the contents of a triggers.yaml: plan as if it were applied now. Its secrets are not needed"`
	Days  int    `json:"days,omitempty" minimum:"1" maximum:"400" doc:"how many days to plan; 30 by default"`
	Board string `json:"board,omitempty" maxLength:"63" doc:"only the cards of this board"`
	Card  string `json:"card,omitempty" maxLength:"2048" doc:"only this card: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), or the card's id"`
	Prune bool   `json:"prune,omitempty" doc:"plan the file as an apply with prune leaves it"`
	Adopt bool   `json:"adopt,omitempty" doc:"plan the file as an apply with adopt leaves it"`
}

// Place says where a plan continues. It is zero for the first page.
type Place struct {
	From  time.Time        `json:"from"`
	After *tracker.CardKey `json:"after"`
}

// Params are the parameters of Page.
type Params struct {
	// Store is only read. It and TenantID are required.
	Store    trigger.Store
	TenantID string
	// Baseline, if set, is Store with the saved configuration. The plan then has a Difference.
	Baseline trigger.Store
	// Days is DaysDefault if it is 0.
	Days int
	// BoardID and CardID, if set, narrow the plan.
	BoardID, CardID string
	// Matchers, if set, caches the compiled triggers between calls. Use it only for plans of saved triggers.
	Matchers *engine.Matchers
	// Called says what the reader calls triggers and bots. The zero value is for an operator.
	Called naming.Names
	// Time is how long the call works. It plans at least one card.
	Time time.Duration
	Place
}

// Page plans the next cards. next is nil after the last page.
func Page(ctx context.Context, p Params) (out *Plan, next *Place, _ error) {
	wrap := func(err error) error { return fmt.Errorf("plan for tenant %s: %w", p.TenantID, err) }
	t, err := readTenants(ctx, p)
	if err != nil {
		return nil, nil, wrap(err)
	}
	out = &Plan{From: cmp.Or(p.From, t.now).UTC(), Days: cmp.Or(p.Days, DaysDefault), Cards: []CardPlan{}}
	out.Until = out.From.Add(time.Duration(out.Days) * duration.Day)
	if err := t.describe(ctx, out); err != nil {
		return nil, nil, wrap(err)
	}
	if t.baseline != nil {
		out.Difference = &Difference{}
	}
	began := time.Now()
	steps := 0
	after, err := t.eachCard(ctx, func(s *seed) (more bool, _ error) {
		out.Scanned++
		if s.card != nil {
			added, err := t.addCard(ctx, s, out)
			if err != nil {
				return false, fmt.Errorf("card %s: %w", s.card.Name(), err)
			}
			steps += added
		}
		return steps < pageStepsMax && time.Since(began) < p.Time, nil
	})
	if err != nil {
		return nil, nil, wrap(err)
	}
	if t.tailFarBehind {
		out.Incomplete.Add(GapEvents, "", 0)
	}
	if after != nil {
		next = &Place{From: out.From, After: after}
	}
	out.Finish()
	return out, next, nil
}

// addCard plays a card, and returns how many steps that adds to the page.
func (t *tenant) addCard(ctx context.Context, s *seed, out *Plan) (steps int, _ error) {
	played, err := t.playCard(ctx, s, out.Until)
	if err != nil {
		return 0, err
	}
	played.addGaps(&out.Incomplete)
	out.Load = append(out.Load, played.load...)
	card := played.result()
	if t.baseline != nil {
		if err := t.compare(ctx, s, &card, out.Until); err != nil {
			return 0, err
		}
	}
	switch {
	case len(card.Steps) > 0 || card.Cut != "":
		out.Cards = append(out.Cards, card)
	case card.Before != nil:
		out.Difference.Spared = append(out.Difference.Spared, card)
	}
	return max(len(card.Steps), len(card.Saved().Steps)), nil
}
