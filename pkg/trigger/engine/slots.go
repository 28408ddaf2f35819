package engine

import (
	"context"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slots decides how many rows of which lane may begin an attempt now (W9, fair shares).
//
//   - Each attempt takes a slot. A lane may use at most 3/8 of them.
//   - The last eighth of the slots is for lanes that are known to be fast, and the very
//     last slot for due rows. A lane with nothing in flight may begin one due row in
//     any free slot.
//   - A launch that has waited for its bot for a second gives its slot back and waits
//     on, so bots that hang hold no slots. It still uses memory, which is counted in
//     places: one for each launch, and one more for each placeBytes of its body. A
//     tenant that has more places than are free, and more than there are slots, begins
//     nothing.
//   - A lane whose bot keeps failing is stopped for a while by its breaker.
//   - Rows of fast lanes are claimed before a slot is free, and wait in a queue.
//
// Functions whose names end in Locked need mu to be held.
type slots struct {
	mu    sync.Mutex
	size  int
	busy  int
	lanes map[laneKey]int // attempts in flight, with a slot or without

	places  int            // of all attempts in flight
	tenants map[string]int // their places, by tenant
	waiting int            // their places, of launches that gave their slots back

	queued  int                     // claimed rows that wait for a slot
	claims  map[laneKey][]time.Time // when the first of them were claimed, a time for each claim
	quickAt time.Time               // when a quick attempt last ended
	freed   *sync.Cond              // signalled when a slot, a place or room in the queue becomes free

	paces            cache.Map[laneKey, *pace]
	breakers         map[laneKey]*breaker
	failedRuns       map[laneKey]int // in a row
	openMin, openMax time.Duration   // how long a breaker stays open
}

const (
	// slotWaitMax is how long a launch keeps its slot while it waits for its bot.
	slotWaitMax = time.Second
	// waitingMax is how many places launches without a slot may have.
	waitingMax = 2000
	placeBytes = 64 << 10
	// sparePlaces are the last places that a tenant may take. They are for lanes that are
	// known to answer in time, and for one row of each lane that has nothing in flight.
	sparePlaces = waitingMax / 4
)

func newSlots(size int, openMin, openMax time.Duration) *slots {
	s := &slots{
		size: size, openMin: max(openMin, time.Millisecond), openMax: max(openMax, time.Millisecond),
		lanes: make(map[laneKey]int), breakers: make(map[laneKey]*breaker),
		tenants: make(map[string]int), claims: make(map[laneKey][]time.Time), failedRuns: make(map[laneKey]int),
	}
	s.freed = sync.NewCond(&s.mu)
	return s
}

// free returns how many slots are free, and how many lanes have attempts in flight.
func (s *slots) free() (n, busyLanes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size - s.busy, len(s.lanes)
}

// idleTenants returns 1 for each of the lanes' tenants that has nothing in flight.
func (s *slots) idleTenants(lanes []trigger.Lane) map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	idle := make(map[string]int)
	for _, l := range lanes {
		if s.tenants[l.TenantID] == 0 {
			idle[l.TenantID] = 1
		}
	}
	return idle
}

// room returns how many due rows of a lane may begin now. If the lane is stopped, it
// returns the time until then.
func (s *slots) room(lane laneKey, now time.Time) (n int, stoppedUntil time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.roomForDueLocked(lane, now)
}

// roomForDueLocked is roomLocked for due rows: a lane with nothing in flight may also use
// one of the slots that are left to others. If there is no room, new rows of the lane are
// not preclaimed until its due rows are claimed.
func (s *slots) roomForDueLocked(lane laneKey, now time.Time) (n int, stoppedUntil time.Time) {
	n, stoppedUntil = s.roomLocked(lane, now)
	if n == 0 && stoppedUntil.IsZero() && s.lanes[lane] == 0 && s.busy < s.size {
		n = 1
	}
	if n == 0 {
		s.paceLocked(lane).backlog = true
	}
	return n, stoppedUntil
}

