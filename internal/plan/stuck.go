package plan

import (
	"context"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/store/storeports"
)

// If nobody acts, a stuck change stays in the outbox, and so its card's timers keep waiting (W17, waits). The plan
// leaves out the other changes, which are about to be applied.

var _ cardoutbox.PendingReader = (*sandbox)(nil)

// PendingVersions implements cardoutbox.PendingReader for the cards with a stuck change.
func (s *sandbox) PendingVersions(ctx context.Context, tenantID string, keys []string) (map[string]cardoutbox.Pending, error) {
	source := storeports.Of(s.source)
	if source.CardOutbox == nil || source.PendingChanges == nil {
		return nil, nil
	}
	if s.stuckKeys == nil {
		stuck, err := source.CardOutbox.CardOutboxStuck(ctx, []string{tenantID}, s.source.Now())
		if err != nil {
			return nil, s.failed(err)
		}
		s.stuckKeys = make(map[string]bool, len(stuck))
		for _, change := range stuck {
			s.stuckKeys[change.Key] = true
		}
	}
	if !s.isStuck() {
		return nil, nil
	}
	pending, err := source.PendingChanges.PendingVersions(ctx, tenantID, keys)
	return pending, s.failed(err)
}

// PendingDocument implements cardoutbox.PendingReader. Only views call it.
func (s *sandbox) PendingDocument(context.Context, string, string, int64) (cardoutbox.PendingDocument, bool, error) {
	return cardoutbox.PendingDocument{}, false, nil
}

// isStuck reports whether PendingVersions has found a stuck change of the card.
func (s *sandbox) isStuck() bool { return s.card.AppKey != "" && s.stuckKeys[s.card.AppKey] }
