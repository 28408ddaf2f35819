package outbox

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/store/storeports"
)

// source says how one sort of documents is read and sent.
type source[E any] struct {
	// read is as trigger.EventOutbox.OutboxWaiting.
	read     func(ctx context.Context, after *string, except []string) ([]E, error)
	tenantOf func(*E) string
	storedOf func(*E) []byte
	// twoRuns is set if read goes through the tenants twice, once for each mark of a waiting change.
	twoRuns bool
	// together is set if the tenants of a read share their commands, and if replicas divide a backlog by tenant.
	together bool
	// pages limits the bytes of the pages that are being sent.
	pages *bytelimit.Pool
	// count is nil if no backlog is measured.
	count counter
	// send handles a tenant's page.
	send func(ctx context.Context, tenantID string, page []E, waited *backlog) (outcome, error)
}

// outcome is what the sender of a page has noticed.
type outcome struct {
	// shared is set if another replica seems to work on the documents too.
	shared bool
	// continues is set if further documents of the tenant are due.
	continues bool
}

// tenantPage is a tenant's part of a read.
type tenantPage[E any] struct {
	tenantID string
	entries  []E
	waited   *backlog
	// inBacklog is set if the pass has had a full read, and cut if that may have ended within the tenant's documents.
	inBacklog, cut bool
	// preferred is set if the replicas divide the tenants, and this one is the tenant's. left is set if another one is, and
	// this one doesn't send the page.
	preferred, left bool
	readAt          time.Time
	// bytes is the size of the documents.
	bytes int
	// weight is what the page adds to the width of its cohort.
	weight int
}

// queue sends the pages of a source, one of each tenant at a time.
type queue[E any] struct {
	source[E]
	reader *Reader

	slots chan struct{}
	mu    sync.Mutex
	// busy has the tenants that polls leave out: their page is being sent, or they pause.
	busy map[string]bool
	// pageTook is the duration of the latest page that was sent.
	pageTook atomic.Int64

	// Only poll uses these.
	polledAt time.Time           // when the latest complete pass ended
	backlogs map[string]*backlog // by tenant
	pace     cohortPace
}

