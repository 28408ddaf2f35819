package bytelimit

import (
	"context"
	"slices"
	"sync"
)

// Pool shares a number of bytes among tenants, in the order of their calls. One tenant holds at most half.
type Pool struct {
	size int

	mu      sync.Mutex
	held    int
	tenants map[string]int // what each holds
	waiting []*Hold
}

// NewPool returns a pool of size bytes.
func NewPool(size int) *Pool { return &Pool{size: size, tenants: make(map[string]int)} }

// Hold is a part of a pool. A nil hold has nothing.
type Hold struct {
	pool     *Pool
	tenantID string
	bytes    int
	granted  chan struct{}
}

// Take waits for some bytes, or for half of the pool if that is less. It returns nil if ctx ends first.
func (p *Pool) Take(ctx context.Context, tenantID string, bytes int) *Hold {
	h := &Hold{pool: p, tenantID: tenantID, bytes: min(bytes, p.size/2), granted: make(chan struct{})}
	p.mu.Lock()
	p.waiting = append(p.waiting, h)
	p.grantLocked()
	p.mu.Unlock()
	select {
	case <-h.granted:
		return h
	case <-ctx.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	at := slices.Index(p.waiting, h)
	if at < 0 {
		return h // it was granted meanwhile
	}
	p.waiting = slices.Delete(p.waiting, at, at+1)
	p.grantLocked()
	return nil
}

// grantLocked serves the waiting calls that fit. A call passes only those of tenants that have used their half.
func (p *Pool) grantLocked() {
	full := false
	atLimit := make(map[string]bool)
	p.waiting = slices.DeleteFunc(p.waiting, func(h *Hold) bool {
		switch {
		case full, atLimit[h.tenantID]:
		case p.tenants[h.tenantID]+h.bytes > p.size/2:
			atLimit[h.tenantID] = true
		case p.held+h.bytes > p.size:
			full = true
		default:
			p.held += h.bytes
			p.tenants[h.tenantID] += h.bytes
			close(h.granted)
			return true
		}
		return false
	})
}

// Keep returns all but some bytes to the pool.
func (h *Hold) Keep(bytes int) {
	if h == nil {
		return
	}
	p := h.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	freed := max(0, h.bytes-bytes)
	h.bytes -= freed
	p.held -= freed
	p.tenants[h.tenantID] -= freed
	if p.tenants[h.tenantID] == 0 {
		delete(p.tenants, h.tenantID)
	}
	p.grantLocked()
}

// Release returns all bytes to the pool.
func (h *Hold) Release() { h.Keep(0) }
