// Package current reads the problems that the alerts report for a tenant, so that other views can show the same ones.
package current

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// LedgerID is the id of the receipt that has a tenant's announced problems.
const LedgerID = "problems"

// IsCleared reports whether a problem's end has been announced.
func IsCleared(p trigger.AnnouncedProblem) bool { return !p.ClearedAt.IsZero() }

// Announced returns the problems that are announced and not cleared, the oldest first.
func Announced(ctx context.Context, store trigger.Tables, tenantID string) ([]trigger.AnnouncedProblem, error) {
	receipt, err := store.Receipts().Get(ctx, tenantID, LedgerID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil, nil
	case err != nil || receipt.Problems == nil:
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(receipt.Problems.Problems), IsCleared), nil
}

// Incidents returns the incidents that a check would now announce or keep open, the worst first. It writes nothing, and
// also works for a tenant without a trigger for problems.
func Incidents(ctx context.Context, health *ops.Health, tenantID string) ([]ops.Incident, error) {
	open, err := Announced(ctx, health.Store, tenantID)
	if err != nil {
		return nil, err
	}
	incidents, err := health.Incidents(ctx, tenantID, open)
	return slices.DeleteFunc(incidents, func(in ops.Incident) bool {
		isAnnounced := slices.ContainsFunc(open, func(p trigger.AnnouncedProblem) bool { return p.Problem.ID == in.ID })
		return in.Secondary && !isAnnounced
	}), err
}
