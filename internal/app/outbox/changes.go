package outbox

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/app/keyed"
	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
)

const (
	// cardsAtOnce is how many cards of a page are changed concurrently. Their writes share commands.
	cardsAtOnce = 25
	// bulkInlineMax is how many imports and bulk changes a page of new changes may have. More are set aside.
	bulkInlineMax = 25
)

// changeQueue returns the queue of the new changes, or that of the waiting ones. They are separate, so that no
// number of waiting changes delays a new one. Large changes and bulk work take long, so they count as waiting.
func (r *Reader) changeQueue(waiting bool) *queue[cardoutbox.Entry] {
	chunks := newBudget(changeReadLimit)
	from := source[cardoutbox.Entry]{
		read: func(ctx context.Context, after *string, except []string) ([]cardoutbox.Entry, error) {
			return r.changes.CardOutboxPage(ctx, waiting, after, except)
		},
		tenantOf: func(e *cardoutbox.Entry) string { return e.TenantID },
		storedOf: func(e *cardoutbox.Entry) []byte { return e.Stored },
		twoRuns:  waiting,
		together: true,
		pages:    newBudget(changeReadLimit),
		send: func(ctx context.Context, tenantID string, page []cardoutbox.Entry, waited *backlog) (outcome, error) {
			p := &changePage{Reader: r, tenantID: tenantID, isNew: !waiting, chunks: chunks, backlog: *waited, began: r.events.Store.Now()}
			p.fail(p.send(ctx, page))
			waited.left -= p.passedOn
			return p.outcome, p.err
		},
	}
	if !waiting {
		from.count = r.changes.CardOutboxCount
	}
	return newQueue(r, from)
}

// changePage is the work on one page of a tenant's changes.
type changePage struct {
	*Reader
	tenantID string
	// isNew is set in the queue of the new changes, which loads no large change.
	isNew bool
	// chunks limits the bytes that the queue has read for single cards.
	chunks *bytelimit.Pool
	tenant tenantState
	// applier is for the documents of the page itself.
	applier *keyed.Applier
	// backlog is as it was when the page began.
	backlog backlog
	began   time.Time
	// countsLarge is set once a card's body has exceeded smallCardBytes. It is also set for a long page, which fills its
	// commands anyway, so that few cards of such pages are changed at once.
	countsLarge atomic.Bool

	mu sync.Mutex
	// unsaved has the results that are stored together at the end.
	unsaved results
	// passedOn counts the documents that this replica has deleted or set aside.
	passedOn int
	outcome
	err error
}

// results says what has become of some documents.
type results struct {
	done, postponed, rejected []cardoutbox.Entry
}

// send applies a page, each card's changes in the order of their versions.
func (p *changePage) send(ctx context.Context, page []cardoutbox.Entry) (err error) {
	if p.tenant, err = p.checkTenant(ctx, p.tenantID); err != nil {
		return err
	}
	givesWay := p.isNew && countBulkWork(page) > bulkInlineMax
	byKey := make(map[string][]cardoutbox.Entry)
	var unapplied results
	for _, e := range page {
		if wait, waits := p.waitForTenant(p.tenant, e.Wait); waits && e.Invalid == nil {
			e.Wait = wait
			unapplied.postponed = append(unapplied.postponed, e)
			continue
		}
		switch e.Invalid = cmp.Or(e.Invalid, p.tenant.unusable); {
		case e.Invalid != nil:
			unapplied.rejected = append(unapplied.rejected, e)
		case e.IsSummary() && p.isNew, givesWay && isBulkWork(&e):
			p.setAside(&unapplied, e)
		default:
			byKey[e.Change.Key] = append(byKey[e.Change.Key], e)
		}
	}
	p.save(ctx, unapplied)
	if len(byKey) == 0 {
		return nil
	}
	if p.applier, err = p.applierFor(ctx, page); err != nil {
		return err
	}
	p.countsLarge.Store(len(page) > shortPageMax)
	p.applyAll(ctx, byKey)
	p.save(ctx, p.unsaved)
	return nil
}

// isBulkWork reports whether nobody waits for a change in particular.
func isBulkWork(e *cardoutbox.Entry) bool { return e.Change.Import != nil || e.Change.Bulk != "" }

