package inbound

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// blockerCardIDs returns the ids of the issues' cards; none if the hook does not mirror blockers.
func blockerCardIDs(hook *trigger.Hook, issueIDs []string) (ids []string) {
	if !hook.Blockers {
		return nil
	}
	for _, id := range issueIDs {
		ids = append(ids, provider.CardID(hook, id))
	}
	return ids
}

// addBlockerCards gives the report's new blockers their cards, because an issue without a card does not block. A
// blocker's own webhook may be late or lost, and a poll may list the blocker second. card is nil if there is none yet.
// A blocker that can't be read is left to the polls.
func (a *applier) addBlockerCards(ctx context.Context, card *tracker.Card) error {
	lister, ok := a.client.(provider.BlockerLister)
	imported := a.report.Issue.UpdatedAt.Before(a.since)
	if !ok || imported {
		return nil
	}
	missing, err := a.newBlockersWithoutCards(ctx, card)
	if err != nil || len(missing) == 0 {
		return err
	}
	if len(a.blocked) > 0 { // a whole chain has one share of the time
		return a.readMissing(ctx, lister, missing)
	}
	part, cancel := provider.Share(ctx)
	defer cancel()
	err = a.readMissing(part, lister, missing)
	if part.Err() != nil {
		return ctx.Err()
	}
	return err
}

// readMissing reads and applies those of the missing blockers that are open and followed.
func (a *applier) readMissing(ctx context.Context, lister provider.BlockerLister, missing []string) error {
	open, err := lister.OpenBlockers(ctx, &a.report.Issue.External)
	if endsPoll(ctx, err) {
		return err
	}
	blocked := append(slices.Clone(a.blocked), a.report.Issue.ID)
	for i := range open {
		issue := &open[i]
		if !slices.Contains(missing, issue.ID) || !a.hook.Follows(issue.Repo) {
			continue
		}
		if err := a.Handler.read(ctx, a.hook, issue, true, blocked...); endsPoll(ctx, err) {
			return err
		}
	}
	return nil
}

// newBlockersWithoutCards returns ids of issues. It leaves out those that close a cycle.
func (a *applier) newBlockersWithoutCards(ctx context.Context, card *tracker.Card) (missing []string, _ error) {
	for _, id := range a.report.Blockers {
		cardID := provider.CardID(a.hook, id)
		known := card != nil && slices.Contains(card.BlockerIDs(), cardID)
		if known || slices.Contains(a.blocked, id) {
			continue
		}
		_, err := tracker.CardGet(ctx, a.Store, a.hook.TenantID, cardID)
		if errors.Is(err, tracker.ErrNotFound) {
			missing = append(missing, id)
		} else if err != nil {
			return nil, err
		}
	}
	return missing, nil
}
