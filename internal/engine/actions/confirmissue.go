package actions

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The pause between two failing reads of an issue doubles from rereadMin to rereadMax.
const (
	rereadMin = 30 * time.Second
	rereadMax = 15 * time.Minute
)

// paceRereading delays the read after a failure. A bulk action then also takes turns with the bulk writes: it causes
// no write, so the bound of the backlog does not slow its requests.
func (c *closer) paceRereading(ctx context.Context) (*rows.Obstacle, error) {
	row := c.Row
	if row.FailingSince.IsZero() || len(row.Errors) == 0 {
		return nil, nil
	}
	failedAt := row.Errors[len(row.Errors)-1].At
	pause := min(max(failedAt.Sub(row.FailingSince), rereadMin), rereadMax)
	if wait := failedAt.Add(pause).Sub(c.Store.Now()); wait > 0 {
		return rows.Postpone(waitcause.TrackerRead, wait), nil
	}
	if !row.Bulk {
		return nil, nil
	}
	admitted, again, err := pace.AdmitWrites(ctx, c.Store, c.hook, 1)
	if admitted > 0 || err != nil {
		return nil, rows.Lookup(err)
	}
	return rows.Postpone(waitcause.TrackerRead, max(again.Sub(c.Store.Now()), time.Second)+rand.N(time.Minute)), nil //nolint:gosec // jitter is no secret
}

// readHistory reads the issue, and then the card. The row waits for as long as the issue can't be read.
func (c *closer) readHistory(ctx context.Context) (*rows.Obstacle, error) {
	if c.closes {
		if err := c.findWarnings(ctx); err != nil {
			return nil, err
		}
	}
	err := c.request(ctx)
	if failure, ok := errors.AsType[*trigger.LaunchError](err); ok && failure.Busy {
		return rows.Postpone(waitcause.TrackerRead, max(failure.RetryAfter, time.Second)), nil
	}
	if err != nil {
		return nil, c.unreadable(err)
	}
	if obstacle, err := c.ReloadCard(ctx, c.Board.CardGet); obstacle != nil || err != nil {
		return obstacle, err
	}
	c.changes, err = history.Read(ctx, c.Board.Log, c.Card)
	return nil, rows.Lookup(err)
}

func (c *closer) request(ctx context.Context) (err error) {
	defer c.Evaluator.LendSlot()()
	if c.Row.Bulk {
		ctx = pace.WithBulk(ctx)
	}
	c.query = c.review.Query(c.hook, c.Card, c.Store.Now())
	c.history, err = c.Issues.ReadHistory(ctx, c.query)
	return err
}

// unreadable returns the row's error for one of the tracker, which may be nil. It does not wrap that error, because a
// permanent one would fail the row.
func (c *closer) unreadable(err error) error {
	if err == nil {
		return nil
	}
	return rows.Lookup(fmt.Errorf("the action waits until %s can be read: %s", c.Card.Name(), err.Error()))
}

// noteActivity lets the activity that the card has missed count from its own time.
func (c *closer) noteActivity(ctx context.Context) (*rows.Obstacle, error) {
	activity := c.review.Activity(c.Card, c.history, c.query.Since)
	changed, err := c.Board.Change(ctx, c.Row.TenantID, c.Row.CardID, activity)
	if changed.Written {
		c.Card = changed.Card
	}
	return nil, rows.Lookup(err)
}

// checkUnedited starts the checks again if the trigger has changed. The read pauses it if a label has vanished.
func (c *closer) checkUnedited(ctx context.Context) (*rows.Obstacle, error) {
	sub, err := rows.Subscription(ctx, c.Store.Subscriptions(), c.Row)
	if err != nil {
		return nil, err
	}
	if sub == nil || (sub.Paused && !c.Row.LaunchAnyway) || !sub.UpdatedAt.Equal(c.Sub.UpdatedAt) {
		return rows.Requeue(), nil
	}
	return nil, nil
}

// isApproved reports whether a person has released the action from a hold. It then applies whatever its card has
// become, unless the warning was answered.
func (c *closer) isApproved() bool { return c.Row.LaunchAnyway && c.Row.KnownAnswer.FoundAt.IsZero() }

// checkConditions also ends a timer whose conditions have had a break, which the tail does only while the row waits.
func (c *closer) checkConditions(ctx context.Context) (*rows.Obstacle, error) {
	if c.isApproved() {
		return nil, nil
	}
	// The action has not closed the issue, so neither its new card nor a person's retry exempts the row from a check.
	current := *c.Candidate
	current.Row = new(*c.Row)
	current.Created = false
	current.Row.LaunchAnyway = false
	current.Row.History = nil
	if obstacle, err := c.Evaluator.Recheck(ctx, current); obstacle != nil || err != nil {
		return obstacle, err
	}
	_, since := c.changes.Split(c.Row.CardRev)
	for i := range since {
		if e := &since[i]; c.Row.Timer != "" && e.At.After(c.Sub.Timer.Since) && c.Matcher.Breaks(e) {
			return rows.EndAs(trigger.OutcomeNoLongerMatches), nil
		}
	}
	return nil, nil
}

// checkNews lets the triggers that react to a change on the tracker act first.
func (c *closer) checkNews(context.Context) (*rows.Obstacle, error) {
	wait := c.timeToReact(func(e *trigger.Event) bool { return e.Actor.Via != "" && e.CardRev > c.Row.CardRev })
	if wait > 0 && !c.isApproved() {
		return rows.Postpone(waitcause.Reactions, wait), nil
	}
	return nil, nil
}

// timeToReact returns how much longer triggers may take to act on the selected changes of the card.
func (c *closer) timeToReact(selected func(*trigger.Event) bool) (wait time.Duration) {
	for i := range c.changes {
		e := &c.changes[i]
		if left := e.At.Add(window.Pieces + window.Skew).Sub(c.Board.Clock.Now()); left > wait && selected(e) {
			wait = left
		}
	}
	return wait
}
