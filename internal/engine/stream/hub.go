package stream

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/startstop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// What a hub reads, and how often at least. Together it is less than two reads a second.
const (
	logEvery    = 900 * time.Millisecond
	recentEvery = 2 * time.Second
	openEvery   = 3 * time.Second
	statesEvery = 10 * time.Second
	tokensEvery = 30 * time.Second
)

const (
	// readCost limits a hub to two reads a second on average. A hub that has been quiet may make
	// readsAhead reads without a wait.
	readCost   = time.Second / 2
	readsAhead = 10
	// hubLingers is how long a hub waits for a next stream, for example while somebody goes from
	// page to page. It reads nothing meanwhile.
	hubLingers = 10 * time.Second
	// changesKept is how many changes a reader may be behind.
	changesKept = 4000
	// bytesKept limits them too, because an event can have 100 kB.
	bytesKept = 16 << 20
	// eventsRead and rowsRead are how many events and rows a hub reads at once.
	eventsRead = 1000
	rowsRead   = 500
	rowsKept   = 10_000
	// stateRows is how many rows of each state a hub finds, the newest. It begins with the first
	// states: those of rows that are pending, claimed and running.
	stateRows, statesFirst = 200, 3
	readAgain              = 2 * time.Second // after an error
	// rowsLater is when rows are read after a change: time enough to write them.
	rowsLater = 50 * time.Millisecond
	// newsFor is how long an event's new rows are looked for.
	newsFor = 15 * time.Second
)

// hub reads for all streams of a tenant.
//
// The log tells each change of a card, and how runs end. An event that is missing is waited for
// until the tail has passed it (T3, holes). What the log does not tell of a launch (it is queued,
// starts, waits for its next try, makes progress) is read from the rows: those of recent events, and
// those that are known and not over.
type hub struct {
	streams  *Streams
	store    trigger.Store
	logger   zerolog.Logger
	tenantID string
	service  startstop.Service
	wake     loop.Nudge
	// beginning is held while the hub finds out where the log ends.
	beginning sync.Mutex

	mu     sync.Mutex // guards what follows, up to the next comment of this kind
	begun  bool       // the hub reads
	open   map[*Stream]bool
	unused time.Time // when the last stream was closed
	grown  bool      // the log has grown
	asked  map[string]bool
	// kept has the latest changes, with all events after low up to seq. first is the number of
	// the first one. more is closed when there are more, or when a stream has ended.
	kept     []Change
	bytes    int // of kept, about
	first    int
	low, seq int64
	more     chan struct{}

	// Only run uses what follows.

	reads     hubReads
	paidUntil time.Time
	readAt    time.Time // the log, by the wall clock
	// passed is the tail's cursor, when it was last read: what is missing up to there won't come.
	passed   int64
	asksTail bool
	hole     int64 // the seq after which an event was missing
	// recent are two seqs of the last newsFor to twice that. Rows of later events than the first
	// are read together.
	recent   [2]int64
	recentAt time.Time
	rows     map[string]seenRow
	since    time.Time // rows that did not change since then are no news
	rowAfter string    // where the next page of recent rows begins
	openFrom string    // and of open ones
	state    int
}

// hubReads are the reads that a hub repeats.
type hubReads struct{ log, recent, open, states, tokens repeatedRead }

// next returns the read that is due first.
func (r *hubReads) next() *repeatedRead {
	return slices.MinFunc([]*repeatedRead{&r.log, &r.recent, &r.open, &r.states, &r.tokens}, func(a, b *repeatedRead) int { return a.due.Compare(b.due) })
}

// repeatedRead reads something, and returns how long to wait until it reads it again.
type repeatedRead struct {
	read func(ctx context.Context) (time.Duration, error)
	due  time.Time
}

// dueBy makes the read due at a time, if it would be later.
func (r *repeatedRead) dueBy(at time.Time) {
	if at.Before(r.due) {
		r.due = at
	}
}

// seenRow is what a hub knows about a row.
type seenRow struct {
	seq       int64
	state     trigger.State
	updatedAt int64
	claimID   string
}

