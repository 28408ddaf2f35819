package engine

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A tracker's changes can arrive late or in pieces. These checks judge a row by the order in which they were made.

// checkClosed ends a launch whose issue was closed on the tracker since, if its trigger fails on the finished card.
// A comment is a request of its own, and a message reports what has happened.
func (c *candidate) checkClosed(ctx context.Context) (*rows.Obstacle, error) {
	row := c.Row
	byChange := row.Event.Source == trigger.SourceBoard && row.Event.Comment == nil && row.Event.After != nil
	if c.Foreseen || !byChange || !row.Job().ForBot() {
		return nil, nil
	}
	if c.skipsTimeChecks() || c.IsMessage() || !movedOnTrackerSince(row, c.Card) {
		return nil, nil
	}
	holds, _, failed := c.Matcher.StillHolds(row, c.Card)
	inColumn := c.Sub.On.To == "" || c.Sub.On.To == c.Card.ColumnID
	if mayHold := holds || failed != nil; mayHold && inColumn {
		return nil, nil
	}
	boards, err := c.v.boards(ctx, row.TenantID, c.Card.BoardID)
	board := boards[c.Card.BoardID]
	if !board.IsTerminal(c.Card.ColumnID) || board.IsTerminal(row.Event.After.ColumnID) {
		return nil, rows.Lookup(err)
	}
	return rows.EndAs(trigger.OutcomeNoLongerMatches), nil
}

// movedOnTrackerSince reports whether a tracker has moved the card after the row's event. card may be nil.
func movedOnTrackerSince(row *trigger.Effect, card *tracker.Card) bool {
	return card != nil && card.AppKey == "" && slices.ContainsFunc(card.Moves, func(m tracker.Move) bool { return m.Rev > row.CardRev && m.Actor.Via != "" })
}

// checkActivity ends the row of card.activity if `if` did not hold before the whole edit that its event is a piece of.
func (c *candidate) checkActivity(ctx context.Context) (*rows.Obstacle, error) {
	event := c.Row.Event
	mayBePiece := event.Kind == tracker.KindActivity && !event.Entry.At.IsZero() && event.Before != nil
	if c.Foreseen || !mayBePiece || c.skipsTimeChecks() {
		return nil, nil
	}
	all, err := history.Read(bytelimit.Bare(ctx), c.v.Board.Log, c.Card)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	previous, _ := all.Split(event.CardRev - 1)
	setsValues := event.Actor.ID != "" && len(event.Added)+len(event.Removed) > 0
	event.Before, _ = previous.Rewind(event.Before, func(e *trigger.Event) bool {
		samePerson := e.Actor == event.Actor || e.Actor.ID == "" || event.Actor.ID == ""
		madeLater := e.Entry.At.After(event.Entry.At)
		apart := event.Entry.At.Sub(e.Entry.At)
		byHand := setsValues && e.Actor == event.Actor && apart <= window.ByHand
		return madeLater || byHand || (samePerson && apart <= window.Skew)
	})
	if fires, err := c.Matcher.Match(&event); !fires && err == nil {
		return rows.EndAs(trigger.OutcomeNoLongerMatches), nil
	}
	return nil, nil
}
