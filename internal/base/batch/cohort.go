package batch

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
)

const (
	// GatherMax is how long a cohort holds a call for its other members, unless its steps are slow (gatherLimit).
	GatherMax = 100 * time.Millisecond
	// missedMax is how many times in a row a cohort waits in vain for a member. It then continues without it, until
	// the member makes its next call.
	missedMax = 2
	// arrivalGap is the time without a further call after which a step that has reached its limit ends.
	arrivalGap = GatherMax / 4
)

// gatherLimit grows with the time that the quickest member has needed for its step. With a fixed limit, a cohort would
// fall apart on a busy database, where sharing matters most.
var gatherLimit = Limit{Commands: 3, Min: GatherMax, Max: StallAfter}

// cohortStall is the time after which a cohort's command stalls, as a multiple of the cohort's slowest one so far. A group
// needs several commands to notice a slow database, and most of a cohort's steps use different groups.
var cohortStall = Limit{Commands: 10, Max: 5 * time.Second}

// Cohort keeps tasks that take the same steps together, so that each step costs one command. It holds a member's call
// of any Group until every other member has made a call too, or has left. The zero value is ready to use.
type Cohort struct {
	mu      sync.Mutex
	members []*member
	// awaited counts the members for which the held calls wait.
	awaited int
	held    []heldCall
	// timer ends the wait. It is nil while no call is held.
	timer *time.Timer
	// releasedAt is when the latest step began; zero before the first.
	releasedAt time.Time
	// heldAt is when the latest call was held.
	heldAt time.Time
	// slowest is the longest duration of a shared command that has succeeded.
	slowest time.Duration
}

// member is a task of a cohort. The cohort's mutex guards its fields.
type member struct {
	cohort *Cohort
	// idle counts the reasons why no call of the member is to be expected: its call is held, it waits in Await, or other
	// members work for it.
	idle int
	// missed counts the waits in a row that have ended without the member's call.
	missed int
	left   bool
}

// heldCall is a call that is not yet in its queue.
type heldCall struct {
	member *member
	// enqueue adds the call to its queue. If that was idle, it returns a function that starts its command.
	enqueue func() (start func())
}

type memberKey struct{}

// Join returns the context of a new member, for one task. The task must call leave after its last call.
// A nil cohort returns ctx.
func (c *Cohort) Join(ctx context.Context) (_ context.Context, leave func()) {
	if c == nil {
		return ctx, func() {}
	}
	m := &member{cohort: c}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members = append(c.members, m)
	c.awaited++
	return context.WithValue(ctx, memberKey{}, m), func() {
		m.update(func() { m.left = true })
	}
}

// LatestStep returns when the cohort last sent its members' calls; zero if it has sent none.
func (c *Cohort) LatestStep() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.releasedAt
}

// record adds a shared command that has succeeded. c may be nil.
func (c *Cohort) record(took time.Duration) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.slowest = max(c.slowest, took)
}

