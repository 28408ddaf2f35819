package engine

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// WantedLabels returns those of the row's one-shot labels that were on the card at its
// event.
func WantedLabels(e *trigger.Effect) []string {
	if len(e.Consume) == 0 || e.Event.After == nil {
		return nil
	}
	had := tracker.InFold(e.Event.After.Labels)
	return slices.DeleteFunc(slices.Clone(e.Consume), func(l string) bool { return !had(l) })
}

// LabelingOf returns the labeling of a wanted label at the row's event: when it was set,
// and which row has used it.
func LabelingOf(e *trigger.Effect, card *tracker.Card, label string) tracker.Labeling {
	return card.Labeling(label, e.Event.After.LabelRev(label))
}

// withoutLabel returns the row's outcome if none of its one-shot labels can be used any
// more. It returns "" if one can, or if the row needs none (W7, one-shot labels).
func withoutLabel(e *trigger.Effect, card *tracker.Card) (outcome trigger.Outcome) {
	wanted := WantedLabels(e)
	if len(wanted) > 0 && e.Event.After.Incarnation != card.Incarnation {
		return trigger.OutcomeCardGone // this is a new card with the same id
	}
	for _, label := range wanted {
		switch s := LabelingOf(e, card, label); {
		case s.UsedBy != "" && s.UsedBy != e.ID:
			outcome = trigger.OutcomeOneShotSpent
		case !s.TakenOff || e.LaunchAnyway || rows.ByPerson(e):
			return ""
		case e.ConsumeMarked && s.At.IsZero(): // used by this row, and no longer remembered by the card
			return ""
		case outcome == "":
			outcome = trigger.OutcomeLabelTakenOff
		}
	}
	return outcome
}

// restoreConsumed marks the row as consumed if its label was used for it. An earlier
// attempt may have ended between the write of the card and that of the row (W7, one-shot
// labels).
func (v *Evaluator) restoreConsumed(ctx context.Context, row *trigger.Effect) error {
	if row.Plan == nil || row.ConsumeMarked || len(row.Consume) == 0 {
		return nil // a label is used only after the plan is saved
	}
	card, err := v.card(ctx, row)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	if err != nil || !card.UsedBy(row.ID) {
		return err
	}
	return v.markConsumed(ctx, row)
}

// markConsumed saves on the row that its labels are used for it.
func (v *Evaluator) markConsumed(ctx context.Context, row *trigger.Effect) error {
	err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.ConsumeStep())
	row.ConsumeMarked = row.ConsumeMarked || err == nil
	return err
}

// errEdited says that the card's author edited it during an attempt.
var errEdited = errors.New("the card was edited during the attempt")

// consume consumes the row's labels and launches (W7, one-shot labels). The order of the
// writes makes it safe to stop at any point:
//
//  1. save the plan of the launch on the row;
//  2. remove the labels from the card, on condition that it is unchanged since the plan was made;
//  3. mark the row as consumed;
//  4. launch from the plan.
//
// screened is the card as the attempt has checked it (W15, outsiders).
func (v *Evaluator) consume(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, bot *trigger.Bot, screened *tracker.Card) Evaluation {
	if row.Job().ForBot() && sub.Mode != trigger.ModePromote { // a launch that must wait for the next day consumes no label
		switch allowed, err := v.countForDay(ctx, row); {
		case err != nil:
			return Evaluation{Err: rows.Lookup(err), Bot: bot}
		case !allowed:
			return v.awaitDailyLimit(row, bot)
		}
	}
	var outcome trigger.Outcome
	_, err := v.Board.EditFrom(ctx, screened, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		outcome = trigger.OutcomeCardGone
		if card != nil {
			outcome = withoutLabel(row, card)
		}
		if outcome != "" || card.UsedBy(row.ID) && row.Plan != nil { // a restored row may be older than its card, and lack the plan
			return nil, nil, nil
		}
		if card.AuthorEdit.Rev != screened.AuthorEdit.Rev {
			return nil, nil, errEdited
		}
		if ended, err := v.actions().StateEnded(ctx, row, sub, card); ended || err != nil {
			outcome = trigger.OutcomeNoLongerMatches
			return nil, nil, err
		}
		plan, err := v.newPlan(ctx, row, sub, bot, card)
		if err != nil {
			return nil, nil, err
		}
		if err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.PlanStep(&plan).WithDigests(row)); err != nil {
			return nil, nil, err
		}
		row.Plan = &plan
		event := consumeFrom(card, row, bot)
		return card, event, nil
	})
	if errors.Is(err, errEdited) {
		v.uncountForDay(ctx, row)
		return Evaluation{Wait: time.Millisecond}
	}
	if le := (*trigger.LaunchError)(nil); errors.As(err, &le) {
		v.uncountForDay(ctx, row)
		return Evaluation{Err: le} // no plan could be made, and no label was used
	}
	if err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	if outcome != "" {
		v.uncountForDay(ctx, row)
		return v.close(ctx, row, Evaluation{Outcome: outcome})
	}
	if err := v.markConsumed(ctx, row); err != nil {
		return Evaluation{Err: rows.Lookup(err)}
	}
	return v.followPlan(ctx, row, sub, bot, row.Plan)
}

// consumeFrom records the row's use of its labels, and removes them from the card. It skips labels that
// another row has used. A label that was removed and added again since the row's event stays on the card.
// It returns the event of the change, or nil if no label was removed.
func consumeFrom(card *tracker.Card, row *trigger.Effect, bot *trigger.Bot) *tracker.BoardEvent {
	var used []string
	for _, label := range WantedLabels(row) {
		if LabelingOf(row, card, label).UsedBy == "" && card.UseLabel(label, row.Event.After.LabelRev(label), row.ID) {
			used = append(used, label)
		}
	}
	removed := card.RemoveLabels(used)
	if len(removed) == 0 {
		return nil
	}
	event := &tracker.BoardEvent{Kind: tracker.KindUnlabeled, Removed: removed}
	if row.Job().IsAction() {
		actions.Attribute(event, row, card)
	} else {
		rows.Attribute(event, row, tracker.Actor{Kind: tracker.ActorBot, ID: bot.ID, Name: bot.Name()})
	}
	return event
}
