package admission

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// visitsMax is how many lanes a worker visits concurrently. One tenant gets half of them, so that
	// its stalled commands don't stop the others (T6).
	visitsMax       = 32
	tenantVisitsMax = visitsMax / 2
	// lanesPerRound is how many lanes a round reads beyond those that are busy.
	lanesPerRound = 64
	// roundsKept is for how many rounds the latest visit of a lane is remembered.
	roundsKept = 2 * lanesPerRound
	// shareMin is how many rows a claim asks for at least, if there is room. Smaller claims would cost
	// too many commands.
	shareMin = 4
	// While crowdedLanes are due, a worker may leave a lane to another replica for up to leaveFor.
	crowdedLanes = 4
	leaveFor     = 500 * time.Millisecond
)

// Visits decides which due lanes a worker visits, and when it has to read them again. A visit claims rows
// of one lane and reschedules it. A round reads the due lanes and begins visits, but waits for none.
//
// It is safe for concurrent use, with one round at a time.
type Visits struct {
	pool *Pool
	wake func()

	mu     sync.Mutex
	active map[rows.Lane]*Visit
	due    map[rows.Lane]bool      // as far as is known; nil if the latest round had no free slot
	leftAt map[rows.Lane]time.Time // since when a due lane is left to another replica
	events events

	rounds   int
	servedIn map[rows.Lane]int // the latest round that gave a lane a slot
}

// events counts the reasons for a round.
type events struct{ marks, freedSlots int }

// NewVisits returns the visits of a worker. wake asks for a round.
func NewVisits(pool *Pool, wake func()) *Visits {
	return &Visits{
		pool: pool, wake: wake,
		active: make(map[rows.Lane]*Visit), leftAt: make(map[rows.Lane]time.Time), servedIn: make(map[rows.Lane]int),
	}
}

// Marked records that some lane may have become due. Call it before asking for a round.
func (s *Visits) Marked() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.events.marks++
}

// SlotFreed asks for a round if a lane may be waiting for a slot.
func (s *Visits) SlotFreed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.events.freedSlots++
	if s.anyWaitsLocked() {
		s.wake()
	}
}

// anyWaitsLocked reports whether a lane may be due and have no visit.
func (s *Visits) anyWaitsLocked() bool {
	for lane := range s.due {
		if s.active[lane] == nil {
			return true
		}
	}
	return s.due == nil
}

// Round is one reading of the due lanes.
type Round struct {
	// Limit is how many lanes to read.
	Limit int

	visits  *Visits
	crowded bool
	events  events
	// visited has the lanes whose visits may change them during the reading.
	visited map[rows.Lane]bool
}

// BeginRound is called before the due lanes are read. It returns nil if no slot is free. The next free
// slot then asks for a round.
func (s *Visits) BeginRound() *Round {
	s.mu.Lock()
	defer s.mu.Unlock()
	free, busyLanes := s.pool.Free()
	if free <= 0 {
		s.due = nil
		return nil
	}
	r := &Round{Limit: lanesPerRound + busyLanes + len(s.active), visits: s, events: s.events, visited: make(map[rows.Lane]bool)}
	for lane := range s.active {
		r.visited[lane] = true
	}
	return r
}

// Visit is the right to serve a lane, until End.
type Visit struct {
	Lane trigger.Lane
	Key  rows.Lane
	// Share is how many slots the lane may use. It is 0 if the lane is paused or stopped.
	Share int
	// StoppedUntil is set if the pool stops the lane.
	StoppedUntil time.Time
	// Probe is set if only one untried row may begin, because the lane's circuit breaker is open.
	Probe bool

	round *Round
	// held is the slot that the round has taken for the visit, so that slots go to the lanes in the round's order.
	// A visit takes further slots only for its claim.
	held Reservation
}

// Admit begins the visits of the lanes that the round has read, as far as there is room.
func (r *Round) Admit(lanes []trigger.Lane, access func(rows.Lane) rows.Access) (visits []*Visit) {
	s := r.visits
	s.mu.Lock()
	defer s.mu.Unlock()
	s.due = make(map[rows.Lane]bool, len(lanes))
	free, _ := s.pool.Free()
	s.sortLocked(lanes)
	for _, lane := range lanes {
		key := keyOf(lane)
		if s.due[key] { // a read repeats a lane that is rescheduled meanwhile
			continue
		}
		s.due[key] = true
		if r.visited[key] || !s.mayVisitLocked(key) {
			continue
		}
		v := &Visit{Lane: lane, Key: key, round: r, held: Reservation{Lane: key}}
		if !v.holdSlot(access(key)) {
			continue
		}
		if v.held.Slots > 0 {
			v.Share = max(shareMin, free/min(len(lanes), visitsMax))
			s.servedIn[key] = s.rounds
		}
		s.active[key] = v
		visits = append(visits, v)
	}
	r.crowded = len(lanes) >= crowdedLanes
	maps.DeleteFunc(s.leftAt, func(lane rows.Lane, _ time.Time) bool { return !s.due[lane] })
	return visits
}

