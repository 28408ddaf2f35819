package pgreader

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The lease only saves work. If two replicas read at once, the versions turn the slower one's changes into repeats.
const (
	// leaseLasts and renewEvery let another replica take over within seven seconds.
	leaseLasts = 5 * time.Second
	renewEvery = 1500 * time.Millisecond
)

// readReceipt returns one of the reader's documents. If there is none, its revision is 0.
func (r *Reader) readReceipt(ctx context.Context, id string) (*trigger.Receipt, error) {
	receipt, err := r.Store.Receipts().Get(ctx, "", id)
	if errors.Is(err, tracker.ErrNotFound) {
		return &trigger.Receipt{ID: id}, nil
	}
	return receipt, err
}

func (r *Reader) saveReceipt(ctx context.Context, receipt *trigger.Receipt) error {
	receipt.Revision++
	receipt.At = r.Store.Now()
	return r.Store.Receipts().Save(ctx, receipt)
}

// holdsLease reports whether this replica is the one that reads.
func (r *Reader) holdsLease() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.Store.Now().Before(r.leaseUntil)
}

func (r *Reader) setLease(until time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.leaseUntil = until
}

// keepLease renews this replica's lease, or takes the lease over.
func (r *Reader) keepLease(ctx context.Context) error {
	receipt, err := r.readReceipt(ctx, pgoutbox.LeaseID)
	if err != nil {
		return fmt.Errorf("read the lease: %w", err)
	}
	renews := receipt.PostgresLease != nil && receipt.PostgresLease.By == r.Name
	if !renews {
		r.setLease(time.Time{})
		if !r.mayTakeOver(ctx, receipt.PostgresLease) {
			return nil
		}
	}
	began := !r.holdsLease()
	failure, _ := r.failure()
	lease := &pgoutbox.Lease{By: r.Name, Until: r.Store.Now().Add(leaseLasts), Failing: renews && failure != nil}
	receipt.PostgresLease = lease
	switch err := r.saveReceipt(ctx, receipt); {
	case errors.Is(err, tracker.ErrConflict): // another replica was quicker
		return nil
	case err != nil:
		return fmt.Errorf("save the lease: %w", err)
	}
	if !renews {
		r.fed.outdate()
		r.Logger.Info().Msg("postgres: this replica reads the application's changes")
	}
	r.setLease(lease.Until)
	if began {
		r.reading.Wake()
		r.surveying.Wake()
		r.provisioning.Wake()
	}
	return nil
}

// mayTakeOver reports whether another replica's lease has ended, or is of no use to it. lease may be nil.
func (r *Reader) mayTakeOver(ctx context.Context, lease *pgoutbox.Lease) bool {
	if lease == nil || !r.Store.Now().Before(lease.Until) {
		return true
	}
	if !lease.Failing {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, renewEvery)
	defer cancel()
	return r.Database.Check(ctx) == nil
}

// releaseLease lets another replica take over at once. After an error, the lease expires instead.
func (r *Reader) releaseLease(ctx context.Context) {
	if !r.holdsLease() {
		return
	}
	r.setLease(time.Time{})
	ctx, cancel := context.WithTimeout(ctx, renewEvery)
	defer cancel()
	receipt, err := r.readReceipt(ctx, pgoutbox.LeaseID)
	if err == nil && receipt.PostgresLease != nil && receipt.PostgresLease.By == r.Name {
		receipt.PostgresLease = &pgoutbox.Lease{}
		_ = r.saveReceipt(ctx, receipt)
	}
}
