package admission

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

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
	laneQueueMax = 256
	queueMax     = 512
	// preclaimWait is how long rows that are about to be inserted wait for room. While launches
	// flow, because a quick one has ended within preclaimWait, they wait up to flowWait.
	preclaimWait = 200 * time.Millisecond
	flowWait     = time.Second
)

// These limits grow while the database is slow. An attempt then waits for its reads, and a claim for its writes.
// With fixed limits, no lane would be fast, and each claim would get only a few rows when claims cost the most.
var (
	// fastAttempt takes the place of fastMax for a lane whose requests are within fastMax.
	fastAttempt = batch.Limit{Commands: 4, Min: fastMax, Max: 2 * time.Second}
	queueFor    = batch.Limit{Commands: 16, Min: 200 * time.Millisecond, Max: 8 * time.Second}
)

// pace is how long a lane's attempts take, and whether the lane keeps up.
type pace struct {
	samples int // attempts that were measured, up to paceKnown
	mean    time.Duration
	// requests and requestMean are the same for the attempts' requests to the bot or the tracker.
	requests    int
	requestMean time.Duration
	yielded     int  // attempts that wait for a permit
	backlog     bool // the lane has more due rows than there was room for
	// ofMembers is set for a members' bot. lent counts the attempts that wait for the bot without a slot, and bodyPlaces
	// the places that large bodies add.
	ofMembers        bool
	lent, bodyPlaces int
}

func (p *pace) recordRequest(took time.Duration) {
	p.requests = min(p.requests+1, paceKnown)
	p.requestMean += (took - p.requestMean) / time.Duration(p.requests)
}

// RecordDuration records how long an attempt in the lane took.
func (p *Pool) RecordDuration(lane rows.Lane, took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.recordDurationLocked(lane, took)
}

func (p *Pool) recordDurationLocked(lane rows.Lane, took time.Duration) {
	if took <= fastMax {
		p.quickAt = time.Now()
	}
	pace := p.paceLocked(lane)
	pace.samples = min(pace.samples+1, paceKnown)
	pace.mean += (took - pace.mean) / time.Duration(pace.samples)
}

// RecordBacklog records whether a lane has more due rows than its last claim took.
func (p *Pool) RecordBacklog(lane rows.Lane, backlog bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.paceLocked(lane).backlog = backlog
}

// paceLocked returns the lane's pace, which the caller may change.
func (p *Pool) paceLocked(lane rows.Lane) *pace {
	return p.paces.GetOrCreate(lane, pacesMax, func() *pace { return &pace{} })
}

// isFast reports whether the lane's attempts are known to be short, apart from waiting for a slow database.
func (p *Pool) isFast(lane rows.Lane) bool {
	if pace, _ := p.paces.Get(lane); pace != nil && pace.requestMean <= fastMax {
		return p.takesAtMost(lane, fastAttempt.On(p.Store))
	}
	return p.takesAtMost(lane, fastMax)
}

// flows reports whether launches flow. Otherwise the slots may be taken by bots that hang.
func (p *Pool) flows() bool { return time.Since(p.quickAt) < preclaimWait }

// takesAtMost reports whether the lane's attempts are known to take d or less.
func (p *Pool) takesAtMost(lane rows.Lane, d time.Duration) bool {
	pace, _ := p.paces.Get(lane)
	return pace != nil && pace.samples >= paceKnown && pace.mean <= d && p.breakers[lane] == nil
}

// isUnmeasured reports whether the lane's pace is not known yet.
func (p *Pool) isUnmeasured(lane rows.Lane) bool {
	pace, _ := p.paces.Get(lane)
	return (pace == nil || pace.samples < paceKnown) && p.breakers[lane] == nil
}

// Reservation is room for rows of one lane. Each row uses a slot, which it releases after its attempt, or
// waits in the queue (Await). Release what no row uses.
type Reservation struct {
	Lane          rows.Lane
	Slots, Queued int
	// Probe is set if the slot is for an untried row that passes an open circuit breaker.
	Probe bool
}

// Size returns how many rows the reservation is for.
func (r Reservation) Size() int { return r.Slots + r.Queued }

// Reserve reserves up to n slots for due rows of a lane. If it gets one and queue is set, it also
// reserves the lane's share of the queue.
func (p *Pool) Reserve(lane rows.Lane, n int, queue bool) Reservation {
	return p.extend(Reservation{Lane: lane}, n, queue)
}

// extend is Reserve for a lane that holds some of the n slots already. It releases them if its breaker has opened
// since, or if they have turned out to exceed the members' share.
func (p *Pool) extend(r Reservation, n int, queue bool) Reservation {
	p.mu.Lock()
	defer p.mu.Unlock()
	lane := r.Lane
	now := time.Now()
	room, _ := p.roomForDueLocked(lane, now)
	b := p.breakers[lane]
	if stopped := b != nil && now.Before(b.heldUntil); stopped || p.membersRoomLocked(lane) < 0 {
		p.releaseLocked(r)
		p.freed.Broadcast()
		return Reservation{Lane: lane}
	}
	added := min(n-r.Slots, room)
	p.takeLocked(lane, added)
	r.Slots += added
	if queue && r.Slots > 0 {
		r.Queued, _ = p.enqueueLocked(lane, laneQueueMax)
	}
	return r
}

