package engine

import (
	"context"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/runs"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// A due timer that its bot has not accepted ends when its card leaves, even if the card returns before the next attempt
// (W17, waits). The tail ends the rows that no attempt can have begun. A worker checks the others before each attempt.

// endsByBreak reports whether the row is that of a due timer which a break of its conditions ends.
func endsByBreak(row *trigger.Effect) bool {
	begun := row.ConsumeMarked || row.Generation > 0
	requested := row.LaunchAnyway || rows.ByPerson(row)
	return row.Timer != "" && waiting.FiredByTime(row) && !begun && !requested
}

// endDueTimers ends the pending and held timers whose cards the events have taken out of their state.
func (t *Tail) endDueTimers(ctx context.Context, tenantID string, events []trigger.Event, subs []*match.Matcher) error {
	leftAt := departuresFromTimers(events, subs)
	end := new(trigger.EndDueTimerStep(t.Clock.Now()))
	ended := make(map[string]trigger.Effect)
	for cardIDs := range slices.Chunk(slices.Sorted(maps.Keys(leftAt)), rows.PageSize) {
		q := trigger.EffectQuery{TenantID: tenantID, CardIDs: cardIDs, States: end.From}
		err := rows.UpdateEach(ctx, t.Outbox, q, func(row *trigger.Effect, _ []trigger.Effect) *trigger.Step {
			delete(ended, row.ID) // the row may have changed since an earlier read
			changesCard := !row.Job().ForBot() || len(row.Consume) > 0 || row.Lane == trigger.LanePromotions
			mayHaveWritten := changesCard && !row.ClaimedAt.IsZero()
			hasLeft := row.EventSeq < leftAt[row.CardID][row.SubscriptionID]
			if !hasLeft || !end.Allows(row) || !endsByBreak(row) || !row.Unsent() || mayHaveWritten {
				return nil
			}
			ended[row.ID] = end.Apply(*row)
			return end
		})
		if err != nil {
			return err
		}
	}
	for _, id := range slices.Sorted(maps.Keys(ended)) {
		runs.AfterLeave(ctx, t.Runs, new(ended[id]))
	}
	return nil
}

// departuresFromTimers returns the seq of the latest event that has ended a timer's state, by card and subscription.
// It leaves out deletions, after which a worker ends the row as card_gone.
func departuresFromTimers(events []trigger.Event, subs []*match.Matcher) map[string]map[string]int64 {
	leftAt := make(map[string]map[string]int64)
	for _, m := range subs {
		for i := range events {
			e := &events[i]
			if e.Kind == tracker.KindDeleted || !m.Leaves(e) {
				continue
			}
			if leftAt[e.CardID] == nil {
				leftAt[e.CardID] = make(map[string]int64)
			}
			leftAt[e.CardID][m.Subscription().ID] = e.Seq
		}
	}
	return leftAt
}

// checkBreak ends a timer whose card has left since the timer was due, and is back. The return has started a new timer.
func (c *candidate) checkBreak(ctx context.Context) (*rows.Obstacle, error) {
	row := c.Row
	if c.Foreseen || c.Card == nil || !endsByBreak(row) {
		return nil, nil
	}
	unchanged := c.Card.Rev <= row.CardRev || c.Card.UpdatedAt.Before(row.FiredAt)
	applied := c.Created || actions.WrittenBy(row, c.Card) != ""
	if unchanged || applied {
		return nil, nil
	}
	changes, err := history.Read(ctx, c.v.Board.Log, c.Card)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	_, since := changes.Split(row.CardRev)
	boardIDs := rows.BoardIDs(row, c.Card)
	for i := range since {
		boardIDs = rows.AddBoardIDs(boardIDs, &since[i].BoardEvent)
	}
	boards, err := c.v.boards(ctx, row.TenantID, boardIDs...)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	m := c.Matcher.WithBoards(boards)
	// The tail has judged the earlier changes, by the conditions and the boards of their time.
	from := duration.Later(row.FiredAt, c.Sub.Timer.Since)
	if slices.ContainsFunc(since, func(e trigger.Event) bool { return !e.At.Before(from) && m.Breaks(&e) }) {
		return rows.EndAs(trigger.OutcomeNoLongerMatches), nil
	}
	return nil, nil
}
