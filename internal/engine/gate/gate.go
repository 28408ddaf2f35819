// Package gate decides whether a lane may claim rows: how many, which ones, when to ask again, and why not (ADR 53).
//
// Every path that claims rows asks Gate.Admit, and every response of a bot is passed to Gate.Record. An admission is
// a hint. The atomic writes remain the guards: the unique index of slots, the day's count, and Gate.AwaitToken.
package gate

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/limits"
	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// rememberedMax bounds the lanes and tenants in each cache.
const rememberedMax = 10_000

// Params are the parameters of New. All are required.
type Params struct {
	// Worker is the worker's name.
	Worker string
	Outbox trigger.EffectOutbox
	Lanes  trigger.Lanes
	Pauses trigger.Table[trigger.Pause]
	Clock  trigger.Clock
	Logger zerolog.Logger
	Store  trigger.Store
	Limits limits.Source
	Daily  *DailyLimits
	Pool   *admission.Pool
	// Append appends an event to a tenant's log.
	Append func(ctx context.Context, e trigger.Event) error

	// WriteContext returns the context for a write that outlasts its attempt.
	WriteContext func() (context.Context, context.CancelFunc)
	// Background calls a function in a goroutine that the worker's stop waits for.
	Background func(func())
	// Wake makes the worker look for due lanes.
	Wake func()
}

// Gate belongs to one run of a worker. It is safe for concurrent use.
type Gate struct {
	p      Params
	pauses atomic.Pointer[rows.Pauses]
	alarms alarms
	paces  cache.Map[rows.Lane, *pace.Bot]
	// passed counts each lane's consecutive claims that have taken no bulk row.
	passed cache.Map[rows.Lane, int]
	// pacedClaims counts the claims of each lane whose bot was busy.
	pacedClaims cache.Map[rows.Lane, int]
}

// New returns a gate, which admits nothing until it has read the pauses.
func New(p Params) *Gate { return &Gate{p: p} }

func isBotLane(lane rows.Lane) bool {
	_, isBot := trigger.BotOf(lane.Name)
	return isBot
}

// wakeAt wakes the worker when a lane's wait ends, because a poll would miss some of the lane's tokens.
func (g *Gate) wakeAt(lane rows.Lane, at time.Time) {
	g.alarms.set(lane, at.Sub(g.p.Clock.Now()), g.p.Wake)
}

// alarms has at most one timer for each lane.
type alarms struct {
	mu     sync.Mutex
	timers map[rows.Lane]*time.Timer
}

// set replaces a lane's alarm. It does nothing if the wait is over.
func (a *alarms) set(lane rows.Lane, wait time.Duration, wake func()) {
	if wait <= 0 {
		return
	}
	wait += time.Millisecond // the stores' clocks round down
	a.mu.Lock()
	defer a.mu.Unlock()
	if timer := a.timers[lane]; timer != nil {
		timer.Reset(wait)
		return
	}
	if a.timers == nil {
		a.timers = make(map[rows.Lane]*time.Timer)
	}
	a.timers[lane] = time.AfterFunc(wait, task.Guard(nil, func() {
		a.mu.Lock()
		delete(a.timers, lane)
		a.mu.Unlock()
		wake()
	}))
}