// stallLimit returns the least time that the cohort's next command gets. c may be nil.
func (c *Cohort) stallLimit() time.Duration {
	if c == nil {
		return 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return cohortStall.at(c.slowest)
}

// InCohort reports whether the calls of a context are gathered with those of other tasks.
func InCohort(ctx context.Context) bool { return memberOf(ctx) != nil }

// CohortOf returns the cohort of a context, or nil.
func CohortOf(ctx context.Context) *Cohort {
	if m := memberOf(ctx); m != nil {
		return m.cohort
	}
	return nil
}

// Fork runs f n times concurrently, and waits for all. They are members in the caller's place, or form a new cohort.
func Fork(ctx context.Context, n int, f func(context.Context)) {
	if n == 0 {
		return
	}
	parent := memberOf(ctx)
	if parent == nil {
		ctx, _ = new(Cohort).Join(ctx)
		parent = memberOf(ctx)
	}
	var tasks sync.WaitGroup
	var ended atomic.Int64
	for range n {
		ctx, leave := parent.cohort.Join(ctx)
		tasks.Go(task.Guard(nil, func() {
			defer leave()
			defer func() {
				if ended.Add(1) == int64(n) { // before the last one leaves, so that the caller misses no command
					parent.addIdle(-1)
				}
			}()
			f(ctx)
		}))
	}
	parent.addIdle(1)
	tasks.Wait()
}

// Await waits until a channel is closed. The task's cohort continues meanwhile, because the task may wait for a member.
func Await(ctx context.Context, closed <-chan struct{}) {
	select {
	case <-closed:
		return
	default:
	}
	defer Idle(ctx)()
	<-closed
}

// Idle lets the task's cohort continue without it, until the task calls resume. Call it before a wait that may be for a
// member.
func Idle(ctx context.Context) (resume func()) {
	m := memberOf(ctx)
	if m == nil {
		return func() {}
	}
	m.addIdle(1)
	return func() { m.addIdle(-1) }
}

// Lock locks a mutex whose holder may be a member that waits for its call.
func Lock(ctx context.Context, mu *sync.Mutex) {
	if !mu.TryLock() {
		defer Idle(ctx)()
		mu.Lock()
	}
}

// memberOf returns the member of a context, or nil if there is none or it has left.
func memberOf(ctx context.Context) *member {
	m, _ := ctx.Value(memberKey{}).(*member)
	if m == nil {
		return nil
	}
	m.cohort.mu.Lock()
	defer m.cohort.mu.Unlock()
	if m.left {
		return nil
	}
	return m
}

func (m *member) isAwaited() bool { return !m.left && m.idle <= 0 && m.missed < missedMax }

func (m *member) addIdle(n int) { m.update(func() { m.idle += n }) }

// hold keeps a call until the cohort is complete, or for its waitLimit.
func (m *member) hold(enqueue func() (start func())) {
	c := m.cohort
	m.update(func() {
		m.idle++
		m.missed = 0
		c.held = append(c.held, heldCall{m, enqueue})
		c.heldAt = time.Now()
	})
}

// update changes a member, and sends the held calls if they wait for nobody any more.
func (m *member) update(change func()) {
	c := m.cohort
	c.mu.Lock()
	defer c.mu.Unlock()
	m.apply(change)
	switch {
	case len(c.held) == 0:
	case c.awaited == 0:
		c.release()
	case c.timer == nil:
		c.startTimer()
	}
}

// startTimer limits the wait of a step. While calls keep arriving, the wait continues up to StallAfter, because the members
// of a large cohort take turns on the processor. The caller holds the mutex.
func (c *Cohort) startTimer() {
	latest := time.Now().Add(StallAfter)
	var timer *time.Timer
	timer = time.AfterFunc(c.waitLimit(), task.Guard(nil, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		switch {
		case c.timer != timer:
		case time.Since(c.heldAt) < arrivalGap && time.Until(latest) >= arrivalGap:
			timer.Reset(arrivalGap)
		default:
			c.timeOut()
		}
	}))
	c.timer = timer
}

// waitLimit returns how long the first call of a step is held. The caller holds the mutex.
func (c *Cohort) waitLimit() time.Duration {
	if c.releasedAt.IsZero() {
		return GatherMax
	}
	return gatherLimit.at(time.Since(c.releasedAt))
}

// apply changes a member, and keeps the count of the awaited ones. The caller holds the mutex.
func (m *member) apply(change func()) {
	if m.isAwaited() {
		m.cohort.awaited--
	}
	change()
	if m.isAwaited() {
		m.cohort.awaited++
	}
}

// timeOut sends the held calls without the missing members. The caller holds the mutex.
func (c *Cohort) timeOut() {
	for _, m := range c.members {
		if m.isAwaited() {
			m.apply(func() { m.missed++ })
		}
	}
	c.release()
}

// release adds all held calls to their queues before it starts any command. The caller holds the mutex.
func (c *Cohort) release() {
	if c.timer != nil {
		c.timer.Stop()
		c.timer = nil
	}
	var starts []func()
	for _, call := range c.held {
		call.member.apply(func() { call.member.idle-- })
		if start := call.enqueue(); start != nil {
			starts = append(starts, start)
		}
	}
	c.held = nil
	c.releasedAt = time.Now()
	for _, start := range starts {
		start()
	}
}

// represent returns the context of a shared command, whose Send may call other groups. It makes those calls as the first
// member among the calls, and the cohort waits for none of the others until end is called.
func represent[In, Out any](ctx context.Context, calls []*Call[In, Out]) (_ context.Context, end func()) {
	var first *member
	var others []*member
	for _, c := range calls {
		switch m := c.member; {
		case m == nil:
		case first == nil:
			first = m
			ctx = context.WithValue(ctx, memberKey{}, m)
		case m != first && m.cohort == first.cohort:
			others = append(others, m)
			m.addIdle(1)
		}
	}
	return ctx, func() {
		for _, m := range others {
			m.addIdle(-1)
		}
	}
}
