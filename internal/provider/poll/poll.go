// Package poll schedules the polls of all hooks that have a token. It gives each hook a Turn, in which the
// hook's provider imports issues and finds the changes that no webhook has delivered.
//
// Every replica polls, and each may die at any point. A lease in the hook's state keeps two from polling
// one hook. It lasts seconds, and is renewed during the turn. Correctness does not depend on it: all writes are
// conditional, and can be repeated. The state's NextAt stays in the past until a turn ends, which shows a late poll.
package poll

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// FastDefault is how often `triggerd serve` polls a hook that gets no webhooks.
	FastDefault = 15 * time.Second
	// UnmeteredDefault replaces it for a provider.Unmetered.
	UnmeteredDefault = 4 * time.Second
	// stepInMax limits Timing.StepIn, because the preferred replica may have just died.
	stepInMax = 5 * time.Second
	// wakeSlack lets a timer end after its time on the store's clock too.
	wakeSlack = 5 * time.Millisecond
	// turnsMax is how many hooks a replica polls concurrently.
	turnsMax = 4
	// turnShare and turnLimit don't depend on the interval: a tracker is no faster for being polled more often.
	turnShare = 20 * time.Second
	turnLimit = 2 * time.Minute
)

// Timing has the durations of polls.
type Timing struct {
	Every time.Duration
	// Settle is how long a tracker has to deliver a change before it counts as missed.
	Settle time.Duration
	// TurnMax is how long a turn continues while others wait. Its last requests end after Limit.
	TurnMax, Limit time.Duration
	// Lease is how long the other replicas wait for one that has died during a turn.
	Lease time.Duration
	// StepIn is how long a hook waits for its preferred replica.
	StepIn time.Duration
	// Retry is the wait after the tracker or the store has failed.
	Retry time.Duration
}

// TimingFor returns the Timing for an interval.
func TimingFor(every time.Duration) Timing {
	short := min(every, provider.PollEveryDefault)
	lease := min(max(short*3/5, 3*time.Second), leaseMax)
	return Timing{Every: every, Settle: min(every/5, window.Webhook), TurnMax: turnShare, Limit: turnLimit, Lease: lease, StepIn: min(short/10, stepInMax), Retry: short / 5}
}

// Poller polls a hook for one turn. It returns the errors of the store as a *StoreError.
type Poller func(context.Context, *Turn) error

// Params has what a Scheduler needs.
type Params struct {
	Store  trigger.Store
	Logger zerolog.Logger
	// Name is that of the replica.
	Name string
	// Prefers, if set, reports whether this replica is the preferred one for a task.
	Prefers func(task string) bool
	// Every is provider.PollEveryDefault if 0.
	Every time.Duration
	// Fast, if set, replaces Every for hooks that get no webhooks.
	Fast time.Duration
	// Unmetered, if set, shortens Fast for a provider.Unmetered.
	Unmetered time.Duration
	// NoAddress, if set, reports whether the server has no known address for a hook's webhooks.
	NoAddress func(hook *trigger.Hook) bool
	// Trackers is inbound.Handler.Poll, which polls each provider.Tracker. Without it, their hooks are not listed.
	Trackers func(context.Context, *inbound.Turn) error
	// Own has the pollers of the providers that bring their own, by name.
	Own map[string]Poller
	// Identify, if set, lets the connections of one account share their pace.
	Identify pace.Identify
	// RefreshAccess, if set, finds out whether a hook's token can write, and returns the wait until it is called again.
	RefreshAccess func(context.Context, *trigger.Hook) time.Duration
	// Socket, if set, is given each hook that connects to Slack instead of being polled, repeatedly.
	Socket func(context.Context, *trigger.Hook)
}

// Scheduler polls the hooks that are due, from Start to Stop.
type Scheduler struct {
	*loop.Loop
	Params
	Timing Timing

	mu       sync.Mutex
	listedAt time.Time
	hooks    map[trigger.HookRef]*entry // by ref, without the revision

	imported, missed atomic.Int64
}

// entry is what this replica remembers of a hook. All of it can be read again.
type entry struct {
	trigger.HookRef
	since time.Time // when this replica first listed it
	due   time.Time // when its next turn begins
	busy  bool      // a turn is in progress
	size  int       // of memory, as last reported

	// Only the turn uses these.
	polled bool // by this replica
	fast   bool // in its latest turn here
	memory Memory
	// repositories has the repository of each note about one, by its text. A Poller may repeat the texts of earlier turns.
	repositories map[string]string
	// accountsDue is when sharePace runs again, unless the hook no longer has accountsRevision.
	accountsDue      time.Time
	accountsRevision int64
	// accessDue and accessRevision are the same for refreshAccess.
	accessDue      time.Time
	accessRevision int64
}

// New returns a Scheduler that is ready to Start.
func New(p Params) *Scheduler {
	s := &Scheduler{Params: p, Timing: TimingFor(cmp.Or(p.Every, provider.PollEveryDefault))}
	var rounds []func(context.Context) error
	for range turnsMax {
		rounds = append(rounds, s.Round)
	}
	interval := min(s.Timing.Every/4, 5*time.Second)
	s.Loop = loop.New(loop.Config{Logger: p.Logger, Interval: interval, Failed: "hook: could not list the hooks to sync; will retry"}, rounds...)
	return s
}

