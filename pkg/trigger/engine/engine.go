package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/app/outbox"
	"github.com/triggerd/triggerd/internal/app/pgreader"
	"github.com/triggerd/triggerd/internal/base/defaultlog"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/engine/meter"
	"github.com/triggerd/triggerd/internal/engine/pollpace"
	"github.com/triggerd/triggerd/internal/engine/runs"
	"github.com/triggerd/triggerd/internal/engine/stream"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// Params are the parameters of New. Store, Launcher and Sealer are required.
type Params struct {
	Store    trigger.Store
	Launcher trigger.Launcher
	Sealer   trigger.Sealer
	// Outward writes to where cards come from. Without it, the rows for that wait.
	Outward trigger.Outward
	// Trust asks trackers about people's access. Without it, tracker.Account.Presumed applies.
	Trust trigger.TrustChecker
	// Reports, if set, makes the URLs to which bots report.
	Reports *trigger.ReportLinks
	// PagesURL, if set, returns the address of the web UI without a final slash. Without it, a local card has no URL.
	PagesURL func() string
	// Logger writes warnings and errors to standard error by default.
	Logger zerolog.Logger
	// Name of the replica. It is written on the rows that the replica claims.
	Name string
	// Version of the program, for people.
	Version string
	Timing  Timing
	Meters  WorkerMeters
	// Settled, if set, is called with each settle that was applied.
	Settled func(row trigger.Effect, s trigger.Settle)
	// MemberLimits has the default for each limit that a tenant doesn't set.
	MemberLimits trigger.MemberLimits
	// RunLimitReached, if set, is called when a tenant's members may have reached runs_per_month. It must not block.
	RunLimitReached func(tenantID string)
	// Postgres, if set, is the database of an application with the SQL schema. Only `triggerd serve` can supply one.
	Postgres pgoutbox.Database
	// CannotLaunch, if set, reports whether Launcher lacks a bot. The engine leaves its launches to other replicas.
	CannotLaunch func(*trigger.BotSpec) bool
}

// Engine is everything that runs in one replica, from a card's change to the bot's
// launch. Its parts are exported to read their state, and for tests that run only some of
// them.
type Engine struct {
	Board     *Board
	Tail      *Tail
	Worker    *EffectWorker
	Sweeper   *board.Sweeper
	Lanes     *LaneSweeper
	Announcer *Announcer
	Scheduler *Scheduler
	Janitor   *maintenance.Janitor
	Reaper    *maintenance.Reaper
	Members   *maintenance.Membership
	Fleet     *maintenance.FleetWatch
	Clock     *maintenance.ClockWatch
	Runs      *Runs
	Streams   *stream.Streams
	// Events sends custom events.
	Events Events
	// EventOutbox sends those that other programs insert, if the store is on MongoDB.
	EventOutbox *OutboxReader
	// Postgres applies the changes of Params.Postgres, if that is set.
	Postgres *pgreader.Reader

	panics  *task.PanicLog
	senders *waiting.Senders
}

// New wires an engine on a store. Nothing runs before Start.
func New(p Params) *Engine {
	p.Logger = defaultlog.Or(p.Logger)
	s, t, log := p.Store, p.Timing, p.Logger
	extras := storeports.Of(s)
	// The parts wake each other in a ring, so the addresses of these come first. Each is assigned once.
	e, tail, worker, evaluator := new(Engine), new(Tail), new(EffectWorker), new(Evaluator)
	wakeAnnouncer := func() { e.Announcer.Wake() }

	streams := &stream.Streams{Store: s, Logger: log}
	relay := &board.Relay{
		Cards: s, Log: reservingLog{s, extras.Reserver, &tail.handover, &tail.wakeups}, Heads: s, Logger: log, FillTimeout: t.StoreTimeout,
		Inserting: func(tenantID string) func([]trigger.Event, []*tracker.Card) {
			return tail.handover.begin(tenantID, s.Epoch())
		},
		Wake: func(tenantID string) {
			tail.Wake(tenantID)
			streams.Wake(tenantID)
		},
	}
	cards := &Board{Cards: s, Log: s, Clock: s, Relay: relay}
	postgresTimers := &pgreader.Timers{Database: p.Postgres, Cards: s, Tenant: evaluator.tenant}
	members := maintenance.NewMembership(s, log, p.Name, func(r *trigger.Replica) {
		g := worker.Gauges()
		r.Version = p.Version
		r.Slots = g.Busy + g.Free
		r.Busy = g.Busy
		r.MemberLimits = p.MemberLimits
		r.Postgres = postgresTimers.Setting()
		if keys, ok := p.Sealer.(interface{ KeyIDs() string }); ok {
			r.SealKeyIDs = keys.KeyIDs()
		}
	})
	releaser := &Releaser{Outbox: s, Lanes: s, Config: s, Clock: s, Logger: log, Wake: worker.Wake}
	runMeter := &meter.Meter{Store: s, Tenant: evaluator.tenant, Defaults: p.MemberLimits, Logger: log, UsedUp: p.RunLimitReached}
	senders := &waiting.Senders{Further: postgresTimers}
	waits := &waiting.Waits{
		Store: s, Meter: runMeter, Senders: senders, Relay: relay, Releaser: releaser, Matchers: &evaluator.matchers, WakeAnnouncer: wakeAnnouncer,
	}
	botRuns := runs.New(runs.Params{
		Store: s, Board: cards, Logger: log, Launcher: p.Launcher, Sealer: p.Sealer, Trust: p.Trust, WakeWorker: worker.Wake, WakeAnnouncer: wakeAnnouncer,
		Worker: workerPort{worker}, Signals: &worker.pulls, Matchers: &evaluator.matchers,
	})

	*tail = Tail{
		Cards: s, Log: s, Heads: s, Config: s, Outbox: s, Lanes: s, Clock: s, Epochs: s, Logger: log,
		Batch: t.TailBatch, Poll: t.Poll, HoleWait: t.HoleWait, Prefers: members.Prefers, alone: members.Alone,
		WakeWorker: worker.Wake, Worker: worker, Runs: botRuns, waits: waits,
		finder: links.Finder{Store: s, Board: cards},
		shared: shared{runMeter: runMeter},
	}
	*evaluator = Evaluator{
		Board: cards, Store: s, Config: s, Tail: tail, Logger: log, senders: senders,
		Launcher: p.Launcher, Outward: p.Outward, Trust: p.Trust, Sealer: p.Sealer, reports: p.Reports, pages: p.PagesURL,
	}
	settled := func(row trigger.Effect, settle trigger.Settle) {
		streams.WakeRow(row.TenantID, row.ID)
		if p.Settled != nil {
			p.Settled(row, settle)
		}
	}
	*worker = EffectWorker{
		Outbox: s, Lanes: s, Pauses: s.Pauses(), Clock: s, Epochs: s, Logger: log, Name: p.Name, Evaluator: evaluator, Runs: botRuns,
		Slots: t.Slots, Lease: t.Lease, AttemptDeadline: t.AttemptDeadline, RetryBase: t.RetryBase, RetryCap: t.RetryCap,
		Poll: t.Poll, Grace: t.Grace, storeTimeout: t.StoreTimeout, Meters: p.Meters, Settled: settled, Parked: wakeAnnouncer,
	}
	worker.restPoller = extras.RestPoller
	worker.cannotLaunch = p.CannotLaunch
	*e = Engine{
		Board: cards, Tail: tail, Worker: worker, Members: members, Runs: botRuns, Streams: streams,
		panics:    &task.PanicLog{Logger: log},
		senders:   senders,
		Events:    Events{Store: s, Board: cards},
		Sweeper:   board.NewSweeper(cards),
		Lanes:     waiting.NewLaneSweeper(s, members, releaser),
		Announcer: runs.NewAnnouncer(s, members, relay, botRuns, waits),
		Scheduler: waiting.NewScheduler(members, waits),
		Janitor:   maintenance.NewJanitor(s, members, t.EventRetention, t.RowRetention),
		Reaper:    maintenance.NewReaper(s, members, cmp.Or(t.Lease, LeaseDefault)),
		Fleet:     maintenance.NewFleetWatch(s, members, t.FleetEvery),
		Clock:     maintenance.NewClockWatch(s, log),
	}
	e.EventOutbox = outbox.New(e.Events, members.Prefers, log)
	e.Postgres = NewPostgresReader(p, cards)
	e.Postgres.Timers = postgresTimers
	e.Janitor.Runs = t.RunRetention
	return e
}

