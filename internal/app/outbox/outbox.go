// Package outbox turns the documents that other programs insert in their transactions into custom events (ADR 39)
// and into changes of keyed cards and declared boards (ADR 50).
package outbox

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// pollEvery gives, with the loop's jitter, fewer than one poll a second, and at most 1.7 seconds between two.
	pollEvery = 1350 * time.Millisecond
	// slowPage is the duration of a page from which two replicas' polls would mostly overlap.
	slowPage = pollEvery / 3
	// slots is how many tenants' pages a queue sends at once. A queue of card changes has room for the largest cohort,
	// and for slow tenants beside it.
	slots       = 32
	changeSlots = cohortTenantsMax + 2*cardoutbox.PageUnits
	// indexCheckEvery is how often a replica looks for a dropped index that no read has missed yet.
	indexCheckEvery = 30 * time.Second

	roundFailed = "outbox: a round failed; will retry"
)

// Reader polls a store's outboxes. Each tenant's page is sent in the background, so that none
// holds up another. Every replica polls: a preferred one could be dead, or too old to know the outbox.
type Reader struct {
	*loop.Loop

	outbox  trigger.EventOutbox // nil if the store has none
	changes cardoutbox.Store    // likewise
	events  links.Events
	prefers func(tenantID string) bool
	logger  zerolog.Logger

	newEvents                  *queue[trigger.OutboxEntry]
	newChanges, waitingChanges *queue[cardoutbox.Entry]
	boardChanges               *queue[cardoutbox.BoardEntry]
	senders                    sync.WaitGroup

	// These are shared by the queues of changes. boardReads is for the board changes that precede card changes.
	boardReads, largeChanges, cards *bytelimit.Pool
	// waitingDue and boardsDue pass the latest poll's results to pollAside.
	waitingDue, boardsDue chan bool
	indexMissing          loop.Nudge
}

// New returns a reader for the store of events. prefers reports whether this replica is a tenant's preferred one.
func New(events links.Events, prefers func(tenantID string) bool, logger zerolog.Logger) *Reader {
	extras := storeports.Of(events.Store)
	r := &Reader{outbox: extras.Outbox, changes: extras.CardOutbox, events: events, prefers: prefers, logger: logger}
	var rounds []func(context.Context) error
	if r.outbox != nil {
		from := source[trigger.OutboxEntry]{
			read:     r.outbox.OutboxWaiting,
			tenantOf: func(e *trigger.OutboxEntry) string { return e.TenantID },
			storedOf: func(e *trigger.OutboxEntry) []byte { return e.Stored },
			pages:    newBudget(eventPageLimit),
			send:     r.send,
		}
		if extras.OutboxCounter != nil {
			from.count = extras.OutboxCounter.OutboxCount
		}
		r.newEvents = newQueue(r, from)
		rounds = append(rounds, r.poll)
	}
	if r.changes != nil {
		r.newChanges = r.changeQueue(false)
		r.waitingChanges = r.changeQueue(true)
		r.boardChanges = r.boardQueue()
		r.boardReads = newBudget(changeReadLimit)
		r.largeChanges = newBudget(largeChangeLimit)
		r.cards = newBudget(cardLimit)
		r.waitingDue = make(chan bool, 1)
		r.boardsDue = make(chan bool, 1)
		rounds = append(rounds,
			r.untilStopped(r.waitingChanges.pollAside(r.waitingDue)),
			r.untilStopped(r.boardChanges.pollAside(r.boardsDue)),
			r.untilStopped(r.restoreIndexes),
		)
	}
	r.Loop = loop.New(loop.Config{
		Logger: logger, Interval: pollEvery, Failed: roundFailed,
		Last: func(context.Context) { r.senders.Wait() },
	}, rounds...)
	return r
}

// poll starts the pages of all queues.
func (r *Reader) poll(ctx context.Context) error {
	if r.changes == nil {
		return r.newEvents.poll(ctx, true)
	}
	due, err := r.changes.OutboxesDue(ctx)
	if err != nil {
		return err
	}
	replace(r.boardsDue, due.BoardChanges)
	replace(r.waitingDue, due.WaitingChanges)
	err = errors.Join(r.newChanges.poll(ctx, due.NewChanges), r.newEvents.poll(ctx, due.Events))
	r.noticeMissingIndex(err)
	return err
}

// replace sends a value to a channel with room for one, and drops an outdated one.
func replace(latest chan bool, value bool) {
	select {
	case <-latest:
	default:
	}
	latest <- value
}

// untilStopped returns a round that repeats a step, which waits for a signal of its own. The round never returns to the
// loop, where it would take the wake-ups of poll.
func (r *Reader) untilStopped(step func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		for ctx.Err() == nil {
			if err := task.Run(nil, func() error { return step(ctx) }); err != nil && ctx.Err() == nil {
				r.noticeMissingIndex(err)
				r.logger.Warn().Err(err).Msg(roundFailed)
				new(loop.Nudge).Wait(ctx, loop.Jitter(r.Interval))
			}
		}
		return nil
	}
}

// noticeMissingIndex wakes restoreIndexes if a read has lacked its index. err may be nil.
func (r *Reader) noticeMissingIndex(err error) {
	if _, missing := errors.AsType[*cardoutbox.MissingIndexError](err); missing {
		r.indexMissing.Nudge()
	}
}

// restoreIndexes waits until the next check is due, and creates the indexes that another program has dropped.
func (r *Reader) restoreIndexes(ctx context.Context) error {
	if r.indexMissing.Wait(ctx, loop.Jitter(indexCheckEvery)); ctx.Err() != nil {
		return ctx.Err()
	}
	created, err := r.changes.OutboxIndexesRestore(ctx)
	if len(created) > 0 {
		r.logger.Warn().Strs("indexes", created).Msg("outbox: restored indexes that another program had dropped")
	}
	return err
}

// send sends a tenant's documents in order, deletes the sent ones, and rejects the invalid ones.
func (r *Reader) send(ctx context.Context, tenantID string, page []trigger.OutboxEntry, waited *backlog) (outcome, error) {
	tenant, err := r.checkTenant(ctx, tenantID)
	if err != nil {
		return outcome{}, err
	}
	var sent []trigger.OutboxEntry
	if tenant.unusable == nil {
		sent, err = r.sendValid(ctx, page, waited)
	}
	deleted, deleteErr := r.outbox.OutboxDelete(ctx, sent)
	waited.left -= deleted // not the page: another replica may have deleted that before the count
	var rejectErr error
	for i := range page {
		if cause := cmp.Or(page[i].Invalid, tenant.unusable); cause != nil {
			rejectErr = cmp.Or(r.outbox.OutboxReject(ctx, &page[i], tenant.viewer, cause.Error()), rejectErr)
		}
	}
	return outcome{shared: deleted < len(sent)}, errors.Join(err, deleteErr, rejectErr)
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
			event.OccurredAt, event.Bulk = waited.date(i, e.CreatedAt, r.events.Store.Now())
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
