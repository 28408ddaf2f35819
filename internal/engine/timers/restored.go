package timers

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// rowsKept is for how long after a drop the rows of the timers that it ended are assumed to be stored.
const rowsKept = 24 * time.Hour

// FiredBeforeDrop reports whether a restored timer has fired for a matching card, and nothing has happened since that
// would have started it again (A6, policies). For any other timer it reads nothing. m needs its boards.
func FiredBeforeDrop(ctx context.Context, store trigger.Store, m *match.Matcher, card *tracker.Card) (bool, error) {
	sub := m.Subscription()
	if !sub.Timer.Restored {
		return false, nil
	}
	row, err := latestRow(ctx, store, sub, card)
	if err != nil {
		return false, err
	}
	var isLater func(e *trigger.Event) bool
	switch {
	case row == nil && rowHasExpired(sub, card):
		isLater = func(e *trigger.Event) bool { return e.At.After(sub.Timer.FiredUpTo) }
	case row != nil && hasFired(row) && !trigger.IdleAt(card, row.Idle).After(row.DueAt):
		isLater = func(e *trigger.Event) bool { return e.CardRev > row.CardRev }
	default:
		return false, nil
	}
	changes, err := history.Read(ctx, store, card)
	if err != nil {
		return false, err
	}
	return !slices.ContainsFunc(changes, func(e trigger.Event) bool { return isLater(&e) && m.Breaks(&e) }), nil
}

// latestRow returns the row of the trigger's latest timer for a card, or nil.
func latestRow(ctx context.Context, store trigger.Store, sub *trigger.Subscription, card *tracker.Card) (latest *trigger.Effect, _ error) {
	q := trigger.EffectQuery{TenantID: sub.TenantID, CardIDs: []string{card.ID}, Limit: 200}.Select(trigger.ViewSummary)
	for row, err := range rowscan.Each(ctx, store, q, nil) {
		if err != nil {
			return nil, fmt.Errorf("read the timers of card %s: %w", card.ID, err)
		}
		if row.SubscriptionID == sub.ID && row.Timer != "" && !isDuplicate(row, latest) {
			latest = row
		}
	}
	return latest, nil
}

// isDuplicate reports whether a backfill's row has ended because its card already had the previous one, which may be nil.
func isDuplicate(row, previous *trigger.Effect) bool {
	if previous == nil || previous.Timer != row.Timer || previous.State == trigger.StateDiscarded {
		return false
	}
	return row.Event.Kind == trigger.KindTimerStarted && row.Outcome == trigger.OutcomeNoLongerMatches
}

// hasFired reports whether a timer has acted or launched, or a person decides about it.
func hasFired(row *trigger.Effect) bool {
	switch row.State {
	case trigger.StateWaiting, trigger.StatePending, trigger.StateClaimed:
		return !row.Unsent()
	case trigger.StateHeld:
		return !slices.Contains(trigger.PauseReasons(), row.Reason)
	default:
		unfired := []trigger.Outcome{trigger.OutcomeSubscriptionDisabled, trigger.OutcomeNoLongerMatches, trigger.OutcomeCardGone}
		return !slices.Contains(unfired, row.Outcome)
	}
}

// rowHasExpired reports whether a card lacks a row because its timer fired long before the drop.
func rowHasExpired(sub *trigger.Subscription, card *tracker.Card) bool {
	upTo := sub.Timer.FiredUpTo
	delay, _ := sub.Delay() // it was validated when it was saved
	droppedAt := upTo.Add(delay)
	if !card.CreatedAt.Before(upTo) || trigger.IdleAt(card, sub.Idle).After(droppedAt) {
		return false
	}
	return card.UpdatedAt.Before(upTo) || sub.Timer.Since.Sub(droppedAt) < rowsKept
}
