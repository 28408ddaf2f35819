package enginetest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const simReplicas = 3

// simTiming is shorter than the defaults, in the same proportions.
var simTiming = engine.Timing{
	Lease: 20 * time.Second, AttemptDeadline: 12 * time.Second, Grace: 5 * time.Second,
	// What is random in the engine has no effect between two ticks.
	Poll: 1, RetryBase: tick / 2, RetryCap: tick / 2,
}

// simulation is replicas on one store, in virtual time.
type simulation struct {
	*gate
	store    *stepped
	replicas [simReplicas]*simReplica
	bots     simBots
	people   int // who have begun something
	acting   sync.WaitGroup
	ended    sync.WaitGroup // of processes
	acked    []string       // events that people were told of
	said     []string       // what the steps did
	// disabled and discarded have the subscriptions to which people have done that.
	disabled, discarded map[string]bool
	// tally, if set, counts the exceptions of the judge.
	tally *exceptions.Tally
	// pull is the pull request of simPullCard on its forge.
	pull tracker.PullFeedback
	simHistory
}

// simReplica is one process, or the place of one that died.
type simReplica struct {
	*engine.Engine
	*view
	people *ops.DeadLetters
	still  bool
	ctx    context.Context
	cancel context.CancelFunc
}

func newSimulation(ctx context.Context, h simHistory) *simulation {
	s := &simulation{gate: &gate{saved: make(map[string]time.Time)}, simHistory: h, disabled: make(map[string]bool), discarded: make(map[string]bool)}
	s.store = &stepped{Store: boardmem.New(), schedule: &schedule{ctx: ctx}, tenant: Tenant, ledger: newLedger()}
	s.bots = simBots{s: s, mode: make(map[string]string), sent: make(map[string]*simLaunch), inDoubt: make(map[string]bool)}
	return s
}

func (s *simulation) up(r *simReplica) bool { return r != nil && r.ctx.Err() == nil }

// spawn starts a process in a free place.
func (s *simulation) spawn(i int) {
	name := fmt.Sprint("r", i+1)
	v := &view{Store: s.store, gate: s.gate, name: name, dead: make(chan struct{})}
	log, timing := zerolog.Nop(), simTiming
	if s.preclaims {
		// The rows of one claim share what they read, under a lock. So there may be only one.
		timing.TailBatch = 1
	}
	if s.chains != nil {
		timing.Lease = engine.LeaseDefault // so that preclaimed rows get no lane mark
	}
	r := &simReplica{view: v}
	r.ctx, r.cancel = context.WithCancel(s.store.ctx)
	r.Engine = engine.New(engine.Params{Store: v, Launcher: simBot{v, &s.bots}, Sealer: plainSealer{}, Logger: log, Name: name, Timing: timing})
	if !s.preclaims {
		r.Tail.Worker = nil
	}
	r.people = ops.NewDeadLetters(v, r.Board, log)
	r.people.Wake = r.Worker.Wake
	s.replicas[i] = r
	loops := []func(ctx context.Context){
		func(ctx context.Context) { _, _ = r.Sweeper.Sweep(ctx) },
		func(ctx context.Context) { _ = r.Lanes.Sweep(ctx) },
		func(ctx context.Context) { _ = r.Announcer.Announce(ctx, r.Now()) },
		func(ctx context.Context) { _ = r.Members.Beat(ctx) },
	}
	for n, round := range loops {
		s.ended.Go(func() {
			for r.ctx.Err() == nil {
				round(r.ctx)
				select {
				case <-time.After(time.Duration(2+n%2*3) * tick):
				case <-r.ctx.Done():
				}
			}
		})
	}
	r.Scheduler.Interval = 0
	_ = r.Tail.Start(s.store.ctx)
	_ = r.Worker.Start(s.store.ctx)
	_ = r.Scheduler.Start(s.store.ctx)
	synctest.Wait() // the next step must find the first calls of all loops at the gate
}

// stop ends a process. Its parts stop side by side.
func (s *simulation) stop(r *simReplica) {
	r.cancel()
	for _, stop := range []func(){r.Tail.Stop, r.Worker.Stop, r.Scheduler.Stop} {
		s.ended.Go(stop)
	}
}

// kill has a process die. Its calls fail, or take effect although nobody is left to get the answer.
func (s *simulation) kill(p *simReplica, applied func() bool) {
	p.still = false
	close(p.dead)
	for _, c := range s.waiting(func(c *gated) bool { return c.of == p.view }) {
		v := failed
		if c.writes && applied() {
			v = lost
		}
		s.let(c, v)
	}
	s.stop(p)
	synctest.Wait()
}

// any returns one of the processes that the filter selects.
func (s *simulation) any(r *rand.Rand, selects func(r *simReplica) bool) *simReplica {
	var out []*simReplica
	for _, p := range s.replicas {
		if selects(p) {
			out = append(out, p)
		}
	}
	if len(out) == 0 {
		return nil
	}
	return out[r.IntN(len(out))]
}

func (s *simulation) moves(p *simReplica) bool { return s.up(p) && !p.still }

// ready returns the calls that may go on.
func (s *simulation) ready() []*gated {
	synctest.Wait()
	s.mu.Lock()
	s.turn++
	s.mu.Unlock()
	now := time.Now()
	return s.waiting(func(c *gated) bool {
		i := slices.IndexFunc(s.replicas[:], func(p *simReplica) bool { return p.view == c.of })
		return (i < 0 || !s.replicas[i].still) && !now.Before(c.until) && (!c.polls() || now.After(c.since))
	})
}

