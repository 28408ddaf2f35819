package admission

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// quickLane returns 64 slots, and a lane that is known to be fast.
func quickLane() (*Pool, rows.Lane) {
	s := NewPool(64, time.Second, time.Minute)
	lane := rows.Lane{TenantID: "acme", Name: "bot"}
	for range paceKnown {
		s.RecordDuration(lane, time.Millisecond)
	}
	return s, lane
}

// admitted asks for n rows of the lane. It returns how many were admitted, and how long
// that took.
func admitted(ctx context.Context, s *Pool, lane rows.Lane, n int) (admitted int, took time.Duration) {
	began := time.Now()
	reserved := s.ReserveNew(ctx, []Demand{{lane, n}})
	return reserved[0].Size(), time.Since(began)
}

// enqueue reserves room in the queue alone.
func (p *Pool) enqueue(lane rows.Lane, want int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	n, _ := p.enqueueLocked(lane, want)
	return n
}

// TestW9_SlotsAreLeftToOthers: an eighth of the slots is reserved for fast lanes, and the
// last slot for due rows. A lane with nothing in flight may begin one due row in any
// slot.
func TestW9_SlotsAreLeftToOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, fast := quickLane()
		for i := range 56 {
			s.Take(rows.Lane{TenantID: "other", Name: strconv.Itoa(i)})
		}
		fresh := rows.Lane{TenantID: "acme", Name: "fresh"}
		n, _ := admitted(t.Context(), s, fresh, 5)
		require.Zero(t, n)
		require.Equal(t, 1, s.Reserve(fresh, 5, false).Slots)
		require.Zero(t, s.Reserve(fresh, 5, false).Slots, "it has a row in flight")
		require.Equal(t, 6, s.Reserve(fast, 10, false).Slots)
		began := time.Now()
		time.AfterFunc(50*time.Millisecond, func() { s.Release(Reservation{Lane: fresh, Slots: 1}) })
		require.True(t, s.Await(t.Context(), fast, began, began.Add(2*time.Second)))
		require.Equal(t, 50*time.Millisecond, time.Since(began))
		require.Equal(t, 1, s.Reserve(fresh, 5, false).Slots, "the last one")
	})
}

// TestW9_OlderRowsGoFirst: while a lane has more due rows than its last claim took, no
// new rows are preclaimed.
func TestW9_OlderRowsGoFirst(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, lane := quickLane()
		s.RecordBacklog(lane, true)
		n, took := admitted(t.Context(), s, lane, 10)
		require.Zero(t, n)
		require.Zero(t, took, "the drain does not wait for them")
		s.RecordBacklog(lane, false)
		n, _ = admitted(t.Context(), s, lane, 10)
		require.Equal(t, 10, n)
	})
}

// TestW5_ADueRowGoesBeforeNewOnes: if there was no room for a due row, no new rows are
// preclaimed before it.
func TestW5_ADueRowGoesBeforeNewOnes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, lane := quickLane()
		require.Equal(t, 24, s.Reserve(lane, 64, false).Slots)
		n, _ := s.Room(lane)
		require.Zero(t, n)
		s.Release(Reservation{Lane: lane, Slots: 24})
		n, _ = admitted(t.Context(), s, lane, 10)
		require.Zero(t, n)
		s.RecordBacklog(lane, false)
		n, _ = admitted(t.Context(), s, lane, 10)
		require.Equal(t, 10, n)
	})
}

// New rows arrive one by one, faster than their bot takes them. If all were queued, a retry behind them would wait
// until it is handed back.
func TestW5_SingleRowsShareTheQueueOfTheirLane(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, lane := NewPool(8, time.Second, time.Minute), rows.Lane{TenantID: "acme", Name: "bot"}
		for range paceKnown {
			s.RecordDuration(lane, queueFor.Min/5)
		}
		require.Equal(t, 3, s.Reserve(lane, 8, false).Slots)
		for range 100 {
			if n, _ := admitted(t.Context(), s, lane, 1); n == 1 {
				go s.Await(t.Context(), lane, time.Now(), time.Now().Add(time.Minute))
				synctest.Wait()
			}
		}
		require.Equal(t, 3*5, s.Gauges().Queued)
	})
}

func TestW5_AClaimLeavesAFreeSlotToQueuedRows(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, lane := quickLane()
		require.Equal(t, 24, s.Reserve(lane, 64, true).Slots)
		go s.Await(t.Context(), lane, time.Now(), time.Now().Add(time.Minute))
		synctest.Wait()
		s.mu.Lock()
		s.releaseLocked(Reservation{Lane: lane, Slots: 1}) // the queued row has not woken yet
		s.mu.Unlock()
		require.Zero(t, s.Reserve(lane, 64, true).Size())

		s.Release(Reservation{Lane: lane, Slots: 1})
		synctest.Wait()
		require.Equal(t, 1, s.Reserve(lane, 64, true).Slots)
	})
}

