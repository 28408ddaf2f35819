// Package startstop starts and stops the long-running parts of a process.
package startstop

import (
	"context"
	"errors"
	"sync"

	"github.com/triggerd/triggerd/internal/base/task"
)

// ErrRunning is returned by Start if the part was started before.
var ErrRunning = errors.New("already started")

// Service runs one goroutine. The zero value is ready to use, and all methods are safe
// for concurrent use.
type Service struct {
	mu     sync.Mutex
	cancel context.CancelFunc
	done   chan struct{}
}

// Start calls run in a new goroutine and returns immediately. The context that run gets
// is cancelled by Stop, or when ctx ends. After a panic, run is called again.
func (s *Service) Start(ctx context.Context, run func(ctx context.Context)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.done != nil {
		return ErrRunning
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	s.cancel, s.done = cancel, done
	go func() {
		defer close(done)
		defer cancel()
		task.Restart(ctx, nil, run)
	}()
	return nil
}

// Stop cancels run's context and waits until run has returned. After that, Start may be
// called again. Stop may be called any number of times, but not from within run.
func (s *Service) Stop() {
	s.mu.Lock()
	cancel, done := s.cancel, s.done
	s.mu.Unlock()
	if done == nil {
		return
	}
	cancel()
	<-done
	s.mu.Lock()
	if s.done == done {
		s.cancel, s.done = nil, nil
	}
	s.mu.Unlock()
}
