package bytelimit

import (
	"context"
	"slices"
	"sync"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// Pool shares a number of bytes among tenants. Tenants take turns, and each tenant's calls are served in order, so
// small requests never starve a large one.
type Pool struct {
	size, share int

	mu      sync.Mutex
	held    int
	tenants map[string]int // what each holds
	waiting []*Hold
}

// NewPool returns a pool of size bytes, of which one tenant holds at most share.
func NewPool(size, share int) *Pool {
	return &Pool{size: size, share: share, tenants: make(map[string]int)}
}

// Hold is a part of a pool. A nil hold has nothing.
type Hold struct {
	pool     *Pool
	tenantID string
	bytes    int
	granted  chan struct{}
}

// Take waits for some bytes, or for a whole share if that is less. It returns nil if ctx ends first.
func (p *Pool) Take(ctx context.Context, tenantID string, bytes int) *Hold {
	h := p.request(tenantID, bytes)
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

// Await is Take for tasks that all end with one context, so its wait outlasts ctx. The task's cohort continues meanwhile.
func (p *Pool) Await(ctx context.Context, tenantID string, bytes int) *Hold {
	h := p.request(tenantID, bytes)
	batch.Await(ctx, h.granted)
	return h
}

func (p *Pool) request(tenantID string, bytes int) *Hold {
	h := &Hold{pool: p, tenantID: tenantID, bytes: min(bytes, p.share), granted: make(chan struct{})}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = append(p.waiting, h)
	p.grantLocked()
	return h
}

// grantLocked serves the waiting calls that fit. The other calls of a tenant that is served go to the end of the line.
func (p *Pool) grantLocked() {
	for h := p.nextLocked(); h != nil && p.held+h.bytes <= p.size; h = p.nextLocked() {
		p.held += h.bytes
		p.tenants[h.tenantID] += h.bytes
		close(h.granted)
		var others, own []*Hold
		for _, w := range p.waiting {
			switch {
			case w.tenantID != h.tenantID:
				others = append(others, w)
			case w != h:
				own = append(own, w)
			}
		}
		p.waiting = slices.Concat(others, own)
	}
}

// nextLocked returns the first call that its tenant's share allows, or nil.
func (p *Pool) nextLocked() *Hold {
	atLimit := make(map[string]bool)
	for _, h := range p.waiting {
		if !atLimit[h.tenantID] && p.tenants[h.tenantID]+h.bytes <= p.share {
			return h
		}
		atLimit[h.tenantID] = true
	}
	return nil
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
