package web

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// columnsPage is the data of the page that edits a board's columns.
type columnsPage struct {
	Board string
	Rows  []columnRow
	// Focus names the control that was used last, so that a keyboard can use it again.
	Focus string
	// Removing is the id of the column whose removal waits for a confirmation, and InUse says why.
	Removing, InUse string
}

// columnRow is a stored column, and the values of its inputs.
type columnRow struct {
	api.BoardColumn
	Typed tracker.Column
}

func (p *Pages) columns(c *call) (*page, error) {
	var board api.BoardView
	if _, err := c.api.Get(c.Context(), c.path("boards", c.PathValue("board"), "view"), nil, &board); err != nil {
		return nil, err
	}
	if board.Declared {
		return errorPage(http.StatusNotFound, "this board’s columns are edited in its application"), nil
	}
	data := &columnsPage{Board: board.Name, Focus: c.URL.Query().Get("focus")}
	if data.InUse = c.form.Errors["do"]; data.InUse != "" {
		data.Removing = strings.TrimPrefix(c.form.Values.Get("do"), "remove:")
	}
	for i := range board.Columns {
		row := columnRow{BoardColumn: board.Columns[i]}
		// A rejected form keeps the visitor's edits. If one conflicts, saving again overrides the other change.
		row.Typed, _ = editedColumn(row.Column, c.form.Values)
		data.Rows = append(data.Rows, row)
	}
	return &page{Template: "columns", Title: "Columns of " + cmp.Or(board.Title, board.Name), Tab: "board", Main: "page narrow", Data: data}, nil
}

// editedColumn applies the fields that the visitor changed to a stored column. conflict reports that
// someone else has given it a different name since the form was shown.
func editedColumn(stored tracker.Column, form url.Values) (edited tracker.Column, conflict bool) {
	edited = stored
	if !form.Has("was:" + stored.ID) {
		return edited, false
	}
	was := form.Get("was:" + stored.ID)
	if name := strings.TrimSpace(form.Get("name:" + stored.ID)); name != was {
		edited.Name = name
		conflict = stored.Title() != was && stored.Title() != name
	}
	if terminal := slices.Contains(form["terminal"], stored.ID); terminal != slices.Contains(form["was-terminal"], stored.ID) {
		edited.Terminal = terminal
	}
	return edited, conflict
}

// editColumns applies a form to the current columns, so that other people's changes are kept.
func editColumns(columns []tracker.Column, form url.Values) ([]tracker.Column, error) {
	before := slices.Clone(columns)
	for i, stored := range columns {
		var conflict bool
		if columns[i], conflict = editedColumn(stored, form); conflict {
			detail := "someone else renamed that column to " + stored.Title() + " in the meantime. Save again to use your name"
			return nil, &client.Error{Status: http.StatusConflict, Problem: true, Detail: detail}
		}
	}
	if err := checkColumnNames(columns, before); err != nil {
		return nil, err
	}
	action, id, _ := strings.Cut(form.Get("do"), ":")
	switch i := slices.IndexFunc(columns, func(c tracker.Column) bool { return c.ID == id }); {
	case i < 0:
	case action == "remove", action == "remove-anyway":
		columns = slices.Delete(columns, i, i+1)
	case action == "up" && i > 0:
		slices.Reverse(columns[i-1 : i+1])
	case action == "down" && i < len(columns)-1:
		slices.Reverse(columns[i : i+2])
	}
	name := strings.TrimSpace(form.Get("add"))
	if name == "" {
		return columns, nil
	}
	if slices.ContainsFunc(columns, func(c tracker.Column) bool { return tracker.Fold(c.Title()) == tracker.Fold(name) }) {
		return nil, wrong("add", "has the name of an existing column")
	}
	at := len(columns)
	for at > 0 && columns[at-1].Terminal {
		at--
	}
	return slices.Insert(columns, at, tracker.NewColumn(name, columns)), nil
}

// checkColumnNames rejects a new name that another column has too. Stored columns may share a name.
func checkColumnNames(columns, stored []tracker.Column) error {
	for _, column := range columns {
		isKept := func(c tracker.Column) bool { return c.ID == column.ID && c.Title() == column.Title() }
		isTwin := func(c tracker.Column) bool {
			return c.ID != column.ID && tracker.Fold(c.Title()) == tracker.Fold(column.Title())
		}
		if !slices.ContainsFunc(stored, isKept) && slices.ContainsFunc(columns, isTwin) {
			return wrong("columns", "must have different names, and two are called "+column.Title())
		}
	}
	return nil
}

// usersNamed is how many of the triggers and projections that use a column are named.
const usersNamed = 10

// checkUnused returns an error for the input `do` if triggers or projections use a column. The API removes such
// a column, and reports only afterwards what that has broken.
func (c *call) checkUnused(board, column string) error {
	triggers, err := c.triggersByTitle()
	if err != nil {
		return err
	}
	projections, err := all[api.Projection](c, "projections")
	if err != nil {
		return err
	}
	isColumn := func(ref config.ColumnRef) bool { return ref.BoardID == board && ref.Column == column }
	var users []phrase
	for i := range triggers {
		if s := &triggers[i]; slices.ContainsFunc(config.ColumnRefs(&trigger.Subscription{SubscriptionSpec: s.SubscriptionSpec}), isColumn) {
			users = append(users, phrase{"the trigger “" + c.shownName(s) + "”"})
		}
	}
	for i := range projections {
		if p := &projections[i]; slices.ContainsFunc(config.ColumnRefs(&trigger.Projection{ProjectionSpec: p.ProjectionSpec}), isColumn) {
			users = append(users, phrase{"the projection “" + p.Name + "”"})
		}
	}
	if len(users) == 0 {
		return nil
	}
	if more := len(users) - usersNamed; more > 0 {
		users = append(users[:usersNamed], phrase{more, " more"})
	}
	return wrong("do", "is used by "+join(users, "and").text())
}

func (p *Pages) columnsSave(c *call) (next string, err error) {
	if id, removes := strings.CutPrefix(c.PostForm.Get("do"), "remove:"); removes {
		if err := c.checkUnused(c.PathValue("board"), id); err != nil {
			return "", err
		}
	}
	path := c.path("boards", c.PathValue("board"))
	for range retry.Attempts(c.Context()) {
		var board api.Board
		var etag string
		if etag, err = c.api.Get(c.Context(), path, nil, &board); err != nil {
			return "", err
		}
		if board.Columns, err = editColumns(board.Columns, c.PostForm); err != nil {
			return "", err
		}
		_, err = c.api.Do(c.Context(), client.Request{Method: http.MethodPut, Path: path, Body: board, IfMatch: etag}, nil)
		if !isStatus(err, http.StatusPreconditionFailed) {
			break
		}
	}
	focus := c.PostForm.Get("do")
	if c.PostForm.Get("add") != "" {
		focus = "add"
	}
	c.say("Saved the columns.")
	return c.to("boards", c.PathValue("board"), "columns") + "?" + url.Values{"focus": {focus}}.Encode(), err
}
