// Package admission decides how many rows of which lane a worker may begin now (W9, fair shares). It
// keeps its state in memory, and does no I/O.
//
//   - Each attempt takes one of the worker's slots. A lane may use at most 3/8 of them.
//   - The last eighth of the slots is for lanes that are known to be fast, and the very last slot for
//     due rows. A lane with nothing in flight may begin one due row in any free slot.
//   - A launch that has waited a second for its bot releases its slot, so bots that hang hold none.
//     It still uses memory, which is counted in places: one for each launch, and one more for each
//     64 KiB of its body. A tenant that has more places than are free, and more than there are slots,
//     begins nothing.
//   - The bots of a tenant's members take at most half of the slots, and half of the places that the tenant could take.
//   - A circuit breaker stops a lane whose bot keeps failing.
//   - Rows of fast lanes are claimed before a slot is free, and wait in a queue.
//   - Up to 32 lanes are visited concurrently, but rows with expired leases are reclaimed one at a time.
package admission

import (
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// slotWaitMax is how long a launch keeps its slot while it waits for its bot.
	slotWaitMax = time.Second
	// waitingMax is how many places launches without a slot may have.
	waitingMax = 2000
	placeBytes = 64 << 10
	// sparePlaces are the last places that a tenant may take. They are for lanes that are
	// known to respond in time, and for one row of each lane that has nothing in flight.
	sparePlaces = waitingMax / 4
)

// Pool has the slots of one worker. It is safe for concurrent use. Methods whose names end in Locked
// need mu to be held.
type Pool struct {
	// Store, if it is set before the first call, tells how slow the database is.
	Store batch.Timed

	mu    sync.Mutex
	size  int
	busy  int
	lanes map[rows.Lane]int // attempts in flight, with a slot or without

	places  int            // of all attempts in flight
	tenants map[string]int // their places, by tenant
	waiting int            // their places, of launches that have released their slots

	queued  int                       // claimed rows that wait for a slot
	claims  map[rows.Lane][]time.Time // when the first of them were claimed, a time for each claim
	quickAt time.Time                 // when a quick attempt last ended
	freed   *sync.Cond                // signalled when a slot, a place or room in the queue becomes free

	paces            cache.Map[rows.Lane, *pace]
	breakers         map[rows.Lane]*breaker
	failedRuns       map[rows.Lane]int // consecutive ones
	openMin, openMax time.Duration
}

// NewPool returns a pool of size slots, whose circuit breakers stay open for openMin at first, and for
// openMax at most.
func NewPool(size int, openMin, openMax time.Duration) *Pool {
	p := &Pool{
		size: size, openMin: max(openMin, time.Millisecond), openMax: max(openMax, time.Millisecond),
		lanes: make(map[rows.Lane]int), breakers: make(map[rows.Lane]*breaker),
		tenants: make(map[string]int), claims: make(map[rows.Lane][]time.Time), failedRuns: make(map[rows.Lane]int),
	}
	p.freed = sync.NewCond(&p.mu)
	return p
}

// Gauges is a pool's current load.
type Gauges struct {
	Busy, Free int // slots
	Queued     int // claimed rows that wait for a slot
	Waiting    int // places of launches that wait for their bot without a slot
	// Open circuit breakers stop their lanes; HalfOpen ones allow one row.
	Open, HalfOpen int
}

// Gauges returns the current load.
func (p *Pool) Gauges() Gauges {
	p.mu.Lock()
	defer p.mu.Unlock()
	g := Gauges{Busy: p.busy, Free: max(0, p.size-p.busy), Queued: p.queued, Waiting: p.waiting}
	now := time.Now()
	for _, b := range p.breakers {
		switch {
		case b.limit == 0:
		case now.Before(b.openUntil):
			g.Open++
		default:
			g.HalfOpen++
		}
	}
	return g
}

// Free returns how many slots are free, and how many lanes have attempts in flight.
func (p *Pool) Free() (n, busyLanes int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.size - p.busy, len(p.lanes)
}

// idleTenants returns 1 for each of the lanes' tenants that has nothing in flight.
func (p *Pool) idleTenants(lanes []trigger.Lane) map[string]int {
	p.mu.Lock()
	defer p.mu.Unlock()
	idle := make(map[string]int)
	for _, l := range lanes {
		if p.tenants[l.TenantID] == 0 {
			idle[l.TenantID] = 1
		}
	}
	return idle
}

// Room returns how many due rows of a lane may begin now. If the lane is stopped, it returns until when.
func (p *Pool) Room(lane rows.Lane) (n int, stoppedUntil time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.roomForDueLocked(lane, time.Now())
}

// roomForDueLocked is roomLocked for due rows: a lane with nothing in flight may also use
// one of the slots that are left to others. If there is no room, new rows of the lane are
// not preclaimed until its due rows are claimed.
func (p *Pool) roomForDueLocked(lane rows.Lane, now time.Time) (n int, stoppedUntil time.Time) {
	n, stoppedUntil = p.roomLocked(lane, now)
	if n == 0 && stoppedUntil.IsZero() && p.mayBeginOneLocked(lane) {
		n = 1
	} else if len(p.claims[lane]) > 0 {
		n = 0 // the rows in its queue go first
	}
	if n == 0 {
		p.paceLocked(lane).backlog = true
	}
	return n, stoppedUntil
}

func (p *Pool) mayBeginOneLocked(lane rows.Lane) bool { return p.lanes[lane] == 0 && p.busy < p.size }

