// Package batch lets concurrent calls share one database command (group commit).
package batch

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/task"
)

const (
	// MaxCalls is the most calls that share a command.
	MaxCalls = 500
	// MaxWait is how long a command delays the next one at most, unless its group's Delay is longer or the
	// database is slow (overtakeAfter). After that, both are in flight.
	MaxWait = 50 * time.Millisecond
	// StallAfter is the least time after which a shared command is canceled, and its calls are sent
	// separately. On a slow database it is stallFactor times the usual duration of a command.
	StallAfter  = 500 * time.Millisecond
	stallFactor = 20
	// stallPerCall is added for each call, because a wide command takes longer than the usual one without any fault.
	stallPerCall = 3 * time.Millisecond
	// IsolateFor is how long a tenant shares no command with others after it has stalled one.
	IsolateFor = time.Minute
	// resendsAtOnce is how many calls of a failed command are resent concurrently. Hundreds would overload a slow database
	// further, and their tenants would then seem to be the cause.
	resendsAtOnce = 16
	// failingMax bounds Group.failing.
	failingMax = 100_000
)

// overtakeAfter is how long a command delays the next one. Commands that overlap share fewer calls.
var overtakeAfter = Limit{Commands: 3, Min: MaxWait, Max: 2 * time.Second}

// overtakeGrowth lengthens that delay for each command in a row that has overtaken another, as long as all calls are
// of one tenant. A database that becomes slow all at once would otherwise get a new command every MaxWait, until the
// first one tells how slow it is.
const overtakeGrowth = 4

// Call is one call of Do. A Send function reads In and sets Out and Err.
type Call[In, Out any] struct {
	In  In
	Out Out
	Err error
	// Resent is set if the call was part of a shared command that failed or stalled. That command may
	// have been applied, or may still be.
	Resent bool

	ctx  context.Context
	done chan struct{}
	// resends is set if its shared command has failed. It has an element for each call of that command that is being resent.
	resends chan struct{}
	patient bool // it has waited in an idle queue, or for its cohort
	member  *member
}

// Send sends one command for the calls. It returns an error if the command as a whole has failed. If
// there were several calls, each is then sent again by itself. Send must return when ctx ends.
type Send[In, Out any] func(ctx context.Context, calls []*Call[In, Out]) error

// Group has one queue for each key. A call that finds its queue idle is sent immediately, on the caller's
// goroutine. Calls that arrive meanwhile share the next command, so a command never begins before a call
// that it serves. The zero value is ready to use.
type Group[In, Out any] struct {
	// Delay, if set, returns how long a call waits for others before its command begins.
	Delay func() time.Duration
	// MinStall, if set, can raise the least time after which a shared command is canceled above StallAfter.
	MinStall func() time.Duration
	Load     Load

	mu       sync.Mutex
	flights  map[queue]*flight[In, Out]
	isolated map[string]int // by tenant: the reasons why it shares no command with others
	// failing has the queues of tenants whose resent call has failed too, as on a shard that is down. Each keeps its
	// own queue until a call succeeds.
	failing cache.Map[queue, struct{}]

	successes atomic.Int64 // counts successful commands
}

// queue identifies a queue. An isolated tenant has its own for each key.
type queue struct{ key, tenant string }

// flight is the latest command of a queue, with the calls that wait for it.
type flight[In, Out any] struct {
	began   time.Time
	send    Send[In, Out]
	waiting []*Call[In, Out]
	timer   *time.Timer // ends the wait; nil while no call waits
	// overtakes counts the commands in a row, up to this one, that began before the previous one had ended.
	overtakes int
	tenant    string // of the latest call
	// patientUntil is set if the flight has no command, but began with a patient call. It is when the timer ends.
	patientUntil time.Time
}

func (f *flight[In, Out]) stopTimer() {
	if f.timer != nil {
		f.timer.Stop()
		f.timer = nil
	}
}

