package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Numbers of the announcer.
const (
	// announceStepIn is how long a row waits for the preferred replica.
	announceStepIn = 10 * time.Second
	// announceRetry is how long rows are put off that could not be announced.
	announceRetry = 10 * time.Second
	announcePage  = 100
	// announcePages bounds one call, so that the loop can stop.
	announcePages = 100
	// awayMin is how late a silent run is given up at most. If it would be later, then triggerd or its
	// store was away, and the bot could not report.
	awayMin = 30 * time.Second
	// reportAgain is how long bots have to report again after triggerd was away.
	reportAgain = 5 * time.Minute
)

// Announcer appends events about rows, which subscriptions may ask for: when a row is parked
// (effect.failed, effect.reconcile), and when its run changes (run.failed and others). The write
// that makes the change also marks the row, by AnnounceAt. The announcer appends the event, whose
// id is derived from the change, and then removes the mark. So a crash in between neither loses
// nor doubles the event. Rows that an operator already handled are not announced.
//
// A running row is marked for the time when its run counts as lost. So the announcer also ends
// silent runs, and likewise the waits of waiting rows. Any number of announcers may run; one is preferred.
type Announcer struct {
	*Loop

	Outbox interface {
		EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error)
		EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error)
	}
	Runs   *Runs
	Relay  *Relay
	Clock  trigger.Clock
	Logger zerolog.Logger
	// Prefers, if set, reports whether this replica is the preferred one.
	Prefers func(key string) bool

	waits     *waits
	announced atomic.Int64
	asking    sync.WaitGroup // for runs of bots that don't report
	asks      asks

	mu sync.Mutex
	// readAt is when a round last reached the store. backAt is the first such time after the start or
	// after a gap of awayMin: before it, bots may have been unable to report.
	readAt, backAt time.Time
}

func newAnnouncer(s trigger.Store, m *Membership, relay *Relay) *Announcer {
	a := &Announcer{Outbox: s, Relay: relay, Clock: s, Logger: m.Logger, Prefers: m.Prefers}
	a.Loop = loop.New(loop.Config{
		Logger: m.Logger, Interval: AnnounceEveryDefault, Failed: "announcer: a round failed; will retry",
		Last: func(context.Context) { a.asking.Wait() },
	}, a.round)
	return a
}

// Announced counts the rows that this announcer has announced.
func (a *Announcer) Announced() int64 { return a.announced.Load() }

// round announces what is due. A replica that is not preferred leaves each row to
// the preferred one for announceStepIn. Each minute another replica may be the preferred one, so
// that no run is lost because one replica can't reach the service that knows how it goes.
func (a *Announcer) round(ctx context.Context) error {
	due := a.Clock.Now()
	if a.Prefers != nil && !a.Prefers(fmt.Sprint("announce ", due.Unix()/60)) {
		due = due.Add(-announceStepIn)
	}
	return a.announce(ctx, due, a.noteRead)
}

// noteRead records that a round has reached the store.
func (a *Announcer) noteRead() {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := a.Clock.Now()
	if now.Sub(a.readAt) > awayMin+a.Interval {
		a.backAt = now
	}
	a.readAt = now
}

// wasAway reports whether triggerd may be the cause of a run's silence, so that the run gets more time.
func (a *Announcer) wasAway(ctx context.Context, row *trigger.Effect) bool {
	if a.Clock.Now().Sub(row.NotBefore) > awayMin {
		return true
	}
	a.mu.Lock()
	backAt := a.backAt
	a.mu.Unlock()
	heardAt := row.LatestRun().HeardAt
	if !heardAt.Before(backAt) || row.NotBefore.Sub(backAt) >= reportAgain {
		return false
	}
	// Only once for each silence. Otherwise replicas that keep restarting would never give a run up.
	bot, err := a.Runs.bot(ctx, row)
	return err == nil && row.NotBefore.Sub(heardAt) <= bot.SilentFor()
}

// Announce announces the rows that were marked at due or before. It may be called at any time.
func (a *Announcer) Announce(ctx context.Context, due time.Time) error {
	return a.announce(ctx, due, func() {})
}

