package board

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	// errOvertaken says that an event's seq or eid was taken. The caller must read the log again.
	errOvertaken = errors.New("another writer was faster")
	// errRetry says that the caller must read its events again, and that no void is the cause.
	errRetry = errors.New("the events must be read again")
)

// insertion is one caller's request to add events to the log, in order.
type insertion struct {
	events []trigger.Event
	cards  []*tracker.Card // that the events are on, if any
	readAt time.Time
	lost   bool // the previous attempt lost its seq to a void
}

// numbered is the seq that an event got. After an error, it is the seq that was tried.
type numbered struct {
	seq int64
	own bool // false if another call has inserted an event with this eid
}

type insertCall = batch.Call[insertion, []numbered]

// insertTimeout bounds an insertion, which allocates seqs and then writes the events. The store bounds each command too.
const insertTimeout = 3 * trigger.StoreTimeoutDefault

// insert adds events to the log. If ctx ends first, it returns after fillGrace at most, and the insertion continues.
// Canceling it could leave seqs without events, at which the tail would wait (T3, holes).
func (r *Relay) insert(ctx context.Context, tenantID string, in insertion) ([]numbered, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	var got []numbered
	done := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), insertTimeout)
		defer cancel()
		done <- task.Run(nil, func() (err error) {
			got, err = r.insertShared(ctx, tenantID, in)
			return err
		})
	}()
	select {
	case err := <-done:
		return got, err
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return got, err
	case <-time.After(fillGrace):
		return nil, ctx.Err()
	}
}

// insertShared lets concurrent calls for a tenant share one allocation and one insert, so they don't contend for
// its head or leave holes for each other.
func (r *Relay) insertShared(ctx context.Context, tenantID string, in insertion) ([]numbered, error) {
	return r.inserts.Do(ctx, tenantID, tenantID, in, func(ctx context.Context, calls []*insertCall) error {
		if len(calls) == 1 {
			calls[0].Err = r.insertAll(ctx, tenantID, calls)
			return nil
		}
		// Canceling a slow insert would only add voids: no other tenant waits for it.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), insertTimeout)
		defer cancel()
		err := r.insertAll(ctx, tenantID, calls)
		if !errors.Is(err, errOvertaken) && !errors.Is(err, errRetry) {
			return err // the store may reject one caller's event, so each is then sent separately
		}
		for _, c := range calls {
			c.Err = err
		}
		return nil
	})
}

// insertAll inserts the events of the calls, each eid once, and sets their results.
func (r *Relay) insertAll(ctx context.Context, tenantID string, calls []*insertCall) error {
	var events []trigger.Event
	var cards []*tracker.Card
	index := make(map[string]int)
	lost := false
	for _, c := range calls {
		if loop.WallTime().Sub(c.In.readAt) > StaleAfter {
			return errRetry
		}
		lost = lost || c.In.lost
		cards = append(cards, c.In.cards...)
		c.Out = make([]numbered, len(c.In.events))
		for i, e := range c.In.events {
			c.Out[i].seq, _ = r.logged.Get(e.EID)
			if _, twice := index[e.EID]; !twice && c.Out[i].seq == 0 {
				c.Out[i].own = true
				index[e.EID] = len(events)
				events = append(events, e)
			}
		}
	}
	if len(events) == 0 {
		return nil
	}
	var inserted []trigger.Event
	end := r.beginInsert(tenantID)
	defer func() { end(inserted, cards) }()
	first, err := r.allocate(ctx, tenantID, len(events), lost)
	if err != nil {
		return err
	}
	for i := range events {
		events[i].Seq = first + int64(i)
	}
	for _, c := range calls {
		for i := range c.Out {
			if at, ok := index[c.In.events[i].EID]; ok {
				c.Out[i].seq = events[at].Seq
			}
		}
	}
	if err := r.Log.EventInsertMany(ctx, tenantID, events); err != nil {
		return r.fill(ctx, tenantID, events, err)
	}
	r.rememberLogged(events)
	inserted = events
	return nil
}

// beginInsert calls Inserting. end calls its result, and then Wake.
func (r *Relay) beginInsert(tenantID string) (end func([]trigger.Event, []*tracker.Card)) {
	done := func([]trigger.Event, []*tracker.Card) {}
	if r.Inserting != nil {
		done = r.Inserting(tenantID)
	}
	return func(inserted []trigger.Event, cards []*tracker.Card) {
		done(inserted, cards)
		if r.Wake != nil {
			r.Wake(tenantID)
		}
	}
}

func (r *Relay) rememberLogged(events []trigger.Event) {
	for i := range events {
		if e := &events[i]; e.Source == trigger.SourceBoard { // other eids are reused after their retention
			r.logged.Put(e.EID, e.Seq, 2*rememberedMax) // more than a cleanup leaves on cards
		}
	}
}

// fill fills the seqs of a failed insert with voids, and returns the insert's error. Events that were
// inserted keep their seqs, and the next attempt finds them. It continues if the caller has given up,
// because the tail waits at missing seqs (T3, holes).
func (r *Relay) fill(ctx context.Context, tenantID string, events []trigger.Event, cause error) error {
	taken := make([]int64, len(events))
	for i := range events {
		taken[i] = events[i].Seq
	}
	fctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.fillTimeout(ctx))
	defer cancel()
	fillErr := r.Log.EventFillVoids(fctx, tenantID, taken)
	switch {
	case fillErr == nil && errors.Is(cause, trigger.ErrEventExists):
		return errOvertaken
	case fillErr == nil && errors.Is(cause, trigger.ErrContended):
		return errRetry
	}
	return errors.Join(cause, fillErr)
}

// relayWritten relays the event of a change without reading the card or the log. card is the card as it
// was written, with its pending events. If another relay was faster, the log's unique index rejects the
// event (E2, once in the log).
func (r *Relay) relayWritten(ctx context.Context, card *tracker.Card, readAt time.Time) error {
	p := newProgress(readAt)
	last := len(card.Pending) - 1
	if r.canLogLatest(card) {
		event, cards := logEvent(card.TenantID, &card.Pending[last]), []*tracker.Card{card}
		events := []trigger.Event{event}
		got, err := r.insert(ctx, card.TenantID, insertion{events: events, cards: cards, readAt: readAt})
		switch {
		case err == nil && r.cleanup.add(ctx, card, event.EID):
			return nil
		case err == nil:
			return r.Cards.CardPendingRemove(ctx, card.TenantID, cards)
		case errors.Is(err, errOvertaken):
			p.failed[event.EID] = got[0].seq
		case !errors.Is(err, errRetry):
			return err
		}
	}
	_, err := r.cards(ctx, card.TenantID, []string{card.ID}, p)
	return err
}

// canLogLatest reports whether a card's latest event can be logged by itself: the card stays, and its earlier events
// are known to be in the log (E2, once in the log).
func (r *Relay) canLogLatest(card *tracker.Card) bool {
	unknown := func(e tracker.BoardEvent) bool {
		_, ok := r.logged.Get(e.EID)
		return !ok
	}
	return !card.Deleted && !slices.ContainsFunc(card.Pending[:len(card.Pending)-1], unknown)
}

func logEvent(tenantID string, e *tracker.BoardEvent) trigger.Event {
	event := trigger.Event{TenantID: tenantID, Source: trigger.SourceBoard, BoardEvent: *e}
	event.MovePayload()
	event.ResetUndoDepth()
	return event
}
