package inbound

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// noteReopening records a person's reopening in the history as activity. If triggerd has not seen the close
// either, and has had a later snapshot, no event does that.
func (a *applier) noteReopening(ctx context.Context, card *tracker.Card) error {
	reopen := provider.Write{Field: provider.WriteState, Value: "open"}
	var at time.Time
	for _, entry := range a.history {
		if entry.Kind == provider.Reopened && !entry.By.Bot && !mirror.WasSent(card, reopen, entry.At) {
			at = duration.Later(at, entry.At)
		}
	}
	if !at.After(card.LastActive().Add(window.Skew)) || at.After(a.Store.Now()) {
		return nil
	}
	_, err := a.Board.Change(ctx, card.TenantID, card.ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card != nil {
			card.ActiveAt = duration.Later(card.ActiveAt, at.UTC().Truncate(time.Millisecond))
		}
		return card, nil, nil
	})
	return err
}
