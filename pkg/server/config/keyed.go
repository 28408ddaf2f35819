package config

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/service/capability"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// CheckConnectable returns a *tracker.FieldError if a hook would connect a board that has keyed cards. was is nil
// for a new hook.
func (w BoardWriter) CheckConnectable(ctx context.Context, was, next *trigger.Hook) error {
	cards := capability.Behind(w.Store, w.Clock).CardLists
	connects := next.Provider != trigger.ProviderWebhook && next.BoardID != ""
	wasConnected := was != nil && was.BoardID == next.BoardID && was.Provider == next.Provider
	if cards == nil || !connects || wasConnected {
		return nil
	}
	p := tracker.CardListParams{TenantID: next.TenantID, BoardID: next.BoardID, Limit: tracker.CardScanMax}
	for {
		page, err := cards.CardList(ctx, p)
		if slices.ContainsFunc(page.Cards, func(c tracker.Card) bool { return c.AppKey != "" }) {
			return tracker.Fieldf("board", "has an application's keyed cards, so it can't be connected to a tracker: use another board")
		}
		if err != nil || page.Next == nil {
			return err
		}
		p.After = page.Next
	}
}
