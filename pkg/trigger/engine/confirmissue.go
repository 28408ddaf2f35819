package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/window"
	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/internal/service/pace"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

const (
	// closingLanePrefix begins the name of a connection's lane for closing actions that are no bulk work. There, a
	// tracker that hangs delays no other action (W9, fair shares).
	closingLanePrefix = "closing:"
	// The pause between two failing reads of an issue doubles from rereadMin to rereadMax.
	rereadMin = 30 * time.Second
	rereadMax = 15 * time.Minute
)

// confirmIssue reads the issue of a timer or a sweep, and tests the trigger again. The row waits for as long as the
// issue can't be read.
func (c *candidate) confirmIssue(ctx context.Context, reader issueReader, store trigger.Store, hook *trigger.Hook) (*Obstacle, error) {
	if c.row.Lane == trigger.LaneActions {
		return &Obstacle{Fate: trigger.Fate{State: trigger.StatePending}, lane: closingLanePrefix + hook.ID}, nil
	}
	if obstacle, err := c.paceRereading(ctx, store, hook); obstacle != nil || err != nil {
		return obstacle, err
	}
	err := c.readWhole(ctx, reader, hook)
	if failure, ok := errors.AsType[*trigger.LaunchError](err); ok && failure.Busy {
		return postpone(max(failure.RetryAfter, time.Second)), nil
	}
	if err != nil { // not wrapped: a permanent error of the tracker would fail the row
		return nil, rows.Lookup(fmt.Errorf("the action waits until %s can be read: %s", c.card.Name(), err.Error()))
	}
	// The action has written nothing, so neither a lost lease nor a person's retry exempts the row from a check.
	current := *c
	current.row = new(*c.row)
	current.row.Lost = 0
	current.row.MaybeSent = false
	current.row.History = nil
	for _, check := range []func(context.Context) (*Obstacle, error){
		current.reloadCard, current.checkUnedited, current.checkConditions, current.checkIdle, current.checkSwept, current.checkNews,
	} {
		if obstacle, err := check(ctx); obstacle != nil || err != nil {
			return obstacle, err
		}
	}
	return nil, nil
}

// paceRereading delays the read after a failure. A bulk action then also takes turns with the bulk writes: it causes
// no write, so the bound of the backlog does not slow its requests.
func (c *candidate) paceRereading(ctx context.Context, store trigger.Store, hook *trigger.Hook) (*Obstacle, error) {
	row := c.row
	if row.FailingSince.IsZero() || len(row.Errors) == 0 {
		return nil, nil
	}
	failedAt := row.Errors[len(row.Errors)-1].At
	pause := min(max(failedAt.Sub(row.FailingSince), rereadMin), rereadMax)
	if wait := failedAt.Add(pause).Sub(store.Now()); wait > 0 {
		return postpone(wait), nil
	}
	if !row.Bulk {
		return nil, nil
	}
	admitted, again, err := pace.AdmitWrites(ctx, store, hook, 1)
	if admitted > 0 || err != nil {
		return nil, rows.Lookup(err)
	}
	return postpone(max(again.Sub(store.Now()), time.Second) + jitter(time.Minute)), nil
}

func (c *candidate) readWhole(ctx context.Context, reader issueReader, hook *trigger.Hook) error {
	defer c.lendSlot()()
	if c.row.Bulk {
		ctx = pace.WithBulk(ctx)
	}
	return reader.ReadWhole(ctx, hook, c.card)
}

// checkUnedited starts the checks again if the trigger has changed. The read pauses it if a label has vanished.
func (c *candidate) checkUnedited(ctx context.Context) (*Obstacle, error) {
	sub, err := rows.Subscription(ctx, c.v.root().Config.Subscriptions(), c.row)
	if err != nil {
		return nil, err
	}
	if sub == nil || sub.Paused || !sub.UpdatedAt.Equal(c.sub.UpdatedAt) {
		return postpone(time.Millisecond), nil
	}
	return nil, nil
}

// checkNews ends a timer whose conditions have had a break, which the tail does only while the row waits. After a
// change on the tracker, it lets the triggers that react to the change act first.
func (c *candidate) checkNews(ctx context.Context) (*Obstacle, error) {
	all, err := history.Read(ctx, c.v.Board.Log, c.card)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	_, since := all.Split(c.row.CardRev)
	var wait time.Duration
	for i := range since {
		e := &since[i]
		if c.row.Timer != "" && e.At.After(c.sub.Timer.Since) && c.m.Breaks(e) {
			return endAs(trigger.OutcomeNoLongerMatches), nil
		}
		if e.Actor.Via != "" {
			wait = e.At.Add(window.Pieces + window.Skew).Sub(c.v.Board.Clock.Now())
		}
	}
	if wait > 0 {
		return postpone(wait), nil
	}
	return nil, nil
}