// Imported counts the cards that this replica has created by importing issues.
func (s *Scheduler) Imported() int64 { return s.imported.Load() }

// Missed counts the changes that no webhook has delivered, and that this replica has found.
func (s *Scheduler) Missed() int64 { return s.missed.Load() }

// Round gives turns to the hooks until none is due.
func (s *Scheduler) Round(ctx context.Context) error {
	for ctx.Err() == nil {
		e, err := s.next(ctx)
		if e == nil || err != nil {
			return err
		}
		s.run(ctx, e)
	}
	return nil
}

// next reserves a hook that is due, and returns nil if there is none. Tenants with fewer turns in progress
// come first.
func (s *Scheduler) next(ctx context.Context) (*entry, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.Store.Now()
	if now.Sub(s.listedAt) >= s.Interval/2 {
		if err := s.list(ctx, now); err != nil {
			return nil, err
		}
	}
	turns := make(map[string]int) // in progress, by tenant
	all := 0
	for _, e := range s.hooks {
		if e.busy {
			turns[e.TenantID]++
			all++
		}
	}
	var first *entry
	for _, e := range s.hooks {
		switch {
		case e.busy || e.due.After(now):
		case turns[e.TenantID] > 0 && all >= turnsMax-1: // the last place is for other tenants
		case first == nil || cmp.Or(cmp.Compare(turns[e.TenantID], turns[first.TenantID]), e.due.Compare(first.due)) < 0:
			first = e
		}
	}
	if first != nil {
		first.busy = true
	}
	return first, nil
}

// list updates s.hooks to those that can be polled. A new or edited hook is due now.
func (s *Scheduler) list(ctx context.Context, now time.Time) error {
	list := s.Store.HooksWithToken
	if s.Trackers != nil {
		list = s.Store.HooksConnected
	}
	refs, err := list(ctx)
	if err != nil {
		return err
	}
	hooks := make(map[trigger.HookRef]*entry, len(refs))
	for _, ref := range refs {
		key := trigger.HookRef{TenantID: ref.TenantID, ID: ref.ID}
		e := cmp.Or(s.hooks[key], &entry{since: now})
		if e.HookRef != ref {
			e.HookRef = ref
			e.due = now
		}
		hooks[key] = e
	}
	s.hooks = hooks
	s.listedAt = now
	return nil
}

// run gives a reserved hook its turn, unless its state says that it is not due.
func (s *Scheduler) run(ctx context.Context, e *entry) {
	s.mu.Lock()
	ref := e.HookRef
	s.mu.Unlock()
	next := s.Store.Now().Add(s.storeRetry(e)) // also after a panic
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		e.busy = false
		e.measure()
		if e.HookRef == ref {
			e.due = next
			time.AfterFunc(next.Sub(s.Store.Now())+wakeSlack, s.Wake) // the loop's own interval would delay it
		}
	}()
	t, due, err := s.begin(ctx, ref, e)
	switch {
	case err != nil && ctx.Err() == nil:
		s.logStoreError(ref.TenantID, ref.ID, err)
	case t != nil:
		e.polled = true
		e.fast = t.Fast
		next = t.end(ctx, t.poll(ctx))
	case err == nil:
		next = due
	}
}

// storeRetry returns the wait after the store has failed. It is short unless webhooks arrive meanwhile.
func (s *Scheduler) storeRetry(e *entry) time.Duration {
	if e.fast || !e.polled {
		return min(s.Timing.Retry, s.Timing.Lease)
	}
	return s.Timing.Retry
}

func (s *Scheduler) logStoreError(tenantID, hookID string, err error) {
	s.Logger.Warn().Err(err).Str("tenant", tenantID).Str("hook", hookID).Msg("hook: the sync state could not be read or stored; will retry")
}

// current reports whether a hook was neither edited nor deleted since it was read.
func (s *Scheduler) current(hook *trigger.Hook) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.hooks[trigger.HookRef{TenantID: hook.TenantID, ID: hook.ID}]
	return e != nil && e.Revision <= hook.Revision
}

// Memory is what a Poller keeps in this replica between the turns of a hook.
type Memory interface {
	// Len returns the number of entries.
	Len() int
}

// MemoryOf returns the hook's memory, which is empty in its first turn on this replica.
func MemoryOf[T any, M interface {
	*T
	Memory
}](t *Turn) M {
	m, ok := t.entry.memory.(M)
	if !ok {
		m = new(T)
		t.entry.memory = m
	}
	return m
}

// measure publishes the size of the memory to other turns. The caller holds Scheduler.mu.
func (e *entry) measure() {
	if e.memory != nil {
		e.size = e.memory.Len()
	}
}

// TenantMemory returns the number of entries in the memories of all hooks of the turn's tenant.
func (t *Turn) TenantMemory() (n int) {
	t.scheduler.mu.Lock()
	defer t.scheduler.mu.Unlock()
	t.entry.measure()
	for key, e := range t.scheduler.hooks {
		if key.TenantID == t.Hook.TenantID {
			n += e.size
		}
	}
	return n
}
