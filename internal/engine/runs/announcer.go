package runs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/fair"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

const (
	// AnnounceEvery is the interval of the announcer's rounds.
	AnnounceEvery = 2 * time.Second
	// announceRetry is how long rows are postponed that could not be announced.
	announceRetry = 10 * time.Second
	// failedRunKept is how long a row whose run failed or was lost waits for a person. It owes nothing
	// more, so it is discarded then.
	failedRunKept = 30 * 24 * time.Hour
)

// Announcer looks after the rows whose AnnounceAt has come. Above all it appends events about them,
// which subscriptions may ask for: when a row is parked (effect.failed, effect.reconcile), and when its
// run changes (run.failed and others). The write that makes the change also sets AnnounceAt. The announcer
// appends the event, whose id is derived from the change, and then clears it. So a crash in between neither
// loses nor doubles the event. Rows that an operator already handled are not announced.
//
// The AnnounceAt of a running row is when its run counts as lost, and that of a waiting row when its wait
// may be over, so the announcer also ends both. Any number of announcers may run; one is preferred.
type Announcer struct {
	*loop.Loop

	Outbox interface {
		trigger.DueIndex
		EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error)
		EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error)
	}
	Runs   *Runs
	Relay  *board.Relay
	Clock  trigger.Clock
	Logger zerolog.Logger
	// Prefers, if set, reports whether this replica is the preferred one.
	Prefers func(key string) bool

	waits     *waiting.Waits
	announced atomic.Int64
	polls     polls
	uptime    uptime
	pool      fair.Pool
	fronts    backlogFronts // only the loop uses it
}

// NewAnnouncer returns the announcer of a replica.
func NewAnnouncer(s trigger.Store, m *maintenance.Membership, relay *board.Relay, runs *Runs, waits *waiting.Waits) *Announcer {
	a := &Announcer{Outbox: s, Runs: runs, Relay: relay, Clock: s, Logger: m.Logger, Prefers: m.Prefers, waits: waits}
	a.Loop = loop.New(loop.Config{
		Logger: m.Logger, Interval: AnnounceEvery, Failed: "announcer: a round failed; will retry",
		Last: func(context.Context) {
			a.pool.Drain()
			a.polls.inFlight.Wait()
		},
	}, a.round)
	a.pool.Wake = a.Wake
	return a
}

// page is some due rows. A duty gets those of one tenant.
type page struct {
	rows   []trigger.Effect
	readAt time.Time
}

// duties are what the announcer does for a page, in this order. Each duty returns the rows that the next
// one gets: it leaves out those that it has postponed or finished with. A row's mark is cleared last, so
// each duty is repeated after a crash or an error.
var duties = []struct {
	name string
	do   func(a *Announcer, ctx context.Context, p page) ([]trigger.Effect, error)
}{
	{"end waits", (*Announcer).endWaits},
	{"end expired deferrals", (*Announcer).endExpiredDeferrals},
	{"stop overdue runs", (*Announcer).stopOverdueRuns},
	{"poll runs", (*Announcer).pollRuns},
	{"end silent runs", (*Announcer).endSilentRuns},
	{"look for unconfirmed launches", (*Announcer).findUnconfirmed},
	{"queue the actions of then", (*Announcer).queueThen},
	{"resolve earlier failures", (*Announcer).resolveFailures},
	{"append events", (*Announcer).appendEvents},
	{"schedule the next check", (*Announcer).reschedule},
}

// Announced counts the events that this announcer has appended.
func (a *Announcer) Announced() int64 { return a.announced.Load() }

// serve carries out the duties for a page. After an error it postpones the rows, so that they don't hold
// up others.
func (a *Announcer) serve(ctx context.Context, p page) error {
	all := p.rows
	var errs []error
	for _, duty := range duties {
		var err error
		if p.rows, err = duty.do(a, ctx, p); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", duty.name, err))
		}
		if len(p.rows) == 0 {
			break
		}
	}
	if len(errs) > 0 { // a row that has changed since it was read keeps its time
		errs = append(errs, a.postpone(ctx, all, announceRetry))
	}
	return errors.Join(errs...)
}

// endWaits releases, ends or postpones the waiting rows. The changes of a row's earlier run are announced first.
func (a *Announcer) endWaits(ctx context.Context, p page) (others []trigger.Effect, err error) {
	var waits []trigger.Effect
	for _, row := range p.rows {
		if row.State == trigger.StateWaiting && len(row.News()) == 0 {
			waits = append(waits, row)
		} else {
			others = append(others, row)
		}
	}
	switch {
	case len(waits) == 0:
		return others, nil
	case a.waits == nil:
		return others, errors.New("waiting rows need an announcer that engine.New has created")
	}
	return others, a.waits.Decide(ctx, waits)
}

// endExpiredDeferrals fails the launches that are deferred beyond their bot's retry_for.
func (a *Announcer) endExpiredDeferrals(ctx context.Context, p page) (others []trigger.Effect, err error) {
	for i := range p.rows {
		row := &p.rows[i]
		if row.DeferralExpired(a.Clock.Now()) {
			bot, err := a.Runs.bot(ctx, row)
			if err == nil {
				row, err = a.Runs.deliverStep(ctx, row, row.DeferralLimitStep(&bot.BotSpec, a.Clock.Now()))
			}
			if err != nil {
				return nil, err
			}
			if row != nil && row.RunFailed() {
				a.Runs.endings.AddRow(row)
			}
		}
		if row != nil { // otherwise it has changed since it was read
			others = append(others, *row)
		}
	}
	return others, nil
}

