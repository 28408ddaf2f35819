package apply

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// fitToHooks gives a board of the file what its connections need: their columns, and terminal ones for closed issues.
// was is nil if the board is new.
func (t *tenantPlan) fitToHooks(ctx context.Context, was, next *tracker.Board) (kept []match.Warning, err error) {
	stored, err := t.Store.Hooks().List(ctx, next.TenantID)
	if err != nil {
		return nil, err
	}
	if was != nil {
		if kept, err = t.keepColumns(ctx, stored, was, next); err != nil {
			return nil, err
		}
	}
	hooks := slices.DeleteFunc(slices.Clone(stored), func(h trigger.Hook) bool { return t.listedHook(h.Name()) != nil })
	for _, listed := range slices.Concat(t.spec.Connections, t.spec.Hooks) {
		closed, _ := next.FindColumn("", listed.Columns.Closed) // nil if there is none, which the hook's own plan reports
		open, _ := next.FindColumn("", listed.Columns.Open)
		if listed.BoardID != next.Name() || closed == nil || open == nil {
			continue
		}
		hook := cmp.Or(config.ByName(stored)[listed.Name], config.Hooks.New(next.TenantID, listed.Name))
		hook.HookSpec = trigger.HookSpec{Provider: listed.Provider, BoardID: next.ID, Columns: trigger.HookColumns{Open: open.ID, Closed: closed.ID}}
		hooks = append(hooks, *hook)
	}
	return kept, config.BoardWriter{Store: t.Store}.MarkTerminals(ctx, next, hooks...)
}

// listedHook returns the file's hook of a name, or nil.
func (t *tenantPlan) listedHook(name string) *Hook {
	for _, listed := range slices.Concat(t.spec.Connections, t.spec.Hooks) {
		if listed.Name == name {
			return &listed
		}
	}
	return nil
}

// planTerminals makes the columns of a hook's closed issues terminal on a board that the file does not list.
func (t *tenantPlan) planTerminals(ctx context.Context, hook *trigger.Hook) error {
	was := t.refs.Board(hook.BoardID)
	if was == nil || was.IsDeclared() {
		return nil
	}
	boards := config.BoardWriter{Store: t.Store}
	next := new(*was)
	if err := boards.MarkTerminals(ctx, next, *hook); err != nil || slices.Equal(was.Columns, next.Columns) {
		return err
	}
	c := t.change(config.Boards.Name, was.Name(), was.ID, false, diff(&config.Boards, was, next))
	config.Boards.Edited(next, t.now)
	note(c, was, next)
	t.refs.Boards[was.Name()] = next
	t.save(c, func(ctx context.Context) error { return boards.Save(ctx, was, next) })
	return nil
}

// keepColumns adds to next the columns of was that the file lacks, each after its previous neighbor, if they stand for
// a status on a tracker or have a connection's abandoned work. A connection adds such columns, so the file can't know them.
func (t *tenantPlan) keepColumns(ctx context.Context, hooks []trigger.Hook, was, next *tracker.Board) (kept []match.Warning, err error) {
	why := make(map[string]string) // by the id of a column
	for i := range hooks {
		hook := &hooks[i]
		if hook.BoardID != was.ID {
			continue
		}
		if listed := t.listedHook(hook.Name()); listed == nil || listed.Columns.NotPlanned == "" {
			why[hook.Columns.NotPlanned] = "it is the columns.not_planned of the connection " + hook.Name()
		}
		state, err := trigger.HookStateOf(ctx, t.Store, was.TenantID, trigger.HookFollowID(hook.ID))
		if err != nil {
			return nil, err
		}
		if state.Follow == nil {
			continue
		}
		for _, status := range state.Follow.Statuses {
			why[status.Column] = "it stands for a status on " + hook.Title()
		}
	}
	next.Columns = slices.Clone(next.Columns) // the file's own list never changes
	at := 0
	for _, column := range was.Columns {
		if i := slices.IndexFunc(next.Columns, func(c tracker.Column) bool { return c.ID == column.ID }); i >= 0 {
			at = i + 1
		} else if why[column.ID] != "" && hasRoom(next, column) {
			next.Columns = slices.Insert(next.Columns, at, column)
			at++
			kept = append(kept, match.Warning{Field: "columns", Message: fmt.Sprintf("the column %s is not in the file, and is kept because %s", show(column.ID), why[column.ID])})
		}
	}
	return kept, nil
}

// hasRoom reports whether a board can get a column. One with the same name takes over its status.
func hasRoom(board *tracker.Board, column tracker.Column) bool {
	same, _ := board.FindColumn("", column.Title()) // nil if there is none
	return same == nil && len(board.Columns) < tracker.ColumnsMax
}