// part is a part of the engine that runs from Start to Stop.
type part interface {
	Start(ctx context.Context) error
	Stop()
}

// parts returns the parts in the order in which they start. They stop in reverse order:
// the streams and the outbox first, then the worker, which may need the grace period, and then the parts that it
// uses.
func (e *Engine) parts() []part {
	return []part{e.panics, e.Clock, e.Members, e.Fleet, e.Reaper, e.Janitor, e.Announcer, e.Scheduler, e.Lanes, e.Sweeper, e.Tail, e.Worker, e.EventOutbox, e.Postgres, e.Streams}
}

// Start starts all parts. They run until Stop, not until ctx ends.
func (e *Engine) Start(ctx context.Context) error {
	e.senders.Started(e.Board.Clock.Now())
	var errs []error
	for _, p := range e.parts() {
		errs = append(errs, p.Start(context.WithoutCancel(ctx)))
	}
	return errors.Join(errs...)
}

// Stop claims nothing more, finishes what is in flight within the grace period
// and returns when nothing runs any more (W10, clean stop). It may be called any
// number of times.
func (e *Engine) Stop() {
	for _, p := range slices.Backward(e.parts()) {
		p.Stop()
	}
}

// Timing holds the times and sizes that the guarantees depend on. A zero field means its
// value in TimingDefault.
type Timing struct {
	Lease           time.Duration
	AttemptDeadline time.Duration
	RetryBase       time.Duration
	RetryCap        time.Duration
	Grace           time.Duration
	StoreTimeout    time.Duration
	Poll            time.Duration
	HoleWait        time.Duration
	EventRetention  time.Duration
	RowRetention    time.Duration
	FleetEvery      time.Duration
	Slots           int
	TailBatch       int
	// RunRetention is how long records of work are kept. Zero means 90 days, or RowRetention if that is not its default.
	RunRetention time.Duration
}

// TimingDefault returns the default Timing.
func TimingDefault() Timing {
	return Timing{
		Lease: LeaseDefault, AttemptDeadline: AttemptDeadlineDefault, RetryBase: RetryBaseDefault, RetryCap: RetryCapDefault, Grace: GraceDefault,
		StoreTimeout: trigger.StoreTimeoutDefault, Poll: PollDefault, HoleWait: trigger.HoleWaitDefault,
		EventRetention: maintenance.EventRetentionDefault, RowRetention: maintenance.RowRetentionDefault, FleetEvery: maintenance.FleetEveryDefault,
		Slots: SlotsDefault, TailBatch: TailBatchDefault,
	}
}

// The defaults of Timing. Package trigger has those that a store needs too.
const (
	LeaseDefault           = 2 * time.Minute
	AttemptDeadlineDefault = 90 * time.Second
	RetryBaseDefault       = 15 * time.Second
	RetryCapDefault        = 10 * time.Minute
	GraceDefault           = 30 * time.Second
	PollDefault            = pollpace.Default
	SlotsDefault           = 64
	TailBatchDefault       = 500
)
