package engine

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// pace is how long a lane's attempts take, and whether the lane keeps up.
type pace struct {
	samples int // attempts that were measured, up to paceKnown
	mean    time.Duration
	backlog bool // the lane has more due rows than there was room for
}

const (
	// paceKnown is how many attempts are measured before a lane's pace counts as known.
	paceKnown = 8
	// pacesMax bounds how many lanes' paces are remembered.
	pacesMax = 10_000
	// fastMax is the mean duration of attempts up to which a lane is fast. Only rows of
	// fast lanes are queued.
	fastMax = 50 * time.Millisecond
	// A lane may queue as many rows as it finishes within queueFor, and at most
	// laneQueueMax. All lanes together may queue queueMax.
	queueFor     = 200 * time.Millisecond
	laneQueueMax = 256
	queueMax     = 512
	// queueWait is how long the rows of one claim wait for slots. Then their bot has become
	// slow, and they are handed back.
	queueWait = 2 * time.Second
	// preclaimWait is how long rows that are about to be inserted wait for room. While launches
	// flow, because a quick one has ended within preclaimWait, they wait up to flowWait.
	preclaimWait = 200 * time.Millisecond
	flowWait     = time.Second
)

// recordDuration records how long an attempt in the lane took.
func (s *slots) recordDuration(lane laneKey, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recordDurationLocked(lane, took)
}

func (s *slots) recordDurationLocked(lane laneKey, took time.Duration) {
	if took <= fastMax {
		s.quickAt = time.Now()
	}
	p := s.paceLocked(lane)
	p.samples = min(p.samples+1, paceKnown)
	p.mean += (took - p.mean) / time.Duration(p.samples)
}

// paceLocked returns the lane's pace, which the caller may change.
func (s *slots) paceLocked(lane laneKey) *pace {
	return s.paces.GetOrCreate(lane, pacesMax, func() *pace { return &pace{} })
}

// isFast reports whether the lane's attempts are known to be short.
func (s *slots) isFast(lane laneKey) bool { return s.takesAtMost(lane, fastMax) }

// flows reports whether launches flow. Otherwise the slots may be taken by bots that hang.
func (s *slots) flows() bool { return time.Since(s.quickAt) < preclaimWait }

// takesAtMost reports whether the lane's attempts are known to take d or less.
func (s *slots) takesAtMost(lane laneKey, d time.Duration) bool {
	p, _ := s.paces.Get(lane)
	return p != nil && p.samples >= paceKnown && p.mean <= d && s.breakers[lane] == nil
}

// isUnmeasured reports whether the lane's pace is not known yet.
func (s *slots) isUnmeasured(lane laneKey) bool {
	p, _ := s.paces.Get(lane)
	return (p == nil || p.samples < paceKnown) && s.breakers[lane] == nil
}

// setBacklog records whether a lane has more due rows than its last claim took.
func (s *slots) setBacklog(lane laneKey, backlog bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.paceLocked(lane).backlog = backlog
}

// enqueue reserves room in the queue for up to want rows of the lane, and returns how many.
// Only fast lanes get any, so that rows don't spend much of their lease in the queue.
func (s *slots) enqueue(lane laneKey, want int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n, _ := s.enqueueLocked(lane, want)
	return n
}

// enqueueLocked implements enqueue. It reports full if the lane got less than its share,
// because other lanes' rows fill the queue.
func (s *slots) enqueueLocked(lane laneKey, want int) (n int, full bool) {
	if !s.isFast(lane) {
		return 0, false
	}
	laneSlots := max(1, min(s.size*3/8, s.size/max(1, len(s.lanes))))
	finished := int(queueFor/max(s.paceLocked(lane).mean, time.Microsecond)) * laneSlots
	share := min(want, finished, laneQueueMax)
	n = max(0, min(share, queueMax-s.queued))
	s.queued += n
	return n, n < share
}

// dequeue gives room in the queue back.
func (s *slots) dequeue(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queued -= n
	s.freed.Broadcast()
}

