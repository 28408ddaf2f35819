package api

import (
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/model/changejson"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// boardChangeWait is the timeout of a board change, which may have to end or start the timers of all its cards.
const boardChangeWait = 25 * time.Second

// boardChangeBody is a tracker.BoardChange that is still to be read.
type boardChangeBody map[string]json.RawMessage

// declaredColumn is the schema of a snapshot's column. Unlike that of tracker.Column, it accepts any name.
type declaredColumn struct {
	ID       string `json:"id" doc:"the application's id of the column: up to 64 letters, digits, underscores and hyphens"`
	Name     string `json:"name,omitempty" doc:"the display name"`
	Terminal bool   `json:"terminal,omitempty" doc:"cards in this column are finished"`
}

// A snapshot's people and labels have schemas of their own, because their names are numbers only in requests.
type (
	declaredPerson tracker.BoardPerson
	declaredLabel  tracker.BoardLabel
)

// Schema implements huma.SchemaProvider. An id may be a number, and a name is trimmed and cut later.
func (boardChangeBody) Schema(r huma.Registry) *huma.Schema {
	ref := r.Schema(reflect.TypeFor[tracker.BoardChange](), true, "")
	change := resolve(r, ref).Properties
	ids := []*huma.Schema{change["board"]}
	for _, list := range []string{"people", "labels"} { // generated clients know these ids from responses too
		ids = append(ids, resolve(r, change[list].Items).Properties["id"])
	}
	change["columns"].Items = r.Schema(reflect.TypeFor[declaredColumn](), true, "")
	change["people"].Items = r.Schema(reflect.TypeFor[declaredPerson](), true, "")
	change["labels"].Items = r.Schema(reflect.TypeFor[declaredLabel](), true, "")
	names := []*huma.Schema{change["title"], resolve(r, change["labels"].Items).Properties["group"]}
	for _, list := range []string{"columns", "people", "labels"} {
		entry := resolve(r, change[list].Items).Properties
		ids = append(ids, entry["id"])
		names = append(names, entry["name"])
	}
	acceptIntegers(ids...)
	acceptNames(names...)
	return ref
}

// boardChangeResult is the response to a board change.
type boardChangeResult struct {
	Board     string `json:"board"`
	Version   int64  `json:"version" doc:"the change's version"`
	Duplicate bool   `json:"duplicate" doc:"the board already had this version or a higher one, so nothing has changed"`

	Warnings []match.Warning `json:"warnings,omitempty" doc:"what triggerd has ignored of the board's latest change"`
}

type boardChangeInput struct {
	TenantInput
	Body boardChangeBody
}

func (a *API) registerBoardChanges(api *routeTable) {
	onPost(api, "/v1/tenants/{tenant}/board-changes", a.applyBoardChange,
		named("change-board", "Apply a snapshot of your application's own board. The highest version wins; other content under the board's version gets 409."),
		func(o *huma.Operation) { o.MaxBodyBytes = changejson.MaxBytes })
}

func (a *API) applyBoardChange(ctx context.Context, in *boardChangeInput) (*one[boardChangeResult], error) {
	change, err := changejson.ReadBoard(changejson.Object(in.Body))
	if err != nil {
		return nil, a.fail(inBody(err))
	}
	wctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), boardChangeWait)
	defer cancel()
	changed, err := engine.ApplyBoardChange(wctx, a.Store, a.Board, in.Tenant, change)
	switch {
	case changed.Before != nil:
		noteChange(ctx, "board", changed.Board.ID, newBoard(changed.Before), newBoard(changed.Board))
	case changed.Written:
		noteChange(ctx, "board", changed.Board.ID, nil, newBoard(changed.Board))
	}
	if version, ok := errors.AsType[*trigger.VersionError](err); ok {
		return nil, versionProblem(version)
	}
	if err != nil {
		return nil, a.fail(inBody(err))
	}
	result := boardChangeResult{Board: change.Board, Version: change.Version, Duplicate: !changed.Written, Warnings: boardWarnings(changed.Board)}
	return &one[boardChangeResult]{result}, nil
}
