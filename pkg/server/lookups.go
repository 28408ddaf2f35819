package server

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// The engine calls these methods before an attempt that needs more than the card.

var errNoTrackers = errors.New("this replica is not configured to call trackers")

// readerOf returns the hook that can read a card's issue; nil if none has a token.
func (o *outward) readerOf(ctx context.Context, card *tracker.Card) (*trigger.Hook, error) {
	hooks, err := o.p.Store.Hooks().List(ctx, card.TenantID)
	hook := editplan.HookOf(hooks, card.Snapshot())
	switch {
	case err != nil || hook == nil || !hook.HasToken():
		return nil, err
	case o.access == nil:
		return nil, errNoTrackers
	}
	return hook, nil
}

// ReadRestOfEdit applies what the card lacks of its issue, unless that was read since the latest edit has ended.
func (o *outward) ReadRestOfEdit(ctx context.Context, card *tracker.Card) error {
	hook, err := o.readerOf(ctx, card)
	if hook == nil || mirror.IsSettled(card) {
		return err
	}
	return o.webhooks.CatchUp(ctx, hook, card.External)
}

// ReadHistory applies what a card lacks of its issue and the comments, and returns the history, or fails.
func (o *outward) ReadHistory(ctx context.Context, q closing.Query) (*closing.History, error) {
	if o.access == nil {
		return nil, errNoTrackers
	}
	return o.webhooks.ReadHistory(ctx, q)
}

// ReadBlockers stores the blockers that the card's issue has now, and returns the names of the open ones without a card.
func (o *outward) ReadBlockers(ctx context.Context, card *tracker.Card) (cardless []string, _ error) {
	hook, err := o.readerOf(ctx, card)
	if err != nil {
		return nil, err
	}
	if hook != nil && hook.SyncsBlockers() {
		return o.webhooks.ReadBlockers(ctx, hook, card)
	}
	known := mirror.TrackerBlockers(card)
	cards, err := board.ReadCards(ctx, o.p.Store, card.TenantID, known)
	if err != nil || len(cards) == len(known) {
		return nil, err
	}
	return []string{"an issue on " + card.External.Tracker()}, nil
}
