package waiting

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// CatchUp is how long after its start a replica leaves the overdue timers and sweeps of keyed cards alone. An
// application that sends its changes through the API can send those of the outage meanwhile.
const CatchUp = 30 * time.Second

// Senders has what a replica knows about the applications' changes that are still on their way. The announcer and the
// evaluator share one. A nil Senders knows only the store's outbox, and allows no time to catch up.
type Senders struct {
	// Further, if set, has pending changes beside those of the store's outbox.
	Further cardoutbox.VersionReader

	startedAt atomic.Pointer[time.Time]
}

// Started records the start of the replica.
func (s *Senders) Started(now time.Time) { s.startedAt.Store(&now) }

// CatchUpLeft returns how much longer the replica leaves a keyed card's timer or sweep alone; 0 if it doesn't.
func (s *Senders) CatchUpLeft(cameDueAt, now time.Time) time.Duration {
	if s == nil {
		return 0
	}
	startedAt := s.startedAt.Load()
	if startedAt == nil || !cameDueAt.Before(*startedAt) {
		return 0
	}
	return max(startedAt.Add(CatchUp).Sub(now), 0)
}

// CameDueAt returns when the time of a released timer or of a sweep was up.
func CameDueAt(row *trigger.Effect) time.Time {
	if row.Timer == "" {
		return row.Event.At
	}
	return cmp.Or(row.FiredAt, row.DueAt)
}

// Versions returns the reader of all pending changes; nil if there is no place in which changes wait.
func (s *Senders) Versions(store trigger.Store) cardoutbox.VersionReader {
	outbox := storeports.Of(store).PendingChanges
	switch {
	case s == nil || s.Further == nil:
		return outbox
	case outbox == nil:
		return s.Further
	}
	return bothSources{outbox: outbox, further: s.Further}
}

type bothSources struct{ outbox, further cardoutbox.VersionReader }

// PendingVersions implements cardoutbox.VersionReader. The store's outbox has no notes.
func (b bothSources) PendingVersions(ctx context.Context, tenantID string, keys []string) (map[string]cardoutbox.Pending, error) {
	further, err := b.further.PendingVersions(ctx, tenantID, keys)
	if err != nil {
		return nil, err
	}
	inOutbox, err := b.outbox.PendingVersions(ctx, tenantID, keys)
	if err != nil {
		return nil, err
	}
	byKey := make(map[string]cardoutbox.Pending, len(keys))
	for _, key := range keys {
		pending := further[key]
		pending.Versions = slices.Concat(pending.Versions, inOutbox[key].Versions)
		pending.Unversioned = pending.Unversioned || inOutbox[key].Unversioned
		pending.Truncated = pending.Truncated || inOutbox[key].Truncated
		byKey[key] = pending
	}
	return byKey, nil
}
