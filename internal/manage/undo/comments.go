package undo

import (
	"context"
	"slices"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// isPosted reports whether a change has a comment that is on a local card, or has reached the card's issue.
func (t *trace) isPosted(e *trigger.Event) bool {
	if e.CommentID == "" {
		return false
	}
	return t.card.External == nil || slices.ContainsFunc(t.rows[t.card.ID], func(row trigger.Effect) bool {
		return row.EventSeq == e.Seq && row.Job() == trigger.JobWriteBack && mayHavePosted(&row)
	})
}

// needsCorrection reports whether the undo reopens the issue, or leaves no value of a trigger that has posted a
// comment, and no correction has followed.
func (t *trace) needsCorrection() bool {
	reopens := t.reopensIssue()
	if t.edit.result.CardsLeft > 0 && !reopens {
		return false
	}
	for i := range slices.Backward(t.events) {
		switch e := &t.events[i]; {
		case t.isByUndo(e) && e.CommentID != "":
			return false
		case t.isOwn(e) && (reopens || t.isPosted(e)):
			return true
		}
	}
	return false
}

// correct adds the undo's comment to the cards that need a correction.
func (p *page) correct(ctx context.Context, out *Summary) error {
	if p.Comment == "" {
		return nil
	}
	// A person's comment would be activity, and could answer a run's question.
	actor := tracker.Actor{Kind: tracker.ActorSystem, ID: note, Name: nameOf(p.By)}
	traces, err := p.changeEach(ctx, func(t *trace) (*tracker.Card, *tracker.BoardEvent, error) {
		if !t.needsCorrection() {
			return nil, nil, nil
		}
		event := t.card.TakeComment(tracker.Comment{ID: uuid.NewString(), Actor: actor, Body: p.Comment})
		event.Comment = &tracker.CommentText{Text: p.Comment, Markdown: p.Comment}
		p.mark(event)
		return t.card, event, nil
	})
	for _, t := range traces {
		if t.needsCorrection() {
			out.Corrections++
		}
	}
	return err
}
