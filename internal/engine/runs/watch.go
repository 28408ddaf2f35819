package runs

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// These are the announcer's duties that notice what bots don't report.

const (
	// outageMin is how late a silent run is ended at most. If it would be later, then triggerd or its
	// store was down, and the bot could not report.
	outageMin = 30 * time.Second
	// reportGrace is how long bots have to report again after an outage.
	reportGrace = 5 * time.Minute
	// resultGrace is how long after an outage a run that is past its deadline is not stopped. It
	// may have ended in time, and its bot is about to repeat that report.
	resultGrace = time.Minute

	// unconfirmedFor is how long a launch without a clear response is looked for before a person is
	// asked, and unconfirmedEvery how often.
	unconfirmedFor   = time.Minute
	unconfirmedEvery = 10 * time.Second

	// pollsMax is how many runs a replica polls concurrently.
	pollsMax    = 32
	pollTimeout = 30 * time.Second
	// pollLater is how long a run is postponed that can't be polled, or ended, yet.
	pollLater = 3 * time.Second
)

// overdue reports whether the row's run has to be stopped, for on_leave or max_duration, or in place of its runner.
func (a *Announcer) overdue(row *trigger.Effect) bool {
	now := a.Clock.Now()
	unheard := row.Stopping() && row.RunnerAbsent(now)
	return row.OwesStop() || row.PastDeadline(now) || unheard
}

// silent reports whether nothing was heard of the row's run in time.
func (a *Announcer) silent(row *trigger.Effect) bool {
	return row.State == trigger.StateRunning && !row.NotBefore.After(a.Clock.Now())
}

// stopOverdueRuns stops the runs whose card has left or whose deadline has passed. If that passed during an
// outage which has just ended, it waits for the result first.
func (a *Announcer) stopOverdueRuns(ctx context.Context, p page) ([]trigger.Effect, error) {
	upSince := a.uptime.since()
	return a.postponeIf(ctx, p, func(row *trigger.Effect) bool {
		if !a.overdue(row) {
			return false
		}
		awaitsResult := !row.OwesStop() && row.Run.Deadline.Before(upSince) && a.Clock.Now().Sub(upSince) < resultGrace
		return awaitsResult || !a.poll(ctx, *row)
	})
}

// pollRuns polls the runs of bots that don't report. A run's known changes are announced first.
func (a *Announcer) pollRuns(ctx context.Context, p page) ([]trigger.Effect, error) {
	return a.postponeIf(ctx, p, func(row *trigger.Effect) bool {
		return row.Asked() && !a.overdue(row) && len(row.News()) == 0 && !a.poll(ctx, *row)
	})
}

// postponeIf postpones the rows for which wait reports true, and returns the others.
func (a *Announcer) postponeIf(ctx context.Context, p page, wait func(row *trigger.Effect) bool) (others []trigger.Effect, err error) {
	var later []trigger.Effect
	for _, row := range p.rows {
		if wait(&row) {
			later = append(later, row)
		} else {
			others = append(others, row)
		}
	}
	return others, a.postpone(ctx, later, pollLater)
}

// endSilentRuns ends the runs whose bots have not reported in time. It leaves out the rows that it could
// not end, that get more time, or that have changed since they were read.
func (a *Announcer) endSilentRuns(ctx context.Context, p page) (others []trigger.Effect, err error) {
	var extended []trigger.Effect
	for _, row := range p.rows {
		switch {
		case !a.silent(&row) || a.overdue(&row) || row.Asked() || len(row.News()) > 0:
			others = append(others, row)
		case a.silentByOutage(ctx, &row):
			extended = append(extended, row)
		default:
			lost, failed := a.Runs.Lose(ctx, &row)
			if failed != nil {
				err = fmt.Errorf("%s: %w", row.ID, failed)
			}
			if lost != nil {
				others = append(others, *lost)
			}
		}
	}
	return others, errors.Join(err, a.extend(ctx, extended...), a.postpone(ctx, extended, pollLater))
}

