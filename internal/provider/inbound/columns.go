package inbound

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	// ErrNoBoard says that a hook's board no longer exists.
	ErrNoBoard = errors.New("the connection's board was deleted: choose another one")
	// ErrColumns says that a person has to change the board or the statuses.
	ErrColumns = errors.New("the statuses can't be columns")
)

// SetColumns gives the hook's board a column for each status, and returns the statuses with their columns.
// have is the result of the previous call.
func (c *Cards) SetColumns(ctx context.Context, hook *trigger.Hook, have []trigger.HookStatus, found []provider.Status) ([]trigger.HookStatus, error) {
	for range retry.Attempts(ctx) {
		board, err := c.Store.Boards().Get(ctx, hook.TenantID, hook.BoardID)
		if errors.Is(err, tracker.ErrNotFound) {
			return nil, ErrNoBoard
		}
		if err != nil {
			return nil, err
		}
		statuses, columns := columnsFor(have, found, board.Columns)
		if slices.Equal(columns, board.Columns) {
			return statuses, nil
		}
		if len(columns) > tracker.ColumnsMax {
			return nil, fmt.Errorf("%w: the board can't have more than %d columns: remove some that are not needed", ErrColumns, tracker.ColumnsMax)
		}
		board.Columns = columns
		board.Revision++
		board.UpdatedAt = c.Store.Now()
		if err := board.Validate(); err != nil {
			return nil, fmt.Errorf("%w: %s", ErrColumns, err.Error())
		}
		if err := c.Store.Boards().Save(ctx, board); !errors.Is(err, tracker.ErrConflict) {
			return statuses, err
		}
	}
	return nil, fmt.Errorf("the board: still changing after %d attempts", retry.Max)
}

// learn adds the statuses of reports that follow lacks, and reports whether there were any.
func (c *Cards) learn(ctx context.Context, hook *trigger.Hook, follow *trigger.HookFollow, reports []provider.Report) (bool, error) {
	var all []provider.Status
	for _, s := range follow.Statuses {
		all = append(all, provider.Status{Named: provider.Named{ID: s.ID, Name: s.Name}, Abandoned: s.Abandoned, Reopens: s.Reopens})
	}
	lacks := func(id string) bool {
		return id != "" && !slices.ContainsFunc(all, func(s provider.Status) bool { return s.ID == id })
	}
	for i := range reports {
		r := &reports[i]
		if !hook.Follows(r.Issue.Repo) {
			continue
		}
		for _, a := range r.Actions {
			if a.Kind != provider.Moved || hook.HasToken() || !lacks(a.From) {
				continue
			}
			former, err := c.formerStatus(ctx, hook, follow, a.From)
			if err != nil {
				return false, err
			}
			all = append(all, former...)
		}
		if lacks(r.Issue.Status.ID) {
			all = append(all, r.Issue.Status)
		}
	}
	if len(all) == len(follow.Statuses) {
		return false, nil
	}
	statuses, err := c.SetColumns(ctx, hook, follow.Statuses, all)
	switch {
	case errors.Is(err, ErrColumns): // the cards stay in their columns
		return false, nil
	case err != nil:
		return false, err
	}
	follow.Statuses = statuses
	return true, nil
}

// formerStatus returns the status that an issue has left, if its id is the name of a column that has none.
// It gets no new column, because a move does not say whether the old status is terminal.
func (c *Cards) formerStatus(ctx context.Context, hook *trigger.Hook, follow *trigger.HookFollow, id string) ([]provider.Status, error) {
	board, err := c.Store.Boards().Get(ctx, hook.TenantID, hook.BoardID)
	if errors.Is(err, tracker.ErrNotFound) {
		err = ErrNoBoard
	}
	if err != nil {
		return nil, err
	}
	column, _ := board.FindColumn("", id) // nil if there is none
	if column == nil || slices.ContainsFunc(follow.Statuses, func(s trigger.HookStatus) bool { return s.Column == column.ID }) {
		return nil, nil
	}
	return []provider.Status{{Named: provider.Named{ID: id, Name: column.Title()}}}, nil
}

// followOf returns what is known of a hook's tracker, with a column for the status of each report.
func (c *Cards) followOf(ctx context.Context, hook *trigger.Hook, reports []provider.Report) (*trigger.HookFollow, error) {
	return c.editFollow(ctx, hook, func(follow *trigger.HookFollow) (bool, error) { return c.learn(ctx, hook, follow, reports) })
}

// RefreshStatuses reads a hook's statuses between two polls, and stores them if they have changed.
func (h *Handler) RefreshStatuses(ctx context.Context, hook *trigger.Hook) error {
	_, err := h.editFollow(ctx, hook, func(follow *trigger.HookFollow) (bool, error) {
		client, err := h.Client(hook)
		if err != nil {
			return false, err
		}
		before := follow.Statuses
		err = h.listStatuses(ctx, client, hook, follow)
		return !slices.Equal(before, follow.Statuses), err
	})
	if errors.Is(err, ErrColumns) { // a poll reports it
		return nil
	}
	return err
}

