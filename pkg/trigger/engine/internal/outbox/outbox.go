// Package outbox turns the documents that other programs insert in their transactions into custom events (ADR 39).
package outbox

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/loop"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/links"
)

const (
	// pollEvery gives, with the loop's jitter, fewer than one poll a second, and at most 1.5 seconds between two.
	pollEvery = 1200 * time.Millisecond
	// slots is how many tenants' pages are sent at once.
	slots = 32
)

// Reader polls a store's trigger.EventOutbox. Each tenant's page is sent in the background, so that no tenant
// waits for another. Every replica polls: a preferred one could be dead, or too old to know the outbox.
type Reader struct {
	*loop.Loop

	outbox trigger.EventOutbox // nil if the store has none
	events links.Events
	logger zerolog.Logger

	slots   chan struct{}
	senders sync.WaitGroup
	mu      sync.Mutex
	// busy has the tenants that polls leave out: their page is being sent, or they pause.
	busy map[string]bool
}

// New returns a reader for the store of events.
func New(events links.Events, logger zerolog.Logger) *Reader {
	r := &Reader{events: events, logger: logger, slots: make(chan struct{}, slots), busy: make(map[string]bool)}
	var rounds []func(context.Context) error
	if outbox, ok := events.Store.(trigger.EventOutbox); ok {
		r.outbox = outbox
		rounds = append(rounds, r.poll)
	}
	r.Loop = loop.New(loop.Config{
		Logger: logger, Interval: pollEvery, Failed: "outbox: a round failed; will retry",
		Last: func(context.Context) { r.senders.Wait() },
	}, rounds...)
	return r
}

// poll passes once over the tenants that have documents, and starts to send a page of each. It keeps no position
// among a tenant's documents, because transactions commit in any order.
func (r *Reader) poll(ctx context.Context) error {
	for after := (*string)(nil); ; {
		r.mu.Lock()
		busy := slices.Collect(maps.Keys(r.busy))
		r.mu.Unlock()
		entries, err := r.outbox.OutboxWaiting(ctx, after, busy)
		if err != nil || len(entries) == 0 {
			return err
		}
		pages := make(map[string][]trigger.OutboxEntry)
		for i := range entries {
			pages[entries[i].TenantID] = append(pages[entries[i].TenantID], entries[i])
		}
		tenants := slices.Sorted(maps.Keys(pages))
		for _, tenantID := range tenants {
			if !slices.Contains(busy, tenantID) { // a query can't leave out the documents without a tenant
				r.begin(ctx, tenantID, pages[tenantID])
			}
		}
		last := tenants[len(tenants)-1]
		if after != nil && last <= *after {
			return nil
		}
		after = &last
	}
}

// begin waits for a slot, and sends a page in the background.
func (r *Reader) begin(ctx context.Context, tenantID string, page []trigger.OutboxEntry) {
	r.slots <- struct{}{}
	r.mu.Lock()
	r.busy[tenantID] = true
	r.mu.Unlock()
	r.senders.Go(func() {
		var alone bool
		err := loop.Safely(func() (err error) {
			alone, err = r.send(ctx, tenantID, page)
			return err
		})
		<-r.slots
		if err != nil && ctx.Err() == nil {
			r.logger.Warn().Err(err).Str("tenant", tenantID).Msg("outbox: a tenant's events could not be sent; will retry")
		}
		if err != nil || !alone {
			new(loop.Nudge).Wait(ctx, loop.Jitter(r.Interval))
		}
		r.mu.Lock()
		delete(r.busy, tenantID)
		r.mu.Unlock()
		r.Wake()
	})
}

// send sends or rejects a tenant's documents in order, and then deletes the sent ones. alone is false if another
// replica seems to work on them too.
func (r *Reader) send(ctx context.Context, tenantID string, page []trigger.OutboxEntry) (alone bool, err error) {
	viewer, unusable, err := r.checkTenant(ctx, tenantID)
	var sent []trigger.OutboxEntry
	var rejectErr error
	for i := 0; i < len(page) && err == nil; i++ {
		entry := &page[i]
		cause := cmp.Or(entry.Invalid, unusable)
		if cause == nil {
			cause, err = r.sendOne(ctx, entry)
		}
		if cause != nil {
			rejectErr = cmp.Or(r.outbox.OutboxReject(ctx, entry, viewer, cause.Error()), rejectErr)
		} else if err == nil {
			sent = append(sent, *entry)
		}
	}
	deleted, deleteErr := r.outbox.OutboxDelete(ctx, sent)
	return deleted == len(sent), errors.Join(err, rejectErr, deleteErr)
}

// checkTenant returns the tenant that may see the rejections, if it exists, and why it takes no events.
func (r *Reader) checkTenant(ctx context.Context, tenantID string) (viewer string, unusable, err error) {
	if !tracker.ValidName(tenantID) { // its documents are invalid
		return "", nil, nil
	}
	tenant, err := r.events.Store.Tenants().Get(ctx, "", tenantID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return "", tracker.Fieldf("tenant_id", "there is no tenant %s", tenantID), nil
	case err == nil && !tenant.DeletingAt.IsZero():
		unusable = tracker.Fieldf("tenant_id", "the tenant is being deleted")
	}
	return tenantID, unusable, err
}

// sendOne returns a cause if the event is rejected, and an error if it has to be sent again.
func (r *Reader) sendOne(ctx context.Context, entry *trigger.OutboxEntry) (cause, err error) {
	actor := tracker.Actor{Kind: tracker.ActorSystem, ID: "event_outbox"}
	_, err = r.events.Send(ctx, links.SendParams{TenantID: entry.TenantID, Event: entry.Event, Scope: entry.Scope, Actor: actor})
	if _, invalid := errors.AsType[*tracker.FieldError](err); invalid || errors.Is(err, trigger.ErrEventIDReused) {
		return err, nil
	}
	return nil, err
}
