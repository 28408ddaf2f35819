package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/batchsize"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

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
// nothing). A batch ends at a limit of rows, bytes or time, but has at least one whole event.
func (t *Tail) Drain(ctx context.Context, tenantID string) (Drained, error) {
	head, err := t.Heads.HeadGet(ctx, tenantID)
	if errors.Is(err, tracker.ErrNotFound) {
		return Drained{}, nil
	}
	if err != nil {
		return Drained{}, fmt.Errorf("drain %s: %w", tenantID, err)
	}
	return t.drain(ctx, head)
}

// drain implements Drain.
func (t *Tail) drain(ctx context.Context, head *trigger.Head) (Drained, error) {
	tenantID := head.TenantID
	wrap := func(err error) error { return fmt.Errorf("drain %s: %w", tenantID, err) }
	size := int64(cmp.Or(t.Batch, TailBatchDefault))
	single, _ := t.single.Get(tenantID)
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
	meter := t.batches.Begin(ctx, tenantID)
	defer meter.End()
	events := own.events[:min(int64(len(own.events)), size)]
	cut := false // the log has more events than the batch has room for
	if int64(len(events)) < end-head.Cursor {
		var rest []trigger.Event
		var err error
		if rest, cut, err = t.readEvents(ctx, tenantID, meter, head.Cursor+int64(len(events)), end); err != nil {
			return Drained{}, wrap(err)
		}
		events = contiguous(slices.Concat(events, rest), head.Cursor)
		if len(events) == 0 && expected {
			return Drained{}, nil
		}
	}
	hole := int64(len(events)) < end-head.Cursor
	if len(events) == 0 {
		return t.hole(ctx, head)
	}
	matchedAt := time.Now()
	batch, err := t.matchBatch(ctx, head, events, meter)
	if err != nil {
		return Drained{}, wrap(err)
	}
	if t.Epochs.Epoch() != epoch {
		// The new primary may lack subscriptions that were saved before the events
		// (T7, new triggers).
		return Drained{}, wrap(errPrimaryChanged)
	}
	metered, err := t.runMeter.Batch(ctx, head, &batch.rows)
	if errors.Is(err, tracker.ErrConflict) {
		return Drained{More: true}, nil
	}
	if err != nil {
		return Drained{}, wrap(err)
	}
	if err := t.deliverComments(ctx, events[:batch.n], &batch); err != nil {
		return Drained{}, wrap(err)
	}
	if err := t.restartTimers(ctx, events[:batch.n], &batch); err != nil {
		return Drained{}, wrap(err)
	}
	if err := t.markFollowUps(ctx, batch.rows); err != nil {
		return Drained{}, wrap(err)
	}
	switch err := t.guard(ctx, tenantID, head.Cursor, &batch); {
	case errors.Is(err, tracker.ErrConflict):
		return Drained{More: true}, nil // a subscription was changed concurrently: match again
	case err != nil:
		return Drained{}, wrap(err)
	}
	t.pace.Spread(head, batch.rows, t.Clock.Now())
	k := newKnown(ctx, &batch, matchedAt, own.cards, t.Clock.Now())
	full := int64(batch.n) == size || cut || batch.cut
	ending := &batchEnd{head: metered, events: events[:batch.n], batch: &batch, full: full}
	if err := t.write(ctx, tenantID, batch.rows, k, ending); err != nil {
		return Drained{}, wrap(t.writeFailed(ctx, head, events[:batch.n], single, err))
	}
	if err := t.review(ctx, tenantID, events[:batch.n], &batch); err != nil {
		return Drained{}, wrap(err)
	}
	to := head.Cursor + int64(batch.n)
	hold := t.nextTurn(head, ending.full)
	// If another replica has moved the cursor, it did the same work. It also continues
	// with the rest: otherwise both would do everything twice. But it may have given this one the turn.
	moved := ending.moved
	if !moved {
		if moved, err = t.advance(ctx, metered, to, hold); err != nil {
			return Drained{}, fmt.Errorf("advance cursor %s from %d to %d: %w", tenantID, head.Cursor, to, err)
		}
	}
	t.single.Delete(tenantID)
	t.storm.commit(tenantID, batch.storm, to, batch.subs)
	if moved {
		t.handover.moved(tenantID, to)
		if t.waits != nil {
			t.waits.WakeNext(ctx, batch.rows)
		}
		t.countBatch(&batch)
		t.flag(ctx, batch.failing)
	}
	return Drained{Moved: true, More: moved && (to < last || hole) || !moved && hold > 0}, nil
}

// readEvents reads the first of the events with after < seq <= upTo. cut says that the room has ended the read.
func (t *Tail) readEvents(ctx context.Context, tenantID string, meter *batchsize.Meter, after, upTo int64) (events []trigger.Event, cut bool, err error) {
	n, maxBytes := meter.ReadLimit(upTo - after)
	events, cut, err = bytelimit.Read(ctx, maxBytes, func(ctx context.Context) ([]trigger.Event, error) {
		return t.Log.EventList(ctx, tenantID, after, after+n)
	})
	return events, cut || after+n < upTo, err
}

