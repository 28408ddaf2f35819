package loop

import (
	"context"
	"sync"
	"time"
)

// Nudge wakes a loop that waits. Several nudges while the loop works count as one. The
// zero value is ready.
type Nudge struct {
	once sync.Once
	ch   chan struct{}
}

func (n *Nudge) c() chan struct{} {
	n.once.Do(func() { n.ch = make(chan struct{}, 1) })
	return n.ch
}

// Nudge wakes the waiter, now or at its next Wait.
func (n *Nudge) Nudge() {
	select {
	case n.c() <- struct{}{}:
	default:
	}
}

// Wait returns after a nudge, after d, or when ctx ends.
func (n *Nudge) Wait(ctx context.Context, d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
	case <-n.c():
	case <-t.C:
	}
}