// roomLocked returns how many rows of the lane may begin now, with some slots left to other lanes.
func (p *Pool) roomLocked(lane rows.Lane, now time.Time) (n int, stoppedUntil time.Time) {
	limit := p.laneLimit()
	if pace, _ := p.paces.Get(lane); pace != nil && pace.requests >= paceKnown && pace.requestMean <= fastMax {
		limit += min(pace.yielded, 2*limit) // quick requests that wait for their permits don't overlap
	}
	if b := p.breakers[lane]; b != nil && b.limit > 0 {
		if now.Before(b.heldUntil) {
			return 0, b.heldUntil
		}
		limit = min(limit, b.limit)
	}
	return p.shareLocked(lane, limit, now)
}

// shareLocked is roomLocked for a lane that may have up to limit rows in flight.
func (p *Pool) shareLocked(lane rows.Lane, limit int, now time.Time) (n int, stoppedUntil time.Time) {
	have := p.tenants[lane.TenantID]
	spare := p.size + waitingMax - p.places - have
	if have >= p.size && spare < sparePlaces && (spare < 0 || !p.takesAtMost(lane, slotWaitMax/2)) {
		if spare < 0 || p.lanes[lane] > 0 {
			return 0, now.Add(slotWaitMax)
		}
		limit = 1
	}
	reserved := p.reservedSlots()
	if p.isFast(lane) {
		reserved = 1
	}
	ofMembers := p.membersLimitLocked(lane)
	if ofMembers == 0 && p.lanes[lane] == 0 {
		return 0, now.Add(membersRest)
	}
	return max(0, min(limit-p.lanes[lane], p.size-p.busy-reserved, ofMembers)), time.Time{}
}

// reservedSlots returns how many slots are left to fast and idle lanes.
func (p *Pool) reservedSlots() int { return (p.size + 7) / 8 }

// laneLimit returns how many rows a lane may have in flight.
func (p *Pool) laneLimit() int { return waitcause.LaneShare(p.size) }

// Take takes a slot, even if none is free.
func (p *Pool) Take(lane rows.Lane) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.takeLocked(lane, 1)
}

// TakeSpare takes a slot for a row that is claimed without a visit, if due rows don't need it.
func (p *Pool) TakeSpare(lane rows.Lane) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	olderRows := p.paceLocked(lane).backlog || len(p.claims[lane]) > 0
	if room, _ := p.roomLocked(lane, time.Now()); room == 0 || olderRows {
		return false
	}
	p.takeLocked(lane, 1)
	return true
}

func (p *Pool) takeLocked(lane rows.Lane, n int) {
	if n == 0 {
		return
	}
	p.busy += n
	p.lanes[lane] += n
	p.addPlacesLocked(lane, n)
}

// Release releases slots and room in the queue.
func (p *Pool) Release(r Reservation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.releaseLocked(r)
	p.freed.Broadcast()
}

func (p *Pool) releaseLocked(r Reservation) {
	p.queued -= r.Queued
	if r.Slots == 0 {
		return
	}
	p.busy -= r.Slots
	p.addPlacesLocked(r.Lane, -r.Slots)
	if p.lanes[r.Lane] -= r.Slots; p.lanes[r.Lane] <= 0 {
		delete(p.lanes, r.Lane)
	}
}

// addPlacesLocked adds n places to the lane's tenant; n may be negative.
func (p *Pool) addPlacesLocked(lane rows.Lane, n int) {
	p.places += n
	if p.tenants[lane.TenantID] += n; p.tenants[lane.TenantID] == 0 {
		delete(p.tenants, lane.TenantID)
	}
}

// Yield releases an attempt's slot during a short wait before its request, and calls onFree. done takes a slot
// again, even if none is free.
func (p *Pool) Yield(lane rows.Lane, onFree func()) (done func()) {
	p.mu.Lock()
	p.busy--
	pace := p.paceLocked(lane)
	pace.yielded++
	p.freed.Broadcast()
	p.mu.Unlock()
	onFree()
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.busy++
		pace.yielded--
	}
}

// Lend is called when a request with a body of the given size begins. If there is no response after a
// second, it releases the attempt's slot, provided that there are enough places, and calls onWait.
// Call done when the response has come. That takes a slot again, even if none is free, because the
// attempt ends soon.
func (p *Pool) Lend(lane rows.Lane, bodyBytes int, onWait func()) (done func()) {
	began := time.Now()
	takeBack := p.LendUntimed(lane, bodyBytes, onWait)
	return func() {
		p.mu.Lock()
		p.paceLocked(lane).recordRequest(time.Since(began))
		p.mu.Unlock()
		takeBack()
	}
}

// LendUntimed is Lend for a look-up that a cache may answer. A quick response says nothing about the lane's pace.
func (p *Pool) LendUntimed(lane rows.Lane, bodyBytes int, onWait func()) (done func()) {
	places := 1 + bodyBytes/placeBytes
	lent, over := false, false
	p.mu.Lock()
	pace := p.paceLocked(lane)
	pace.bodyPlaces += places - 1
	p.addPlacesLocked(lane, places-1)
	p.mu.Unlock()
	timer := time.AfterFunc(slotWaitMax, task.Guard(nil, func() {
		defer onWait()
		p.mu.Lock()
		defer p.mu.Unlock()
		if lent = !over && p.waiting+places <= waitingMax; lent {
			p.busy--
			p.waiting += places
			pace.lent++
			p.recordDurationLocked(lane, slotWaitMax)
			p.paceLocked(lane).recordRequest(slotWaitMax)
			p.freed.Broadcast()
		}
	}))
	return func() {
		timer.Stop()
		p.mu.Lock()
		defer p.mu.Unlock()
		p.addPlacesLocked(lane, 1-places)
		pace.bodyPlaces -= places - 1
		if over = true; lent {
			p.busy++
			p.waiting -= places
			pace.lent--
		}
	}
}