// queueThen inserts the `then` rows that the launches owe.
func (a *Announcer) queueThen(ctx context.Context, p page) ([]trigger.Effect, error) {
	var errs []error
	for i := range p.rows {
		errs = append(errs, a.Runs.insertThen(ctx, &p.rows[i], p.readAt))
	}
	return p.unless(errors.Join(errs...))
}

// unless returns the page's rows for the next duty, or none after an error.
func (p page) unless(err error) ([]trigger.Effect, error) {
	if err != nil {
		return nil, err
	}
	return p.rows, nil
}

// resolveFailures marks the failed launches that a later run has made good, for the cards of those rows
// that have just failed or succeeded. Each of the two rows is announced after it was written, so
// whichever ends last finds the other.
func (a *Announcer) resolveFailures(ctx context.Context, p page) ([]trigger.Effect, error) {
	var cardIDs []string
	for i := range p.rows {
		row := &p.rows[i]
		if row.Job().ForBot() && row.CardID != "" && (row.NeedsRetry() || row.Outcome == trigger.OutcomeSucceeded) && !slices.Contains(cardIDs, row.CardID) {
			cardIDs = append(cardIDs, row.CardID)
		}
	}
	if len(cardIDs) == 0 {
		return p.rows, nil
	}
	// Most cards have no failure left, and their other rows need not be read.
	q := trigger.EffectQuery{TenantID: p.rows[0].TenantID, CardIDs: cardIDs, States: []trigger.State{trigger.StateFailed}}
	failed, err := rows.ByCard(ctx, a.Runs.Outbox, q.Select(trigger.ViewStatus))
	q.States = nil
	q.CardIDs = slices.DeleteFunc(cardIDs, func(id string) bool {
		return !slices.ContainsFunc(failed[id], func(row trigger.Effect) bool { return row.NeedsRetry() })
	})
	if err != nil || len(q.CardIDs) == 0 {
		return p.unless(err)
	}
	return p.unless(rows.UpdateEach(ctx, a.Runs.Outbox, q, func(row *trigger.Effect, ofCard []trigger.Effect) *trigger.Step {
		for i := range ofCard {
			if ofCard[i].MakesGood(row) {
				return new(trigger.MadeGoodStep(ofCard[i].ID))
			}
		}
		return nil
	}))
}

// appendEvents appends the events about parked rows and about changes of runs.
func (a *Announcer) appendEvents(ctx context.Context, p page) ([]trigger.Effect, error) {
	var events []trigger.Event
	for i := range p.rows {
		events = append(events, runEvents(&p.rows[i])...)
		if e, ok := parkedEvent(&p.rows[i]); ok {
			events = append(events, e)
		}
	}
	if len(events) == 0 {
		return p.rows, nil
	}
	tenantID := p.rows[0].TenantID
	switch _, err := a.Relay.Append(ctx, tenantID, events, p.readAt); {
	case errors.Is(err, trigger.ErrEventExists):
		a.Logger.Warn().Err(err).Str("tenant", tenantID).Msg("announcer: another version appended this event with different content")
	case err != nil:
		return nil, fmt.Errorf("announce %d rows: %w", len(p.rows), err)
	}
	a.announced.Add(int64(len(events)))
	return p.rows, nil
}

// nextCheck is what reschedule writes to a row.
type nextCheck struct {
	announced int // the number of the run's latest change
	at        time.Time
	discard   bool
}

// reschedule records that the events of the rows are in the log, and when the rows are due again. It
// discards those whose run failed long ago.
func (a *Announcer) reschedule(ctx context.Context, p page) ([]trigger.Effect, error) {
	var groups rows.Groups[nextCheck]
	for i := range p.rows {
		groups.Add(a.nextCheck(&p.rows[i]), &p.rows[i])
	}
	for n, alike := range groups.All() {
		step := trigger.AnnouncedStep(n.announced, n.at)
		if n.discard {
			step = trigger.ExpireStep(n.announced, a.Clock.Now())
		}
		if err := a.update(ctx, alike, step); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func (a *Announcer) nextCheck(row *trigger.Effect) nextCheck {
	now := a.Clock.Now()
	n := nextCheck{announced: row.Told}
	if news := row.News(); len(news) > 0 {
		n.announced = news[len(news)-1].N
	}
	switch expires := row.UpdatedAt.Add(failedRunKept); {
	case row.RunFailed() && !expires.After(now):
		n.discard = true
	case row.State == trigger.StateDiscarded && n.announced != row.Told && row.Asked():
		n.at = now // now the bot is told to stop
	case row.State == trigger.StateDiscarded:
	case row.State == trigger.StateWaiting: // now endWaits gets the row
		n.at = now
	case a.overdue(row): // in case this replica dies while it tells the bot
		n.at = now.Add(announceRetry)
	case row.Asked():
		n.at = row.Run.BeforeDeadline(row.Run.AskAt(now))
	case row.State == trigger.StateRunning:
		n.at = row.Run.BeforeDeadline(row.NotBefore)
	case row.RunFailed():
		n.at = expires
	case row.Deferred():
		n.at = row.Run.Deferral.FailsAt
	}
	return n
}

// postpone makes the rows due again after a delay.
func (a *Announcer) postpone(ctx context.Context, due []trigger.Effect, delay time.Duration) error {
	return a.update(ctx, due, trigger.AnnounceAtStep(a.Clock.Now().Add(delay)))
}

// update applies a step to those of the rows that have not changed since they were read.
func (a *Announcer) update(ctx context.Context, due []trigger.Effect, step trigger.Step) error {
	if len(due) == 0 {
		return nil
	}
	n, err := a.Outbox.EffectUpdateMany(ctx, due, step)
	if err != nil || n == len(due) {
		return err
	}
	return rows.CheckSkipped(ctx, a.Runs.Outbox, due, step, n)
}
