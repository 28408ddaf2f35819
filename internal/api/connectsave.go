package api

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Connecting any tracker saves a board and a hook in the same way.

// boardWith returns the board that gets the cards. If it is missing, it is created with the columns.
func (a *API) boardWith(ctx context.Context, tenant, name string, columns []tracker.Column) (*Board, error) {
	board, err := a.Store.Boards().Get(ctx, tenant, name)
	if err == nil && board.IsDeclared() {
		return nil, a.refuse(tracker.Fieldf("board", "belongs to an application, so it can't have a connection: use another board"))
	}
	if err == nil {
		shown := newBoard(board)
		return &shown, nil
	}
	if !errors.Is(err, tracker.ErrNotFound) {
		return nil, a.fail(err)
	}
	made := Board{Named: config.Named{Name: name}, BoardSpec: tracker.BoardSpec{Columns: columns}}
	if len(made.Columns) < 2 {
		return nil, a.refuse(tracker.Fieldf("columns", "must have at least two names"))
	}
	out, err := boardResource(a).post(ctx, &newResource[Board]{TenantInput{tenant}, made})
	if err != nil {
		return nil, err
	}
	return &out.Body, nil
}

// newColumns returns columns with these names, or else the usual ones. The last is terminal, and so is one whose name
// ends with :terminal. If the last ones are for abandoned work, so is the one before them.
func newColumns(names []string) []tracker.Column {
	if len(names) == 0 {
		names = []string{"Backlog", "Ready", "In progress", "Review", "Done"}
	}
	var columns []tracker.Column
	for _, name := range names {
		title, terminal := strings.CutSuffix(strings.TrimSpace(name), ":terminal")
		if title == "" {
			continue
		}
		column := tracker.NewColumn(title, columns)
		column.Terminal = terminal
		columns = append(columns, column)
	}
	for i := range slices.Backward(columns) {
		columns[i].Terminal = true
		if i < 2 || !editplan.MeansNotPlanned(columns[i].Title()) {
			break
		}
	}
	return columns
}

// hookColumns returns the columns of a board for open and closed issues.
func hookColumns(board *Board) trigger.HookColumns {
	closed := slices.IndexFunc(board.Columns, func(c tracker.Column) bool { return c.Terminal && !editplan.MeansNotPlanned(c.Title()) })
	if closed < 0 {
		closed = len(board.Columns) - 1
	}
	return trigger.HookColumns{Open: board.Columns[0].ID, Closed: board.Columns[closed].ID}
}

// addNotPlanned gives a spec without one a column for abandoned work: its board's, or else a new one.
func (a *API) addNotPlanned(ctx context.Context, tenant string, spec *trigger.HookSpec) error {
	if spec.Columns.NotPlanned != "" {
		return nil
	}
	// Where triggerd writes a status for each column, a move to a new one would leave the issue open.
	capabilities := trackercap.Of(spec.Provider)
	needsStatus := capabilities.Writable && capabilities.StatusCloses
	k := boardResource(a)
	board, err := k.edit(ctx, &ResourceInput{TenantInput{tenant}, spec.BoardID}, &MatchInput{}, false, func(_ *config.References, next *tracker.Board) (bool, error) {
		taken, _ := next.FindColumn("", editplan.DroppedTitle) // nil if there is none
		hasRoom := taken == nil && len(next.Columns) < tracker.ColumnsMax
		if needsStatus || !hasRoom || editplan.NotPlannedColumn(next.Columns) != "" {
			return false, nil
		}
		next.Columns = append(slices.Clone(next.Columns), editplan.DroppedColumn(next.Columns))
		k.kind.Edited(next, a.Store.Now())
		return true, nil
	})
	if err != nil {
		return err
	}
	if id := editplan.NotPlannedColumn(board.Body.Columns); id != spec.Columns.Open && id != spec.Columns.Closed {
		spec.Columns.NotPlanned = id
	}
	return nil
}

// connectHook saves a hook, and sets up its webhooks. have is nil if it is new.
func (a *API) connectHook(ctx context.Context, tenant string, have *trigger.Hook, hooks []trigger.Hook, spec *trigger.HookSpec, token, address string) (_ *one[Connected], err error) {
	out := Connected{}
	if out.Hook, err = a.hookSet(ctx, tenant, have, hooks, spec, token); err != nil {
		return nil, err
	}
	if err := a.followAgain(ctx, tenant, out.Hook.Name); err != nil {
		return nil, err
	}
	hook, err := a.Store.Hooks().Get(ctx, tenant, out.Hook.Name)
	if err != nil {
		return nil, a.fail(err)
	}
	steps, err := a.connections().Connect(ctx, hook, address)
	if err != nil {
		return nil, a.fail(err)
	}
	out.Address = a.connections().Address(hook, address)
	out.Steps = githubconnect.Steps(steps)
	return &one[Connected]{out}, nil
}

// hookSet creates the hook, or edits it if something differs.
func (a *API) hookSet(ctx context.Context, tenant string, have *trigger.Hook, hooks []trigger.Hook, spec *trigger.HookSpec, token string) (Hook, error) {
	k := hookResource(a)
	if have == nil {
		name := spec.Provider
		for n := 1; slices.ContainsFunc(hooks, func(h trigger.Hook) bool { return h.Name() == name }); n++ {
			name = spec.Provider + "-" + spec.BoardID[:min(len(spec.BoardID), 50)]
			if n > 1 {
				name += fmt.Sprint("-", n)
			}
		}
		out, err := k.post(ctx, &newResource[Hook]{TenantInput{tenant}, Hook{Named: config.Named{Name: name}, HookSpec: *spec, Token: token}})
		if err != nil {
			return Hook{}, err
		}
		return out.Body, nil
	}
	secret := ""
	out, err := k.edit(ctx, &ResourceInput{TenantInput{tenant}, have.Name()}, &MatchInput{}, false, func(refs *config.References, next *trigger.Hook) (bool, error) {
		was := *next
		differs := !reflect.DeepEqual(config.Shown(next.HookSpec), config.WithoutDefaults(*spec))
		if differs {
			if token != "" {
				next.AppID, spec.AppID = 0, 0
			}
			if err := k.set(ctx, refs, next, spec); err != nil {
				return false, err
			}
			if next.Secret == "" { // the hook is on another server now
				s := config.Hooks.Secret(next)
				secret = s.New()
				if _, err := s.Set(a.Sealer, secret); err != nil {
					return false, err
				}
			}
		}
		s := config.Hooks.Token(&was, next)
		if token == "" {
			return differs, k.keep(s, "")
		}
		changed, err := s.Set(a.Sealer, token)
		if changed && !differs {
			k.kind.Edited(next, a.Store.Now())
		}
		return changed || differs, err
	})
	if err != nil {
		return Hook{}, err
	}
	out.Body.Secret = secret
	return out.Body, nil
}

// followAgain has a hook polled, and its cards compared with all open issues: a new revision starts both at once.
func (a *API) followAgain(ctx context.Context, tenant, name string) error {
	k := hookResource(a)
	_, err := k.edit(ctx, &ResourceInput{TenantInput{tenant}, name}, &MatchInput{}, false, func(_ *config.References, next *trigger.Hook) (bool, error) {
		state, err := trigger.HookStateOf(ctx, a.Store, tenant, trigger.HookFollowID(next.ID))
		if err != nil || state.Follow == nil || state.Follow.Revision != next.Revision {
			return false, err
		}
		k.kind.Edited(next, a.Store.Now())
		return true, nil
	})
	return err
}
