// Package wakeups keeps the tenants that a tail has to drain, and those that it is draining.
//
// The events of an outbox poll enter the log with one command. Their tenants are woken together, so that their drains
// can share commands too. Any other tenant is woken at once.
package wakeups

import (
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/task"
)

// gatherMax is how long a wake-up waits for the inserts of other tenants (T6, fair between tenants).
const gatherMax = 25 * time.Millisecond

// Set has the tenants of one tail. The zero value is ready.
type Set struct {
	// Loop is nudged when Take has something to return.
	Loop loop.Nudge

	mu   sync.Mutex
	busy map[string]bool // tenants that are being drained
	// urgent has the tenants to drain at once. together has those to drain as a cohort, oldest first.
	urgent   map[string]bool
	together []string
	// expected has the tenants whose inserts are part of a cohort. gathered has those that wait for the others.
	expected map[string]bool
	gathered []string
	timer    *time.Timer // ends that wait; nil while gathered is empty
}

func add(set *map[string]bool, tenantID string) {
	if *set == nil {
		*set = make(map[string]bool)
	}
	(*set)[tenantID] = true
}

// Expect says that a tenant's events are being inserted together with those of others. Wake must follow.
func (s *Set) Expect(tenantID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	add(&s.expected, tenantID)
}

// Wake makes Take return the tenant. An expected tenant first waits for the other expected ones.
func (s *Set) Wake(tenantID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.expected[tenantID] {
		add(&s.urgent, tenantID)
		s.Loop.Nudge()
		return
	}
	delete(s.expected, tenantID)
	s.gathered = append(s.gathered, tenantID)
	switch {
	case len(s.expected) == 0:
		s.release()
	case s.timer == nil:
		s.timer = time.AfterFunc(gatherMax, task.Guard(nil, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.release()
		}))
	}
}

// release ends the wait of the gathered tenants. The caller holds the mutex.
func (s *Set) release() {
	if s.timer != nil {
		s.timer.Stop()
		s.timer = nil
	}
	for _, tenantID := range s.gathered {
		if !slices.Contains(s.together, tenantID) {
			s.together = append(s.together, tenantID)
		}
	}
	s.gathered = nil
	s.Loop.Nudge()
}

// Take returns all urgent tenants, and up to n to drain together. Tenants that are being drained stay woken.
func (s *Set) Take(n int) (urgent, together []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.together = slices.DeleteFunc(s.together, func(tenantID string) bool {
		switch {
		case s.urgent[tenantID]:
			return true
		case s.busy[tenantID]:
			return false
		case len(together) == n:
			s.Loop.Nudge()
			return false
		}
		together = append(together, tenantID)
		return true
	})
	for tenantID := range s.urgent {
		if !s.busy[tenantID] {
			urgent = append(urgent, tenantID)
			delete(s.urgent, tenantID)
		}
	}
	return urgent, together
}

// Begin reserves a tenant for one drain. It returns false if the tenant is being drained already.
func (s *Set) Begin(tenantID string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.busy[tenantID] {
		return false
	}
	add(&s.busy, tenantID)
	return true
}

// End ends the drain of a tenant. If the tenant was woken meanwhile, it is drained again immediately.
func (s *Set) End(tenantID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.busy, tenantID)
	if s.urgent[tenantID] || slices.Contains(s.together, tenantID) {
		s.Loop.Nudge()
	}
}
