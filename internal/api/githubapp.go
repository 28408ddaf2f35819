package api

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// adoptStatuses gives a board the statuses of its project in place of githubconnect.PendingColumns, once the
// hook's App is installed and can read them. It reports whether the hook has to get the new columns, too.
// The board keeps its columns if it has cards, or if the project can't be read yet.
func (a *API) adoptStatuses(ctx context.Context, hook *trigger.Hook) (bool, error) {
	pending := tracker.ColumnsFor(githubconnect.PendingColumns())
	if hook == nil || hook.AppID == 0 || hook.Project == "" || !hasPendingColumns(&hook.HookSpec) {
		return false, nil
	}
	board, err := a.Store.Boards().Get(ctx, hook.TenantID, hook.BoardID)
	if err != nil {
		return false, err
	}
	if !slices.EqualFunc(board.Columns, pending, func(a, b tracker.Column) bool { return a.ID == b.ID }) {
		// An earlier call may have failed between the board and the hook.
		return !slices.ContainsFunc(board.Columns, func(c tracker.Column) bool { return c.ID == hook.Columns.Open }), nil
	}
	cards, err := a.Store.CardList(ctx, tracker.CardListParams{TenantID: hook.TenantID, BoardID: board.ID, Limit: 1})
	if err != nil || len(cards.Cards) > 0 {
		return false, err
	}
	project, err := a.projectOf(ctx, hook, &githubconnect.Follow{Project: hook.Project}, "")
	if err != nil || len(project.Statuses) < 2 {
		return false, nil //nolint:nilerr // the connection's steps say why
	}
	var names []string
	for _, s := range project.Statuses {
		names = append(names, s.Name)
	}
	board.Columns = newColumns(names)
	board.Revision++
	board.UpdatedAt = a.Store.Now()
	if board.Validate() != nil {
		return false, nil //nolint:nilerr // the import says why
	}
	return true, a.Store.Boards().Save(ctx, board)
}

// hasPendingColumns reports whether a hook still has githubconnect.PendingColumns.
func hasPendingColumns(spec *trigger.HookSpec) bool {
	return spec.Columns.Open == tracker.ColumnsFor(githubconnect.PendingColumns())[0].ID
}
