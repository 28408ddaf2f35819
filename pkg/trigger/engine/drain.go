package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// rowsPerInsert keeps one insert below the server's limit for a command.
const rowsPerInsert = 1000

// unmarkedLease is the least remaining lease with which a preclaimed row gets no lane mark. Most rows are
// settled long before it ends, and the lane sweeper marks the lanes of the others (W4, lost leases).
const unmarkedLease = time.Minute

var errPrimaryChanged = errors.New("the primary changed between reading the events and the triggers")

// Drained is the result of one Drain.
type Drained struct {
	// Moved: the cursor was moved, by this tail or another.
	Moved bool
	// More: there is more to drain immediately.
	More bool
	// Retry is how long to wait for a hole to be filled or closed.
	Retry time.Duration
}

// Drain handles one batch of one tenant: it matches the events, writes their rows and
// moves the cursor. An error leaves the cursor where it was. The next call finds the rows
// that were already written, and repeats the rest (T1, no lost matches; T2, errors skip
// nothing).
func (t *Tail) Drain(ctx context.Context, tenantID string) (Drained, error) {
	head, err := t.Heads.HeadGet(ctx, tenantID)
	if errors.Is(err, tracker.ErrNotFound) {
		return Drained{}, nil
	}
	if err != nil {
		return Drained{}, fmt.Errorf("drain %s: %w", tenantID, err)
	}
	return t.drain(ctx, head, func() {})
}

// drain implements Drain. It calls onRead if it reads events that this replica's relay did not hand over.
func (t *Tail) drain(ctx context.Context, head *trigger.Head, onRead func()) (Drained, error) {
	tenantID := head.TenantID
	wrap := func(err error) error { return fmt.Errorf("drain %s: %w", tenantID, err) }
	size := int64(cmp.Or(t.Batch, TailBatchDefault))
	single := t.isSingle(tenantID)
	if single {
		size = 1
	}
	epoch := t.Epochs.Epoch()
	own := t.handover.take(tenantID, head.Cursor, epoch)
	last := max(head.Seq, head.Cursor+int64(len(own.events)))
	// A seq that this replica is about to insert is no hole, and its relay will wake the tail (T3, holes).
	expected := own.inserting && head.HoleUpTo <= head.Cursor && (len(own.events) > 0 || !overdue(t.Clock.Now(), head.DrainAfter))
	if expected {
		last = min(last, own.last)
	}
	end := min(last, head.Cursor+size)
	if end <= head.Cursor {
		return Drained{}, nil
	}
	events := own.events[:min(int64(len(own.events)), size)]
	read := int64(len(events)) < end-head.Cursor
	if read {
		rest, err := t.Log.EventList(ctx, tenantID, head.Cursor+int64(len(events)), end)
		if err != nil {
			return Drained{}, wrap(err)
		}
		events = contiguous(slices.Concat(events, rest), head.Cursor)
		if len(events) == 0 && expected {
			return Drained{}, nil
		}
		onRead()
	}
	hole := int64(len(events)) < end-head.Cursor
	if len(events) == 0 {
		return t.hole(ctx, head)
	}
	matchedAt := time.Now()
	batch, err := t.matchBatch(ctx, head, events)
	if err != nil {
		return Drained{}, wrap(err)
	}
	if t.Epochs.Epoch() != epoch {
		// The new primary may lack subscriptions that were saved before the events
		// (T7, new subscriptions).
		return Drained{}, wrap(errPrimaryChanged)
	}
	if err := t.deliverComments(ctx, events[:batch.n], &batch); err != nil {
		return Drained{}, wrap(err)
	}
	switch err := t.guard(ctx, tenantID, head.Cursor, &batch); {
	case errors.Is(err, tracker.ErrConflict):
		return Drained{More: true}, nil // a subscription was changed concurrently: match again
	case err != nil:
		return Drained{}, wrap(err)
	}
	k := newKnown(&batch, matchedAt, own.cards, t.Clock.Now())
	if err := t.write(ctx, tenantID, batch.rows, k); err != nil {
		return Drained{}, wrap(t.writeFailed(ctx, head, events[:batch.n], single, err))
	}
	if err := t.review(ctx, tenantID, events[:batch.n], &batch); err != nil {
		return Drained{}, wrap(err)
	}
	to := head.Cursor + int64(batch.n)
	// If another replica has moved the cursor, it did the same work. It also continues
	// with the rest: otherwise both would do everything twice.
	moved, err := t.advance(ctx, head, to)
	if err != nil {
		return Drained{}, fmt.Errorf("advance cursor %s from %d to %d: %w", tenantID, head.Cursor, to, err)
	}
	t.setSingle(tenantID, false)
	t.storm.commit(tenantID, batch.storm, to, batch.subs)
	if moved {
		t.handover.moved(tenantID, to, read)
		if t.waits != nil {
			t.waits.WakeNext(ctx, batch.rows)
		}
		t.countBatch(&batch)
		t.flag(ctx, batch.failing)
	}
	return Drained{Moved: true, More: moved && (to < last || hole)}, nil
}

