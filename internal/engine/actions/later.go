package actions

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/order"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A row can be executed long after its event. This file keeps an action from reversing what people have decided
// in between (A3, people win).

// arrivedAfter reports whether the card got a change after the row's event, its timer's end or its rerun.
func arrivedAfter(row *trigger.Effect, change *trigger.Event) bool {
	since := row.Since()
	return change.CardRev > since.Rev && change.At.After(since.At)
}

// countsFromEvent reports whether the time of the row's event on the tracker says which changes are later.
func countsFromEvent(row *trigger.Effect) bool {
	repeated := row.Generation > 0 || (row.Job() == trigger.JobThen && row.Cue.Generation > 0)
	return !repeated && row.Since().At.IsZero() && !rows.IsBulk(&row.Event) && !happenedAt(&row.Event).IsZero()
}

// happenedAt returns the time of an event at its source, or that of the change which led to the event.
func happenedAt(e *trigger.Event) time.Time { return cmp.Or(e.Entry.At, e.OccurredAt) }

// madeAfter is arrivedAfter in the tracker's order, as far as that is known.
func madeAfter(row *trigger.Effect, change *trigger.Event) bool {
	event := &row.Event
	known := order.OfEntries(change.Entry, tracker.Entry{At: happenedAt(event), Seq: event.Entry.Seq})
	switch {
	case !countsFromEvent(row), change.Entry.At.IsZero(), change.CardRev == row.CardRev:
	case slices.Contains(event.OvertakenBy, change.CardRev):
		return true
	case event.Actor.ID == "" && change.Entry.At.Equal(happenedAt(event)): // the other change's report has revealed the event
		return true
	case known != order.Unknown:
		return known == order.After
	}
	return arrivedAfter(row, change)
}

// withoutDecided returns an evaluated `do` without the labels, assignees, due date and lock that a trusted person has
// changed since the row's event. planMove decides about the column.
func (x *Executor) withoutDecided(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction, card *tracker.Card) (*trigger.CardAction, error) {
	if row.Job() != trigger.JobDo || !mayBeDecided(row, action, card) {
		return action, nil
	}
	recent, err := x.changes(ctx, row, card)
	if err != nil {
		return nil, err
	}
	values, err := x.valuesFor(ctx, action, card)
	if err != nil {
		return nil, err
	}
	action, changes, err := x.withoutUnexplained(ctx, row, action, card, values, recent)
	if err != nil {
		return nil, err
	}
	// Such a trigger may have fired because of a change that arrived first.
	needsArrival := sub.Type() == ruletype.State || row.Event.Action != nil
	for i := range changes {
		e := &changes[i]
		later := madeAfter(row, e) && (arrivedAfter(row, e) || !needsArrival)
		if later {
			action = withoutRenewed(action, &row.Event, e)
		}
		if !later || !e.ByPerson() || e.Actor.ID == "" {
			continue
		}
		rest, differs := values.without(action, history.Differences(e.Before, e.After))
		if !differs {
			continue
		}
		outsider, err := x.Screen.IsOutsider(ctx, row.TenantID, e.Account)
		if err != nil {
			return nil, rows.Lookup(err)
		}
		if !outsider {
			action = rest
		}
	}
	return action, nil
}

// withoutRenewed keeps an action from removing a label of its event's card that another bot has since added again on
// the tracker. An answer to one warning is no answer to the next.
func withoutRenewed(action *trigger.CardAction, event, change *trigger.Event) *trigger.CardAction {
	if change.Kind != tracker.KindLabeled || change.Actor.Kind != tracker.ActorBot || change.Entry.At.IsZero() {
		return action
	}
	rest := action.Clone()
	rest.RemoveLabels = slices.DeleteFunc(rest.RemoveLabels, func(label string) bool {
		return tracker.ContainsFold(change.Added, label) && tracker.ContainsFold(cmp.Or(event.Earlier, event.After).Labels, label)
	})
	return rest
}

// mayBeDecided reports whether withoutDecided has to read the card's history.
func mayBeDecided(row *trigger.Effect, action *trigger.CardAction, card *tracker.Card) bool {
	event := &row.Event
	if event.After == nil || !slices.ContainsFunc(actionfield.Of(action), isSkippable) {
		return false
	}
	widest := cardValues{oneAssignee: assignsKeyed(action, card)} // so that the board need not be read yet
	_, changed := widest.without(action, history.Differences(event.After, card.Snapshot()))
	mayBeChangedBack := card.LastActive().After(event.At)
	arrivedLate := !event.Entry.At.IsZero() && card.Upstream.Seen.Unix() > event.Entry.At.Unix()
	if len(action.RemoveLabels) > 0 && card.Rev > row.CardRev && card.External != nil {
		return true // another bot may have renewed a label
	}
	return changed || mayBeChangedBack || arrivedLate || len(event.OvertakenBy) > 0
}

func isSkippable(f actionfield.Field) bool {
	return f.Sets != "" && f.Sets != history.Column && len(f.Values()) > 0
}

// cardValues says what counts as one value of a card.
type cardValues struct {
	// oneAssignee is set if a change of any assignee concerns them all.
	oneAssignee bool
}

// valuesFor returns the values of a card, as far as they concern an action.
func (x *Executor) valuesFor(ctx context.Context, action *trigger.CardAction, card *tracker.Card) (cardValues, error) {
	if !assignsKeyed(action, card) {
		return cardValues{}, nil
	}
	board, err := x.boardOf(ctx, card)
	return cardValues{oneAssignee: board.HasOneAssignee()}, err
}

func assignsKeyed(action *trigger.CardAction, card *tracker.Card) bool {
	return card.AppKey != "" && len(action.Assign) > 0
}

// without returns a copy of an action that leaves some values of its card alone, and whether the copy differs.
func (v cardValues) without(action *trigger.CardAction, values []history.Difference) (rest *trigger.CardAction, differs bool) {
	rest = action.Clone()
	for _, f := range actionfield.Of(rest) {
		had := len(f.Values())
		for _, d := range values {
			switch {
			case f.Sets != d.Field || !isSkippable(f):
			case f.List == nil:
				f.Set("")
			case d.Field == history.Assignee && v.oneAssignee:
				*f.List = nil
			case d.Field == history.Assignee:
				*f.List = history.With(tracker.ParsePeople(*f.List), d.Name, false)
			default:
				*f.List = history.With(*f.List, d.Name, false)
			}
		}
		differs = differs || len(f.Values()) < had
	}
	return rest, differs
}

// skipsClosing reports whether a person's move has kept a timer or a sweep from finishing its card or closing its
// issue. skipped may be nil.
func (x *Executor) skipsClosing(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, skipped *trigger.SkippedMove, card *tracker.Card) (bool, error) {
	timed := row.Job() == trigger.JobDo && (row.Timer != "" || row.Event.Swept())
	if !timed || skipped == nil || skipped.Reason != trigger.SkipPersonMoved {
		return false, nil
	}
	board, err := x.board(ctx, row.TenantID, card.BoardID)
	if err != nil {
		return false, err
	}
	var hooks []trigger.Hook
	if card.External != nil {
		if hooks, err = x.Store.Hooks().List(ctx, row.TenantID); err != nil {
			return false, rows.Lookup(err)
		}
	}
	for _, column := range board.Columns {
		if column.Title() == skipped.To {
			return column.Terminal || closing.ByMove(hooks, card, board, column.ID, sub.On.Cards.NamesPulls()) != nil, nil
		}
	}
	return false, nil
}
