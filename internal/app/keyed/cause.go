package keyed

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A change with a cause carries out a launch, such as that of an offered action. Its event continues the launch's
// chain, so it fires other triggers, and the loop cut applies to it.

// launchKeyMaxBytes is more than any launch's key has.
const launchKeyMaxBytes = 512

// findLaunch returns the launch that the change's cause names. It returns nil for an unknown key, a feed's, and
// another tenant's.
func (x *application) findLaunch(ctx context.Context) (*trigger.Effect, error) {
	key := x.change.Cause
	mayBeLaunch := strings.HasPrefix(key, x.tenantID+"/") && strings.Contains(key, "|") && len(key) <= launchKeyMaxBytes
	if !mayBeLaunch || validText(key) != key {
		return nil, nil
	}
	row, err := x.store.EffectGet(ctx, x.tenantID, key)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	case row.Feed, !row.Job().ForBot():
		return nil, nil
	}
	return row, nil
}

// attribute makes the event a consequence of the change's launch, if there is one. isNew says that the change creates
// the card.
func (x *application) attribute(ctx context.Context, event *tracker.BoardEvent, card *tracker.Card, isNew bool) error {
	row := x.launch
	if row == nil {
		return nil
	}
	rows.Attribute(event, row, event.Actor)
	if event.Actor != itself { // an import is no action
		event.Action = &tracker.ActionRef{Effect: row.ID, Launch: row.ID}
	}
	if err := x.inheritAuthor(ctx, event); err != nil {
		return err
	}
	if !isNew {
		return nil
	}
	card.Author = event.Account // for timers, which start without this event
	for _, link := range event.Cause.Chain {
		if !slices.Contains(card.Origin, link.SubscriptionID) {
			card.Origin = append(card.Origin, link.SubscriptionID)
			event.Cause = event.Cause.With(link.SubscriptionID, x.cardID)
		}
	}
	return nil
}

// inheritAuthor passes on the outsider who may have written the launch's card (W15, outsiders).
func (x *application) inheritAuthor(ctx context.Context, event *tracker.BoardEvent) error {
	if x.launch.CardID == "" {
		return nil
	}
	source, err := x.board.CardGet(ctx, x.tenantID, x.launch.CardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	if err == nil {
		rows.InheritAuthor(event, x.launch, source)
	}
	return err
}
