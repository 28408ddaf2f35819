package config

import (
	"context"
	"slices"
	"sync"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// CheckConnectable returns a *tracker.FieldError if a hook would connect a board that has keyed cards. was is nil
// for a new hook.
func (w BoardWriter) CheckConnectable(ctx context.Context, was, next *trigger.Hook) error {
	connects := next.Provider != trigger.ProviderWebhook && next.BoardID != ""
	wasConnected := was != nil && was.BoardID == next.BoardID && was.Provider == next.Provider
	if !connects || wasConnected {
		return nil
	}
	p := tracker.CardListParams{TenantID: next.TenantID, BoardID: next.BoardID, Limit: tracker.CardScanMax}
	for {
		page, err := w.Store.CardList(ctx, p)
		if slices.ContainsFunc(page.Cards, hasKey) {
			return tracker.Fieldf("board", "has an application's keyed cards, so it can't be connected to a tracker: use another board")
		}
		if err != nil || page.Next == nil {
			return err
		}
		p.After = page.Next
	}
}

// keyedCardsSample is how many of a board's cards are read for a warning.
const keyedCardsSample = 50

// keyedCardsReader returns a function that reports whether a board has no cards, or a keyed one among its first. It
// reads each board once, and reports false after an error.
func keyedCardsReader(ctx context.Context, store tracker.CardStore, tenantID string) func(boardID string) bool {
	var mu sync.Mutex
	known := make(map[string]bool)
	return func(boardID string) bool {
		mu.Lock()
		defer mu.Unlock()
		if _, ok := known[boardID]; !ok {
			page, err := store.CardList(ctx, tracker.CardListParams{TenantID: tenantID, BoardID: boardID, Limit: keyedCardsSample})
			known[boardID] = err == nil && (len(page.Cards) == 0 || slices.ContainsFunc(page.Cards, hasKey))
		}
		return known[boardID]
	}
}

func hasKey(c tracker.Card) bool { return c.AppKey != "" }
