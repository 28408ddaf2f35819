package undo

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// reopening is an undo's move of a card out of a terminal column.
type reopening struct {
	fromColumn string
	rev        int64
	at         time.Time
}

// reopening returns the one that the undo is about to make, or that is the card's latest move; otherwise nil.
func (t *trace) reopening() *reopening {
	finished := func(column string) bool { return board.Terminal(t.boards, t.card.BoardID, column) }
	switch {
	case finished(t.edit.card.ColumnID):
		return nil
	case finished(t.card.ColumnID):
		return &reopening{fromColumn: t.card.ColumnID, rev: t.card.Rev + 1, at: t.Store.Now()}
	}
	for i := range slices.Backward(t.events) {
		switch e := &t.events[i]; {
		case !e.Moved():
		case t.isByUndo(e) && finished(e.Before.ColumnID):
			return &reopening{fromColumn: e.Before.ColumnID, rev: e.CardRev, at: e.At}
		default:
			return nil
		}
	}
	return nil
}

// reopensIssue reports whether the undo reopens the card, and the close had reached the card's issue.
func (t *trace) reopensIssue() bool {
	r := t.reopening()
	if r == nil || t.card.External == nil {
		return false
	}
	return !closing.IsOpen(t.card) || closing.StateChangedAt(t.card).After(r.at.Add(-window.Skew))
}

// answerWarnings removes the labels that a person's reopening of the cards would remove, and counts the issues that
// the trigger will close again.
func (p *page) answerWarnings(ctx context.Context, out *Summary) error {
	closer := p.closer()
	if closer == nil {
		return nil
	}
	for _, t := range p.traces {
		answers, closesAgain := t.review(closer)
		if closesAgain && t.card.External != nil {
			out.CloseAgain++
			if closer.Timed() {
				out.CloseAgainAfter = cmp.Or(closer.For, closer.Idle)
			}
		}
		if len(answers) > 0 {
			out.Answered++
		}
		if err := t.removeWarnings(ctx, answers); err != nil {
			return err
		}
	}
	return nil
}

// closer returns the undone trigger, if that is a timer or a sweep that moves cards.
func (p *page) closer() *trigger.Subscription {
	for i := range p.subs {
		sub := &p.subs[i]
		moves := sub.Do != nil && sub.Do.Move != ""
		unasked := sub.Timed() || sub.Sweeps()
		if sub.Name() == p.Trigger && moves && unasked {
			return sub
		}
	}
	return nil
}

// review returns the answers that the card's reopening gives, and whether the card still matches without their labels.
func (t *trace) review(closer *trigger.Subscription) (answers []closing.Answer, closesAgain bool) {
	r := t.reopening()
	if r == nil {
		return nil, false
	}
	card := t.edit.card.Clone()
	event := trigger.TimerEvent(closer, card)
	event.At = r.at
	review := closing.Review{Closer: t.matcher(closer.ID)}
	review.FindWarnings(event, card, t.subs, func(sub *trigger.Subscription) *match.Matcher { return t.matcher(sub.ID) })
	for _, answer := range review.AnswersOfReopening(card, t.By, r.fromColumn, r.at) {
		if answer.LabelRev > r.rev { // the card was warned again after an earlier undo
			return nil, false
		}
		answers = append(answers, answer)
		card.Labels = slices.DeleteFunc(card.Labels, tracker.InFold([]string{answer.Label}))
	}
	return answers, !closer.Disabled && review.Holds(event, card)
}

func (t *trace) removeWarnings(ctx context.Context, answers []closing.Answer) error {
	if t.DryRun {
		return nil
	}
	for _, answer := range answers {
		if !t.card.HasLabel(answer.Label) { // the closing had removed the label, and the undo has just restored it
			answer.LabelRev = t.reopening().rev
		}
		if _, err := t.Dead.Board.Edit(ctx, t.TenantID, t.card.ID, answer.Clear(t.ID)); err != nil {
			return err
		}
	}
	return nil
}
