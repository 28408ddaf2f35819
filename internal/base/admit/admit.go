// Package admit limits how many requests a replica works on, so that overload is rejected early and
// memory stays bounded.
package admit

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// Running is the most requests that run. One key gets at most half of them.
	Running = 256
	// Waiting is the most requests that wait. One key gets at most half of them.
	Waiting = 2048
	// Wait is how long a request waits before it is rejected.
	Wait = 2 * time.Second
)

// Gate admits requests. A key, such as a tenant, may take a place only while it holds fewer than are free,
// which leaves room for other keys. The zero value is ready.
type Gate struct {
	mu               sync.Mutex
	keys             map[string]*share
	running, waiting int
}

// share is what one key holds.
type share struct {
	running int
	waiting []chan struct{} // oldest first; closed on admission
}

// Enter waits until the request may run, and returns false if it must be rejected. Otherwise the caller
// must call leave, and may do so more than once.
func (g *Gate) Enter(ctx context.Context, key string) (leave func(), ok bool) {
	leave = sync.OnceFunc(func() { g.leave(key) })
	turn, ok := g.join(key)
	if turn == nil {
		return leave, ok
	}
	timer := time.NewTimer(Wait)
	defer timer.Stop()
	select {
	case <-turn:
		return leave, true
	case <-timer.C:
	case <-ctx.Done():
	}
	return leave, !g.giveUp(key, turn)
}

// join admits or rejects a request at once, or returns the channel on which it waits.
func (g *Gate) join(key string) (turn chan struct{}, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	s := g.keys[key]
	if s == nil {
		s = &share{}
	}
	switch {
	case len(s.waiting) == 0 && s.running < Running-g.running:
		s.running++
		g.running++
	case len(s.waiting) < Waiting-g.waiting:
		turn = make(chan struct{})
		s.waiting = append(s.waiting, turn)
		g.waiting++
	default:
		return nil, false
	}
	if g.keys == nil {
		g.keys = make(map[string]*share)
	}
	g.keys[key] = s
	return turn, true
}

// giveUp ends a wait. It returns false if the request was admitted meanwhile.
func (g *Gate) giveUp(key string, turn chan struct{}) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	s := g.keys[key]
	at := slices.Index(s.waiting, turn)
	if at < 0 {
		return false
	}
	s.waiting = slices.Delete(s.waiting, at, at+1)
	g.waiting--
	g.forgetIdle(key)
	return true
}

// leave frees a place, and admits waiting requests of the keys that hold the fewest.
func (g *Gate) leave(key string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.keys[key].running--
	g.running--
	g.forgetIdle(key)
	for g.waiting > 0 {
		var next *share
		for _, s := range g.keys {
			if len(s.waiting) > 0 && (next == nil || s.running < next.running) {
				next = s
			}
		}
		if next.running >= Running-g.running {
			return
		}
		close(next.waiting[0])
		next.waiting = next.waiting[1:]
		next.running++
		g.running++
		g.waiting--
	}
}

func (g *Gate) forgetIdle(key string) {
	if s := g.keys[key]; s.running == 0 && len(s.waiting) == 0 {
		delete(g.keys, key)
	}
}
