// Package turnwait lets a tail wait for another replica's batch without reading the tenant's head.
package turnwait

import (
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/task"
)

// Step is about how long another replica needs to finish a batch that it has begun.
var Step = batch.Limit{Commands: 3, Min: 15 * time.Millisecond, Max: 2 * time.Second}

// turnStepsMax is the longest wait, in steps. It is well within a turn, which may begin just after the wait.
const turnStepsMax = 4

// Waits has the tenants whose events wait for another replica's batch. Their changes cause no reads. One
// timer wakes the tenants together, so that one command reads all their heads. The zero value is ready.
type Waits struct {
	mu      sync.Mutex
	tenants map[string]*tenantWait
	step    time.Duration
	ticking bool
}

type tenantWait struct {
	cursor int64 // at which the tenant waits
	steps  int   // the length of the wait
	left   int   // 0 or less after the tenant was woken
}

// Add wakes a tenant after one step. While the cursor stays where it is, each wait is twice as long.
func (w *Waits) Add(tenantID string, cursor int64, step time.Duration, wake func(tenantID string)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	steps := 1
	if before := w.tenants[tenantID]; before != nil && before.cursor == cursor {
		steps = min(2*before.steps, turnStepsMax)
	}
	if w.tenants == nil {
		w.tenants = make(map[string]*tenantWait)
	}
	w.tenants[tenantID] = &tenantWait{cursor: cursor, steps: steps, left: steps}
	w.step = step
	if !w.ticking {
		w.ticking = true
		time.AfterFunc(step, task.Guard(nil, func() { w.tick(wake) }))
	}
}

// tick wakes the tenants whose wait has ended, and forgets those that have not waited again since.
func (w *Waits) tick(wake func(tenantID string)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ticking = false
	for tenantID, wait := range w.tenants {
		wait.left--
		switch {
		case wait.left > 0:
			w.ticking = true
		case wait.left == 0:
			wake(tenantID)
		default:
			delete(w.tenants, tenantID)
		}
	}
	if w.ticking {
		time.AfterFunc(w.step, task.Guard(nil, func() { w.tick(wake) }))
	}
}

// Has reports whether the timer is going to wake the tenant.
func (w *Waits) Has(tenantID string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	wait := w.tenants[tenantID]
	return wait != nil && wait.left > 0
}

// Remove ends a tenant's wait.
func (w *Waits) Remove(tenantID string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.tenants, tenantID)
}
