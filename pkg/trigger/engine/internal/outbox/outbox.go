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
	"github.com/triggerd/triggerd/internal/service/capability"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/links"
)

const (
	// pollEvery gives, with the loop's jitter, fewer than one poll a second, and at most 1.7 seconds between two.
	pollEvery = 1350 * time.Millisecond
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

	// Only poll uses these.
	polledAt time.Time           // when the latest complete pass ended
	backlogs map[string]*backlog // by tenant
}

// New returns a reader for the store of events.
func New(events links.Events, logger zerolog.Logger) *Reader {
	r := &Reader{events: events, logger: logger, slots: make(chan struct{}, slots), busy: make(map[string]bool)}
	r.backlogs = make(map[string]*backlog)
	var rounds []func(context.Context) error
	if outbox := capability.Of(events.Store).Outbox; outbox != nil {
		r.outbox = outbox
		rounds = append(rounds, r.poll)
	}
	r.Loop = loop.New(loop.Config{
		Logger: logger, Interval: pollEvery, Failed: "outbox: a round failed; will retry",
		Last: func(context.Context) { r.senders.Wait() },
	}, rounds...)
	return r
}

// poll makes one pass, and forgets the backlogs of the tenants that have no more documents.
func (r *Reader) poll(ctx context.Context) error {
	r.mu.Lock()
	active := maps.Clone(r.busy)
	r.mu.Unlock()
	if err := r.pass(ctx, active); err != nil {
		return err
	}
	maps.DeleteFunc(r.backlogs, func(tenantID string, _ *backlog) bool { return !active[tenantID] })
	r.polledAt = r.events.Store.Now()
	return nil
}

// pass starts to send a page of each tenant that has documents, and adds the tenant to active. It keeps no position
// among a tenant's documents, because transactions commit in any order.
func (r *Reader) pass(ctx context.Context, active map[string]bool) error {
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
				active[tenantID] = true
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
	readAt := r.events.Store.Now()
	waited := cmp.Or(r.backlogs[tenantID], &backlog{servedAt: r.polledAt})
	r.backlogs[tenantID] = waited
	r.slots <- struct{}{}
	r.mu.Lock()
	r.busy[tenantID] = true
	r.mu.Unlock()
	r.senders.Go(func() {
		var alone bool
		err := loop.Safely(func() (err error) {
			if err := waited.measure(ctx, r.outbox, tenantID, readAt); err != nil {
				return err
			}
			if alone, err = r.send(ctx, tenantID, page, waited); err == nil {
				waited.servedAt = r.events.Store.Now()
			}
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

// send sends a tenant's documents in order, deletes the sent ones, and rejects the invalid ones. alone is false if
// another replica seems to work on them too.
func (r *Reader) send(ctx context.Context, tenantID string, page []trigger.OutboxEntry, waited *backlog) (alone bool, err error) {
	viewer, unusable, err := r.checkTenant(ctx, tenantID)
	if err != nil {
		return false, err
	}
	var sent []trigger.OutboxEntry
	if unusable == nil {
		sent, err = r.sendValid(ctx, page, waited)
	}
	deleted, deleteErr := r.outbox.OutboxDelete(ctx, sent)
	waited.left -= deleted // not the page: another replica may have deleted that before the count
	var rejectErr error
	for i := range page {
		if cause := cmp.Or(page[i].Invalid, unusable); cause != nil {
			rejectErr = cmp.Or(r.outbox.OutboxReject(ctx, &page[i], viewer, cause.Error()), rejectErr)
		}
	}
	return deleted == len(sent), errors.Join(err, deleteErr, rejectErr)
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

// sendValid returns the entries that are in the log, also after an error. It sets Invalid on those that Send rejects.
func (r *Reader) sendValid(ctx context.Context, page []trigger.OutboxEntry, waited *backlog) (sent []trigger.OutboxEntry, err error) {
	actor := tracker.Actor{Kind: tracker.ActorSystem, ID: "event_outbox"}
	var entries []*trigger.OutboxEntry
	var events []links.SendParams
	for i := range page {
		if e := &page[i]; e.Invalid == nil {
			entries = append(entries, e)
			event := links.SendParams{TenantID: e.TenantID, Event: e.Event, Scope: e.Scope, Actor: actor}
			waited.date(&event, i, e.CreatedAt, r.events.Store.Now())
			events = append(events, event)
		}
	}
	var isNew []bool // of the first events
	for i, entry := range entries {
		if i == len(isNew) {
			leading, err := links.SendLeading(ctx, r.events, events[i:])
			if err != nil {
				return sent, err
			}
			isNew = append(isNew, leading...)
		}
		if i == len(isNew) { // it names a card
			isNew = append(isNew, false)
		}
		var err error
		if !isNew[i] {
			_, err = r.events.Send(ctx, events[i])
		}
		switch _, invalid := errors.AsType[*tracker.FieldError](err); {
		case invalid || errors.Is(err, trigger.ErrEventIDReused):
			entry.Invalid = err
		case err != nil:
			return sent, err
		default:
			sent = append(sent, *entry)
		}
	}
	return sent, nil
}
