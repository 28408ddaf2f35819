package engine

import (
	"context"
	"sync"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/task"
)

// panicLog logs the panics of tasks that have no logger, from Start to Stop. It is nil in an Engine that
// New has not created.
type panicLog struct {
	log zerolog.Logger

	mu   sync.Mutex
	stop func() // nil unless it runs
}

// Start implements part.
func (p *panicLog) Start(context.Context) error {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stop == nil {
		p.stop = task.LogTo(p.log)
	}
	return nil
}

// Stop implements part.
func (p *panicLog) Stop() {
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