// Do sends in, and returns its result. All calls with one key must pass equivalent send functions.
//
// If ctx ends first, Do returns its error, and the call may still be sent: the caller must not modify
// what in refers to.
func (g *Group[In, Out]) Do(ctx context.Context, key, tenant string, in In, send Send[In, Out]) (_ Out, err error) {
	own := queue{key, tenant}
	defer func() {
		if err == nil {
			g.failing.Delete(own)
		}
	}()
	var zero Out
	c := &Call[In, Out]{In: in, ctx: ctx, member: memberOf(ctx)}
	if c.member != nil {
		c.done = make(chan struct{})
		c.member.hold(func() func() { return g.joinGathered(key, tenant, c, send) })
	} else if q, f := g.join(key, tenant, c, send); f != nil {
		defer g.finish(q, f)
		return g.sendAlone(c, send)
	}
	select {
	case <-ctx.Done():
		return zero, ctx.Err()
	case <-c.done:
	}
	if c.resends == nil {
		return c.Out, c.Err
	}
	select {
	case <-ctx.Done():
		return zero, ctx.Err()
	case c.resends <- struct{}{}:
	}
	release := sync.OnceFunc(func() { <-c.resends })
	defer release()
	overdue := time.AfterFunc(overtakeAfter.at(g.Load.Recent()), task.Guard(nil, release)) // a call that hangs makes room (T6)
	defer overdue.Stop()
	defer g.isolate(tenant)()
	out, err := g.sendAlone(&Call[In, Out]{In: in, Resent: true, ctx: ctx}, send)
	if err != nil {
		g.failing.Put(own, struct{}{}, failingMax)
	}
	return out, err
}

// joinGathered is join for a call that its cohort has held. If the queue was idle, it returns a function that sends the
// call, with those that have joined it by then.
func (g *Group[In, Out]) joinGathered(key, tenant string, c *Call[In, Out], send Send[In, Out]) (start func()) {
	c.patient = true
	q, f := g.join(key, tenant, c, send)
	if f == nil {
		return nil
	}
	return func() { g.next(q, f, 0) }
}

// join adds the call to its queue. If the call need not wait, it returns a new flight for the caller to send.
func (g *Group[In, Out]) join(key, tenant string, c *Call[In, Out], send Send[In, Out]) (queue, *flight[In, Out]) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.flights == nil {
		g.flights = make(map[queue]*flight[In, Out])
		g.isolated = make(map[string]int)
	}
	q := queue{key: key}
	if _, failing := g.failing.Get(queue{key, tenant}); failing || g.isolated[tenant] > 0 {
		q.tenant = tenant
	}
	f := g.flights[q]
	if f == nil {
		f = &flight[In, Out]{began: time.Now(), send: send, tenant: tenant}
		g.flights[q] = f
		if c.member != nil {
			f.waiting = append(f.waiting, c)
			return q, f
		}
		delay := g.delay()
		if patience := g.patienceOf(c); patience > delay {
			c.patient = true
			f.patientUntil = f.began.Add(patience)
			delay = patience
		}
		if delay == 0 {
			return q, f
		}
		f.timer = time.AfterFunc(delay, task.Guard(nil, func() { g.next(q, f, 0) }))
	} else if !f.patientUntil.IsZero() {
		g.hasten(f, c)
	}
	if c.done == nil {
		c.done = make(chan struct{})
	}
	f.waiting = append(f.waiting, c)
	if tenant != f.tenant && f.overtakes > 0 { // one tenant's hanging commands must not delay another (T6)
		f.overtakes = 0
		f.stopTimer()
	}
	f.tenant = tenant
	if f.timer == nil {
		overtakes := f.overtakes + 1
		f.timer = time.AfterFunc(g.waitLimit(f)-time.Since(f.began), task.Guard(nil, func() { g.next(q, f, overtakes) }))
	}
	return q, nil
}

// finish sends the calls that wait for f, whose command has ended. The delay lets the callers that it has
// served join them with their next calls, which would otherwise wait for two commands.
func (g *Group[In, Out]) finish(q queue, f *flight[In, Out]) {
	if delay := g.delay(); delay > 0 {
		time.AfterFunc(delay, task.Guard(nil, func() { g.next(q, f, 0) }))
		return
	}
	g.next(q, f, 0)
}