// begin places a stream in the log. The first stream starts the hub at the tail's cursor: no
// event is missing below that.
func (h *hub) begin(ctx context.Context, s *Stream) error {
	h.beginning.Lock()
	defer h.beginning.Unlock()
	h.mu.Lock()
	begun, seq := h.begun, h.seq
	h.mu.Unlock()
	if begun && s.after <= seq {
		if s.after < 0 {
			s.after = seq
		}
		return nil
	}
	head, err := h.store.HeadGet(ctx, h.tenantID)
	if errors.Is(err, tracker.ErrNotFound) {
		head, err = &trigger.Head{}, nil // nothing happened yet
	}
	if err != nil {
		return err
	}
	if s.after < 0 || s.after > head.Seq { // above Seq if the log was restored from a backup
		s.after = head.Seq
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if begun || s.ended != "" {
		return nil
	}
	h.low, h.seq, h.passed = head.Cursor, head.Cursor, head.Cursor
	h.readAt, h.recentAt, h.since = loop.WallTime(), time.Now(), h.store.Now().Add(-newsFor)
	h.recent[0], h.recent[1] = max(0, head.Cursor-streamPage), head.Cursor
	h.begun = true
	h.reads = hubReads{
		log: repeatedRead{read: h.readLog}, recent: repeatedRead{read: h.readRecent}, open: repeatedRead{read: h.readOpen},
		states: repeatedRead{read: h.readStates}, tokens: repeatedRead{read: h.readTokens, due: time.Now().Add(tokensEvery)},
	}
	return h.service.Start(context.WithoutCancel(ctx), h.run)
}

func (h *hub) run(ctx context.Context) {
	for ctx.Err() == nil {
		if unused, wait := h.idle(); unused {
			if wait <= 0 && h.leave() {
				return
			}
			h.wake.Wait(ctx, wait)
			continue
		}
		now := time.Now()
		h.hurry(now)
		next := h.reads.next()
		if wait := max(next.due.Sub(now), h.paidUntil.Add(-readsAhead*readCost).Sub(now)); wait > 0 {
			h.wake.Wait(ctx, wait)
			continue
		}
		var again time.Duration
		err := task.Run(nil, func() (err error) { again, err = next.read(ctx); return err })
		if err != nil && ctx.Err() == nil {
			h.logger.Warn().Err(err).Str("tenant", h.tenantID).Msg("streams: a read failed; will retry")
			again = readAgain
		}
		next.due = time.Now().Add(again)
	}
}

// idle reports whether there is no stream, and how long to wait for one.
func (h *hub) idle() (bool, time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.open) == 0, hubLingers - time.Since(h.unused)
}

// leave ends the hub, unless a stream was opened meanwhile.
func (h *hub) leave() bool {
	h.streams.mu.Lock()
	defer h.streams.mu.Unlock()
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.open) > 0 {
		return false
	}
	if h.streams.hubs[h.tenantID] == h {
		delete(h.streams.hubs, h.tenantID)
	}
	return true
}

// hurry brings reads forward, as Wake and WakeRow asked.
func (h *hub) hurry(now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.grown {
		h.reads.log.dueBy(now)
	}
	h.grown = false
	for id := range h.asked {
		if id > h.recentRows() { // readRecent finds it
			delete(h.asked, id)
			h.reads.recent.dueBy(now.Add(rowsLater))
		} else {
			h.reads.open.dueBy(now.Add(rowsLater))
		}
	}
}

// recentRows is lower than the ids of the rows that readRecent reads, and higher than the others.
func (h *hub) recentRows() string { return trigger.EventID(h.tenantID, h.recent[0]+1) }

// pay counts a read.
func (h *hub) pay() {
	if now := time.Now(); h.paidUntil.Before(now) {
		h.paidUntil = now
	}
	h.paidUntil = h.paidUntil.Add(readCost)
}

// readLog reads the events after seq, up to the first that is missing.
func (h *hub) readLog(ctx context.Context) (time.Duration, error) {
	h.pay()
	// After a long sleep of the machine the next events may have been removed.
	if h.asksTail || loop.WallTime().Sub(h.readAt) > board.StaleAfter {
		head, err := h.store.HeadGet(ctx, h.tenantID)
		if err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return 0, err
		}
		h.asksTail, h.readAt = false, loop.WallTime()
		if head != nil && head.Cursor > h.seq {
			h.passed = head.Cursor
			return 0, nil
		}
		return logEvery, nil
	}
	upTo := h.seq + eventsRead
	events, cut, err := bytelimit.Read(ctx, bytelimit.Page, func(ctx context.Context) ([]trigger.Event, error) {
		return h.store.EventList(ctx, h.tenantID, h.seq, upTo)
	})
	if err != nil {
		return 0, err
	}
	if cut {
		upTo = events[len(events)-1].Seq
	}
	h.readAt = loop.WallTime()
	seq, changes := h.seq, make([]Change, 0, len(events))
	for i := range events {
		if e := &events[i]; e.Seq == seq+1 || e.Seq-1 <= h.passed {
			seq, changes = e.Seq, append(changes, Change{Event: e})
		}
	}
	hole := len(changes) < len(events)
	if !hole {
		seq = max(seq, min(upTo, h.passed)) // the rest was removed
	}
	h.publish(ctx, changes, seq)
	h.follow(changes)
	switch {
	case hole && h.hole == seq:
		h.asksTail = true
		return 0, nil
	case hole:
		h.hole = seq
		return rowsLater, nil
	case seq == upTo:
		return 0, nil
	}
	return logEvery, nil
}

// follow notes which rows to read after events.
func (h *hub) follow(changes []Change) {
	now := time.Now()
	if len(changes) > 0 {
		h.reads.recent.dueBy(now.Add(rowsLater))
	}
	for _, c := range changes {
		var about trigger.EffectReport
		if trigger.IsEffectEvent(c.Event.Kind) && json.Unmarshal([]byte(c.Event.Payload), &about) == nil && about.Effect != "" {
			h.mu.Lock()
			h.asked[about.Effect] = true
			h.mu.Unlock()
		}
	}
	if now.Sub(h.recentAt) < newsFor {
		return
	}
	h.recent[0], h.recent[1], h.recentAt = h.recent[1], h.seq, now
	many := len(h.rows) > rowsKept // readStates finds the newest again
	maps.DeleteFunc(h.rows, func(_ string, row seenRow) bool { return row.seq <= h.recent[0] && (many || row.state.Over()) })
}