// listStatuses gives follow the statuses that the tracker has now, each with a column.
func (c *Cards) listStatuses(ctx context.Context, client provider.Client, hook *trigger.Hook, follow *trigger.HookFollow) error {
	part, cancel := provider.Share(ctx)
	defer cancel()
	found, err := client.Statuses(part)
	if err != nil {
		return err
	}
	statuses, err := c.SetColumns(ctx, hook, follow.Statuses, found)
	if err != nil {
		return err
	}
	follow.Statuses = statuses
	if mapper, ok := client.(provider.LabelMapper); ok {
		follow.StatusLabels = mapper.StatusLabels()
	}
	return nil
}

// editFollow returns what is known of a hook's tracker after an edit, and stores that if the edit reports a change.
func (c *Cards) editFollow(ctx context.Context, hook *trigger.Hook, edit func(*trigger.HookFollow) (bool, error)) (*trigger.HookFollow, error) {
	for range retry.Attempts(ctx) {
		state, err := trigger.HookStateOf(ctx, c.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
		if err != nil {
			return nil, err
		}
		state.Follow = cmp.Or(state.Follow, &trigger.HookFollow{})
		if changed, err := edit(state.Follow); !changed {
			return state.Follow, err
		}
		state.Revision++
		state.At = c.Store.Now()
		if err := c.Store.HookStates().Save(ctx, state); !errors.Is(err, tracker.ErrConflict) {
			return state.Follow, err
		}
	}
	return nil, fmt.Errorf("the statuses: still changing after %d attempts", retry.Max)
}

// columnsFor returns the column of each status, and the board's columns with those that were missing.
// have are the statuses as they were. A status keeps its column when it is renamed, and the column gets
// the new name. Another one gets the column that has its name, or a new one beside the status before it.
// No column is removed.
func columnsFor(have []trigger.HookStatus, statuses []provider.Status, columns []tracker.Column) ([]trigger.HookStatus, []tracker.Column) {
	columns = slices.Clone(columns)
	out := make([]trigger.HookStatus, len(statuses))
	free := func() *tracker.Board { // with the columns that no status has yet
		return &tracker.Board{BoardSpec: tracker.BoardSpec{Columns: slices.DeleteFunc(slices.Clone(columns), func(c tracker.Column) bool {
			return slices.ContainsFunc(out, func(s trigger.HookStatus) bool { return s.Column == c.ID })
		})}}
	}
	index := func(id string) int {
		return slices.IndexFunc(columns, func(c tracker.Column) bool { return c.ID == id })
	}
	for i, s := range statuses { // first those that have one, so that no other takes it
		out[i] = trigger.HookStatus{ID: s.ID, Name: s.Name, Abandoned: s.Abandoned, Reopens: s.Reopens}
		was := slices.IndexFunc(have, func(h trigger.HookStatus) bool { return h.ID == s.ID })
		if was < 0 || free().Column(have[was].Column) == nil {
			continue
		}
		out[i].Column = have[was].Column
		if have[was].Name != s.Name {
			columns[index(out[i].Column)].Name = columnName(s)
		}
	}
	for i, s := range statuses {
		if out[i].Column != "" {
			continue
		}
		if c, err := free().FindColumn("", s.Name); err == nil {
			out[i].Column = c.ID
		} else if free().Column(columnID(s)) != nil {
			out[i].Column = columnID(s)
		}
		if out[i].Column != "" && s.Terminal {
			columns[index(out[i].Column)].Terminal = true
		}
	}
	for i, s := range statuses {
		if out[i].Column != "" {
			continue
		}
		at := len(columns)
		if i > 0 {
			at = index(out[i-1].Column) + 1
		} else if next := slices.IndexFunc(out, func(s trigger.HookStatus) bool { return s.Column != "" }); next >= 0 {
			at = index(out[next].Column)
		}
		id := columnID(s)
		for n := 2; index(id) >= 0; n++ {
			id = fmt.Sprint(columnID(s), "-", n)
		}
		out[i].Column = id
		columns = slices.Insert(columns, at, tracker.Column{ID: id, Name: columnName(s), Terminal: s.Terminal})
	}
	return out, columns
}

// columnID makes the id of a column from the name of a status, such as in-progress.
func columnID(s provider.Status) string {
	id := tracker.NameFor(s.Name)
	if id == "" { // in another script
		id = strings.TrimRight("status-"+tracker.NameFor(s.ID), "-")
	}
	return strings.TrimRight(id[:min(len(id), 50)], "-")
}

// columnName returns the name of a status as a column can have it.
func columnName(s provider.Status) string {
	return tracker.NewColumn(redact.OneLine(s.Name), nil).Name
}