// announce is Announce. It calls reached after each successful read.
func (a *Announcer) announce(ctx context.Context, due time.Time, reached func()) error {
	var errs []error
	for range announcePages {
		read := loop.WallTime()
		rows, err := a.Outbox.EffectsUnannounced(ctx, due, announcePage)
		if err != nil {
			return errors.Join(append(errs, err)...)
		}
		reached()
		slices.SortFunc(rows, func(x, y trigger.Effect) int {
			return cmp.Or(cmp.Compare(x.TenantID, y.TenantID), x.AnnounceAt.Compare(y.AnnounceAt), cmp.Compare(x.ID, y.ID))
		})
		for from := 0; from < len(rows); {
			to := from + 1
			for to < len(rows) && rows[to].TenantID == rows[from].TenantID {
				to++
			}
			errs = append(errs, a.tenant(ctx, rows[from:to], read))
			from = to
		}
		if err := errors.Join(errs...); err != nil && ctx.Err() != nil || len(rows) < announcePage {
			return err
		}
	}
	return errors.Join(errs...)
}

// tenant announces some rows of one tenant. Those that fail are put off, so that they don't hold up
// others.
func (a *Announcer) tenant(ctx context.Context, rows []trigger.Effect, read time.Time) error {
	others, err := a.waits.decide(ctx, rows)
	err = errors.Join(err, a.tell(ctx, others, read))
	if err != nil { // what has changed since it was read keeps its time
		err = errors.Join(err, a.mark(ctx, rows, a.Clock.Now().Add(announceRetry)))
	}
	return err
}

// tell looks after the runs of the rows, and then appends the events and removes the marks.
func (a *Announcer) tell(ctx context.Context, rows []trigger.Effect, read time.Time) error {
	rows, lost := a.endSilent(ctx, rows)
	rows, sought := a.lookFor(ctx, rows)
	failed := errors.Join(lost, sought)
	if len(rows) == 0 {
		return failed
	}
	if err := a.insertThen(ctx, rows, read); err != nil {
		return errors.Join(failed, err)
	}
	if err := a.markMadeGood(ctx, rows); err != nil {
		return errors.Join(failed, err)
	}
	var events []trigger.Event
	for i := range rows {
		events = append(events, runEvents(&rows[i])...)
		if e, ok := effectEvent(&rows[i]); ok {
			events = append(events, e)
		}
	}
	if len(events) > 0 {
		_, err := a.Relay.Append(ctx, rows[0].TenantID, events, read)
		switch {
		case errors.Is(err, trigger.ErrEventExists):
			a.Logger.Warn().Err(err).Str("tenant", rows[0].TenantID).Msg("announcer: another version appended this event with different content")
		case err != nil:
			return errors.Join(failed, fmt.Errorf("announce %d rows: %w", len(rows), err))
		}
	}
	if err := a.told(ctx, rows); err != nil {
		return errors.Join(failed, err)
	}
	a.announced.Add(int64(len(events)))
	return failed
}

const (
	// asksMax is how many runs a replica asks for at the same time.
	asksMax = 32
	// askTimeout limits one question.
	askTimeout = 30 * time.Second
	// askLater is how long a run is put off that can't be asked for, or given up, yet.
	askLater = 3 * time.Second
)

// asks counts the runs that are being asked for.
type asks struct {
	mu  sync.Mutex
	all int
	of  map[string]int // of a tenant
}

// begin reports whether a tenant may ask for one more. It can't have more than are left for others,
// because its servers may be slow.
func (q *asks) begin(tenantID string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.of[tenantID] >= asksMax-q.all {
		return false
	}
	if q.of == nil {
		q.of = make(map[string]int)
	}
	q.all++
	q.of[tenantID]++
	return true
}

func (q *asks) end(tenantID string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.all--
	if q.of[tenantID]--; q.of[tenantID] == 0 {
		delete(q.of, tenantID)
	}
}

// ask asks for a run in the background. It returns false if too many are being asked for.
func (a *Announcer) ask(ctx context.Context, row trigger.Effect) bool {
	if !a.asks.begin(row.TenantID) {
		return false
	}
	a.asking.Go(func() {
		defer a.asks.end(row.TenantID)
		limited, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		answered, err := a.Runs.Ask(limited, &row)
		if err == nil || ctx.Err() != nil || row.State != trigger.StateRunning {
			return
		}
		if !answered {
			err = errors.Join(err, a.unanswered(ctx, &row))
		}
		a.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("announcer: the state of a run could not be read; will retry")
	})
	return true
}

// unanswered gives up a run that was asked for in vain, if nothing was heard of it in time.
func (a *Announcer) unanswered(ctx context.Context, asked *trigger.Effect) error {
	row, err := a.Runs.Outbox.EffectGet(ctx, asked.TenantID, asked.ID)
	switch {
	case err != nil || row.Generation != asked.Generation || !a.silent(row):
	case a.Clock.Now().Sub(row.NotBefore) > reportAgain: // it is asked for more often
		err = a.giveTime(ctx, *row)
	default:
		_, err = a.Runs.Lose(ctx, row)
	}
	return err
}