// enqueueLocked reserves room in the queue for up to want rows of the lane. Only fast lanes get any,
// so that rows don't use up their lease in the queue. It reports full if the lane got less than its
// share, because other lanes' rows fill the queue.
func (p *Pool) enqueueLocked(lane rows.Lane, want int) (n int, full bool) {
	if !p.isFast(lane) {
		return 0, false
	}
	laneSlots := max(1, min(p.size*3/8, p.size/max(1, len(p.lanes))))
	finished := int(queueFor.On(p.Store)/max(p.paceLocked(lane).mean, time.Microsecond)) * laneSlots
	share := min(want, finished-len(p.claims[lane]), laneQueueMax) // a waiting claim has at least one row in the queue
	n = max(0, min(share, queueMax-p.queued))
	p.queued += n
	return n, n < share
}

// Await takes a slot for a queued row of the lane as soon as one is free, and removes the row from the
// queue. Rows that were claimed earlier go first. It returns false if there was no slot until the
// given time, the lane was stopped or ctx has ended.
func (p *Pool) Await(ctx context.Context, lane rows.Lane, claimedAt, until time.Time) (took bool) {
	p.mu.Lock()
	at, _ := slices.BinarySearchFunc(p.claims[lane], claimedAt, time.Time.Compare)
	p.claims[lane] = slices.Insert(p.claims[lane], at, claimedAt)
	p.mu.Unlock()
	p.retry(ctx, until, func(last bool) (done bool) {
		n, stoppedUntil := p.roomLocked(lane, time.Now())
		if took = n > 0 && !last && p.claims[lane][0].Equal(claimedAt); took {
			p.takeLocked(lane, 1)
		}
		return took || !stoppedUntil.IsZero()
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	at, _ = slices.BinarySearchFunc(p.claims[lane], claimedAt, time.Time.Compare)
	if p.claims[lane] = slices.Delete(p.claims[lane], at, at+1); len(p.claims[lane]) == 0 {
		delete(p.claims, lane)
	}
	p.queued--
	p.freed.Broadcast()
	return took
}

// retry calls try now, and again whenever a slot or room in the queue becomes free, until
// try returns true. When the time is over or ctx has ended, it calls try one last time. It
// holds mu during each call.
func (p *Pool) retry(ctx context.Context, until time.Time, try func(last bool) (done bool)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := ctx.Err() != nil || !time.Now().Before(until)
	if try(last) || last {
		return
	}
	defer batch.Idle(ctx)() // the other members of a cohort may hold the slots
	end := func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		last = true
		p.freed.Broadcast()
	}
	defer time.AfterFunc(time.Until(until), task.Guard(nil, end)).Stop()
	defer context.AfterFunc(ctx, task.Guard(nil, end))()
	for p.freed.Wait(); !try(last) && !last; p.freed.Wait() {
	}
}

// InsertSize returns how many of the new rows, from the first one on, to insert together. While the
// next ones are inserted, these are executed. For an idle lane whose pace is not known, a few rows are
// inserted first, to measure it.
func (p *Pool) InsertSize(batch []trigger.Effect) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range batch {
		if batch[i].Job().ForHook() {
			continue
		}
		lane := rows.LaneOf(&batch[i])
		if p.isFast(lane) {
			return min(len(batch), laneQueueMax)
		}
		if batch[i].Members != "" && batch[i].Job().ForBot() { // the tenant's other rows must not wait for its measurement
			continue
		}
		if room, _ := p.roomLocked(lane, time.Now()); (room > 0 || p.flows()) && p.isUnmeasured(lane) && p.lanes[lane] == 0 {
			return min(len(batch), paceKnown)
		}
	}
	return len(batch)
}

// Demand is a number of new rows of one lane.
type Demand struct {
	Lane rows.Lane
	Rows int
}

// ReserveNew returns a reservation for each demand, for rows that are about to be inserted. If there
// is not enough room for the rows of fast lanes, it waits: rows that are inserted as pending start
// later, and need a claim, which costs as much as the rest of their work. So under load, rows are
// inserted at the pace at which they are executed.
func (p *Pool) ReserveNew(ctx context.Context, demands []Demand) (reserved []Reservation) {
	end := time.Now().Add(flowWait)
	for done := false; !done; {
		p.retry(ctx, time.Now().Add(preclaimWait), func(last bool) bool {
			stop := last && (ctx.Err() != nil || !p.flows() || !time.Now().Before(end))
			reserved, done = p.reserveNewLocked(demands)
			if done = done || stop; !done {
				for _, r := range reserved { // other lanes may use the room meanwhile
					p.releaseLocked(r)
				}
			}
			return done
		})
	}
	return reserved
}

// reserveNewLocked reserves what is free now. It returns false if it is worth waiting for more.
func (p *Pool) reserveNewLocked(demands []Demand) (reserved []Reservation, enough bool) {
	reserved = make([]Reservation, len(demands))
	enough = true
	now := time.Now()
	for i, d := range demands {
		reserved[i].Lane = d.Lane
		if pace, _ := p.paces.Get(d.Lane); pace != nil && pace.backlog {
			continue // the lane's older rows go first
		}
		// Prefer the queue: slots would be blocked while the rows are inserted.
		queued, full := p.enqueueLocked(d.Lane, d.Rows)
		room, _ := p.roomLocked(d.Lane, now)
		r := Reservation{Lane: d.Lane, Slots: min(d.Rows-queued, room), Queued: queued}
		p.takeLocked(d.Lane, r.Slots)
		reserved[i] = r
		// If the lane's pace is not known, wait until its rows in flight were measured, or until
		// some can begin.
		measuring := p.isUnmeasured(d.Lane) && (p.lanes[d.Lane] != r.Slots || p.flows())
		worthWaiting := full || (r.Size() < d.Rows && measuring)
		enough = enough && (!worthWaiting || p.isOfMembers(d.Lane)) // the tenant's other rows would wait too
	}
	return reserved, enough
}