// holdSlot takes a slot for a visit that may claim rows. It returns false if there is none.
func (v *Visit) holdSlot(access rows.Access) bool {
	pool := v.round.visits.pool
	if access == rows.Paused {
		return true
	}
	_, v.StoppedUntil = pool.Room(v.Key)
	v.Probe = access == rows.ProbesOnly || pool.allowsOnlyProbes(v.Key)
	switch {
	case v.Probe:
		v.held = pool.reserveProbe(v.Key)
	case v.StoppedUntil.IsZero():
		v.held = pool.Reserve(v.Key, 1, false)
	default:
		return true
	}
	return v.held.Slots > 0
}

func keyOf(lane trigger.Lane) rows.Lane { return rows.Lane{TenantID: lane.TenantID, Name: lane.Lane} }

// sortLocked puts the lanes of tenants with nothing in flight first, so that they need not wait behind tenants whose
// bots hang. Then come the lanes that were served the longest time ago. By due time alone, a lane that is
// marked all the time would always be the first.
func (s *Visits) sortLocked(lanes []trigger.Lane) {
	s.rounds++
	for key, n := range s.servedIn {
		if n < s.rounds-roundsKept {
			delete(s.servedIn, key)
		}
	}
	idle := s.pool.idleTenants(lanes)
	slices.SortStableFunc(lanes, func(a, b trigger.Lane) int {
		return cmp.Or(cmp.Compare(idle[b.TenantID], idle[a.TenantID]), cmp.Compare(s.servedIn[keyOf(a)], s.servedIn[keyOf(b)]), a.DueAt.Compare(b.DueAt))
	})
}

// mayVisitLocked applies the bounds. The bulk lanes of a connection share its allowance, and are visited one at a
// time: concurrent claims would each take all of it, and hand their rows back.
func (s *Visits) mayVisitLocked(lane rows.Lane) bool {
	hookID := bulkwork.ParseLane(lane.Name).HookID
	ofTenant := 0
	for other := range s.active {
		if other.TenantID != lane.TenantID {
			continue
		}
		if hookID != "" && bulkwork.ParseLane(other.Name).HookID == hookID {
			return false
		}
		ofTenant++
	}
	return len(s.active) < visitsMax && ofTenant < tenantVisitsMax
}

// Reserve is Pool.Reserve for the visit of a lane. The first reservation includes the slot that the visit holds.
func (s *Visits) Reserve(lane rows.Lane, n int, queue bool) Reservation {
	s.mu.Lock()
	defer s.mu.Unlock()
	v := s.active[lane]
	held := v.held
	v.held.Slots = 0
	if v.Probe {
		return held
	}
	return s.pool.extend(held, n, queue)
}

// Room returns how many slots of its share the visit could reserve now.
func (v *Visit) Room() int {
	room, _ := v.round.visits.pool.Room(v.Key)
	return min(v.Share, v.held.Slots+room)
}

// Leave reports whether to leave the lane to the replica that prefers it. While few lanes are due, duplicate visits
// cost less than the wait for that replica's poll. If the lane stays due, that replica is dead or needs help.
func (v *Visit) Leave() bool {
	s := v.round.visits
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leftAt[v.Key].IsZero() {
		s.leftAt[v.Key] = time.Now()
	}
	return v.round.crowded && time.Since(s.leftAt[v.Key]) < leaveFor
}

// TakeSlot passes the slot that the visit holds to an attempt, which releases it. Call it before Reserve.
func (v *Visit) TakeSlot() { v.held.Slots = 0 }

// Outcome is how a visit leaves its lane.
type Outcome int

const (
	// Blocked says that the lane may still be due, but that the visit is no reason for another one.
	Blocked Outcome = iota
	// Served says that the lane is no longer due.
	Served
	// More says that the lane may have more rows to claim.
	More
	// Left says that the lane is left to another replica.
	Left
)

// End ends the visit. Rounds have skipped its lane, so End asks for a round if one was due meanwhile. A blocked
// visit is no reason by itself, or blocked lanes would keep waking each other.
func (v *Visit) End(outcome Outcome) {
	s := v.round.visits
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pool.Release(v.held)
	delete(s.active, v.Key)
	again := s.events.marks != v.round.events.marks
	switch outcome {
	case Left:
		delete(s.due, v.Key)
	case Blocked:
		delete(s.leftAt, v.Key)
		again = again || s.events.freedSlots != v.round.events.freedSlots
	case Served:
		delete(s.leftAt, v.Key)
		delete(s.due, v.Key)
		again = again || s.anyWaitsLocked()
	case More:
		again = true
	}
	if again {
		s.wake()
	}
}
