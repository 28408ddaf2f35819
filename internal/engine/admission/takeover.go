package admission

import (
	"context"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// SearchEvery is how often a lane is searched for expired leases.
const SearchEvery = time.Second

// takeoversMax is the most reclaimed rows in flight.
const takeoversMax = 8

// Takeover limits how many reclaimed rows are in flight (W4, lost leases). Such a row may
// have killed its last worker. If it kills this one too, each row in flight loses an
// attempt. So the first reclaimed row is executed alone. Each row whose attempt ends, or
// waits for its bot, allows one more row in flight: two, three, up to takeoversMax. While
// a row is in flight that has lost several leases, no other one begins.
type Takeover struct {
	reclaiming  chan struct{} // holds an element between Acquire and Release
	searchAfter cache.Map[rows.Lane, time.Time]

	mu                 sync.Mutex
	inFlight, survived int
	suspect            bool      // a row in flight has lost several leases
	last               time.Time // when the latest row began
}

// NewTakeover returns the takeovers of a worker.
func NewTakeover() *Takeover { return &Takeover{reclaiming: make(chan struct{}, 1)} }

// Searches reports whether a lane should be searched for expired leases now.
func (t *Takeover) Searches(lane rows.Lane) bool {
	after, _ := t.searchAfter.Get(lane)
	return !time.Now().Before(after) && t.mayBegin()
}

// FoundNone records that a search, which began at a time, has found no expired lease.
func (t *Takeover) FoundNone(lane rows.Lane, began time.Time) {
	t.searchAfter.Put(lane, began.Add(SearchEvery), pacesMax)
}

// Acquire reports whether the caller may reclaim a row. If so, it calls Release afterwards, and after Begin. Only
// one caller reclaims at a time, because its row decides whether another may begin. The others wait for it briefly.
func (t *Takeover) Acquire(ctx context.Context) bool {
	select {
	case t.reclaiming <- struct{}{}:
	case <-time.After(SearchEvery):
		return false
	case <-ctx.Done():
		return false
	}
	if !t.mayBegin() {
		t.Release()
		return false
	}
	return true
}

// Release lets another caller reclaim a row.
func (t *Takeover) Release() { <-t.reclaiming }

func (t *Takeover) mayBegin() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.suspect && t.inFlight <= t.survived
}

// Begin counts a row that is about to be executed. Call waits when it waits for its bot,
// and ends when its attempt has ended.
func (t *Takeover) Begin(row *trigger.Effect) (waits, ends func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now := time.Now(); t.inFlight == 0 && now.Sub(t.last) > time.Minute {
		t.survived = 0 // these rows come from another crash
	}
	suspect := row.Lost > 1
	t.inFlight, t.suspect, t.last = t.inFlight+1, suspect, time.Now()
	ends = sync.OnceFunc(func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.inFlight, t.survived = t.inFlight-1, min(t.survived+1, takeoversMax-1)
		t.suspect = t.suspect && !suspect
	})
	if suspect {
		return func() {}, ends
	}
	return ends, ends
}
