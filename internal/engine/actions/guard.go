package actions

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// A guard is a label, or the assignees, through which a `do` makes its own trigger's conditions false, as with
// labels_none: [asked] and add_labels: [asked]. Several events can pass the conditions before the first action is
// applied, so the action's write tests the guard again (A4, while the state holds).

// mayHaveGuard reports whether an event trigger has conditions, and changes labels or assignees. sub may be nil.
func mayHaveGuard(sub *trigger.Subscription) bool {
	if sub == nil || sub.Do == nil {
		return false
	}
	onEvent := sub.Type() == ruletype.Event || sub.Type() == ruletype.Command
	named := len(sub.If.LabelsAll) + len(sub.If.LabelsAny) + len(sub.If.LabelsNone) + len(sub.If.Assignees)
	changesList := func(f actionfield.Field) bool { return f.List != nil && len(*f.List) > 0 }
	return onEvent && (named > 0 || sub.When != "") && slices.ContainsFunc(actionfield.Of(sub.Do), changesList)
}

// guardsCreation reports whether a guard's test and its change are in two writes, because the action first creates a
// card. Such actions of one card must not run concurrently.
func guardsCreation(sub *trigger.Subscription) bool { return mayHaveGuard(sub) && sub.Do.Create != nil }

// guardEnded reports whether a guard of the row's action no longer holds.
func (x *Executor) guardEnded(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card) (bool, error) {
	seen := cmp.Or(row.Event.Earlier, row.Event.After)
	if seen == nil || (slices.Equal(seen.Labels, card.Labels) && slices.Equal(seen.Assignees, card.Assignees)) {
		return false, nil
	}
	m, err := x.Evaluator.Conditions(ctx, sub, row, card)
	if err != nil {
		return false, err
	}
	g := guard{m: m.WithFiles(card), event: &row.Event, seen: seen, applied: card.Clone()}
	g.applied.Labels = slices.Clone(seen.Labels)
	g.applied.Assignees = slices.Clone(seen.Assignees)
	action, err := x.allowed(ctx, row, sub, sub.Do, g.applied)
	if _, unread := errors.AsType[*rows.LookupError](err); unread {
		return false, err
	}
	if err == nil {
		_, err = actionfield.EditOf(action.CardAction).Apply(g.applied)
	}
	if err != nil || !g.failsOn(card.Snapshot()) {
		return false, nil //nolint:nilerr // the action reports its error, if it fails on the current card too
	}
	recent, err := x.changes(ctx, row, card)
	if err != nil {
		return false, err
	}
	_, since := recent.Changes.Split(row.CardRev)
	caused := consequences(row, card, since)
	unaffected, _ := since.Rewind(card.Snapshot(), func(e *trigger.Event) bool { return caused[e.EID] })
	return g.failsOn(unaffected), nil
}

// guard has a card as a trigger's conditions saw it, and as the action would have left it then.
type guard struct {
	m       *match.Matcher
	event   *trigger.Event
	seen    *tracker.Snapshot
	applied *tracker.Card
}

// failsOn reports whether a card has values that make the conditions false, as the action's own values do.
func (g guard) failsOn(now *tracker.Snapshot) bool {
	labels := g.seen.Labels
	for _, label := range slices.Concat(g.seen.Labels, g.applied.Labels) {
		if g.seen.HasLabel(label) != g.applied.HasLabel(label) {
			labels = history.With(labels, label, now.HasLabel(label))
		}
	}
	// The last test spares a card that has got another of the labels in labels_any.
	byLabel := g.fails(g.applied.Labels, g.seen.Assignees) && g.fails(labels, g.seen.Assignees) && g.fails(now.Labels, g.seen.Assignees)
	byAssignees := g.fails(g.seen.Labels, g.applied.Assignees) && g.fails(g.seen.Labels, now.Assignees)
	return byLabel || byAssignees
}

func (g guard) fails(labels, assignees []string) bool {
	card := *g.seen
	card.Labels = labels
	card.Assignees = assignees
	holds, err := g.m.HoldsFor(g.event, &card)
	return !holds && err == nil
}
