package actions

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Candidate is the row of a `do` that is being checked. Its exported methods are checks, which return nil if the row
// passes. engine/checks.go has their order.
type Candidate struct {
	*Executor
	Row *trigger.Effect
	// Sub is nil if it was deleted.
	Sub     *trigger.Subscription
	Matcher *match.Matcher
	// Card is nil if the event has none. A check may replace it with a newer one.
	Card *tracker.Card
	// Foreseen is set in a preview, which ignores waits of a moment.
	Foreseen bool
}

// Obstacle says why an action is not applied now.
type Obstacle struct {
	// Fate is the row's next state. If that is pending, the row is checked again after Wait.
	trigger.Fate
	Wait time.Duration
}

func endAs(outcome trigger.Outcome) *Obstacle {
	return &Obstacle{Fate: trigger.Fate{State: trigger.StateDone, Outcome: outcome}}
}

func suspend(reason trigger.Reason) *Obstacle {
	return &Obstacle{Fate: trigger.Fate{State: trigger.StateWaiting, Reason: reason}}
}

func postpone(wait time.Duration) *Obstacle {
	return &Obstacle{Fate: trigger.Fate{State: trigger.StatePending}, Wait: wait}
}

// readsIssue reports whether the card has an issue that can be read. A preview reads none.
func (c *Candidate) readsIssue() bool {
	isIssue := c.Card != nil && c.Card.External != nil && !c.Card.Deleted
	return isIssue && c.Issues != nil
}

// reloadCard replaces the card that the claim has read.
func (c *Candidate) reloadCard(ctx context.Context) (*Obstacle, error) {
	card, err := rows.ReadCard(ctx, c.Board.CardGet, c.Row)
	if errors.Is(err, tracker.ErrNotFound) {
		return endAs(trigger.OutcomeCardGone), nil
	}
	if err == nil {
		c.Card = card
	}
	return nil, rows.Lookup(err)
}

func (c *Candidate) recheck(ctx context.Context) (*Obstacle, error) {
	return c.Evaluator.Recheck(ctx, c)
}