func countBulkWork(page []cardoutbox.Entry) (n int) {
	for i := range page {
		if isBulkWork(&page[i]) {
			n++
		}
	}
	return n
}

// applierFor applies the board changes that may precede the documents of a read, and returns an applier for those
// documents. The applier is new, because an earlier one may have read a board before another reader changed it.
func (p *changePage) applierFor(ctx context.Context, read []cardoutbox.Entry) (*keyed.Applier, error) {
	if len(read) > 0 && read[0].BoardsFirst {
		if err := p.applyBoardChanges(ctx, p.tenant); err != nil {
			return nil, err
		}
	}
	return keyed.NewApplier(p.events.Store, p.events.Board, p.tenantID), nil
}

// setAside makes a document due in the queue of the waiting changes, unless it already is.
func (p *changePage) setAside(to *results, e cardoutbox.Entry) {
	switch {
	case e.Wait.RetryAt.IsZero():
		if p.backlog.left <= 0 {
			e.Wait.Since = p.began
		}
		p.mu.Lock()
		p.passedOn++
		p.mu.Unlock()
	case !e.Wait.RetryAt.After(p.events.Store.Now()):
		return
	}
	e.Wait.RetryAt = p.began // equal marks share a statement
	to.postponed = append(to.postponed, e)
}

// countAll returns how many documents each card has in the outbox. If it returns nil, each card's are read.
func (p *changePage) countAll(ctx context.Context, keys []string) map[string]int {
	defer p.chunks.Await(ctx, p.tenantID, min(len(keys)*cardoutbox.UnitBytes, chunkBytes)).Release() // for the response
	counts, err := p.changes.CardOutboxCounts(ctx, p.tenantID, keys)
	if err != nil && ctx.Err() == nil {
		p.logger.Warn().Err(err).Str("tenant", p.tenantID).Msg("outbox: changes could not be counted; reading those of each card")
	}
	return counts
}

func (p *changePage) applyAll(ctx context.Context, byKey map[string][]cardoutbox.Entry) {
	counts := p.countAll(ctx, slices.Collect(maps.Keys(byKey)))
	lines := make(chan *cardLine, len(byKey))
	for key, entries := range byKey {
		slices.SortStableFunc(entries, func(a, b cardoutbox.Entry) int { return cmp.Compare(a.Change.Version, b.Change.Version) })
		// If another replica has deleted one of several, an equal count may hide a change that an import would pass.
		mayHide := len(entries) > 1 && slices.ContainsFunc(entries, supersedes)
		lines <- &cardLine{page: p, key: key, applier: p.applier, onPage: entries, hasOthers: counts[key] != len(entries) || mayHide}
	}
	close(lines)
	batch.Fork(ctx, min(len(byKey), cardsAtOnce), func(ctx context.Context) {
		for line := range lines {
			p.fail(task.Run(nil, func() error { return line.run(ctx) }))
		}
	})
}

// saveLater adds a card's results to those of the page.
func (p *changePage) saveLater(r results) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unsaved.done = append(p.unsaved.done, r.done...)
	p.unsaved.postponed = append(p.unsaved.postponed, r.postponed...)
	p.unsaved.rejected = append(p.unsaved.rejected, r.rejected...)
}

// save deletes or marks the documents. After an error they are read again, and count as repeats.
func (p *changePage) save(ctx context.Context, r results) {
	deleted, err := p.changes.CardOutboxDelete(ctx, r.done)
	p.fail(errors.Join(err, p.changes.CardOutboxPostpone(ctx, r.postponed)))
	for i := range r.rejected {
		p.fail(p.changes.CardOutboxReject(ctx, &r.rejected[i], p.tenant.viewer, r.rejected[i].Invalid.Error()))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.passedOn += deleted
	p.shared = p.shared || deleted < len(r.done)
	now := p.events.Store.Now()
	p.continues = p.continues || slices.ContainsFunc(r.postponed, func(e cardoutbox.Entry) bool { return !e.Wait.RetryAt.After(now) })
}

// noteShared records that another replica works on the same documents.
func (p *changePage) noteShared() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.shared = true
}

// noteContinues records that a card has further documents that can apply now.
func (p *changePage) noteContinues() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.continues = true
}

// fail keeps the first error. err may be nil.
func (p *changePage) fail(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.err = cmp.Or(p.err, err)
}