// advance moves the cursor. It returns false if another replica has moved it since the
// head was read.
func (t *Tail) advance(ctx context.Context, head *trigger.Head, to int64) (bool, error) {
	next := *head
	next.Cursor = to
	return t.Heads.HeadUpdate(ctx, head, &next, 0)
}

// contiguous returns the events up to the first missing seq, which the cursor must not
// pass (T3, holes).
func contiguous(events []trigger.Event, cursor int64) []trigger.Event {
	for i := range events {
		if events[i].Seq != cursor+int64(i)+1 {
			return events[:i]
		}
	}
	return events
}

// write inserts the rows that are absent, and marks the lanes of all of them. Rows that
// were there already may have no mark: the replica that inserted them may have died
// first. The lane of such a row is the stored one, because its subscription may have been
// given another bot since. k may be nil.
func (t *Tail) write(ctx context.Context, tenantID string, fresh []trigger.Effect, k *known) error {
	if len(fresh) == 0 {
		return nil
	}
	// Of the rows that want one label, the best-ranked is inserted first (W7, one-shot
	// labels). That holds as far as the store keeps the order of one insert.
	slices.SortStableFunc(fresh, func(a, b trigger.Effect) int {
		return cmp.Or(cmp.Compare(a.EventSeq, b.EventSeq), cmp.Compare(a.Rank, b.Rank), cmp.Compare(a.SubscriptionID, b.SubscriptionID))
	})
	for i := range fresh {
		rows.JoinLine(&fresh[i])
	}
	var refs []trigger.EffectRef
	for len(fresh) > 0 {
		got, n, err := t.insert(ctx, tenantID, fresh[:min(len(fresh), rowsPerInsert)], k)
		if err != nil {
			return fmt.Errorf("write %d rows: %w", n, err)
		}
		refs, fresh = append(refs, got...), fresh[n:]
	}
	marks, due := rows.LaneMarks{}, false
	now := t.Clock.Now()
	for _, ref := range refs {
		if ref.State == trigger.StateWaiting && !ref.NotBefore.After(now) && t.waits != nil {
			t.waits.WakeAnnouncer()
		}
		if ref.State.Live() {
			marks.Due(tenantID, ref.Lane, ref.NotBefore)
			due = due || !ref.NotBefore.After(now)
		}
	}
	if len(marks) == 0 {
		return nil
	}
	if err := t.Lanes.LaneMarkMany(ctx, marks.List()); err != nil {
		return fmt.Errorf("mark %d lanes: %w", len(marks), err)
	}
	if t.WakeWorker != nil && due {
		t.WakeWorker()
	}
	return nil
}

// insert inserts the first n rows, except those that are there already. The worker
// preclaims as many of them as it has room for. It returns the rows whose lanes may need a mark.
func (t *Tail) insert(ctx context.Context, tenantID string, rows []trigger.Effect, k *known) (refs []trigger.EffectRef, n int, err error) {
	var claimed *preclaim
	if t.Worker != nil {
		claimed, n = t.Worker.preclaim(ctx, rows)
		rows = rows[:n]
	}
	if claimed != nil {
		defer claimed.cancel() // does nothing after begin
	}
	refs, err = t.Outbox.EffectMaterialize(ctx, tenantID, rows)
	if err != nil && claimed != nil {
		// The rows may have been inserted although the answer was lost. The second call
		// then finds them, and they need not wait for the end of their lease.
		refs, err = t.Outbox.EffectMaterialize(ctx, tenantID, rows)
	}
	if err == nil && claimed != nil {
		claimed.begin(refs, k)
		refs = slices.DeleteFunc(refs, func(ref trigger.EffectRef) bool {
			return claimed.holds(ref) && ref.NotBefore.Sub(t.Clock.Now()) >= unmarkedLease
		})
	}
	return refs, len(rows), err
}