// awaitSlot takes a slot for a queued row of the lane as soon as one is free, and removes
// the row from the queue. Rows that were claimed earlier go first. It returns false if there
// was no slot until the given time, the lane was stopped or ctx has ended.
func (s *slots) awaitSlot(ctx context.Context, lane laneKey, claimedAt, until time.Time) (took bool) {
	s.mu.Lock()
	at, _ := slices.BinarySearchFunc(s.claims[lane], claimedAt, time.Time.Compare)
	s.claims[lane] = slices.Insert(s.claims[lane], at, claimedAt)
	s.mu.Unlock()
	s.retry(ctx, until, func(last bool) (done bool) {
		n, stoppedUntil := s.roomLocked(lane, time.Now())
		if took = n > 0 && !last && s.claims[lane][0].Equal(claimedAt); took {
			s.takeLocked(lane, 1)
		}
		return took || !stoppedUntil.IsZero()
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	at, _ = slices.BinarySearchFunc(s.claims[lane], claimedAt, time.Time.Compare)
	if s.claims[lane] = slices.Delete(s.claims[lane], at, at+1); len(s.claims[lane]) == 0 {
		delete(s.claims, lane)
	}
	s.queued--
	s.freed.Broadcast()
	return took
}

// retry calls try now, and again whenever a slot or room in the queue becomes free, until
// try returns true. When the time is over or ctx has ended, it calls try one last time. It
// holds mu during each call.
func (s *slots) retry(ctx context.Context, until time.Time, try func(last bool) (done bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := ctx.Err() != nil || !time.Now().Before(until)
	if try(last) || last {
		return
	}
	end := func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		last = true
		s.freed.Broadcast()
	}
	defer time.AfterFunc(time.Until(until), end).Stop()
	defer context.AfterFunc(ctx, end)()
	for s.freed.Wait(); !try(last) && !last; s.freed.Wait() {
	}
}

// preclaimSize returns how many of the rows, from the first one on, to insert together.
// While the next ones are inserted, these are executed. For an idle lane whose pace is
// not known, a few rows are inserted first, to measure it.
func (s *slots) preclaimSize(rows []trigger.Effect) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range rows {
		if outward(&rows[i]) {
			continue
		}
		lane := laneKey{rows[i].TenantID, rows[i].Lane}
		if s.isFast(lane) {
			return min(len(rows), laneQueueMax)
		}
		if room, _ := s.roomLocked(lane, time.Now()); (room > 0 || s.flows()) && s.isUnmeasured(lane) && s.lanes[lane] == 0 {
			return min(len(rows), paceKnown)
		}
	}
	return len(rows)
}

// admit reserves slots and room in the queue for rows that are about to be inserted, and
// records them in the groups. If there is not enough room for the rows of fast lanes, it waits:
// rows that are inserted as pending start later, and need a claim, which costs as much as the
// rest of their work. So under load, rows are inserted at the pace at which they are executed.
func (s *slots) admit(ctx context.Context, groups []*laneRows) {
	end := time.Now().Add(flowWait)
	for done := false; !done; {
		s.retry(ctx, time.Now().Add(preclaimWait), func(last bool) bool {
			stop := last && (ctx.Err() != nil || !s.flows() || !time.Now().Before(end))
			if done = s.admitLocked(groups) || stop; !done {
				s.cancelLocked(groups) // other lanes may use the room meanwhile
			}
			return done
		})
	}
}

// admitLocked reserves what is free now. It returns false if it is worth waiting for more.
func (s *slots) admitLocked(groups []*laneRows) (enough bool) {
	enough = true
	now := time.Now()
	for _, g := range groups {
		if p, _ := s.paces.Get(g.lane); p != nil && p.backlog {
			continue // the lane's older rows go first
		}
		// Prefer the queue: slots would be blocked while the rows are inserted.
		queued, full := s.enqueueLocked(g.lane, len(g.rows))
		room, _ := s.roomLocked(g.lane, now)
		g.queued, g.slots = queued, min(len(g.rows)-queued, room)
		s.takeLocked(g.lane, g.slots)
		// If the lane's pace is not known, wait until its rows in flight were measured, or until
		// some can begin.
		admitted := g.slots+queued == len(g.rows)
		measuring := s.isUnmeasured(g.lane) && (s.lanes[g.lane] != g.slots || s.flows())
		enough = enough && !full && (admitted || !measuring)
	}
	return enough
}

// cancel gives back what admit has reserved for the groups.
func (s *slots) cancel(groups []*laneRows) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cancelLocked(groups)
	s.freed.Broadcast()
}

func (s *slots) cancelLocked(groups []*laneRows) {
	for _, g := range groups {
		s.releaseLocked(g.lane, g.slots)
		s.queued -= g.queued
		g.slots, g.queued = 0, 0
	}
}
