package api

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Board is a board.
type Board struct {
	config.Named
	tracker.BoardSpec
	BoardStatus `json:"status" readOnly:"true"`
}

// BoardStatus is the status of a board.
type BoardStatus struct {
	Revision  int64      `json:"revision"`
	UpdatedAt time.Time  `json:"updated_at"`
	Dangling  []Dangling `json:"dangling,omitempty" doc:"only in the response to a change: references that the change broke"`

	Declared       bool             `json:"declared,omitempty" doc:"an application owns the board, so only board changes edit or delete it"`
	Version        int64            `json:"version,omitempty" doc:"the version of the latest board change"`
	Title          string           `json:"title,omitempty" doc:"what people call the declared board"`
	CardURL        string           `json:"card_url,omitempty" doc:"the address of a card in the application"`
	Retired        bool             `json:"retired,omitempty" doc:"the application has deleted the board. Lists omit it"`
	RetiredColumns []tracker.Column `json:"retired_columns,omitempty" doc:"the columns that the application has removed, and that still have cards; omitted in lists"`
	TerminalLabels []string         `json:"terminal_labels,omitempty" doc:"the ids of the labels that finish a card"`

	OneAssignee bool            `json:"one_assignee,omitempty" doc:"a card has at most one assignee"`
	TimeZone    string          `json:"time_zone,omitempty" doc:"the zone that a new trigger without a zone takes"`
	Warnings    []match.Warning `json:"warnings,omitempty" doc:"what triggerd has ignored of the latest board change"`
}

// TransformSchema implements huma.SchemaTransformer. A declared board and its columns have an application's ids.
// Saving another board checks its names.
func (Board) TransformSchema(r huma.Registry, s *huma.Schema) *huma.Schema {
	for _, id := range []*huma.Schema{s.Properties["name"], resolve(r, s.Properties["columns"].Items).Properties["id"]} {
		id.Pattern = "^" + tracker.IDForm + "$"
		id.PrecomputeMessages()
	}
	return s
}

func newBoard(b *tracker.Board) Board {
	out := Board{config.Named{Name: b.Name()}, b.BoardSpec, BoardStatus{Revision: b.Revision, UpdatedAt: b.UpdatedAt}}
	if d := b.Declared; d != nil {
		out.Columns = append([]tracker.Column{}, b.Columns...)
		out.Declared = true
		out.Version = d.Version
		out.Title = d.Title
		out.CardURL = d.CardURL
		out.TerminalLabels = d.TerminalLabels
		out.Retired = d.Retired
		out.OneAssignee = d.OneAssignee
		out.TimeZone = d.TimeZone
		out.Warnings = boardWarnings(b)
	}
	return out
}

// boardWarnings returns what was ignored of a declared board's latest change.
func boardWarnings(b *tracker.Board) []match.Warning {
	if b.Declared.UnknownTimeZone == "" {
		return nil
	}
	message := fmt.Sprintf("%q is no time zone, and is ignored: send a name from the IANA database, such as America/New_York", b.Declared.UnknownTimeZone)
	return []match.Warning{{Field: "time_zone", Message: message}}
}

func (a *API) addRetiredColumns(ctx context.Context, b *tracker.Board, body *Board) (err error) {
	body.RetiredColumns, err = declared.RetiredColumns(ctx, a.Store, b)
	return err
}

func boardResource(a *API) *resource[tracker.Board, Board] {
	return &resource[tracker.Board, Board]{
		API: a, kind: &config.Boards, save: a.boardSave, remove: a.boardRemove, more: a.addRetiredColumns,
		unlisted: (*tracker.Board).IsRetired,
		create:   "Create a board.", replace: "Change a board's columns. A column can't be removed while it has cards or a hook uses it.",
		delete: "Delete a board. It must not have cards or hooks.",
		show:   func(_ *config.References, b *tracker.Board) Board { return newBoard(b) },
		parts:  func(b *Board) (string, any, *string) { return b.Name, &b.BoardSpec, nil },
	}
}

// boardSave saves a board and returns the references that this breaks.
func (a *API) boardSave(ctx context.Context, was, next *tracker.Board) ([]Dangling, error) {
	if was == nil {
		return nil, a.boardCreate(ctx, next)
	}
	return a.editBoard(ctx, was.TenantID, func(w config.BoardWriter, l *links) error {
		if err := w.MarkTerminals(ctx, next, l.hooks...); err != nil {
			return err
		}
		l.refs.Boards[next.Name()] = next
		return w.Save(ctx, was, next)
	})
}

// boardCreate saves a new board. If a retired board has its name, the error says so, because no list shows that board.
func (a *API) boardCreate(ctx context.Context, board *tracker.Board) error {
	err := a.Store.Boards().Save(ctx, board)
	if !errors.Is(err, tracker.ErrConflict) {
		return err
	}
	if have, gerr := a.Store.Boards().Get(ctx, board.TenantID, board.Name()); gerr == nil && have.IsRetired() {
		return a.fail(config.CheckUndeclared(have))
	}
	return err
}

// boardRemove deletes a board and returns the references that this breaks.
func (a *API) boardRemove(ctx context.Context, was *tracker.Board) ([]Dangling, error) {
	return a.editBoard(ctx, was.TenantID, func(w config.BoardWriter, l *links) error {
		delete(l.refs.Boards, was.Name())
		return w.Delete(ctx, was)
	})
}

// editBoard runs an edit, which changes both the store and the links, and returns the references
// that it breaks.
func (a *API) editBoard(ctx context.Context, tenantID string, edit func(config.BoardWriter, *links) error) ([]Dangling, error) {
	l, err := a.links(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	dangling := l.danglingAfter(func(l *links) { err = edit(config.BoardWriter{Store: a.Store}, l) })
	if _, refused := errors.AsType[*trigger.RefusedError](err); refused {
		return nil, a.fail(err) // unlike other conflicts, it is not retried
	}
	return dangling, err
}
