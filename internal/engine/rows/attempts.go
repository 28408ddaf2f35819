package rows

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ByPerson reports whether a person has run the row again. Then the card may have changed
// since the event.
func ByPerson(e *trigger.Effect) bool {
	n := len(e.History)
	return n > 0 && slices.Contains([]trigger.Action{trigger.ActionReplay, trigger.ActionRerun, trigger.ActionForce}, e.History[n-1].Action)
}

// CardOf returns a deleted card as the row's event knows it: without its body. It is marked as deleted,
// so that no edit of it can overwrite the tombstone (E4, deleted cards).
func CardOf(row *trigger.Effect) *tracker.Card {
	s := row.Event.After
	return &tracker.Card{
		TenantID: row.TenantID, ID: row.CardID, Incarnation: s.Incarnation, Rev: s.Rev, BoardID: s.BoardID, ColumnID: s.ColumnID,
		Title: s.Title, Labels: s.Labels, Assignees: s.Assignees, Due: s.Due, External: s.External, Deleted: true,
		OpenedBy: s.Author, Planning: s.Planning, OpenedAt: s.CreatedAt,
		PullRequest: s.PullRequest, Locked: s.Locked, LockReason: s.LockReason, AppKey: s.AppKey, AppURL: s.AppURL,
	}
}

// ReadCard returns the row's card, or nil if its event has none. A card that was recreated under the same id is
// another one (E4, deleted cards).
func ReadCard(ctx context.Context, get func(ctx context.Context, tenantID, id string) (*tracker.Card, error), row *trigger.Effect) (*tracker.Card, error) {
	if row.CardID == "" {
		return nil, nil
	}
	card, err := get(ctx, row.TenantID, row.CardID)
	if err == nil && CardRecreated(row, card) {
		return nil, fmt.Errorf("card %s/%s was deleted and recreated: %w", row.TenantID, row.CardID, tracker.ErrNotFound)
	}
	return card, err
}

// RetryReading returns how long a row waits for a tracker's rate limit, or the error that retries it after a passing
// fault. After a denial or several failures it returns neither, and the row continues with what its card knows.
func RetryReading(row *trigger.Effect, card *tracker.Card, part string, err error) (time.Duration, error) {
	failure, fromTracker := errors.AsType[*trigger.LaunchError](err)
	switch {
	case fromTracker && failure.Busy:
		return max(failure.RetryAfter, time.Second), nil
	case fromTracker && failure.Permanent, len(row.Errors) >= trigger.ErrorsKept:
		return 0, nil
	}
	// Not wrapped: the tracker's *trigger.LaunchError would count against the bot.
	return 0, Lookup(fmt.Errorf("read %s of %s: %s", part, card.Name(), err.Error()))
}

// HistoryMax is how many of a card's newest rows, and of its newest events, an attempt searches.
const HistoryMax = 200
