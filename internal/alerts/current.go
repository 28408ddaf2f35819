package alerts

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Current returns the incidents that a check would now announce or keep open, the worst first. It writes nothing, and
// also works for a tenant without a trigger for problems.
func Current(ctx context.Context, health *ops.Health, tenantID string) ([]ops.Incident, error) {
	var open []trigger.AnnouncedProblem
	switch receipt, err := health.Store.Receipts().Get(ctx, tenantID, ledgerID); {
	case errors.Is(err, tracker.ErrNotFound):
	case err != nil:
		return nil, err
	case receipt.Problems != nil:
		open = slices.DeleteFunc(slices.Clone(receipt.Problems.Problems), isCleared)
	}
	incidents, err := health.Incidents(ctx, tenantID, open)
	return slices.DeleteFunc(incidents, func(in ops.Incident) bool {
		isAnnounced := slices.ContainsFunc(open, func(p trigger.AnnouncedProblem) bool { return p.Problem.ID == in.ID })
		return in.Secondary && !isAnnounced
	}), err
}
