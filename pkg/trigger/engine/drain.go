package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/engine/batchsize"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// unmarkedLease is the least remaining lease with which a preclaimed row gets no lane mark. Most rows are
// settled long before it ends, and the lane sweeper marks the lanes of the others (W4, lost leases).
const unmarkedLease = time.Minute

var (
	errPrimaryChanged = errors.New("the primary changed between reading the events and the triggers")
	// errMatchAgain says that the cursor or a subscription was changed while a batch was matched.
	errMatchAgain = errors.New("the batch has to be matched again")
)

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

// tailBatch is one batch of a tenant's log, on its way through the steps of drain.
type tailBatch struct {
	head *trigger.Head
	room *batchsize.Meter

	// Set by read.
	events    []trigger.Event // match drops those that it leaves to the next batch
	cards     []*tracker.Card // as this replica's relay has written them
	epoch     int64           // of the primary, before the events were read
	single    bool            // the batch has one event, because an earlier write has failed
	maxEvents int64
	last      int64 // the last seq that this batch or a later one should drain now
	short     bool  // the events end early, at a hole or a limit
	full      bool  // a limit has ended the batch; match may set it too

	// Set by match.
	matchedBatch
	matchedAt time.Time

	// Set by prepare.
	metered *trigger.Head // head, with the members' runs that the batch adds

	// Set by advance.
	moved bool          // false if another replica has moved the cursor since the head was read
	hold  time.Duration // the turn of the next event's writer
}

// drain implements Drain. The cursor moves last, so all other steps are repeated after a crash.
func (t *Tail) drain(ctx context.Context, head *trigger.Head) (Drained, error) {
	wrap := func(err error) error { return fmt.Errorf("drain %s: %w", head.TenantID, err) }
	b := &tailBatch{head: head, room: t.batches.Begin(ctx, head.TenantID)}
	defer b.room.End()

	switch err := t.read(ctx, b); {
	case err != nil:
		return Drained{}, wrap(err)
	case len(b.events) == 0 && b.short:
		return t.hole(ctx, head)
	case len(b.events) == 0:
		return Drained{}, nil
	}
	if err := t.match(ctx, b); err != nil {
		return Drained{}, wrap(err)
	}
	switch err := t.prepare(ctx, b); {
	case errors.Is(err, errMatchAgain):
		return Drained{More: true}, nil
	case err != nil:
		return Drained{}, wrap(err)
	}
	if err := t.write(ctx, b); err != nil {
		return Drained{}, wrap(err)
	}
	if err := t.review(ctx, b); err != nil {
		return Drained{}, wrap(err)
	}
	if err := t.advance(ctx, b); err != nil {
		return Drained{}, err
	}
	return t.finish(ctx, b), nil
}

// read reads the events after the cursor, up to the first missing seq. It takes those that this replica's relay
// has handed over, and reads the rest from the log.
func (t *Tail) read(ctx context.Context, b *tailBatch) error {
	head := b.head
	b.maxEvents = int64(cmp.Or(t.Batch, TailBatchDefault))
	if b.single, _ = t.single.Get(head.TenantID); b.single {
		b.maxEvents = 1
	}
	b.epoch = t.Epochs.Epoch()
	own := t.handover.take(head.TenantID, head.Cursor, b.epoch)
	b.cards = own.cards
	b.last = max(head.Seq, head.Cursor+int64(len(own.events)))
	// A seq that this replica is about to insert is no hole, and its relay will wake the tail (T3, holes).
	expected := own.inserting && head.HoleUpTo <= head.Cursor && (len(own.events) > 0 || !overdue(t.Clock.Now(), head.DrainAfter))
	if expected {
		b.last = min(b.last, own.last)
	}
	wanted := min(b.last-head.Cursor, b.maxEvents)
	if wanted <= 0 {
		return nil
	}
	b.events = own.events[:min(int64(len(own.events)), b.maxEvents)]
	missing := wanted - int64(len(b.events))
	if missing <= 0 {
		return nil
	}
	after := head.Cursor + int64(len(b.events))
	n, maxBytes := b.room.ReadLimit(missing)
	rest, cut, err := bytelimit.Read(ctx, maxBytes, func(ctx context.Context) ([]trigger.Event, error) {
		return t.Log.EventList(ctx, head.TenantID, after, after+n)
	})
	if err != nil {
		return err
	}
	b.full = cut || n < missing
	b.events = contiguous(slices.Concat(b.events, rest), head.Cursor)
	awaitsRelay := len(b.events) == 0 && expected
	b.short = int64(len(b.events)) < wanted && !awaitsRelay
	return nil
}

