package inbound

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// createNotPlannedStatus creates the status label of the hook's columns.not_planned, unless it is known. That
// column is often added after `triggerd connect` has created the labels of the others.
func (c *Cards) createNotPlannedStatus(ctx context.Context, client provider.Client, hook *trigger.Hook, follow *trigger.HookFollow) error {
	id := hook.Columns.NotPlanned
	creator, creates := client.(provider.StatusCreator)
	if !creates || id == "" || slices.ContainsFunc(follow.Statuses, func(s trigger.HookStatus) bool { return s.Column == id }) {
		return nil
	}
	board, err := c.Store.Boards().Get(ctx, hook.TenantID, hook.BoardID)
	if err != nil {
		return err
	}
	for _, step := range creator.ConnectStatuses(ctx, []string{board.ColumnTitle(id)}, true) {
		if step.State == provider.Failed {
			return &trigger.LaunchError{Message: step.Text, Definite: true}
		}
	}
	return nil
}
