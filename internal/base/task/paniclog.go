package task

import (
	"context"
	"sync"

	"github.com/rs/zerolog"
)

// PanicLog logs the panics of tasks that have no logger, from Start to Stop. A nil one does nothing.
type PanicLog struct {
	Logger zerolog.Logger

	mu   sync.Mutex
	stop func() // nil unless it runs
}

// Start begins to log. It may be repeated.
func (p *PanicLog) Start(context.Context) error {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stop == nil {
		p.stop = LogTo(p.Logger)
	}
	return nil
}

// Stop ends what Start has begun. It may be repeated.
func (p *PanicLog) Stop() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stop != nil {
		p.stop()
		p.stop = nil
	}
}