// match builds the rows of the batch's events. Its only write counts a failure to read an event's card.
func (t *Tail) match(ctx context.Context, b *tailBatch) (err error) {
	b.matchedAt = time.Now()
	if b.matchedBatch, err = t.matchBatch(ctx, b.head, b.events, b.room); err != nil {
		return err
	}
	if t.Epochs.Epoch() != b.epoch {
		// The new primary may lack subscriptions that were saved before the events
		// (T7, new triggers).
		return errPrimaryChanged
	}
	b.events = b.events[:b.n]
	b.full = b.full || b.cut || int64(b.n) == b.maxEvents
	return nil
}

// prepare makes the writes that must precede the batch's rows, and adjusts the rows to their results. It records
// the scheduled times that exceed the members' allowance, ends the runs of finished cards, delivers comments to
// runs, and pauses the triggers that fire too often. It returns errMatchAgain if the matched state has changed.
func (t *Tail) prepare(ctx context.Context, b *tailBatch) (err error) {
	if b.metered, err = t.runMeter.Batch(ctx, b.head, &b.rows); err != nil {
		return matchAgainAfterConflict(err)
	}
	b.forgetUnwrittenPoison()
	if err := t.deliverComments(ctx, b.events, &b.matchedBatch); err != nil {
		return err
	}
	if err := t.restartTimers(ctx, b.events, &b.matchedBatch); err != nil {
		return err
	}
	if err := t.markFollowUps(ctx, b.rows); err != nil {
		return err
	}
	if err := t.guard(ctx, b.head.TenantID, b.head.Cursor, &b.matchedBatch); err != nil {
		return matchAgainAfterConflict(err)
	}
	t.pace.Spread(b.head, b.rows, t.Clock.Now())
	return nil
}

func matchAgainAfterConflict(err error) error {
	if errors.Is(err, tracker.ErrConflict) {
		return errMatchAgain
	}
	return err
}

// write stores the batch's rows. The worker begins with the preclaimed ones at once, and doesn't wait for the cursor.
func (t *Tail) write(ctx context.Context, b *tailBatch) error {
	k := newKnown(ctx, &b.matchedBatch, b.matchedAt, b.cards, t.Clock.Now())
	if err := t.writeRows(ctx, b.head.TenantID, b.rows, k); err != nil {
		return t.writeFailed(ctx, b, err)
	}
	return nil
}

// advance moves the cursor past the batch, by compare-and-swap.
func (t *Tail) advance(ctx context.Context, b *tailBatch) (err error) {
	next := *b.metered
	next.Cursor += int64(b.n)
	b.hold = t.nextTurn(b.head, b.full)
	if b.moved, err = t.Heads.HeadUpdate(ctx, b.metered, &next, b.hold); err != nil {
		return fmt.Errorf("advance cursor %s from %d to %d: %w", b.head.TenantID, b.head.Cursor, next.Cursor, err)
	}
	return nil
}

// finish updates the tail's caches and counters after a batch. Nothing repeats it after a crash, so a step that must
// not be lost belongs before advance.
func (t *Tail) finish(ctx context.Context, b *tailBatch) Drained {
	tenantID := b.head.TenantID
	to := b.head.Cursor + int64(b.n)
	t.single.Delete(tenantID)
	t.storm.commit(tenantID, b.storm, to, b.subs)
	if !b.moved {
		// The other replica did the same work. It also continues with the rest: otherwise both would do
		// everything twice. But it may have given this one the turn.
		return Drained{Moved: true, More: b.hold > 0}
	}
	t.handover.moved(tenantID, to)
	if t.waits != nil {
		t.waits.WakeNext(ctx, b.rows)
	}
	t.countBatch(&b.matchedBatch)
	t.flag(ctx, b.failing)
	return Drained{Moved: true, More: to < b.last || b.short}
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

// writeRows inserts the rows that are absent, and marks the lanes of all of them. Rows that
// were there already may have no mark: the replica that inserted them may have died
// first. The lane of such a row is the stored one, because its subscription may have been
// given another bot since. k may be nil.
func (t *Tail) writeRows(ctx context.Context, tenantID string, fresh []trigger.Effect, k *known) error {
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
		got, n, err := t.insert(ctx, tenantID, fresh[:batchsize.InsertSize(fresh)], k)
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
		claimed, n = t.Worker.preclaim(ctx, rows, k)
		rows = rows[:n]
	}
	if claimed != nil {
		defer claimed.cancel() // does nothing after begin
	}
	refs, err = t.Outbox.EffectMaterialize(ctx, tenantID, rows)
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
