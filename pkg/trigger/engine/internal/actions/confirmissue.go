package actions

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/triggerd/triggerd/internal/base/window"
	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/internal/service/pace"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

const (
	// The pause between two failing reads of an issue doubles from rereadMin to rereadMax.
	rereadMin = 30 * time.Second
	rereadMax = 15 * time.Minute
)

// confirmIssue reads the issue of a timer or a sweep, and tests the trigger again. The row waits for as long as the
// issue can't be read.
func (c *Candidate) confirmIssue(ctx context.Context, hook *trigger.Hook) (*Obstacle, error) {
	if obstacle, err := c.paceRereading(ctx, hook); obstacle != nil || err != nil {
		return obstacle, err
	}
	err := c.readWhole(ctx, hook)
	if failure, ok := errors.AsType[*trigger.LaunchError](err); ok && failure.Busy {
		return postpone(max(failure.RetryAfter, time.Second)), nil
	}
	if err != nil { // not wrapped: a permanent error of the tracker would fail the row
		return nil, rows.Lookup(fmt.Errorf("the action waits until %s can be read: %s", c.Card.Name(), err.Error()))
	}
	// The action has written nothing, so neither a lost lease nor a person's retry exempts the row from a check.
	current := *c
	current.Row = new(*c.Row)
	current.Row.Lost = 0
	current.Row.MaybeSent = false
	current.Row.History = nil
	for _, check := range []func(context.Context) (*Obstacle, error){
		current.reloadCard, current.checkUnedited, current.recheck, current.checkNews,
	} {
		if obstacle, err := check(ctx); obstacle != nil || err != nil {
			return obstacle, err
		}
	}
	return nil, nil
}

// paceRereading delays the read after a failure. A bulk action then also takes turns with the bulk writes: it causes
// no write, so the bound of the backlog does not slow its requests.
func (c *Candidate) paceRereading(ctx context.Context, hook *trigger.Hook) (*Obstacle, error) {
	row := c.Row
	if row.FailingSince.IsZero() || len(row.Errors) == 0 {
		return nil, nil
	}
	failedAt := row.Errors[len(row.Errors)-1].At
	pause := min(max(failedAt.Sub(row.FailingSince), rereadMin), rereadMax)
	if wait := failedAt.Add(pause).Sub(c.Store.Now()); wait > 0 {
		return postpone(wait), nil
	}
	if !row.Bulk {
		return nil, nil
	}
	admitted, again, err := pace.AdmitWrites(ctx, c.Store, hook, 1)
	if admitted > 0 || err != nil {
		return nil, rows.Lookup(err)
	}
	return postpone(max(again.Sub(c.Store.Now()), time.Second) + rand.N(time.Minute)), nil //nolint:gosec // jitter is no secret
}

func (c *Candidate) readWhole(ctx context.Context, hook *trigger.Hook) error {
	defer c.Evaluator.LendSlot()()
	if c.Row.Bulk {
		ctx = pace.WithBulk(ctx)
	}
	return c.Issues.ReadWhole(ctx, hook, c.Card)
}

// checkUnedited starts the checks again if the trigger has changed. The read pauses it if a label has vanished.
func (c *Candidate) checkUnedited(ctx context.Context) (*Obstacle, error) {
	sub, err := rows.Subscription(ctx, c.Store.Subscriptions(), c.Row)
	if err != nil {
		return nil, err
	}
	if sub == nil || sub.Paused || !sub.UpdatedAt.Equal(c.Sub.UpdatedAt) {
		return postpone(time.Millisecond), nil
	}
	return nil, nil
}

// checkNews ends a timer whose conditions have had a break, which the tail does only while the row waits. After a
// change on the tracker, it lets the triggers that react to the change act first.
func (c *Candidate) checkNews(ctx context.Context) (*Obstacle, error) {
	all, err := history.Read(ctx, c.Board.Log, c.Card)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	_, since := all.Split(c.Row.CardRev)
	var wait time.Duration
	for i := range since {
		e := &since[i]
		if c.Row.Timer != "" && e.At.After(c.Sub.Timer.Since) && c.Matcher.Breaks(e) {
			return endAs(trigger.OutcomeNoLongerMatches), nil
		}
		if e.Actor.Via != "" {
			wait = e.At.Add(window.Pieces + window.Skew).Sub(c.Board.Clock.Now())
		}
	}
	if wait > 0 {
		return postpone(wait), nil
	}
	return nil, nil
}
