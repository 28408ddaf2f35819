package actions

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A held or failed row outlives the events that say who has changed its card. This file takes a change without an
// event for a person's (A3, people win). A move needs no event, because the card records its moves.

// deepHistoryMax is how many of a card's events an action reads if the recent ones don't reach back to its own.
const deepHistoryMax = 2000

// withoutUnexplained returns an evaluated `do` without the values that a person may have changed in events which are
// missing, and the changes that are known.
func (x *Executor) withoutUnexplained(ctx context.Context, row *trigger.Effect, action *trigger.CardAction, card *tracker.Card, values cardValues, recent history.Recent) (_ *trigger.CardAction, _ history.Changes, err error) {
	action, _ = values.without(action, lostOvertaking(row, recent.Changes))
	rest, differs := values.without(action, unexplained(row, card, recent.Changes))
	if !differs {
		return action, recent.Changes, nil
	}
	if recent.UnreadUpTo > row.CardRev && card.LastActive().After(row.Event.At) {
		if recent, err = history.ReadRecent(bytelimit.Bare(ctx), x.Board.Log, card, deepHistoryMax); err != nil {
			return nil, nil, rows.Lookup(err)
		}
		x.Queues.keepChanges(row, recent)
		rest, differs = values.without(action, unexplained(row, card, recent.Changes))
		if !differs || recent.UnreadUpTo > row.CardRev {
			return rest, recent.Changes, nil
		}
	}
	expired, err := x.historyExpired(ctx, row)
	if expired {
		action = rest
	}
	return action, recent.Changes, err
}

// unexplained returns how the card has changed between the row's snapshot and the first known change after that. It
// returns nothing if a person can have done that only before changes began to count.
func unexplained(row *trigger.Effect, card *tracker.Card, changes history.Changes) []history.Difference {
	_, since := changes.Split(row.CardRev)
	known := card.Snapshot()
	lastUnknown := card.LastActive()
	if len(since) > 0 {
		known = since[0].Before
		if since[0].At.Before(lastUnknown) {
			lastUnknown = since[0].At
		}
	}
	if from := changesCountFrom(row); !from.IsZero() && !lastUnknown.After(from) {
		return nil
	}
	return history.Differences(row.Event.After, known)
}

// lostOvertaking returns the changes that had overtaken the row's event on a tracker, if one of their events is
// missing. The row's snapshot includes them.
func lostOvertaking(row *trigger.Effect, changes history.Changes) []history.Difference {
	event := &row.Event
	isLost := func(rev int64) bool {
		return !slices.ContainsFunc(changes, func(e trigger.Event) bool { return e.CardRev == rev })
	}
	if event.Earlier == nil || !countsFromEvent(row) || !slices.ContainsFunc(event.OvertakenBy, isLost) {
		return nil
	}
	return history.Differences(event.Earlier, event.After)
}

// changesCountFrom returns when the row's timer was due, or when a person ran the row again. It is zero if all changes
// after the row's event count.
func changesCountFrom(row *trigger.Effect) time.Time {
	if at := row.Since().At; !at.IsZero() {
		return at
	}
	for _, h := range slices.Backward(row.History) {
		if h.Action == trigger.ActionRerun {
			return h.At
		}
	}
	return time.Time{}
}

// historyExpired reports whether the log may have lost a change that counts against the row. The janitor removes the
// oldest events first (R4, retention).
func (x *Executor) historyExpired(ctx context.Context, row *trigger.Effect) (bool, error) {
	oldest, err := x.Board.Log.EventRefs(ctx, row.TenantID, 0, rows.LaterSeq, 1)
	switch {
	case err != nil:
		return false, rows.Lookup(err)
	case len(oldest) == 0:
		return true, nil
	case oldest[0].Seq <= row.EventSeq+1:
		return false, nil
	}
	from := changesCountFrom(row)
	loggedAt := oldest[0].LoggedAt
	return from.IsZero() || loggedAt.IsZero() || loggedAt.After(from), nil
}