func TestW9_QueuedRowsDontKeepTheirLaneFromTheLastSlot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, lane := quickLane()
		for i := range 63 {
			s.Take(rows.Lane{TenantID: "other", Name: strconv.Itoa(i)})
		}
		require.Equal(t, 1, s.enqueue(lane, 1))
		go s.Await(t.Context(), lane, time.Now(), time.Now().Add(time.Minute))
		synctest.Wait()
		require.Equal(t, 1, s.Reserve(lane, 64, false).Slots)
	})
}

// TestPreclaimsWaitForRoom: the rows of a fast lane wait until there is room for all of
// them, but not longer than preclaimWait, and not after the tail was stopped.
func TestPreclaimsWaitForRoom(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, lane := quickLane()
		queued := s.enqueue(lane, laneQueueMax)
		for s.enqueue(lane, laneQueueMax) > 0 {
			queued += laneQueueMax
		}
		require.Equal(t, queueMax, queued)
		n, took := admitted(t.Context(), s, lane, laneQueueMax)
		require.Equal(t, 24, n, "slots, but no room in the queue")
		require.Equal(t, preclaimWait, took)
		for range 24 {
			s.Release(Reservation{Lane: lane, Slots: 1})
		}
		time.AfterFunc(30*time.Millisecond, func() { s.Release(Reservation{Queued: laneQueueMax - 1}) })
		time.AfterFunc(45*time.Millisecond, func() {
			require.Equal(t, laneQueueMax-1, s.enqueue(lane, laneQueueMax), "room that is not enough is given back meanwhile")
		})
		time.AfterFunc(50*time.Millisecond, func() { s.Release(Reservation{Queued: laneQueueMax - 1}) })
		time.AfterFunc(60*time.Millisecond, func() { s.Release(Reservation{Queued: 1}) })
		n, took = admitted(t.Context(), s, lane, laneQueueMax)
		require.Equal(t, laneQueueMax, n)
		require.Equal(t, 60*time.Millisecond, took)
		require.Equal(t, queueMax, s.queued)
		require.Zero(t, s.busy, "slots are not held while rows are written")
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(10*time.Millisecond, cancel)
		_, took = admitted(ctx, s, lane, laneQueueMax)
		require.Equal(t, 10*time.Millisecond, took)
	})
}

// rowsOf returns n rows of the lane.
func rowsOf(lane rows.Lane, n int) []trigger.Effect {
	batch := make([]trigger.Effect, n)
	for i := range batch {
		batch[i] = trigger.Effect{TenantID: lane.TenantID, Lane: lane.Name}
	}
	return batch
}

// TestT6_NewLanesDontWaitForOthersSlots: the slots are taken by other lanes with slow
// bots. Rows of a lane whose pace is not known are then inserted without a wait. Waiting
// would not help: the lane has nothing in flight that could be measured.
func TestT6_NewLanesDontWaitForOthersSlots(t *testing.T) {
	t.Parallel()
	for name, taken := range map[string]int{"no slot is free": 64, "the free slots are reserved for claims": 60} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s, lane := NewPool(64, time.Second, time.Minute), rows.Lane{TenantID: "acme", Name: "bot"}
				for range taken {
					s.Take(rows.Lane{TenantID: "slow", Name: "bot"})
				}
				require.Equal(t, 500, s.InsertSize(rowsOf(lane, 500)))
				for range 3 {
					_, took := admitted(t.Context(), s, lane, 500)
					require.Zero(t, took)
				}
			})
		})
	}
}

// TestT6_ABotThatHangsDelaysDrainsForASecond: the rows of a new lane wait until its first
// rows are measured, but not longer than a second in all. So a bot that hangs does not
// delay the drains of other tenants.
func TestT6_ABotThatHangsDelaysDrainsForASecond(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, lane := NewPool(64, time.Second, time.Minute), rows.Lane{TenantID: "acme", Name: "hangs"}
		require.Equal(t, paceKnown, s.InsertSize(rowsOf(lane, 100)))
		n, _ := admitted(t.Context(), s, lane, paceKnown)
		require.Equal(t, paceKnown, n)
		for range n {
			defer s.Lend(lane, 0, func() {})()
		}
		var waited time.Duration
		for range 20 {
			_, took := admitted(t.Context(), s, lane, 100)
			waited += took
		}
		require.Positive(t, waited)
		require.LessOrEqual(t, waited, slotWaitMax)
	})
}

// TestT6_ALaneThatWasFastDoesNotKeepTheQueue: after a launch that took a second, its lane
// gets no room in the queue and delays no drain, until its bot is known to be fast again.
func TestT6_ALaneThatWasFastDoesNotKeepTheQueue(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, lane := quickLane()
		require.Positive(t, s.enqueue(lane, 1))
		s.Take(lane)
		back := s.Lend(lane, 0, func() {}) // and its bot hangs from now on
		time.Sleep(slotWaitMax)
		synctest.Wait()
		require.Zero(t, s.busy)
		require.Zero(t, s.enqueue(lane, laneQueueMax))
		_, took := admitted(t.Context(), s, lane, laneQueueMax)
		require.Zero(t, took)
		back()
		for range 30 {
			s.RecordDuration(lane, time.Millisecond)
		}
		require.Positive(t, s.enqueue(lane, 10))
	})
}
