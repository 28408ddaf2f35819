package outboxwait

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// partSpans is how many spans a receipt has on average.
	partSpans = 500
	// partsCached limits a Reader to about 40 MB, which it reaches after a backlog of half a million changes.
	partsCached = 1000
)

// Listing has the card changes that a tenant's outboxes had at one moment. It is for one goroutine.
type Listing struct {
	tenantID string
	waiting  cardoutbox.Waiting
	// err fails only a save that enables a trigger.
	err    error
	stored trigger.Waited
}

// List lists a tenant's waiting changes. Call it before config.Switch.Enable: a change leaves its outbox only after it
// was applied, so each earlier change is then either listed or in the log.
func (w *Waiter) List(ctx context.Context, tenantID string) *Listing {
	l := &Listing{tenantID: tenantID}
	for _, source := range w.Sources {
		waiting, err := source.Waiting(ctx, tenantID)
		l.err = errors.Join(l.err, err)
		l.waiting.Spans = append(l.waiting.Spans, waiting.Spans...)
		l.waiting.UpTo = max(l.waiting.UpTo, waiting.UpTo)
	}
	return l
}

// Save stores the listing once, and returns the Waited of the triggers that are enabled now. l may be nil.
func (l *Listing) Save(ctx context.Context, store trigger.Store) (trigger.Waited, error) {
	if l == nil {
		return trigger.Waited{}, nil
	}
	isEmpty := len(l.waiting.Spans) == 0 && l.waiting.UpTo == 0
	if l.err != nil || isEmpty || l.stored.ID != "" {
		return l.stored, l.err
	}
	waited := trigger.Waited{ID: uuid.NewString(), Parts: (len(l.waiting.Spans) + partSpans - 1) / partSpans, UpTo: l.waiting.UpTo, At: store.Now()}
	parts := make(map[string][]trigger.WaitedSpan)
	for _, span := range l.waiting.Spans {
		cardID := tracker.KeyedCardID(span.Key)
		id := partID(waited, cardID)
		parts[id] = append(parts[id], trigger.WaitedSpan{CardID: cardID, From: span.From, To: span.To})
	}
	for id, spans := range parts {
		if err := store.Receipts().Save(ctx, &trigger.Receipt{TenantID: l.tenantID, ID: id, Revision: 1, At: waited.At, Waited: spans}); err != nil {
			return trigger.Waited{}, fmt.Errorf("store the list of the waiting changes: %w", err)
		}
	}
	l.stored = waited
	return waited, nil
}

// partID returns the id of the receipt that has a card's spans.
func partID(waited trigger.Waited, cardID string) string {
	return fmt.Sprintf("waited:%s:%d", waited.ID, crc32.ChecksumIEEE([]byte(cardID))%uint32(waited.Parts))
}

// Reader reads stored listings, which never change. Its zero value is ready, and safe for concurrent use.
type Reader struct {
	parts cache.Map[string, []trigger.WaitedSpan]
}

// HasWaited reports whether an event's change was waiting when a trigger was enabled, and so doesn't fire it.
func (r *Reader) HasWaited(ctx context.Context, store trigger.Tables, s *trigger.Subscription, e *trigger.Event) (bool, error) {
	if !s.MayHaveWaited(e) {
		return false, nil
	}
	if position := e.Change.Position; position != 0 && position <= s.Waited.UpTo {
		return true, nil
	}
	if s.Waited.Parts == 0 {
		return false, nil
	}
	spans, err := r.part(ctx, store, s.TenantID, partID(s.Waited, e.CardID))
	number := e.Change.Number()
	covers := func(span trigger.WaitedSpan) bool {
		return span.From <= number && number <= span.To && span.CardID == e.CardID
	}
	return slices.ContainsFunc(spans, covers), err
}

func (r *Reader) part(ctx context.Context, store trigger.Tables, tenantID, id string) ([]trigger.WaitedSpan, error) {
	spans, cached := r.parts.Get(id)
	if cached {
		return spans, nil
	}
	switch receipt, err := store.Receipts().Get(ctx, tenantID, id); {
	case err == nil:
		spans = receipt.Waited
	case !errors.Is(err, tracker.ErrNotFound): // an empty part is not stored
		return nil, fmt.Errorf("read the changes that waited when a trigger was enabled: %w", err)
	}
	r.parts.Put(id, spans, partsCached)
	return spans, nil
}
