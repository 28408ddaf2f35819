package outbox

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/loop"
)

// source says how one sort of documents is read and sent.
type source[E any] struct {
	// read is as trigger.EventOutbox.OutboxWaiting.
	read     func(ctx context.Context, after *string, except []string) ([]E, error)
	tenantOf func(*E) string
	storedOf func(*E) []byte
	// twoRuns is set if read goes through the tenants twice, once for each mark of a waiting change.
	twoRuns bool
	// pages limits the bytes of the pages that are being sent.
	pages *budget
	// count is nil if no backlog is measured.
	count counter
	// send handles a tenant's page. alone is false if another replica seems to work on it too.
	send func(ctx context.Context, tenantID string, page []E, waited *backlog) (alone bool, err error)
}

// queue sends the pages of a source, one of each tenant at a time.
type queue[E any] struct {
	source[E]
	reader *Reader

	slots chan struct{}
	mu    sync.Mutex
	// busy has the tenants that polls leave out: their page is being sent, or they pause.
	busy map[string]bool

	// Only poll uses these.
	polledAt time.Time           // when the latest complete pass ended
	backlogs map[string]*backlog // by tenant
}

func newQueue[E any](r *Reader, from source[E]) *queue[E] {
	return &queue[E]{source: from, reader: r, slots: make(chan struct{}, slots), busy: make(map[string]bool), backlogs: make(map[string]*backlog)}
}

// pollAside returns a step that polls once the reader's next poll has said whether documents are due. Pages with large
// changes can occupy all slots for long, so the reader's poll must not wait for them.
func (q *queue[E]) pollAside(latest <-chan bool) func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-ctx.Done():
			return nil
		case due := <-latest:
			return q.poll(ctx, due)
		}
	}
}

// poll makes one pass if any documents are due, and forgets the backlogs of the tenants that have no more documents.
func (q *queue[E]) poll(ctx context.Context, due bool) error {
	q.mu.Lock()
	active := maps.Clone(q.busy)
	q.mu.Unlock()
	if due {
		if err := q.pass(ctx, active, nil); err != nil {
			return err
		}
	}
	if due && q.twoRuns { // a position in the first run has hidden the earlier tenants of the second
		if err := q.pass(ctx, active, slices.Collect(maps.Keys(active))); err != nil {
			return err
		}
	}
	maps.DeleteFunc(q.backlogs, func(tenantID string, _ *backlog) bool { return !active[tenantID] })
	q.polledAt = q.reader.events.Store.Now()
	return nil
}

// pass starts to send a page of each tenant that has documents and is not in except, and adds the tenant to active. It
// keeps no position among a tenant's documents, because transactions commit in any order.
func (q *queue[E]) pass(ctx context.Context, active map[string]bool, except []string) error {
	for after := (*string)(nil); ; {
		q.mu.Lock()
		busy := slices.AppendSeq(slices.Clone(except), maps.Keys(q.busy))
		q.mu.Unlock()
		entries, err := q.read(ctx, after, busy)
		if err != nil || len(entries) == 0 {
			return err
		}
		pages := make(map[string][]E)
		last := ""
		for i := range entries {
			last = max(last, q.positionOf(&entries[i]))
			tenantID := q.tenantOf(&entries[i])
			pages[tenantID] = append(pages[tenantID], entries[i])
		}
		for _, tenantID := range slices.Sorted(maps.Keys(pages)) {
			if !slices.Contains(busy, tenantID) { // a query can't leave out the documents without a tenant
				active[tenantID] = true
				q.begin(ctx, tenantID, pages[tenantID])
			}
		}
		if after != nil && last <= *after {
			return nil
		}
		after = &last
	}
}

// positionOf returns where a pass continues after a document.
func (q *queue[E]) positionOf(e *E) string {
	if q.reader.changes == nil {
		return q.tenantOf(e)
	}
	return q.reader.changes.OutboxPosition(q.storedOf(e))
}

// begin waits for a slot and for the page's bytes, and sends the page in the background.
func (q *queue[E]) begin(ctx context.Context, tenantID string, page []E) {
	readAt := q.reader.events.Store.Now()
	waited := cmp.Or(q.backlogs[tenantID], &backlog{servedAt: q.polledAt})
	q.backlogs[tenantID] = waited
	size := 0
	for i := range page {
		size += len(q.storedOf(&page[i]))
	}
	q.slots <- struct{}{}
	held := q.pages.take(tenantID, size)
	q.mu.Lock()
	q.busy[tenantID] = true
	q.mu.Unlock()
	q.reader.senders.Go(func() {
		defer q.end(tenantID)
		var alone bool
		err := loop.Safely(func() (err error) {
			defer func() {
				clear(page) // the pause below must not keep the documents
				held.release()
				<-q.slots
			}()
			if err := waited.measure(ctx, q.count, tenantID, readAt); err != nil {
				return err
			}
			if alone, err = q.send(ctx, tenantID, page, waited); err == nil {
				waited.servedAt = q.reader.events.Store.Now()
			}
			return err
		})
		if err != nil && ctx.Err() == nil {
			q.reader.noticeMissingIndex(err)
			q.reader.logger.Warn().Err(err).Str("tenant", tenantID).Msg("outbox: a tenant's events could not be sent; will retry")
		}
		if err != nil || !alone {
			new(loop.Nudge).Wait(ctx, loop.Jitter(q.reader.Interval))
		}
	})
}

// end lets polls read the tenant's documents again.
func (q *queue[E]) end(tenantID string) {
	q.mu.Lock()
	delete(q.busy, tenantID)
	q.mu.Unlock()
	q.reader.Wake()
}
