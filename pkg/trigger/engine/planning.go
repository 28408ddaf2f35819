package engine

import (
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// planningReader is an optional interface of a trigger.Outward.
type planningReader interface {
	// ReadPlanning asks the tracker for the fields that a card lacks, stores them, and returns the card. Without a
	// token, it returns the card as it is.
	ReadPlanning(ctx context.Context, card *tracker.Card) (*tracker.Card, error)
}

// completePlanning gives the card and the row's event the planning fields that the trigger reads, if a version up to
// 0.6.0 stored them without. The checks that follow then match against the real values.
func (c *candidate) completePlanning(ctx context.Context) (*rows.Obstacle, error) {
	event := &c.Row.Event
	if c.Card == nil || !event.After.LacksPlanning() || !rows.ReadsAny(c.Sub, exprtext.PlanningPaths...) {
		return nil, nil
	}
	if reader, ok := c.v.root().Outward.(planningReader); ok && c.Card.LacksPlanning() && !c.Card.Deleted {
		card, err := reader.ReadPlanning(ctx, c.Card)
		if err != nil {
			return c.unreadPlanning(err)
		}
		c.Card = card
	}
	event.Earlier = withPlanning(event.Earlier, c.Card)
	event.Before = withPlanning(event.Before, c.Card)
	event.After = withPlanning(event.After, c.Card)
	return nil, nil
}

// unreadPlanning says what becomes of a row whose card's tracker could not be asked.
func (c *candidate) unreadPlanning(err error) (*rows.Obstacle, error) {
	// Not wrapped: the tracker's *trigger.LaunchError would count against the bot.
	unread := fmt.Errorf("read the milestone, type, priority and age of %s: %s", c.Card.Name(), err.Error())
	switch failure, fromTracker := errors.AsType[*trigger.LaunchError](err); {
	case errors.Is(err, tracker.ErrNotFound):
		return rows.EndAs(trigger.OutcomeCardGone), nil
	case fromTracker && failure.Permanent:
		return nil, rows.Permanent("%v", unread)
	case fromTracker && failure.RetryAfter > 0:
		return rows.Postpone(waitcause.TrackerRead, failure.RetryAfter), nil
	}
	return nil, rows.Lookup(unread)
}

// withPlanning returns a snapshot with the card's values for the fields that it lacks. s may be nil.
func withPlanning(s *tracker.Snapshot, card *tracker.Card) *tracker.Snapshot {
	if !s.LacksPlanning() {
		return s
	}
	completed := *s
	completed.Planning = card.Planning
	completed.CreatedAt = card.Snapshot().CreatedAt
	completed.PlanningUnknown = card.LacksPlanning()
	return &completed
}
