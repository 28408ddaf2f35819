package inbound

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A card outlives its connection. What happens to its issue until the next connection is old history, as for a new
// card. Nobody reads who did it, so it must not count as a person's change, and launches nothing.

// connectedAgainAt returns the time before which the history of a card's issue is old; zero if the card is not older
// than the hook's latest import. card may be nil.
func (a *applier) connectedAgainAt(card *tracker.Card) time.Time {
	imported := a.Follow.Import.BeganAt
	if imported.IsZero() && a.polled { // the read before a closing can precede the import
		imported = a.Hook.UpdatedAt
	}
	if a.news == nil || card == nil || !card.CreatedAt.Before(imported) {
		return time.Time{}
	}
	return slices.MinFunc([]time.Time{imported, a.news.Since}, time.Time.Compare).Truncate(time.Second)
}

// importAgain gives a card the changes from before its connection, with the event of an import, and returns the card.
func (a *applier) importAgain(ctx context.Context, card *tracker.Card, now *mirror.Change) (*tracker.Card, error) {
	updated := now.Issue.UpdatedAt
	if a.report.Partial || !updated.Before(a.oldUntil) || !updated.After(card.Upstream.Seen) {
		return card, nil
	}
	hooks, err := a.Store.Hooks().List(ctx, card.TenantID)
	followedByOther := slices.ContainsFunc(hooks, func(other trigger.Hook) bool {
		return other.ID != a.Hook.ID && other.Hosts(card.External) && other.Follows(card.External.Repo)
	})
	if err != nil || followedByOther { // for which the changes are news
		return card, err
	}
	// A review must not meet a warning that has followed it. The last update stays the last entry.
	earlier := entriesBefore(slices.Clone(a.pullEntries), updated)
	if err := applyEntries(ctx, card, earlier); err != nil {
		return nil, err
	}
	snapshot := *now
	snapshot.Asked = a.asked.Add(-a.clockLag())
	repair := a.guardLabels(ctx, a.Hook.ID, mirror.ImportAgain(a.m, &snapshot, a.oldUntil))
	changed, err := a.Board.Edit(ctx, card.TenantID, card.ID, func(card *tracker.Card, at time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		next, event, err := repair(card, at)
		if next != nil { // as for a new card, idle counts from the last update
			next.ActiveAt = duration.Later(next.ActiveAt, updated.UTC().Truncate(time.Millisecond))
		}
		return next, event, err
	})
	a.count(changed.Event)
	return changed.Card, err
}