// silentByOutage reports whether triggerd may be the cause of a run's silence, so that the run gets more time.
func (a *Announcer) silentByOutage(ctx context.Context, row *trigger.Effect) bool {
	if a.Clock.Now().Sub(row.NotBefore) > outageMin {
		return true
	}
	upSince := a.uptime.since()
	heardAt := row.LatestRun().HeardAt
	if !heardAt.Before(upSince) || row.NotBefore.Sub(upSince) >= reportGrace {
		return false
	}
	// Only once for each silence. Otherwise replicas that keep restarting would never end a run.
	bot, err := a.Runs.bot(ctx, row)
	return err == nil && row.NotBefore.Sub(heardAt) <= bot.SilentFor()
}

// extend gives silent runs time to report again after an outage.
func (a *Announcer) extend(ctx context.Context, silent ...trigger.Effect) error {
	return a.update(ctx, silent, trigger.ExtendRunStep(a.Clock.Now().Add(reportGrace)))
}

// findUnconfirmed looks for the runs of launches without a clear response (W8, unsafe bots), if their bots
// can be asked. The row of a run that is found continues. Those that it looks for are not announced yet.
func (a *Announcer) findUnconfirmed(ctx context.Context, p page) (others []trigger.Effect, err error) {
	var polled, later []trigger.Effect
	for _, row := range p.rows {
		findable := false
		if row.State == trigger.StateReconcile && a.Clock.Now().Sub(row.UpdatedAt) < unconfirmedFor {
			bot, failed := a.Runs.bot(ctx, &row)
			if failed != nil {
				err = fmt.Errorf("%s: %w", row.ID, failed)
				continue
			}
			findable = bot.Findable()
		}
		switch {
		case !findable:
			others = append(others, row)
		case a.poll(ctx, row):
			polled = append(polled, row)
		default:
			later = append(later, row)
		}
	}
	return others, errors.Join(err, a.postpone(ctx, polled, unconfirmedEvery), a.postpone(ctx, later, 0))
}

// poll calls Runs.Ask in the background. It returns false if too many calls are in flight.
func (a *Announcer) poll(ctx context.Context, row trigger.Effect) bool {
	if !a.polls.begin(row.TenantID) {
		return false
	}
	a.polls.inFlight.Go(task.Guard(&a.Logger, func() {
		defer a.polls.end(row.TenantID)
		limited, cancel := context.WithTimeout(ctx, pollTimeout)
		defer cancel()
		answered, err := a.Runs.Ask(limited, &row)
		if err == nil || ctx.Err() != nil || row.State != trigger.StateRunning {
			return
		}
		if !answered {
			err = errors.Join(err, a.endIfSilent(ctx, &row))
		}
		a.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("announcer: the state of a run could not be read; will retry")
	}))
	return true
}

// endIfSilent ends a run whose poll has failed, if nothing was heard of it in time.
func (a *Announcer) endIfSilent(ctx context.Context, polled *trigger.Effect) error {
	row, err := a.Runs.Outbox.EffectGet(ctx, polled.TenantID, polled.ID)
	switch {
	case err != nil || row.Generation != polled.Generation || !a.silent(row):
	case a.Clock.Now().Sub(row.NotBefore) > reportGrace: // runs are polled more often, so there was an outage
		err = a.extend(ctx, *row)
	default:
		_, err = a.Runs.Lose(ctx, row)
	}
	return err
}

// polls counts the polls in flight.
type polls struct {
	inFlight sync.WaitGroup
	mu       sync.Mutex
	total    int
	byTenant map[string]int
}

// begin reports whether a tenant may begin another poll. It can't have more than are left for others,
// because its servers may be slow.
func (p *polls) begin(tenantID string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byTenant[tenantID] >= pollsMax-p.total {
		return false
	}
	if p.byTenant == nil {
		p.byTenant = make(map[string]int)
	}
	p.total++
	p.byTenant[tenantID]++
	return true
}

func (p *polls) end(tenantID string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.total--
	if p.byTenant[tenantID]--; p.byTenant[tenantID] == 0 {
		delete(p.byTenant, tenantID)
	}
}

// uptime knows since when the announcer has reached the store without an outage. Before that, bots may
// have been unable to report.
type uptime struct {
	mu              sync.Mutex
	start, lastRead time.Time
}

// recordRead records that a round has reached the store. Rounds have the given interval.
func (u *uptime) recordRead(now time.Time, interval time.Duration) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if now.Sub(u.lastRead) > outageMin+interval {
		u.start = now
	}
	u.lastRead = now
}

func (u *uptime) since() time.Time {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.start
}