// roomLocked returns how many rows of the lane may begin now, with some slots left to other
// lanes.
func (s *slots) roomLocked(lane laneKey, now time.Time) (n int, stoppedUntil time.Time) {
	most := s.mostLocked()
	if b := s.breakers[lane]; b != nil && b.most > 0 {
		if now.Before(b.heldUntil) {
			return 0, b.heldUntil
		}
		most = min(most, b.most)
	}
	have := s.tenants[lane.tenant]
	spare := s.size + waitingMax - s.places - have
	if have >= s.size && spare < sparePlaces && (spare < 0 || !s.takesAtMost(lane, slotWaitMax/2)) {
		if spare < 0 || s.lanes[lane] > 0 {
			return 0, now.Add(slotWaitMax)
		}
		most = 1
	}
	reserved := (s.size + 7) / 8
	if s.isFast(lane) {
		reserved = 1
	}
	return max(0, min(most-s.lanes[lane], s.size-s.busy-reserved)), time.Time{}
}

// takeUpTo takes slots for up to n due rows of the lane, and returns how many.
func (s *slots) takeUpTo(lane laneKey, n int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	room, _ := s.roomForDueLocked(lane, time.Now())
	n = min(n, room)
	s.takeLocked(lane, n)
	return n
}

// take takes a slot, even if none is free.
func (s *slots) take(lane laneKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.takeLocked(lane, 1)
}

func (s *slots) takeLocked(lane laneKey, n int) {
	if n == 0 {
		return
	}
	s.busy += n
	s.lanes[lane] += n
	s.addPlacesLocked(lane, n)
}

// release gives n slots of the lane back.
func (s *slots) release(lane laneKey, n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.releaseLocked(lane, n)
	s.freed.Broadcast()
}

func (s *slots) releaseLocked(lane laneKey, n int) {
	if n == 0 {
		return
	}
	s.busy -= n
	s.addPlacesLocked(lane, -n)
	if s.lanes[lane] -= n; s.lanes[lane] <= 0 {
		delete(s.lanes, lane)
	}
}

// addPlacesLocked adds n places to the lane's tenant; n may be negative.
func (s *slots) addPlacesLocked(lane laneKey, n int) {
	s.places += n
	if s.tenants[lane.tenant] += n; s.tenants[lane.tenant] == 0 {
		delete(s.tenants, lane.tenant)
	}
}

// lend is called when a launch begins. If the launch still waits for its bot after
// slotWaitMax, lend gives its slot back, as long as there are enough places, and calls
// onWait. Call the returned function when the bot has answered. It takes a slot again, even
// if none is free, because the attempt ends soon.
func (s *slots) lend(lane laneKey, places int, onWait func()) (answered func()) {
	lent, over := false, false
	s.mu.Lock()
	s.addPlacesLocked(lane, places-1)
	s.mu.Unlock()
	timer := time.AfterFunc(slotWaitMax, func() {
		s.mu.Lock()
		if lent = !over && s.waiting+places <= waitingMax; lent {
			s.busy--
			s.waiting += places
			s.recordDurationLocked(lane, slotWaitMax)
			s.freed.Broadcast()
		}
		s.mu.Unlock()
		onWait()
	})
	return func() {
		timer.Stop()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.addPlacesLocked(lane, 1-places)
		if over = true; lent {
			s.busy++
			s.waiting -= places
		}
	}
}

// lendingLauncher launches bots for the rows of one lane. Launches that wait for their bots
// give their slots back (slots.lend).
type lendingLauncher struct {
	trigger.Launcher
	slots  *slots
	lane   laneKey
	onWait func()
}

// Launch implements trigger.Launcher.
func (l lendingLauncher) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	defer l.slots.lend(l.lane, 1+len(r.Body)/placeBytes, l.onWait)()
	return l.Launcher.Launch(ctx, r)
}
