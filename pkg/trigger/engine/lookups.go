package engine

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// issueReader is an optional interface of a trigger.Outward. Its methods ask the tracker of a card, and store the
// response on the cards.
type issueReader interface {
	actions.IssueReader
	// ReadBlockers returns the names of the open blockers that have no card.
	ReadBlockers(ctx context.Context, card *tracker.Card) (cardless []string, _ error)
}

// issueReader returns the reader of the card's issue, if there is one. A preview has none.
func (c *candidate) issueReader() (issueReader, bool) {
	reader, _ := c.v.root().Outward.(issueReader)
	isIssue := c.Card != nil && c.Card.External != nil && !c.Card.Deleted
	return reader, reader != nil && isIssue
}

// lendSlot lets others use the attempt's slot while a tracker is slow (W9, fair shares). Call done after the read.
func (v *Evaluator) lendSlot() (done func()) {
	if l, ok := v.Outward.(*lender); ok {
		return l.pool.Lend(l.lane, 0, l.onWait)
	}
	return func() {}
}

// confirmBlockers is checkBlockers with what the tracker lists now. The webhook of a blocker or of its dependency
// may be late, and some trackers send none (W17, waits).
func (c *candidate) confirmBlockers(ctx context.Context) (*rows.Obstacle, error) {
	reader, ok := c.issueReader()
	if !ok || !c.Row.AwaitsBlockers(c.Sub) {
		return nil, nil
	}
	defer c.v.lendSlot()()
	ignored, unread := reader.ReadBlockers(ctx, c.Card)
	current := *c // the launch keeps the text that has passed checkOutsiders
	obstacle, err := current.ReloadCard(ctx, c.v.Board.CardGet)
	if obstacle == nil && err == nil {
		obstacle, err = current.checkBlockers(ctx)
	}
	if obstacle == nil && err == nil && unread != nil {
		var wait time.Duration
		if wait, err = rows.RetryReading(c.Row, c.Card, "the blockers", unread); wait > 0 {
			obstacle = rows.Postpone(waitcause.TrackerRead, wait)
		}
	}
	if obstacle != nil || err != nil || slices.Equal(ignored, c.Row.IgnoredBlockers) {
		return obstacle, err
	}
	c.Row.IgnoredBlockers = ignored
	return nil, rows.Lookup(c.v.Store.EffectUpdate(ctx, c.Row.Fence(), trigger.IgnoreBlockersStep(ignored)))
}