func (g *Group[In, Out]) delay() time.Duration {
	if g.Delay == nil {
		return 0
	}
	return g.Delay()
}

// next sends the calls that wait for f, unless that has happened already. overtakes is 0 if the command of f has ended.
func (g *Group[In, Out]) next(q queue, f *flight[In, Out], overtakes int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.flights[q] != f {
		return
	}
	delete(g.flights, q)
	f.stopTimer()
	waiting := slices.DeleteFunc(f.waiting, func(c *Call[In, Out]) bool { return c.ctx.Err() != nil })
	limit := g.stallLimit()
	for calls := range slices.Chunk(waiting, MaxCalls) {
		next := &flight[In, Out]{began: time.Now(), send: f.send, overtakes: overtakes, tenant: f.tenant}
		g.flights[q] = next
		go task.Guard(nil, func() {
			g.sendWaiting(calls, limit, next.send)
			g.finish(q, next)
		})()
	}
}

// sendWaiting sends calls that have waited, and wakes their callers. After a panic, each caller resends its
// own call, so that only the call that causes it fails.
func (g *Group[In, Out]) sendWaiting(calls []*Call[In, Out], limit time.Duration, send Send[In, Out]) {
	err := task.Run(nil, func() error {
		if c := calls[0]; len(calls) == 1 {
			c.Out, c.Err = g.sendAlone(c, send)
			return nil
		}
		ctx, end := represent(context.Background(), calls)
		defer end()
		cohort := CohortOf(ctx)
		ctx, cancel := context.WithTimeout(ctx, max(limit+time.Duration(len(calls))*stallPerCall, cohort.stallLimit()))
		defer cancel()
		began := time.Now()
		if err := g.measure(ctx, calls, send); err != nil {
			return err
		}
		cohort.record(time.Since(began))
		return nil
	})
	var resends chan struct{}
	if err != nil {
		resends = make(chan struct{}, resendsAtOnce)
	}
	for _, c := range calls {
		c.resends = resends
		close(c.done)
	}
}

func (g *Group[In, Out]) sendAlone(c *Call[In, Out], send Send[In, Out]) (Out, error) {
	if err := g.measure(c.ctx, []*Call[In, Out]{c}, send); err != nil {
		var zero Out
		return zero, err
	}
	return c.Out, c.Err
}

// measure calls send, and records how long it took.
func (g *Group[In, Out]) measure(ctx context.Context, calls []*Call[In, Out], send Send[In, Out]) error {
	began := time.Now()
	if err := send(ctx, calls); err != nil {
		return err
	}
	g.successes.Add(1)
	g.Load.Record(loadOf(calls), min(time.Since(began), g.stallLimit()/4)) // one long wait for a lock must not raise the limit much
	return nil
}

// waitLimit returns how long the command of f delays the next one.
func (g *Group[In, Out]) waitLimit(f *flight[In, Out]) time.Duration {
	limit := overtakeAfter.at(g.Load.Recent())
	for range f.overtakes {
		limit = min(overtakeGrowth*limit, overtakeAfter.Max)
	}
	return max(limit, g.delay())
}

func (g *Group[In, Out]) stallLimit() time.Duration {
	limit := max(StallAfter, stallFactor*g.Load.usual())
	if g.MinStall == nil {
		return limit
	}
	return max(limit, g.MinStall())
}

// isolate gives a tenant its own queues while one of its calls is resent, until end is called. If that
// call stalls too while other commands succeed, the tenant is the likely cause, and stays isolated for
// longer. If the whole database stalls, nobody does: the backlog needs shared commands.
func (g *Group[In, Out]) isolate(tenant string) (end func()) {
	add := func(n int) {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.isolated[tenant] += n
		if g.isolated[tenant] == 0 {
			delete(g.isolated, tenant)
		}
	}
	add(1)
	began := time.Now()
	before := g.successes.Load()
	var overtaken atomic.Bool
	check := time.AfterFunc(StallAfter, task.Guard(nil, func() { overtaken.Store(g.successes.Load() > before) }))
	return func() {
		check.Stop()
		if time.Since(began) < g.stallLimit() || !overtaken.Load() {
			add(-1)
			return
		}
		time.AfterFunc(IsolateFor, task.Guard(nil, func() { add(-1) }))
	}
}

