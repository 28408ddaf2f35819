package engine

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// handoverMax bounds the events and cards that wait for the tail, as does handoverMaxBytes. The tail reads the others.
	handoverMax      = 2000
	handoverMaxBytes = 2 * bytelimit.Page
	// handoverMaxAge is how long they are used. Their tenant may be deleted and created again.
	handoverMaxAge = time.Second
)

// handover passes the card events that this replica has just inserted to its tail, which then reads
// neither them nor the head. It is a cache: the tail reads whatever is missing. The zero value is ready,
// and keeps nothing until it is opened.
type handover struct {
	mu      sync.Mutex
	open    bool // the tail runs
	tenants cache.Map[string, *tenantHandover]
	size    int // of all tenants' events and cards
	bytes   int // likewise
}

type tenantHandover struct {
	inserting int   // inserts in flight
	last      int64 // the highest seq that this replica has inserted
	// cursor is the latest one that this replica has seen; 0 if unknown. The stored one is not lower.
	cursor int64
	own    []seqRange // allocated by this replica, and not known to be matched

	epoch  int64     // in which the inserts began
	since  time.Time // when the first of them began
	events []trigger.Event
	cards  []*tracker.Card
	bytes  int // of events and cards
}

// handed is what the tail gets for one batch.
type handed struct {
	events []trigger.Event // without gaps, from the cursor on
	cards  []*tracker.Card // as they were written, oldest first
	last   int64
	// inserting says that more events are being inserted, after which the tail is woken.
	inserting bool
}

// reset forgets everything, and sets whether events are kept from now on.
func (h *handover) reset(open bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.size = 0
	h.bytes = 0
	h.open = open
	h.tenants = cache.Map[string, *tenantHandover]{}
}

// begin implements Relay.Inserting. epoch is the present one.
func (h *handover) begin(tenantID string, epoch int64) func([]trigger.Event, []*tracker.Card) {
	h.mu.Lock()
	defer h.mu.Unlock()
	t, _ := h.tenants.Get(tenantID)
	if t == nil {
		t = &tenantHandover{}
		if h.open {
			if evicted := h.tenants.Put(tenantID, t, recentMax); evicted != nil {
				h.drop(evicted)
			}
		}
	}
	t.inserting++
	began := time.Now()
	return func(events []trigger.Event, cards []*tracker.Card) {
		bytes := bytelimit.Size(&events) + bytelimit.Size(&cards)
		h.mu.Lock()
		defer h.mu.Unlock()
		t.inserting--
		if current, _ := h.tenants.Get(tenantID); len(events) == 0 || current != t {
			return
		}
		t.last = max(t.last, events[len(events)-1].Seq)
		if len(t.events) == 0 {
			t.epoch = epoch
			t.since = began
		}
		// Other events, and those whose store does not tell their LoggedAt, may differ from the stored ones.
		exact := !slices.ContainsFunc(events, func(e trigger.Event) bool { return e.Source != trigger.SourceBoard || e.LoggedAt.IsZero() })
		fits := h.size+len(events)+len(cards) <= handoverMax && h.bytes+bytes <= handoverMaxBytes
		if exact && epoch == t.epoch && fits {
			t.events = append(t.events, events...)
			t.cards = append(t.cards, cards...)
			t.bytes += bytes
			h.size += len(events) + len(cards)
			h.bytes += bytes
		}
	}
}

// following returns the events that directly follow a cursor. They are valid only in the epoch in which
// they were inserted (T7, new triggers).
func (t *tenantHandover) following(cursor, epoch int64) []trigger.Event {
	if t.epoch != epoch || time.Since(t.since) > handoverMaxAge {
		return nil
	}
	slices.SortFunc(t.events, func(a, b trigger.Event) int { return cmp.Compare(a.Seq, b.Seq) })
	from, _ := slices.BinarySearchFunc(t.events, cursor+1, func(e trigger.Event, seq int64) int { return cmp.Compare(e.Seq, seq) })
	return contiguous(t.events[from:], cursor)
}

// head returns the tenant's head as far as this replica has written it; nil if it must be read. If another
// replica has moved the cursor, the batch is a repetition (T1, no lost matches). If another has added
// events, the head stays dirty.
func (h *handover) head(tenantID string, epoch int64) *trigger.Head {
	h.mu.Lock()
	defer h.mu.Unlock()
	t, _ := h.tenants.Get(tenantID)
	if t == nil || t.cursor == 0 || t.last <= t.cursor || int64(len(t.following(t.cursor, epoch))) != t.last-t.cursor {
		return nil
	}
	return &trigger.Head{TenantID: tenantID, Seq: t.last, Cursor: t.cursor, Dirty: true}
}

// take removes the tenant's events, and returns those that follow the cursor. If there are any, it forgets
// the cursor until moved is called, so the head is read after a failure.
func (h *handover) take(tenantID string, cursor, epoch int64) handed {
	h.mu.Lock()
	defer h.mu.Unlock()
	t, _ := h.tenants.Get(tenantID)
	if t == nil {
		return handed{}
	}
	out := handed{events: t.following(cursor, epoch), cards: t.cards, last: t.last, inserting: t.inserting > 0}
	if len(t.events) > 0 {
		t.cursor = 0
	}
	h.drop(t)
	return out
}

// drop forgets a tenant's events and cards.
func (h *handover) drop(t *tenantHandover) {
	h.size -= len(t.events) + len(t.cards)
	h.bytes -= t.bytes
	t.bytes = 0
	t.events = nil
	t.cards = nil
}

// moved records that this tail has moved the cursor.
func (h *handover) moved(tenantID string, cursor int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if t, _ := h.tenants.Get(tenantID); t != nil {
		t.cursor = cursor
	}
}