// publish adds changes to the list. The log has no further events up to seq.
//
// It first checks the tokens of all streams, with one read. The changes were read before that, so
// no stream gets one that was made after its token was revoked.
func (h *hub) publish(ctx context.Context, changes []Change, seq int64) {
	if len(changes) > 0 {
		if _, err := h.readTokens(ctx); err != nil {
			h.end(func(s *Stream) bool { return s.tokenID != "" }, "its token could not be checked")
		}
		h.reads.tokens.due = time.Now().Add(tokensEvery)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.seq = seq
	if len(changes) == 0 {
		return
	}
	h.kept = append(h.kept, changes...)
	for _, c := range changes {
		h.bytes += c.size()
	}
	over := 0
	for ; len(h.kept)-over > changesKept || h.bytes > bytesKept; over++ {
		c := h.kept[over]
		h.bytes -= c.size()
		if c.Event != nil {
			h.low = c.Event.Seq
		}
	}
	h.kept, h.first = slices.Delete(h.kept, 0, over), h.first+over
	h.wakeReaders()
}

// wakeReaders wakes all streams. The caller holds mu.
func (h *hub) wakeReaders() {
	close(h.more)
	h.more = make(chan struct{})
}

// readRecent reads the rows that recent events have made.
func (h *hub) readRecent(ctx context.Context) (time.Duration, error) {
	if h.seq == h.recent[0] {
		return time.Hour, nil // until there is an event
	}
	h.pay()
	rows, err := h.store.EffectList(ctx, trigger.EffectQuery{
		TenantID: h.tenantID, AfterID: cmp.Or(h.rowAfter, h.recentRows()), Limit: rowsRead,
	})
	if err != nil {
		return 0, err
	}
	h.publishRows(ctx, rows)
	h.rowAfter = ""
	if len(rows) == rowsRead {
		h.rowAfter = rows[rowsRead-1].ID
		return 0, nil
	}
	return recentEvery, nil
}

// readOpen reads rows that were asked for, and those of older events that are not over.
func (h *hub) readOpen(ctx context.Context) (time.Duration, error) {
	h.mu.Lock()
	ids := slices.Collect(maps.Keys(h.asked))
	ids = ids[:min(len(ids), rowsRead)]
	for _, id := range ids {
		delete(h.asked, id)
	}
	h.mu.Unlock()
	var open []string
	for id, row := range h.rows {
		if !row.state.Over() && row.seq <= h.recent[0] && id > h.openFrom {
			open = append(open, id)
		}
	}
	slices.Sort(open)
	h.openFrom = ""
	if len(open) > rowsRead {
		open = open[:rowsRead]
		h.openFrom = open[rowsRead-1]
	}
	if ids = append(ids, open...); len(ids) == 0 {
		return openEvery, nil
	}
	h.pay()
	rows, err := h.store.EffectList(ctx, trigger.EffectQuery{TenantID: h.tenantID, IDs: ids})
	if err != nil {
		h.mu.Lock()
		for _, id := range ids {
			h.asked[id] = true
		}
		h.mu.Unlock()
		return 0, err
	}
	h.publishRows(ctx, rows)
	for _, id := range open {
		if !slices.ContainsFunc(rows, func(row trigger.Effect) bool { return row.ID == id }) {
			delete(h.rows, id) // it was removed
		}
	}
	return openEvery, nil
}

// openStates are the states of rows that are not over.
var openStates = slices.DeleteFunc(trigger.States(), trigger.State.Over)

// readStates finds rows that are not over, one state at a time: those from before the hub began,
// and those that a person has sent again on another replica.
func (h *hub) readStates(ctx context.Context) (time.Duration, error) {
	h.pay()
	rows, err := h.store.EffectList(ctx, trigger.EffectQuery{
		TenantID: h.tenantID, EffectFilter: trigger.EffectFilter{State: openStates[h.state%len(openStates)]}, Newest: true, Limit: stateRows,
	})
	if err != nil {
		return 0, err
	}
	h.publishRows(ctx, rows)
	if h.state++; h.state < statesFirst {
		return 0, nil
	}
	return statesEvery, nil
}

// publishRows publishes those of the rows that have changed.
func (h *hub) publishRows(ctx context.Context, rows []trigger.Effect) {
	var changes []Change
	for i := range rows {
		row := &rows[i]
		is := seenRow{row.EventSeq, row.State, row.UpdatedAt.UnixMilli(), row.ClaimID}
		if was := h.rows[row.ID]; is != was && (was.state != "" || !row.UpdatedAt.Before(h.since)) {
			changes = append(changes, Change{Effect: row})
		}
		h.rows[row.ID] = is
	}
	h.publish(ctx, changes, h.seq)
}
