package api

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// runOutput returns the log of all runs of the row; "" if there is none.
func (a *API) runOutput(ctx context.Context, row *trigger.Effect) (string, error) {
	if !row.Job().ForBot() {
		return "", nil
	}
	output, err := a.Store.RunOutputGet(ctx, row.TenantID, row.ID)
	if errors.Is(err, tracker.ErrNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return output.Earlier + output.Text, nil
}
