package actions

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkAnswers keeps an answered issue open. It removes the label for a trigger that has missed the answer, and waits
// for one that has yet to act.
func (c *closer) checkAnswers(ctx context.Context) (*rows.Obstacle, error) {
	if c.review.LostWarning(c.Card) {
		return c.awaitClearing(ctx, trigger.KnownAnswer{}, rows.Requeue())
	}
	answers, err := c.review.Answers(ctx, c.Card, c.history, c.changes)
	if err != nil || len(answers) == 0 {
		return nil, c.unreadable(err)
	}
	ofCard, err := c.rowsOfCard(ctx)
	if err != nil {
		return nil, err
	}
	var known trigger.KnownAnswer
	obstacle := rows.Suspend(trigger.ReasonAnswered)
	for _, answer := range answers {
		clearer := answer.Clearer.Subscription()
		known = trigger.KnownAnswer{
			At: duration.Later(known.At, answer.At), ClearedBy: clearer.ID, NeedsApproval: answer.Held && !clearer.Paused,
		}
		if answer.Held || closing.HasYetToClear(ofCard, clearer.ID) {
			continue
		}
		wait := c.timeToReact(answer.FiresClearer)
		if wait <= 0 {
			if _, err := c.Board.Edit(ctx, c.Row.TenantID, c.Row.CardID, answer.Clear(c.Row.ID)); err != nil {
				return nil, rows.Lookup(err)
			}
		}
		obstacle = rows.Postpone(waitcause.Reactions, max(wait, obstacle.Wait(), time.Millisecond)) // with labels_any, another label may be unanswered
	}
	return c.awaitClearing(ctx, known, obstacle)
}

// awaitClearing stores what is known of the answers, and returns the obstacle.
func (c *closer) awaitClearing(ctx context.Context, known trigger.KnownAnswer, obstacle *rows.Obstacle) (*rows.Obstacle, error) {
	known.FoundAt = c.Store.Now()
	if err := c.Outbox.EffectUpdate(ctx, c.Row.Fence(), trigger.KnownAnswerStep(known)); err != nil {
		return nil, rows.Lookup(err)
	}
	return obstacle, nil
}

// excusedUntil returns the time of the latest answer that was known when a person released the row; zero if nobody has.
func excusedUntil(row *trigger.Effect) time.Time {
	released := slices.ContainsFunc(row.History, func(h trigger.HistoryEntry) bool {
		return h.Action == trigger.ActionRelease && h.Reason == trigger.ReasonAnswered && h.At.After(row.KnownAnswer.FoundAt)
	})
	if !released {
		return time.Time{}
	}
	return row.KnownAnswer.At
}
