package inbound

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// onlyRevises reports whether the report is the webhook of a comment's edit or deletion. That creates no card, and
// reads no issue.
func (a *applier) onlyRevises() bool {
	return a.news == nil && a.report.Partial && a.report.Revisions != nil
}

// reviseLinked is revise for the cards that the report's pull request is linked to.
func (a *applier) reviseLinked(ctx context.Context) error {
	if a.report.Revisions == nil || !a.Hook.LinkPullRequests || a.m.OnlyExisting {
		return nil
	}
	cards, err := a.links().Cards(ctx, a.Hook.TenantID, a.report.Pull.URL)
	for i := 0; err == nil && i < len(cards); i++ {
		a.CardID = cards[i].ID
		err = a.revise(ctx, cards[i])
	}
	return err
}

// revise applies the report's edits and deletions of comments to a card, which may be nil. Call it before the report's
// other changes, so that their launches get the current conversation.
func (a *applier) revise(ctx context.Context, card *tracker.Card) error {
	if card == nil || a.report.Revisions == nil || !a.Hook.ReadsComments() {
		return nil
	}
	if a.news != nil && card.CommentCount+len(card.Overflow) == 0 {
		return nil
	}
	reviser := mirror.Reviser{Hook: a.Hook, Report: a.report, Asked: a.asked, ClockLag: a.clockLag()}
	reviser.IsOutsider = func(editor tracker.Account) (bool, error) { return a.isOutsider(ctx, editor) }
	_, err := a.Board.EditFrom(ctx, card, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, nil
		}
		// Read between the card and its conditional write, so that a concurrent comment is not lost.
		stored, err := a.Store.CardComments(ctx, card.TenantID, card.ID)
		if err != nil {
			return nil, nil, err
		}
		a.stored = map[string][]tracker.Comment{card.Incarnation: stored}
		keep, changed, err := reviser.Revise(card, stored)
		if !changed {
			return nil, nil, err
		}
		return card, &tracker.BoardEvent{KeepComments: &keep}, nil
	})
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	return err
}

// isOutsider verifies an account that is presumed to be an outsider's.
func (a *applier) isOutsider(ctx context.Context, account tracker.Account) (bool, error) {
	switch {
	case a.Trust == nil:
		return true, nil
	case a.Defers:
		return false, ErrLookUp
	}
	trust, err := a.Trust.Trust(ctx, a.Hook.TenantID, account)
	return trust == tracker.Outsider, err
}

// storedComments returns a card's comments, without another read if they were read for this report.
func (a *applier) storedComments(ctx context.Context, card *tracker.Card) ([]tracker.Comment, error) {
	if stored, ok := a.stored[card.Incarnation]; ok {
		return stored, nil
	}
	stored, err := a.Store.CardComments(ctx, card.TenantID, card.ID)
	if err == nil {
		a.stored = map[string][]tracker.Comment{card.Incarnation: stored}
	}
	return stored, err
}
