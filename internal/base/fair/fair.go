// Package fair runs the work that a background loop finds for many tenants, so that no tenant waits for another's
// backlog, stall or failure (T6, fair between tenants).
package fair

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
)

const (
	// Slots is how many jobs a pool runs at once.
	Slots = 64
	// patience is how long Detach waits. The wake-ups that arrive meanwhile share the next round's read.
	patience = 25 * time.Millisecond
)

// Pool runs jobs concurrently. It gives free slots to the tenants in rotation, and starts each tenant's jobs in order.
// The zero value is ready to use.
type Pool struct {
	// PerTenant is how many jobs of one tenant may run at once; 1 if 0.
	PerTenant int
	// Wake, if set, asks for another round, because a key that a round has skipped is free again. It must not block.
	Wake func()

	jobs sync.WaitGroup

	mu       sync.Mutex
	running  int
	tenants  map[string]*tenant // those with unfinished jobs
	rotation []*tenant          // those with queued jobs
	busy     map[string]int     // the number of unfinished jobs, by key
	skipped  map[string]bool    // by key
	errs     []error            // that no round has returned yet
}

type tenant struct {
	id      string
	queue   []job
	running int
}

type job struct {
	key   string
	do    func() error
	round *Round
}

// Round adds the jobs for one read of due work. Only one round of a pool may add jobs at a time.
type Round struct {
	pool *Pool
	ctx  context.Context
	// busy is the pool's map at the beginning of the round.
	busy map[string]int
	jobs sync.WaitGroup
}

// Begin begins a round. Call it before reading the due work, because a job that ends during the read makes the
// result outdated. When ctx ends, the round's queued jobs are dropped.
func (p *Pool) Begin(ctx context.Context) *Round {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tenants == nil {
		p.tenants = make(map[string]*tenant)
		p.busy = make(map[string]int)
		p.skipped = make(map[string]bool)
	}
	return &Round{pool: p, ctx: ctx, busy: maps.Clone(p.busy)}
}

// Drain waits for all jobs, and discards their errors. A loop calls it when it stops.
func (p *Pool) Drain() {
	p.jobs.Wait()
	_ = p.takeErrors()
}

// Go queues a job, unless an earlier round was still working on the key when this round began. A panic becomes the
// job's error.
func (r *Round) Go(tenantID, key string, do func() error) {
	p := r.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.busy[key] > 0 {
		p.skipLocked(key)
		return
	}
	t := cmp.Or(p.tenants[tenantID], &tenant{id: tenantID})
	p.tenants[tenantID] = t
	if len(t.queue) == 0 {
		p.rotation = append(p.rotation, t)
	}
	t.queue = append(t.queue, job{key: key, do: do, round: r})
	p.busy[key]++
	p.jobs.Add(1)
	r.jobs.Add(1)
	p.startLocked()
}

// SkipBusy returns the keys that Go would skip, for a query that leaves them out.
func (r *Round) SkipBusy() []string {
	r.pool.mu.Lock()
	defer r.pool.mu.Unlock()
	for key := range r.busy {
		r.pool.skipLocked(key)
	}
	return slices.Sorted(maps.Keys(r.busy))
}

// Wait waits for the round's jobs, and returns the errors of all jobs that have ended since the previous round.
func (r *Round) Wait() error {
	r.jobs.Wait()
	return r.pool.takeErrors()
}

// Detach is Wait, but leaves slow jobs running. A later round returns their errors.
func (r *Round) Detach() error {
	ended := make(chan struct{})
	go task.Guard(nil, func() {
		r.jobs.Wait()
		close(ended)
	})()
	select {
	case <-ended:
	case <-time.After(patience):
	}
	return r.pool.takeErrors()
}

func (p *Pool) takeErrors() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	err := errors.Join(p.errs...)
	p.errs = nil
	return err
}

func (p *Pool) skipLocked(key string) {
	switch {
	case p.Wake == nil:
	case p.busy[key] > 0:
		p.skipped[key] = true
	default:
		p.Wake()
	}
}

// startLocked starts as many queued jobs as may run. A tenant takes no more slots than it leaves to others.
func (p *Pool) startLocked() {
	hasRoom := func(t *tenant) bool { return t.running < min(max(p.PerTenant, 1), Slots-p.running) }
	for p.running < Slots {
		i := slices.IndexFunc(p.rotation, hasRoom)
		if i < 0 {
			return
		}
		t := p.rotation[i]
		next := t.queue[0]
		t.queue = t.queue[1:]
		p.rotation = slices.Delete(p.rotation, i, i+1)
		if len(t.queue) > 0 {
			p.rotation = append(p.rotation, t)
		}
		t.running++
		p.running++
		go task.Guard(nil, func() { p.run(t, next) })()
	}
}

func (p *Pool) run(t *tenant, j job) {
	defer p.jobs.Done()
	defer j.round.jobs.Done()
	err := j.round.ctx.Err()
	if err == nil {
		err = task.Run(nil, j.do)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil {
		p.errs = append(p.errs, err)
	}
	p.running--
	t.running--
	if t.running == 0 && len(t.queue) == 0 {
		delete(p.tenants, t.id)
	}
	p.busy[j.key]--
	if p.busy[j.key] == 0 {
		if p.skipped[j.key] && err == nil { // work that has failed waits for the loop's interval
			p.Wake()
		}
		delete(p.busy, j.key)
		delete(p.skipped, j.key)
	}
	p.startLocked()
}
