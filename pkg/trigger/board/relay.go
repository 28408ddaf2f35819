package board

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// StaleAfter is the age from which events must be read again before they get seqs. Another
// relay may have moved them into the log since. The insert notices that as long as the log
// still has them, and StaleAfter is far below RetentionMin (E2, once in the log).
const StaleAfter = time.Minute

// relayBatch is about the most events that get seqs together. The events of one card are
// never split.
const relayBatch = 500

// Relay moves pending events from cards into the log (E2, once in the log; E3,
// nothing is lost). Any number of relays may work on one card concurrently.
type Relay struct {
	Cards  tracker.CardStore
	Log    trigger.EventLog
	Heads  trigger.Heads
	Logger zerolog.Logger
	// Wake, if set, is called with a tenant whose log has grown.
	Wake func(tenantID string)
	// FillTimeout bounds the command that fills the seqs of a failed insert with voids;
	// StoreTimeoutDefault if 0. See fillTimeout.
	FillTimeout time.Duration
	// Inserting, if set, is called before events of a tenant get seqs. Its result is called before Wake,
	// with the inserted events (none after an error) and their cards. It must not modify them.
	Inserting func(tenantID string) (done func([]trigger.Event, []*tracker.Card))

	inserts batch.Group[insertion, []numbered]
	logged  cache.Map[string, int64] // the seqs of the latest card events that this relay has inserted, by eid
	lifted  cache.Map[string, bool]  // tenants whose heads this relay has lifted
	cleanup cleanup
	// These are the state of the relay's Board, which programs may copy and compare.
	bottoms cache.Map[columnKey, string]
	numbers batch.Group[int, int64]
}

// Card relays the pending events of a card, in order, and returns the seq of each by its
// eid. A card that does not exist has no events. After an error, call it again.
func (r *Relay) Card(ctx context.Context, tenantID, cardID string) (map[string]int64, error) {
	return r.CardMany(ctx, tenantID, []string{cardID})
}

// CardMany relays the pending events of several cards of one tenant, with a few commands.
// The events get seqs in the order of the cards.
func (r *Relay) CardMany(ctx context.Context, tenantID string, cardIDs []string) (map[string]int64, error) {
	return r.cards(ctx, tenantID, cardIDs, newProgress(loop.WallTime()))
}

func (r *Relay) cards(ctx context.Context, tenantID string, cardIDs []string, p *progress) (map[string]int64, error) {
	for step := len(cardIDs); len(cardIDs) > 0; {
		n, err := r.firstCards(ctx, tenantID, cardIDs[:min(step, len(cardIDs))], p)
		if err != nil {
			return p.seqs, err
		}
		cardIDs = cardIDs[n:]
		step = 2 * n
	}
	return p.seqs, nil
}

// firstCards relays as many of the cards as fit into memory together, and returns their number.
func (r *Relay) firstCards(ctx context.Context, tenantID string, cardIDs []string, p *progress) (int, error) {
	for range retry.Attempts(ctx) {
		p.readAt = loop.WallTime()
		cards, n, err := bytelimit.FirstCards(ctx, r.Cards, tenantID, cardIDs)
		if err != nil {
			return 0, fmt.Errorf("relay cards of %s: %w", tenantID, err)
		}
		cardIDs = cardIDs[:n]
		cards = slices.DeleteFunc(cards, func(c *tracker.Card) bool {
			return len(c.Pending) == 0 && !c.Deleted && c.PendingAt.IsZero()
		})
		if len(cards) == 0 {
			return n, nil
		}
		slices.SortFunc(cards, func(a, b *tracker.Card) int {
			return slices.Index(cardIDs, a.ID) - slices.Index(cardIDs, b.ID)
		})
		again := false
		for some := range batches(cards) {
			if again, err = r.batch(ctx, tenantID, some, p); err != nil {
				return 0, fmt.Errorf("relay %d cards of %s: %w", len(some), tenantID, err)
			}
			if again {
				break
			}
		}
		if !again {
			return n, nil
		}
	}
	return 0, fmt.Errorf("relay cards of %s: still conflicts with other relays after %d attempts", tenantID, retry.Max)
}

// progress is the state of one call of a relay. The maps are by eid.
type progress struct {
	readAt   time.Time        // when the events were read
	seqs     map[string]int64 // of the events that are in the log
	inserted map[string]bool  // those of them that this call has inserted
	failed   map[string]int64 // the seqs of the last insert, if it failed
}

func newProgress(readAt time.Time) *progress {
	return &progress{readAt: readAt, seqs: make(map[string]int64), inserted: make(map[string]bool), failed: make(map[string]int64)}
}

// batches splits a list of cards into batches with about relayBatch events.
func batches(cards []*tracker.Card) func(yield func([]*tracker.Card) bool) {
	return func(yield func([]*tracker.Card) bool) {
		from, n := 0, 0
		for i, c := range cards {
			if n > 0 && n+len(c.Pending) > relayBatch {
				if !yield(cards[from:i]) {
					return
				}
				from, n = i, 0
			}
			n += len(c.Pending)
		}
		if from < len(cards) {
			yield(cards[from:])
		}
	}
}