func newQueue[E any](r *Reader, from source[E]) *queue[E] {
	atOnce := slots
	if from.together {
		atOnce = changeSlots
	}
	return &queue[E]{source: from, reader: r, slots: make(chan struct{}, atOnce), busy: make(map[string]bool), backlogs: make(map[string]*backlog)}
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
func (q *queue[E]) poll(ctx context.Context, due bool) (err error) {
	q.mu.Lock()
	active := maps.Clone(q.busy)
	q.mu.Unlock()
	var paged bool
	if due {
		if paged, err = q.pass(ctx, active, nil); err != nil {
			return err
		}
	}
	if paged && q.twoRuns { // a position in the first run has hidden the earlier tenants of the second
		if _, err := q.pass(ctx, active, slices.Collect(maps.Keys(active))); err != nil {
			return err
		}
	}
	maps.DeleteFunc(q.backlogs, func(tenantID string, _ *backlog) bool { return !active[tenantID] })
	q.polledAt = q.reader.events.Store.Now()
	return nil
}

// pass starts to send a page of each tenant that has documents and is not in except, and adds the tenant to active. It
// keeps no position among a tenant's documents, because transactions commit in any order. paged is set if the first
// read was full.
func (q *queue[E]) pass(ctx context.Context, active map[string]bool, except []string) (paged bool, err error) {
	var gathered gathering[E]
	defer q.beginAll(ctx, &gathered)
	for after := (*string)(nil); ; {
		q.pace.await(ctx, storeports.Timed(q.reader.events.Store))
		q.mu.Lock()
		busy := slices.AppendSeq(slices.Clone(except), maps.Keys(q.busy))
		q.mu.Unlock()
		entries, err := q.read(ctx, after, busy)
		if err != nil || len(entries) == 0 {
			return paged, err
		}
		full := q.isFull(entries)
		paged = paged || full
		byTenant := make(map[string][]E)
		last := ""
		for i := range entries {
			last = max(last, q.positionOf(&entries[i]))
			tenantID := q.tenantOf(&entries[i])
			byTenant[tenantID] = append(byTenant[tenantID], entries[i])
		}
		for _, tenantID := range slices.Sorted(maps.Keys(byTenant)) {
			// A query can't leave out the documents without a tenant. A tenant's id may come again as an ObjectId.
			if slices.Contains(busy, tenantID) || gathered.has(tenantID) {
				continue
			}
			active[tenantID] = true
			page := q.newPage(tenantID, byTenant[tenantID], paged)
			page.cut = full && tenantID == q.tenantOf(&entries[len(entries)-1])
			gathered.add(page)
		}
		if !full || (after != nil && last <= *after) {
			return paged, nil
		}
		if !q.together || gathered.reaches(q.pace.width()) {
			q.beginAll(ctx, &gathered)
		}
		after = &last
	}
}

// newPage returns the page for a tenant's documents. A long page has no weight, so that no other tenant waits for its end
// (T6). Neither has a page that is left to another replica.
func (q *queue[E]) newPage(tenantID string, entries []E, inBacklog bool) tenantPage[E] {
	page := tenantPage[E]{tenantID: tenantID, entries: entries, inBacklog: inBacklog, readAt: q.reader.events.Store.Now()}
	page.waited = cmp.Or(q.backlogs[tenantID], &backlog{servedAt: q.polledAt})
	q.backlogs[tenantID] = page.waited
	for i := range entries {
		page.bytes += len(q.storedOf(&entries[i]))
	}
	if !q.together {
		return page
	}
	page.preferred = q.reader.prefers(tenantID)
	page.left = !page.preferred && page.waited.isLeft(q.storedOf(&entries[0]), inBacklog, time.Duration(q.pageTook.Load()), page.readAt)
	if !page.left && len(entries) <= shortPageMax {
		page.weight = len(entries)
	}
	return page
}

// isFull reports whether a read may have left documents behind.
func (q *queue[E]) isFull(entries []E) bool {
	if q.reader.changes == nil {
		return true
	}
	units := 0
	for i := range entries {
		units += q.reader.changes.OutboxUnits(q.storedOf(&entries[i]))
	}
	return units >= cardoutbox.PageUnits
}

// positionOf returns where a pass continues after a document.
func (q *queue[E]) positionOf(e *E) string {
	if q.reader.changes == nil {
		return q.tenantOf(e)
	}
	return q.reader.changes.OutboxPosition(q.storedOf(e))
}

// beginAll begins the gathered pages, and empties the gathering. As a cohort, they send one command for each step, and
// each continues alone if that command fails or stalls (T6).
func (q *queue[E]) beginAll(ctx context.Context, gathered *gathering[E]) {
	ofCohort := q.pace.begin(gathered.weight)
	_, begun := ofCohort.cohort.Join(ctx) // the first page waits for the last
	defer begun()
	for _, page := range gathered.pages {
		q.begin(ctx, page, ofCohort)
	}
	*gathered = gathering[E]{}
}

// begin waits for a slot and for the page's bytes, and sends the page in the background.
func (q *queue[E]) begin(ctx context.Context, page tenantPage[E], ofCohort *progress) {
	tenantID := page.tenantID
	q.slots <- struct{}{}
	held := q.pages.Await(ctx, tenantID, page.bytes)
	q.mu.Lock()
	q.busy[tenantID] = true
	q.mu.Unlock()
	leave := func() {}
	if q.together {
		ctx, leave = ofCohort.cohort.Join(ctx)
	}
	q.reader.senders.Go(func() {
		var result outcome
		hasMore := func() bool { return page.cut || result.continues }
		defer func() { q.end(tenantID, hasMore()) }()
		err := task.Run(nil, func() (err error) {
			defer func() {
				leave()
				clear(page.entries) // the pause below must not keep the documents
				held.Release()
				<-q.slots
				ofCohort.add(page.weight)
			}()
			result, err = q.serve(ctx, page)
			return err
		})
		if err != nil && ctx.Err() == nil {
			q.reader.noticeMissingIndex(err)
			q.reader.logger.Warn().Err(err).Str("tenant", tenantID).Msg("outbox: a tenant's events could not be sent; will retry")
		}
		if err != nil || (result.shared && (hasMore() || page.inBacklog)) {
			new(loop.Nudge).Wait(ctx, loop.Jitter(q.reader.Interval))
		}
	})
}

// serve sends a page, unless the replicas divide the tenants and it is another one's. The result is shared only if this
// replica should give way.
func (q *queue[E]) serve(ctx context.Context, page tenantPage[E]) (result outcome, err error) {
	waited := page.waited
	readAt := page.readAt
	if err := waited.measure(ctx, q.count, page.tenantID, readAt); err != nil {
		return result, err
	}
	switch {
	case page.preferred:
		result, err = q.send(ctx, page.tenantID, page.entries, waited)
		result.shared = false
	case page.left:
		waited.servedAt = readAt
		return outcome{shared: true}, nil
	default:
		result, err = q.send(ctx, page.tenantID, page.entries, waited)
		waited.takenOver = waited.takenOver && !result.shared
	}
	if err == nil {
		waited.servedAt = q.reader.events.Store.Now()
		q.pageTook.Store(int64(waited.servedAt.Sub(readAt)))
	}
	return result, err
}

// end lets polls read the tenant's documents again. Without pollNow, they wait for the next poll, and share its commands.
func (q *queue[E]) end(tenantID string, pollNow bool) {
	q.mu.Lock()
	delete(q.busy, tenantID)
	q.mu.Unlock()
	if pollNow {
		q.reader.Wake()
	}
}
