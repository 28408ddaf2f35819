package botkit

import (
	"errors"
	"sync"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// slots decides when a Puller may start another launch. It is safe for concurrent use.
type slots struct {
	parallel, parallelWaiting int
	unattended                bool
	// changed gets a signal when a slot may have become free.
	changed chan struct{}

	mu   sync.Mutex
	runs map[*Run]bool
	// pause is the deferral that ends last, and deferrals the number of consecutive pauses.
	pause     DeferredError
	deferrals int
}

func newSlots(p *Puller) *slots {
	return &slots{
		parallel: max(1, p.Parallel), parallelWaiting: max(0, p.ParallelWaiting), unattended: p.Unattended,
		changed: make(chan struct{}, 1), runs: make(map[*Run]bool),
	}
}

func (s *slots) signal() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// take counts a run until release is called.
func (s *slots) take(run *Run) (release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.runs[run] = true
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.runs, run)
		s.signal()
	}
}

// free reports whether fewer runs count than may work at the same time.
func (s *slots) free() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	waiting := 0
	for run := range s.runs {
		if run.waiting() {
			waiting++
		}
	}
	return len(s.runs)-min(waiting, s.parallelWaiting) < s.parallel
}

// paused returns the reason of the pause, and for how long nothing may start. That is not positive if
// there is no pause.
func (s *slots) paused() (why string, left time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pause.Error(), time.Until(s.pause.Until)
}

// extend makes the pause last at least as long as a deferral.
func (s *slots) extend(d DeferredError) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if latest := time.Now().Add(probePauseMax); s.unattended && d.Until.After(latest) { // one card's agent can name any time
		d.Until = latest
	}
	if d.Until.After(s.pause.Until) {
		s.pause = d
	}
}

// record returns the error of a run's work. A deferral pauses all slots, and is returned with its time,
// so that the launch and the pause end together. Runs that were in progress when a pause began meet the
// same limit, so they neither double nor reset it. A red base pauses nothing.
func (s *slots) record(err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now().Round(0) // the wall clock, which also advances while the machine sleeps
	paused := s.pause.Until.After(now)
	deferred, ok := errors.AsType[*DeferredError](err)
	if !ok || deferred.RedBase != "" {
		if !paused {
			s.deferrals = 0
		}
		return err
	}
	timed := DeferredError{Until: trigger.DeferUntil(deferred.Until, s.deferrals, now), Text: deferred.Text}
	if s.unattended && deferred.Until.IsZero() {
		timed.Until = now.Add(probeAfter(s.deferrals))
	}
	if !paused {
		s.deferrals++
	} else if !deferred.Until.After(now) {
		timed.Until = s.pause.Until
	}
	if timed.Until.After(s.pause.Until) {
		s.pause = timed
	}
	return &timed
}