// batch relays the events of some cards, and removes them from the cards. It returns again
// if another relay was faster with an event: then the cards have to be read again.
func (r *Relay) batch(ctx context.Context, tenantID string, cards []*tracker.Card, p *progress) (again bool, err error) {
	var pending []trigger.Event
	for _, c := range cards {
		for i := range c.Pending {
			pending = append(pending, logEvent(tenantID, &c.Pending[i]))
		}
	}
	if len(pending) > 0 {
		if again, err = r.events(ctx, tenantID, pending, cards, p); again || err != nil {
			return again, err
		}
	}
	if cards, err = r.keepKeyedTombstones(ctx, cards); err != nil {
		return false, err
	}
	// A card without events is here because it is still marked as pending. This removes the
	// mark, or the card if it is deleted.
	if err := r.Cards.CardPendingRemove(ctx, tenantID, cards); err != nil {
		return false, fmt.Errorf("remove %d relayed events from their cards: %w", len(pending), err)
	}
	return false, nil
}

// events inserts the events into the log, except those that are there. It returns again if
// another relay was faster with one of them.
func (r *Relay) events(ctx context.Context, tenantID string, pending []trigger.Event, cards []*tracker.Card, p *progress) (again bool, err error) {
	eids := make([]string, len(pending))
	for i := range pending {
		eids[i] = pending[i].EID
	}
	// Allocate seqs for missing events only. Otherwise two relays could make each other try
	// again for ever.
	present, err := r.Log.EventSeqsByEID(ctx, tenantID, eids)
	if err != nil {
		return false, err
	}
	var missing []trigger.Event
	for i := range pending {
		if seq, ok := present[eids[i]]; ok {
			p.seqs[eids[i]] = seq
		} else {
			missing = append(missing, pending[i])
		}
	}
	if len(missing) == 0 {
		return false, nil
	}
	got, err := r.insert(ctx, tenantID, insertion{events: missing, cards: cards, readAt: p.readAt, lost: lostToVoid(p.failed, missing, present)})
	clear(p.failed)
	switch {
	case errors.Is(err, errOvertaken):
		for i := range got {
			p.failed[missing[i].EID] = got[i].seq
		}
		return true, nil
	case errors.Is(err, errRetry):
		return true, nil
	case err != nil:
		return false, err
	}
	for i := range missing {
		p.seqs[missing[i].EID] = got[i].seq
		p.inserted[missing[i].EID] = got[i].own
	}
	return false, nil
}

// lostToVoid reports whether the last insert failed because the tail had closed one of
// its seqs with a void. Then the tail will wait longer for the tenant's missing events
// (T3, holes). The other reason is another relay of the same cards. Then its copy of the
// event is in the log, or the event is no longer on the card.
func lostToVoid(failed map[string]int64, missing []trigger.Event, present map[string]int64) bool {
	still, mine := 0, 0
	for _, e := range missing {
		if _, was := failed[e.EID]; was {
			still++
		}
	}
	for eid, seq := range present {
		if failed[eid] == seq {
			mine++
		}
	}
	return still > 0 && still+mine == len(failed)
}

// fillGrace is how long a fill may take after the caller's deadline. It is enough if the
// store works. Otherwise the tail closes the hole.
const fillGrace = time.Second

// fillTimeout returns the timeout of a fill: FillTimeout, but not long past the caller's
// deadline.
func (r *Relay) fillTimeout(ctx context.Context) time.Duration {
	timeout := cmp.Or(r.FillTimeout, trigger.StoreTimeoutDefault)
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, max(time.Until(deadline), fillGrace))
	}
	return timeout
}

// liftedMax bounds Relay.lifted.
const liftedMax = 100_000

// allocate allocates n seqs and returns the first one. Before the first allocation for a
// tenant, and if the tenant has no head, it lifts the head (T4, restored heads).
func (r *Relay) allocate(ctx context.Context, tenantID string, n int, lost bool) (int64, error) {
	if lifted, _ := r.lifted.Get(tenantID); lifted {
		first, err := r.Log.SeqAllocate(ctx, tenantID, n, lost)
		if !errors.Is(err, tracker.ErrNotFound) {
			return first, err
		}
	}
	if err := LiftHead(ctx, r.Heads, r.Logger, tenantID); err != nil {
		return 0, err
	}
	r.lifted.Put(tenantID, true, liftedMax)
	return r.Log.SeqAllocate(ctx, tenantID, n, lost)
}

// LiftHead raises a tenant's head to the highest seq that the tenant's data knows (T4,
// restored heads). It logs if the head was missing or behind: the database was restored,
// or edited by hand.
func LiftHead(ctx context.Context, heads trigger.Heads, log zerolog.Logger, tenantID string) error {
	l, err := heads.HeadLift(ctx, tenantID)
	if err != nil {
		return fmt.Errorf("lift head of %s: %w", tenantID, err)
	}
	switch {
	case l.Created && (l.Log || l.To > 0):
		log.Warn().Str("tenant", tenantID).Int64("seq", l.To).Msg("the tenant's head was missing; rebuilt from its log, rows and triggers")
	case !l.Created && l.From < l.To:
		log.Warn().Str("tenant", tenantID).Int64("from_seq", l.From).Int64("seq", l.To).Msg("the tenant's allocator was behind its log, cursor, rows or triggers; advanced it")
	}
	return nil
}