// giveTime lets silent runs be heard of again, since triggerd was away.
func (a *Announcer) giveTime(ctx context.Context, rows ...trigger.Effect) error {
	return a.update(ctx, rows, trigger.SetField("not_before", a.Clock.Now().Add(reportAgain), trigger.StateRunning))
}

// silent reports whether nothing was heard of the row's run in time.
func (a *Announcer) silent(row *trigger.Effect) bool {
	return row.State == trigger.StateRunning && !row.NotBefore.After(a.Clock.Now())
}

// endSilent gives up the runs of which nothing was heard in time. For runs of bots that don't
// report, it asks first. It leaves out rows that failed, have to wait, or have changed since they
// were read.
func (a *Announcer) endSilent(ctx context.Context, rows []trigger.Effect) (out []trigger.Effect, err error) {
	var later, back []trigger.Effect
	for i := range rows {
		row := &rows[i]
		wait := false
		switch {
		case a.owesEnd(row):
			wait = a.awaitsResult(row) || !a.ask(ctx, *row)
		case len(row.News()) > 0: // they are announced first
		case row.Asked():
			wait = !a.ask(ctx, *row)
		case a.silent(row) && a.wasAway(ctx, row):
			back, wait = append(back, *row), true
		case a.silent(row):
			lost, failed := a.Runs.Lose(ctx, row)
			if failed != nil {
				err = fmt.Errorf("end the silent run of %s: %w", row.ID, failed)
			}
			row = lost
		}
		switch {
		case wait:
			later = append(later, *row)
		case row != nil:
			out = append(out, *row)
		}
	}
	if len(back) > 0 {
		err = errors.Join(err, a.giveTime(ctx, back...))
	}
	if len(later) > 0 {
		err = errors.Join(err, a.mark(ctx, later, a.Clock.Now().Add(askLater)))
	}
	return out, err
}

// runKept is how long a row whose run failed or was lost waits for a person. Nothing more is owed
// by it, so it is discarded then.
const runKept = 30 * 24 * time.Hour

// told notes that the events of the rows are in the log, and when to look at the rows again.
func (a *Announcer) told(ctx context.Context, rows []trigger.Effect) error {
	type next struct {
		told    int
		at      time.Time
		discard bool
	}
	alike := make(map[next][]trigger.Effect)
	var order []next
	for _, row := range rows {
		n := next{told: row.Told}
		if news := row.News(); len(news) > 0 {
			n.told = news[len(news)-1].N
		}
		switch old := row.UpdatedAt.Add(runKept); {
		case row.RunFailed() && !old.After(a.Clock.Now()):
			n.discard = true
		case row.State == trigger.StateDiscarded && n.told != row.Told && row.Asked():
			n.at = a.Clock.Now() // now the bot is told to stop
		case row.State == trigger.StateDiscarded:
		case a.owesEnd(&row): // in case this replica dies while it tells the bot
			n.at = a.Clock.Now().Add(announceRetry)
		case row.Asked():
			n.at = row.Run.BeforeDeadline(row.Run.AskAt(a.Clock.Now()))
		case row.State == trigger.StateRunning:
			n.at = row.Run.BeforeDeadline(row.NotBefore)
		case row.RunFailed():
			n.at = old
		}
		if alike[n] == nil {
			order = append(order, n)
		}
		alike[n] = append(alike[n], row)
	}
	for _, n := range order {
		step := trigger.Step{From: trigger.States(), Set: map[string]any{"told": n.told, "announce_at": n.at}}
		if now := a.Clock.Now(); n.discard {
			step.Set["state"], step.Set["updated_at"], step.Set["done_at"] = trigger.StateDiscarded, now, now
		}
		if err := a.update(ctx, alike[n], step); err != nil {
			return err
		}
	}
	return nil
}

// mark puts the announcement of the rows off.
func (a *Announcer) mark(ctx context.Context, rows []trigger.Effect, until time.Time) error {
	return a.update(ctx, rows, trigger.SetField("announce_at", until, trigger.States()...))
}

// update applies a step to those of the rows that have not changed since they were read.
func (a *Announcer) update(ctx context.Context, rows []trigger.Effect, step trigger.Step) error {
	n, err := a.Outbox.EffectUpdateMany(ctx, rows, step)
	if err != nil || n == len(rows) {
		return err
	}
	return checkSkipped(ctx, a.Runs.Outbox, rows, step, n)
}