// let says what becomes of a call, and of the same reads of the same process: it can't be told which of
// them came first.
func (s *simulation) let(c *gated, v verdict) {
	switch {
	case v == made && !c.polls() && !strings.HasPrefix(c.name, "Answer") && time.Since(c.since) > trigger.StoreTimeoutDefault:
		v = failed // its caller has given up
	case v == delayed && strings.HasPrefix(c.name, "Launch "):
		v = lost
	}
	s.store.note(time.Now().Format("04:05 ")+c.of.name, c.name+": "+v.String())
	if id, starts := strings.CutPrefix(c.name, "EffectUpdate "); starts && v != made {
		id, _, _ = strings.Cut(id, " ")
		s.bots.inDoubt[id] = true
	}
	for _, c := range s.same(c) {
		if s.remove(c) {
			c.verdict <- v
			synctest.Wait()
		}
	}
}

// same returns the call and those that can't be told from it.
func (s *simulation) same(c *gated) []*gated {
	if c.writes {
		return []*gated{c}
	}
	return s.waiting(func(o *gated) bool { return o.of == c.of && o.name == c.name && o.turn == c.turn })
}

// pass lets time pass.
func (s *simulation) pass(d time.Duration) {
	now := time.Now()
	time.Sleep(now.Add(d).Truncate(tick).Sub(now))
	synctest.Wait()
}

func (s *simulation) run(ctx context.Context) (err error) {
	if err := s.configure(ctx); err != nil {
		return err
	}
	for i := range s.replicas {
		s.spawn(i)
	}
	for _, step := range s.steps {
		i := slices.IndexFunc(simKinds, func(k simKind) bool { return k.name == step.do })
		said := simKinds[i].do(s, rand.New(rand.NewPCG(step.seed, 0)))
		s.said = append(s.said, said)
		s.store.note("*", said)
	}
	err = s.rest()
	trace := s.store.trace // how its processes end does not matter
	defer func() { s.store.trace = trace }()
	for _, p := range s.replicas {
		if s.up(p) {
			s.stop(p)
		}
	}
	s.work(s.ended.Wait)
	if err == nil {
		err = s.judge()
	}
	return err
}

// rest ends all faults, and waits until nothing is left to do.
func (s *simulation) rest() error {
	s.store.note("*", "faults end")
	s.bots.mode = make(map[string]string)
	for i, p := range s.replicas {
		if !s.up(p) {
			s.spawn(i)
		} else {
			p.still = false
		}
	}
	s.work(s.acting.Wait)
	for range 2 { // the late ones may cause more
		s.lateArrives(nil)
		if err := s.clean(s.resumeAll); err != nil {
			return err
		}
		for _, p := range s.replicas[1:] { // from now on one is enough
			if s.up(p) {
				s.kill(p, func() bool { return false })
			}
		}
	}
	for range 3 {
		if err := s.clean(s.decideAll); err != nil {
			return err
		}
	}
	return nil
}

// clean has a person do something, and waits until nothing is left to do.
func (s *simulation) clean(do func(ctx context.Context, p *simReplica) error) (err error) {
	s.work(func() { err = do(s.store.ctx, s.replicas[0]) })
	if err != nil {
		return fmt.Errorf("when faults have ended: %w", err)
	}
	return s.quiet()
}

// work lets all calls through until do has ended.
func (s *simulation) work(do func()) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		do()
	}()
	for {
		s.letAll()
		select {
		case <-ended:
			return
		default:
			s.pass(tick)
		}
	}
}

// letAll lets all calls through that can go on before time passes. It reports whether they changed
// something.
func (s *simulation) letAll() (busy bool) {
	const most = 10_000
	for range most {
		calls := s.ready()
		if len(calls) == 0 {
			return busy
		}
		busy = busy || calls[0].works()
		s.let(calls[0], made)
	}
	panic("calls without end: " + strings.Join(s.store.trace[len(s.store.trace)-50:], "\n"))
}

// quiet waits until nothing is left to do.
func (s *simulation) quiet() error {
	const rounds = 400
	wait, last := tick, ""
	for range rounds {
		busy := s.letAll()
		left, err := s.left()
		if err != nil {
			return err
		}
		if left == "" && !busy {
			return nil
		}
		if wait = min(2*wait, time.Minute); busy {
			wait = tick
		}
		last = left
		s.pass(wait)
	}
	return fmt.Errorf("it does not come to rest: %s", last)
}

// left says what is still to be done.
func (s *simulation) left() (string, error) {
	if slow := s.waiting(func(c *gated) bool { return time.Now().Before(c.until) }); len(slow) > 0 {
		return slow[0].name + " is under way", nil // its answer may change a row
	}
	ctx := s.store.ctx
	head, err := s.store.Store.HeadGet(ctx, Tenant)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return "", err
	}
	if head != nil && head.Cursor < head.Seq {
		return fmt.Sprintf("the log is read up to %d of %d", head.Cursor, head.Seq), nil
	}
	pending, err := s.store.Store.CardsPending(ctx, s.store.Now().Add(time.Hour), 10)
	if err != nil || len(pending) > 0 {
		return fmt.Sprintf("events of %v are pending", pending), err
	}
	rows, err := s.rows()
	for i := range rows {
		if rows[i].State.Live() {
			return fmt.Sprintf("%s is %s", rows[i].ID, rows[i].State), err
		}
		if len(rows[i].Cues()) > 0 && !rows[i].AnnounceAt.IsZero() {
			return rows[i].ID + " has actions that may not be queued yet", err
		}
		if rows[i].OwesStop() {
			return rows[i].ID + " owes its run a stop", err
		}
	}
	return "", err
}

func (s *simulation) rows() ([]trigger.Effect, error) {
	return s.store.EffectList(s.store.ctx, trigger.EffectQuery{TenantID: Tenant, Limit: 100_000})
}
