// Package pgreader applies the changes that an application's PostgreSQL database has collected (E11, changes from PostgreSQL).
//
// A row leaves the database only after its change is stored. After a crash the row is read again, and counts as a repeat.
package pgreader

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// pollEvery is also how long changes gather, so that their tenants share the store's commands.
const pollEvery = 800 * time.Millisecond

// Params are the parameters of New.
type Params struct {
	// Database is nil on a replica that doesn't read PostgreSQL.
	Database pgoutbox.Database
	Store    trigger.Store
	Board    *board.Board
	// Name identifies the replica in the lease.
	Name   string
	Logger zerolog.Logger
}

// Reader competes for the lease. While it holds the lease, it applies changes and keeps the pgoutbox.Report.
type Reader struct {
	Params
	// Timers is the same replica's, if that runs an engine.
	Timers *Timers
	// Provision, if set, creates and deletes some tenants, and reports whether it has more to do.
	Provision func(ctx context.Context) (more bool, _ error)

	leasing, reading, surveying, verifying, provisioning *loop.Loop

	pages  pages
	waits  tenantWaits
	fed    fedTenants
	survey surveyState

	applied, repaired, rejected atomic.Int64

	mu         sync.Mutex
	leaseUntil time.Time
	// failing is the latest poll's error, and failingFrom the time of the first error in a row.
	failing     *pgoutbox.Error
	failingFrom time.Time
}

// New returns a reader that is ready to Start.
func New(p Params) *Reader {
	r := &Reader{Params: p, waits: make(tenantWaits), pages: pages{byTenant: make(map[string]*page)}}
	const failed = "postgres: a round failed; will retry"
	r.leasing = loop.New(loop.Config{Logger: p.Logger, Interval: renewEvery, Failed: failed, Last: r.releaseLease}, r.keepLease)
	r.reading = loop.New(loop.Config{Logger: p.Logger, Interval: pollEvery, Failed: failed, Last: r.finishPages}, r.poll)
	r.surveying = loop.New(loop.Config{Logger: p.Logger, Interval: surveyGapMin, Failed: failed, Rests: true}, r.surveyIfDue)
	r.verifying = loop.New(loop.Config{Logger: p.Logger, Interval: verifyEvery, Failed: failed, Rests: true}, r.verify)
	r.provisioning = loop.New(loop.Config{Logger: p.Logger, Interval: provisionEvery, Failed: "postgres: a tenant could not be provisioned; will retry"}, r.provision)
	return r
}

// Start starts the reader, if it has a database.
func (r *Reader) Start(ctx context.Context) error {
	if r.Database == nil {
		return nil
	}
	return errors.Join(r.reading.Start(ctx), r.surveying.Start(ctx), r.verifying.Start(ctx), r.provisioning.Start(ctx), r.leasing.Start(ctx))
}

// Stop ends the work in progress, and releases the lease.
func (r *Reader) Stop() {
	r.provisioning.Stop()
	r.verifying.Stop()
	r.surveying.Stop()
	r.reading.Stop()
	r.leasing.Stop()
}

// poll applies changes until none is left.
func (r *Reader) poll(ctx context.Context) error {
	for more := true; more && r.holdsLease(); {
		var err error
		more, err = r.step(ctx)
		failure, _ := errors.AsType[*pgoutbox.Error](err)
		if err != nil && failure == nil {
			return err
		}
		r.noteFailure(failure)
	}
	return nil
}

// noteFailure records the result of a poll. failure is nil after a success. An outage is logged once, not at each poll.
func (r *Reader) noteFailure(failure *pgoutbox.Error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	was := r.failing
	r.failing = failure
	switch {
	case failure == nil && was == nil:
		return
	case failure == nil:
		r.Logger.Info().Msg("postgres: the application's database works again")
	case was == nil:
		r.failingFrom = r.Store.Now()
		fallthrough
	case was.Next != failure.Next:
		r.Logger.Warn().Err(failure).Msg("postgres: the application's changes can't be read; its timers wait")
	default:
		return
	}
	r.survey.outdated.Store(true)
}

// failure returns why and since when the polls fail; nil if they don't.
func (r *Reader) failure() (*pgoutbox.Error, time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failing, r.failingFrom
}

// Stats has the reader's numbers for the metrics.
type Stats struct {
	// These count changes since the start.
	Applied, Repaired, Rejected int64
	// Reads is set while this replica holds the lease. The other fields are valid only then.
	Reads   bool
	Failing bool
	Lag     time.Duration
	Stuck   int64
}

// Stats returns the present numbers.
func (r *Reader) Stats() Stats {
	failure, _ := r.failure()
	return Stats{
		Applied: r.applied.Load(), Repaired: r.repaired.Load(), Rejected: r.rejected.Load(),
		Reads: r.holdsLease(), Failing: failure != nil, Lag: time.Duration(r.survey.lag.Load()), Stuck: r.survey.stuck.Load(),
	}
}
