package rows

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Candidate is a row that is being checked, with what the checks have read.
type Candidate struct {
	Row *trigger.Effect
	// Sub is nil if it was deleted.
	Sub     *trigger.Subscription
	Matcher *match.Matcher
	Bot     *trigger.Bot
	// Card is nil if the event has none. A check may replace it with a newer one.
	Card *tracker.Card
	// Created is set if an earlier attempt has created the card or the issue of the row's action.
	Created bool
	// Foreseen is set in a preview. The row is not stored, Card is given, and waits of a moment are ignored.
	Foreseen bool
}

// IsMessage reports whether the row reports what has happened, so that no later change of its card ends it. It is
// false until the bot has been read.
func (c *Candidate) IsMessage() bool {
	row := c.Row
	// An edit may have removed the trigger's timer or its one-shot labels.
	isAboutState := row.Timer != "" || len(row.Consume) > 0
	return c.Sub != nil && row.Job() == trigger.JobLaunch && !isAboutState && c.Sub.SendsMessages(c.Bot)
}

// WithoutCard returns the obstacle of a row whose card is gone. A message has none, and gets the card as it matched. A
// tracker's issue may have been deleted to hide its text, so a message about that ends too.
func (c *Candidate) WithoutCard() *Obstacle {
	matched := c.Row.Event.After
	if !c.IsMessage() || matched == nil || matched.External != nil {
		return EndAs(trigger.OutcomeCardGone)
	}
	c.Card = CardOf(c.Row)
	c.Card.Number = matched.Number
	c.Card.DisplayName = matched.DisplayName
	c.Card.OnDeclaredBoard = matched.OnDeclaredBoard
	return nil
}

// ReloadCard replaces the card that the claim has read.
func (c *Candidate) ReloadCard(ctx context.Context, get func(ctx context.Context, tenantID, id string) (*tracker.Card, error)) (*Obstacle, error) {
	card, err := ReadCard(ctx, get, c.Row)
	if errors.Is(err, tracker.ErrNotFound) {
		return c.WithoutCard(), nil
	}
	if err == nil {
		c.Card = card
	}
	return nil, Lookup(err)
}

// Obstacle says why a row is not executed now. Each of its constructors requires an outcome or a cause.
type Obstacle struct {
	// Fate is the row's next state. If that is pending, the row is checked again after Wait.
	trigger.Fate
	cause waitcause.Code
	wait  time.Duration

	// Rival is the row that has priority for a one-shot label, if the row waits for that.
	Rival *trigger.Effect
	// Behind is the card's other launch of the bot, if a round or a sweep waits for that.
	Behind *trigger.Effect
	// Departure is set if on_leave cancels the row.
	Departure *trigger.Departure
	// Screened is set if the row has to move into its bot's lane.
	Screened bool
	// Redirects is set if the row has to move to its subscription's present bot.
	Redirects bool
	// Lane, if set, is the lane in which an action is checked again.
	Lane string
	// RestartsRetries resets the row's failed attempts and deferrals, so that retry_for starts again after the wait.
	RestartsRetries bool
}

// EndAs ends a row without executing it.
func EndAs(outcome trigger.Outcome) *Obstacle {
	return &Obstacle{Fate: trigger.Fate{State: trigger.StateDone, Outcome: outcome}}
}

// Suspend holds a row or lets it wait, as the table of causes says for the reason.
func Suspend(reason trigger.Reason) *Obstacle {
	return &Obstacle{Fate: trigger.Fate{State: trigger.State(waitcause.Of(reason).State), Reason: reason}}
}

// Postpone hands a row back for a time, without counting the attempt.
func Postpone(cause waitcause.Code, wait time.Duration) *Obstacle {
	return &Obstacle{Fate: trigger.Fate{State: trigger.StatePending}, cause: cause, wait: wait}
}

// Requeue hands a row back, so that its checks start again at once.
func Requeue() *Obstacle { return Postpone(waitcause.Turn, time.Millisecond) }

// AwaitEarlier postpones a row until an earlier event or row has probably been processed.
func AwaitEarlier(row *trigger.Effect, now time.Time) *Obstacle {
	return Postpone(waitcause.EarlierWork, TurnWait(row, now))
}

// UnlessPending returns a fate as an obstacle, or nil if it lets the row launch.
func UnlessPending(fate trigger.Fate) *Obstacle {
	if fate.State == trigger.StatePending {
		return nil
	}
	return &Obstacle{Fate: fate}
}

// Wait returns for how long the row is postponed.
func (o *Obstacle) Wait() time.Duration { return o.wait }

// Postponement returns what the row's settle stores; nil if the views find the cause without that.
func (o *Obstacle) Postponement(row *trigger.Effect) *trigger.Postponement {
	if !waitcause.Of(o.cause).Stored {
		return nil
	}
	p := &trigger.Postponement{Cause: string(o.cause), ClaimID: row.ClaimID}
	switch {
	case o.Behind != nil:
		p.Args = map[string]string{"launch": trigger.ShortID(o.Behind.ID)}
	case o.Rival != nil:
		p.Args = map[string]string{"rival": tracker.NameOf(o.Rival.SubscriptionID)}
		if i := slices.IndexFunc(row.Consume, tracker.InFold(o.Rival.Consume)); i >= 0 {
			p.Args["label"] = row.Consume[i]
		}
	}
	return p
}
