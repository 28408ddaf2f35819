package outbox

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/triggerd/triggerd/internal/base/cardoutbox"
	"github.com/triggerd/triggerd/internal/loop"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/keyed"
)

// cardsAtOnce is how many cards of a page are changed concurrently. Their writes share commands.
const cardsAtOnce = 25

// changeQueue returns the queue of the new changes, or that of the waiting ones. They are separate, so that no
// number of waiting changes delays a new one.
func (r *Reader) changeQueue(waiting bool) *queue[cardoutbox.Entry] {
	from := source[cardoutbox.Entry]{
		read: func(ctx context.Context, after *string, except []string) ([]cardoutbox.Entry, error) {
			return r.changes.CardOutboxPage(ctx, waiting, after, except)
		},
		tenantOf: func(e *cardoutbox.Entry) string { return e.TenantID },
		send:     r.sendChanges,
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
	// viewer is the tenant that may see rejections.
	viewer  string
	applier *keyed.Applier
	// backlog is as it was when the page began.
	backlog backlog

	mu sync.Mutex
	// unsaved has the results that are stored together at the end.
	unsaved results
	// deleted counts the documents that this replica has deleted.
	deleted int
	// shared is set if another replica has deleted one of the documents.
	shared bool
	err    error
}

// results says what has become of some documents.
type results struct {
	done, postponed, rejected []cardoutbox.Entry
}

// sendChanges applies a page, each card's changes in the order of their versions.
func (r *Reader) sendChanges(ctx context.Context, tenantID string, page []cardoutbox.Entry, waited *backlog) (alone bool, err error) {
	viewer, unusable, err := r.checkTenant(ctx, tenantID)
	if err != nil {
		return false, err
	}
	p := &changePage{Reader: r, tenantID: tenantID, viewer: viewer, backlog: *waited}
	p.applier = keyed.NewApplier(ctx, r.events.Store, r.events.Board, tenantID)
	byKey := make(map[string][]cardoutbox.Entry)
	var invalid results
	for _, e := range page {
		if e.Invalid = cmp.Or(e.Invalid, unusable); e.Invalid != nil {
			invalid.rejected = append(invalid.rejected, e)
		} else {
			byKey[e.Change.Key] = append(byKey[e.Change.Key], e)
		}
	}
	p.save(ctx, invalid)
	if len(byKey) > 0 {
		p.fail(p.applyAll(ctx, byKey))
		p.save(ctx, p.unsaved)
	}
	waited.left -= p.deleted
	return !p.shared, p.err
}

func (p *changePage) applyAll(ctx context.Context, byKey map[string][]cardoutbox.Entry) error {
	counts, err := p.changes.CardOutboxCounts(ctx, p.tenantID, slices.Collect(maps.Keys(byKey)))
	if err != nil {
		return err
	}
	var cards sync.WaitGroup
	running := make(chan struct{}, cardsAtOnce)
	for key, entries := range byKey {
		slices.SortStableFunc(entries, func(a, b cardoutbox.Entry) int { return cmp.Compare(a.Change.Version, b.Change.Version) })
		// If another replica has deleted one of several, an equal count may hide a change that an import would pass.
		mayHide := len(entries) > 1 && slices.ContainsFunc(entries, supersedes)
		line := &cardLine{page: p, key: key, onPage: entries, hasOthers: counts[key] != len(entries) || mayHide}
		running <- struct{}{}
		cards.Go(func() {
			p.fail(loop.Safely(func() error { return line.run(ctx) }))
			<-running
		})
	}
	cards.Wait()
	return nil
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
		p.fail(p.changes.CardOutboxReject(ctx, &r.rejected[i], p.viewer, r.rejected[i].Invalid.Error()))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.deleted += deleted
	p.shared = p.shared || deleted < len(r.done)
}

// fail keeps the first error. err may be nil.
func (p *changePage) fail(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.err = cmp.Or(p.err, err)
}
