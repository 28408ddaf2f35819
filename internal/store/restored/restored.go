// Package restored records that a tenant was restored from a backup. Its rows then don't know what they have done
// since the backup.
package restored

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const receiptID = "restore"

// Record notes that a tenant was just restored from a backup that began at backupAt. The note expires like a webhook's
// receipt.
func Record(ctx context.Context, store trigger.Store, tenantID string, backupAt time.Time) error {
	// An earlier receipt keeps its time: the rows of that restore may not have run before this backup.
	receipt, err := store.Receipts().Get(ctx, tenantID, receiptID)
	if errors.Is(err, tracker.ErrNotFound) {
		receipt = &trigger.Receipt{TenantID: tenantID, ID: receiptID, BackupAt: backupAt}
	} else if err != nil {
		return fmt.Errorf("look for an earlier restore of %s: %w", tenantID, err)
	}
	receipt.Revision++
	receipt.At = store.Now()
	if err := store.Receipts().Save(ctx, receipt); err != nil {
		return fmt.Errorf("record the restore of %s: %w", tenantID, err)
	}
	return nil
}

// LostSince returns the earliest time at which a row may have made an attempt whose record a restore has lost; zero
// if there can be no such attempt.
func LostSince(ctx context.Context, store trigger.Tables, row *trigger.Effect) (time.Time, error) {
	receipt, err := store.Receipts().Get(ctx, row.TenantID, receiptID)
	if errors.Is(err, tracker.ErrNotFound) {
		return time.Time{}, nil
	}
	if err != nil || row.Event.At.After(receipt.At) {
		return time.Time{}, err
	}
	if row.Event.At.After(receipt.BackupAt) {
		return row.Event.At, nil
	}
	return receipt.BackupAt, nil
}

// Gap returns the period of which a restore has lost all records. Both times are zero if there is none.
func Gap(ctx context.Context, store trigger.Tables, tenantID string) (backupAt, restoredAt time.Time, _ error) {
	receipt, err := store.Receipts().Get(ctx, tenantID, receiptID)
	if errors.Is(err, tracker.ErrNotFound) {
		return backupAt, restoredAt, nil
	}
	if err != nil {
		return backupAt, restoredAt, fmt.Errorf("look for a restore of %s: %w", tenantID, err)
	}
	return receipt.BackupAt, receipt.At, nil
}
