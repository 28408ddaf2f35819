package actions

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// A tracker reports one edit in pieces, such as the removal of one label and the addition of another. The states
// between the pieces were never meant (A4, while the state holds).

// NeedsState reports whether the row's action applies only while the conditions of its subscription hold. sub may
// be nil. Timers and sweeps have checks of their own.
func NeedsState(row *trigger.Effect, sub *trigger.Subscription) bool {
	return sub != nil && sub.Type() == ruletype.State && isTestedAgain(row, sub)
}

// isTestedAgain reports whether the row is a `do` that none of A4's exemptions covers.
func isTestedAgain(row *trigger.Effect, sub *trigger.Subscription) bool {
	if sub.Do == nil || sub.OnLeave == trigger.LeaveKeep {
		return false
	}
	requested := row.LaunchAnyway || rows.ByPerson(row) || row.Event.Swept()
	// Consuming a label was the row's first write, which has tested the state.
	return row.Job() == trigger.JobDo && !requested && !row.ConsumeMarked
}

// comesInPieces reports whether the event may be part of an edit on a tracker. An application sends whole edits.
func comesInPieces(e *trigger.Event) bool { return e.Actor.Via != "" && !e.FromApplication() }

// CheckPieces lets a state trigger's action wait after a change on a tracker.
func (c *Checks) CheckPieces(context.Context) (*rows.Obstacle, error) {
	if c.Foreseen || !comesInPieces(&c.Row.Event) || !NeedsState(c.Row, c.Sub) {
		return nil, nil
	}
	if wait := c.Row.Event.At.Add(window.Pieces).Sub(c.Board.Clock.Now()); wait > 0 {
		return rows.Postpone(waitcause.TrackerEdit, wait), nil
	}
	return nil, nil
}

// CompleteEdit reads an issue again if a poll has read it so soon after a change that the edit may have continued.
// The action then tests its state within its write (A4, while the state holds).
func (c *Checks) CompleteEdit(ctx context.Context) (*rows.Obstacle, error) {
	event := &c.Row.Event
	if !c.readsIssue() || !NeedsState(c.Row, c.Sub) {
		return nil, nil
	}
	if !event.Entry.Polled || !mayBeMidEdit(event, c.Card.Upstream.Seen) {
		return nil, nil
	}
	defer c.Evaluator.LendSlot()()
	if err := c.Issues.ReadRestOfEdit(ctx, c.Card); err != nil {
		wait, err := rows.RetryReading(c.Row, c.Card, "the issue", err)
		if wait > 0 {
			return rows.Postpone(waitcause.TrackerRead, wait), nil
		}
		return nil, err
	}
	return c.ReloadCard(ctx, c.Board.CardGet)
}

// mayBeMidEdit reports whether the issue had just changed when the event was stored. seen is the time of the card's
// latest snapshot. That snapshot may have followed the event, as the echo of another action does.
func mayBeMidEdit(event *trigger.Event, seen time.Time) bool {
	changedAt := seen
	if seen.Sub(event.At) > window.Skew && !event.Entry.At.IsZero() {
		changedAt = event.Entry.At
	}
	return event.At.Sub(changedAt) <= window.Skew
}

// StateEnded reports whether the row's action needs a state or a guard that its card has left. Call it within the
// row's first write.
func (x *Executor) StateEnded(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card) (bool, error) {
	if card != nil && mayHaveGuard(sub) && isTestedAgain(row, sub) {
		return x.guardEnded(ctx, row, sub, card)
	}
	if !NeedsState(row, sub) || card == nil || card.Rev <= row.CardRev {
		return false, nil
	}
	m, err := x.Evaluator.Conditions(ctx, sub, row, card)
	if err != nil {
		return false, err
	}
	mayBePiece := comesInPieces(&row.Event) && len(row.Consume) == 0
	if holds, _, err := m.StillHolds(row, card); holds && err == nil && !mayBePiece {
		return false, nil
	}
	recent, err := x.changes(ctx, row, card)
	if err != nil {
		return false, err
	}
	_, since := recent.Changes.Split(row.CardRev)
	if mayBePiece && slices.ContainsFunc(since, func(e trigger.Event) bool { return e.Actor.Kind == tracker.ActorHuman }) {
		whole, err := history.Read(ctx, x.Board.Log, card) // the conditions may test the bodies
		if err != nil {
			return false, rows.Lookup(err)
		}
		if _, later := whole.Split(row.CardRev); endedAndResumed(m, later) {
			return true, nil
		}
	}
	holds, err := HoldsUnaffected(m, row, card, since)
	if err != nil {
		return false, rows.Permanent("evaluate trigger %s: %v", sub.Name(), err)
	}
	return !holds, nil
}

// endedAndResumed reports whether people have ended the state, and then fired the subscription again. The later
// event has a row and a wait of its own. A failed evaluation counts as false.
func endedAndResumed(m *match.Matcher, changes history.Changes) bool {
	ended := false
	held := true
	for i := range changes {
		e := &changes[i]
		was, _ := m.HoldsFor(e, e.Before)
		is, _ := m.HoldsFor(e, e.After)
		unreportedEnd := held && !was // a poll reports only the last of several changes
		held = is
		if e.Actor.Kind != tracker.ActorHuman {
			continue
		}
		ended = ended || unreportedEnd
		if fires, _ := m.Match(e); fires && ended {
			return true
		}
		ended = ended || (was && !is)
	}
	return false
}

// HoldsUnaffected reports whether the conditions hold for the card, or would without the consequences of the row's event.
func HoldsUnaffected(m *match.Matcher, row *trigger.Effect, card *tracker.Card, since history.Changes) (bool, error) {
	holds, now, err := m.StillHolds(row, card)
	if holds {
		return true, err
	}
	caused := consequences(row, card, since)
	unaffected, _ := since.Rewind(now, func(e *trigger.Event) bool { return caused[e.EID] })
	event := row.Event
	event.Body = card.BodyForEvent()
	return m.WithFiles(card).HoldsFor(&event, unaffected)
}

// consequences returns the EIDs of the changes that the row's event has caused, directly or through other triggers.
func consequences(row *trigger.Effect, card *tracker.Card, changes history.Changes) map[string]bool {
	caused := make(map[string]bool)
	causes := []string{row.Event.ID()}
	for i := range changes {
		e := &changes[i]
		byRow := e.ByRun
		if e.Action != nil {
			byRow = e.Action.Effect
		}
		promoted := card.PromotedSeq == row.EventSeq && e.Actor.ID == card.BotID
		if promoted || slices.Contains(causes, trigger.EffectEventID(byRow)) {
			caused[e.EID] = true
			causes = append(causes, e.ID())
		}
	}
	return caused
}