// advance moves the cursor. It returns false if another replica has moved it since the
// head was read. hold is the turn of the next event's writer.
func (t *Tail) advance(ctx context.Context, head *trigger.Head, to int64, hold time.Duration) (bool, error) {
	next := *head
	next.Cursor = to
	return t.Heads.HeadUpdate(ctx, head, &next, hold)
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
// given another bot since. k and end may be nil.
func (t *Tail) write(ctx context.Context, tenantID string, fresh []trigger.Effect, k *known, end *batchEnd) error {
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
		got, n, err := t.insert(ctx, tenantID, fresh[:batchsize.InsertSize(fresh)], k, end)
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
func (t *Tail) insert(ctx context.Context, tenantID string, rows []trigger.Effect, k *known, end *batchEnd) (refs []trigger.EffectRef, n int, err error) {
	var claimed *preclaim
	if t.Worker != nil {
		claimed, n = t.Worker.preclaim(ctx, rows, k)
		rows = rows[:n]
	}
	if claimed != nil {
		defer claimed.cancel() // does nothing after begin
	}
	refs, err = t.materialize(ctx, tenantID, rows, end)
	if err != nil && claimed != nil {
		// The rows may have been inserted although the response was lost. The second call
		// then finds them, and they need not wait for the end of their lease.
		claimed.withdrawSlots()
		refs, err = t.Outbox.EffectMaterialize(ctx, tenantID, rows)
	}
	if err == nil && claimed != nil {
		claimed.begin(refs)
		refs = slices.DeleteFunc(refs, func(ref trigger.EffectRef) bool {
			return claimed.holds(ref) && ref.NotBefore.Sub(t.Clock.Now()) >= unmarkedLease
		})
	}
	return refs, len(rows), err
}

const (
	// closePage is the most seqs that one command closes.
	closePage = 1000
	// holeLook is when the tail first looks at a hole again.
	holeLook = 25 * time.Millisecond
)

// hole handles a seq after the cursor that is missing in the log (T3, holes).
//
// First it notes on the head when the hole was found, so that any replica can continue with
// it. Most events come within milliseconds, so the tail looks again after holeLook, and then
// each time after twice as long. If events are still missing after the wait, it fills all
// holes up to the highest seq that was allocated when the wait began with voids: empty
// events. A late event then gets a duplicate key error, and its relay allocates a new seq.
// If the event was faster, the void is dropped and the event is used. The next Drain reads
// which of them the log has.
func (t *Tail) hole(ctx context.Context, head *trigger.Head) (Drained, error) {
	wait := max(cmp.Or(t.HoleWait, trigger.HoleWaitDefault), time.Duration(head.PatienceMS)*time.Millisecond)
	look := min(wait, holeLook)
	now := t.Clock.Now()
	if head.HoleUpTo <= head.Cursor {
		next := *head
		next.HoleUpTo, next.HoleSince = head.Seq, now
		if _, err := t.Heads.HeadUpdate(ctx, head, &next, look); err != nil {
			return Drained{}, fmt.Errorf("watch hole of %s after %d: %w", head.TenantID, head.Cursor, err)
		}
		return Drained{Retry: look}, nil
	}
	age := now.Sub(head.HoleSince)
	if left := wait - age; left > 0 {
		return Drained{Retry: min(left, max(look, age.Abs()))}, nil // negative if the database's clock went back
	}
	for after := head.Cursor; after < head.HoleUpTo; after += closePage {
		upTo := min(after+closePage, head.HoleUpTo)
		if err := t.closeHoles(ctx, head.TenantID, after, upTo); err != nil {
			return Drained{}, fmt.Errorf("close holes of %s after %d: %w", head.TenantID, after, err)
		}
	}
	// If the log does not show the void yet, wait for one poll: the drains would spin.
	there, err := t.Log.EventRefs(ctx, head.TenantID, head.Cursor, head.Cursor+1, 1)
	if err != nil {
		return Drained{}, fmt.Errorf("close holes of %s after %d: %w", head.TenantID, head.Cursor, err)
	}
	if len(there) == 0 {
		return Drained{Retry: cmp.Or(t.Poll, PollDefault)}, nil
	}
	return Drained{More: true}, nil
}

func (t *Tail) closeHoles(ctx context.Context, tenantID string, after, upTo int64) error {
	taken, err := t.Log.EventRefs(ctx, tenantID, after, upTo, closePage)
	if err != nil {
		return err
	}
	var missing []int64
	for seq := after + 1; seq <= upTo; seq++ {
		if len(taken) > 0 && taken[0].Seq == seq {
			taken = taken[1:]
		} else {
			missing = append(missing, seq)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	if err := t.Log.EventFillVoids(ctx, tenantID, missing); err != nil {
		return err
	}
	// A tenant's holes are closed in order, so it is enough to remember the highest one.
	var logged int64
	t.closed.Update(tenantID, tenantsMax, func(highest int64) int64 {
		logged = highest
		return max(highest, missing[len(missing)-1])
	})
	for _, seq := range missing {
		if seq <= logged {
			continue // the void was not readable yet
		}
		t.meter.holes.Add(1)
		t.Logger.Warn().Str("tenant", tenantID).Int64("seq", seq).Msg("tail: closed a hole: no event arrived for this seq")
	}
	return nil
}
