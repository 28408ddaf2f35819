package actions

import (
	"context"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// checkStored replaces closingChecks where no tracker can be asked, as in a plan. It looks for answers in the card's
// log, and in what an earlier attempt has found.
func (c *closer) checkStored(ctx context.Context) (_ *rows.Obstacle, err error) {
	if !c.closes || c.Foreseen {
		return c.checkClosed(ctx)
	}
	if c.changes, err = history.Read(ctx, c.Board.Log, c.Card); err != nil {
		return nil, rows.Lookup(err)
	}
	if err := c.findWarnings(ctx); err != nil {
		return nil, err
	}
	c.history = closing.StoredHistory(c.changes)
	c.review.Known = c.Row.KnownAnswer
	return c.checkAnswers(ctx)
}

// findWarnings gives the review the labels that an answer would remove.
func (c *closer) findWarnings(ctx context.Context) error {
	subs, err := c.Store.Subscriptions().List(ctx, c.Row.TenantID)
	if err != nil {
		return rows.Lookup(err)
	}
	compile := func(sub *trigger.Subscription) *match.Matcher { return c.Evaluator.Matcher(sub).WithBoards(c.boards) }
	c.review.FindWarnings(c.Row.Event, c.Card, subs, compile)
	return nil
}