const (
	// A Load is forgotten once no command has ended for loadMaxAge, and for the duration of loadCommands.
	loadMaxAge   = 250 * time.Millisecond
	loadCommands = 8
	// minDelay is the shortest delay. A timer for less would take longer than that.
	minDelay = 500 * time.Microsecond
	// maxDelay bounds Pace.Share.
	maxDelay = time.Second
	// quickestMaxAge is how long the quickest command is remembered. A new primary may be farther away.
	quickestMaxAge = 10 * time.Minute
	// gatherCalls is the least divisor of Pace.Gather, and so bounds the delay on a slow database.
	gatherCalls = 6
)

// Pace says how long commands are delayed under load, so that more calls share each. The delay is measured
// in the duration of a command. So it begins where the database gets busy.
type Pace struct {
	// PerCall is the delay, in commands, for each call beyond the first that an average command serves.
	PerCall float64
	// Spare is how many of those calls do not count. While commands serve so few, the database keeps up.
	Spare float64
	// Quick is the part of a command's duration that does not count. A database that responds so quickly
	// has time to spare.
	Quick time.Duration
	Max   time.Duration
	// Share, if set, raises Max to this multiple of the time by which the load has lengthened a command.
	Share float64
	// Gather, if set, raises Max to Gather divided by the calls of an average command, because few calls take longer to gather.
	Gather time.Duration
	// Enough is the number of calls from which a larger command saves little, and a delay only limits the rate.
	Enough int
}

// Load describes the latest successful commands of a kind. The zero value is ready to use.
type Load struct {
	mu     sync.Mutex
	took   time.Duration // the moving average of their durations
	extra  float64       // the moving average of their calls beyond the first
	latest int           // the calls of the latest one
	at     time.Time     // when that ended

	quickest   time.Duration
	quickestAt time.Time
}

// Record adds a command that has just ended.
func (l *Load) Record(calls int, took time.Duration) {
	const weight = 8
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.paused() {
		l.extra = 0
		l.took = min(l.took, took) // the database may have recovered long ago
	}
	if took <= l.quickest || time.Since(l.quickestAt) > quickestMaxAge {
		l.quickest = took
		l.quickestAt = time.Now()
	}
	l.took += (took - l.took) / weight
	l.extra += (float64(calls-1) - l.extra) / weight
	l.latest = calls
	l.at = time.Now()
}

// Delay returns how long the next command should wait for more calls. It is 0 while calls rarely share one.
func (l *Load) Delay(p Pace) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	limit := max(p.Max, time.Duration(float64(p.Gather)/max(gatherCalls, 1+l.extra)))
	overload := l.took - max(p.Quick, 2*l.quickest) // a distant database is slow without being busy
	limit = max(limit, min(time.Duration(p.Share*float64(overload)), maxDelay))
	delay := min(time.Duration(p.PerCall*max(0, l.extra-p.Spare)*float64(l.took-p.Quick)), limit)
	if delay < minDelay || l.latest >= p.Enough || l.paused() {
		return 0
	}
	return delay
}

// Recent returns the usual duration of a command, or 0 if none has ended lately.
func (l *Load) Recent() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.paused() {
		return 0
	}
	return l.took
}

// Calls returns how many calls a command usually serves, or 0 if none has ended lately.
func (l *Load) Calls() float64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.paused() {
		return 0
	}
	return 1 + l.extra
}

func (l *Load) paused() bool { return time.Since(l.at) > max(loadMaxAge, loadCommands*l.took) }

func (l *Load) usual() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.took
}
