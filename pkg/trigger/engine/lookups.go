package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// issueReader is an optional interface of a trigger.Outward. Its methods ask the tracker of a card, and store the
// response on the cards.
type issueReader interface {
	ReadRestOfEdit(ctx context.Context, card *tracker.Card) error
	// ReadWhole fails unless it has applied the issue and its new comments.
	ReadWhole(ctx context.Context, hook *trigger.Hook, card *tracker.Card) error
	// ReadBlockers returns the names of the open blockers that have no card.
	ReadBlockers(ctx context.Context, card *tracker.Card) (cardless []string, _ error)
}

// issueReader returns the reader of the card's issue, if there is one. A preview has none.
func (c *candidate) issueReader() (issueReader, bool) {
	reader, ok := c.v.root().Outward.(issueReader)
	isIssue := c.card != nil && c.card.External != nil && !c.card.Deleted
	return reader, ok && isIssue
}

// lendSlot lets others use the attempt's slot while a tracker is slow (W9, fair shares). Call done after the read.
func (c *candidate) lendSlot() (done func()) {
	if l, ok := c.v.Outward.(*lender); ok {
		return l.pool.Lend(l.lane, 0, l.onWait)
	}
	return func() {}
}

// completeEdit reads an issue again if a poll has read it so soon after a change that the edit may have continued.
// The action then tests its state within its write (A4, while the state holds).
func (c *candidate) completeEdit(ctx context.Context) (*Obstacle, error) {
	event := &c.row.Event
	reader, ok := c.issueReader()
	if !ok || !needsState(c.row, c.sub) {
		return nil, nil
	}
	if !event.Entry.Polled || !mayBeMidEdit(event, c.card.Upstream.Seen) {
		return nil, nil
	}
	defer c.lendSlot()()
	if err := reader.ReadRestOfEdit(ctx, c.card); err != nil {
		return c.retryReading("the issue", err)
	}
	return c.reloadCard(ctx)
}

// confirmBlockers is checkBlockers with what the tracker lists now. The webhook of a blocker or of its dependency
// may be late, and some trackers send none (W17, waits).
func (c *candidate) confirmBlockers(ctx context.Context) (*Obstacle, error) {
	reader, ok := c.issueReader()
	if !ok || !c.row.AwaitsBlockers(c.sub) {
		return nil, nil
	}
	defer c.lendSlot()()
	ignored, unread := reader.ReadBlockers(ctx, c.card)
	current := *c // the launch keeps the text that has passed checkOutsiders
	obstacle, err := current.reloadCard(ctx)
	if obstacle == nil && err == nil {
		obstacle, err = current.checkBlockers(ctx)
	}
	if obstacle == nil && err == nil && unread != nil {
		obstacle, err = c.retryReading("the blockers", unread)
	}
	if obstacle != nil || err != nil || slices.Equal(ignored, c.row.IgnoredBlockers) {
		return obstacle, err
	}
	c.row.IgnoredBlockers = ignored
	return nil, rows.Lookup(c.v.Outbox.EffectUpdate(ctx, c.row.Fence(), trigger.IgnoreBlockersStep(ignored)))
}

// reloadCard replaces the card that the claim has read.
func (c *candidate) reloadCard(ctx context.Context) (*Obstacle, error) {
	card, err := c.v.root().card(ctx, c.row)
	if errors.Is(err, tracker.ErrNotFound) {
		return endAs(trigger.OutcomeCardGone), nil
	}
	if err == nil {
		c.card = card
	}
	return nil, rows.Lookup(err)
}

// retryReading lets a row wait for a rate limit or a passing fault of the tracker. After a denial or several failures,
// the row continues with what its card knows.
func (c *candidate) retryReading(part string, err error) (*Obstacle, error) {
	failure, fromTracker := errors.AsType[*trigger.LaunchError](err)
	switch {
	case fromTracker && failure.Busy:
		return postpone(max(failure.RetryAfter, time.Second)), nil
	case fromTracker && failure.Permanent, len(c.row.Errors) >= trigger.ErrorsKept:
		return nil, nil
	}
	// Not wrapped: the tracker's *trigger.LaunchError would count against the bot.
	return nil, rows.Lookup(fmt.Errorf("read %s of %s: %s", part, c.card.Name(), err.Error()))
}
