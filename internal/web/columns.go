package web

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/manage/config"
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
	var stored []tracker.Column
	for i := range board.Columns {
		stored = append(stored, board.Columns[i].Column)
	}
	begin(c, "", inputsOf(stored))
	typed := typedColumns(c.form.Values)
	for i := range board.Columns {
		data.Rows = append(data.Rows, columnRow{BoardColumn: board.Columns[i], Typed: typed.apply(stored[i])})
	}
	return &page{Template: "columns", Title: "Columns of " + cmp.Or(board.Title, board.Name), Tab: "board", Main: "page narrow", Data: data}, nil
}

// columnInputs has the values of each column's inputs, by the column's id.
type columnInputs map[string]columnInput

type columnInput struct {
	Name     string `json:"name"`
	Terminal bool   `json:"terminal"`
}

func inputsOf(columns []tracker.Column) columnInputs {
	inputs := columnInputs{}
	for _, column := range columns {
		inputs[column.ID] = columnInput{column.Title(), column.Terminal}
	}
	return inputs
}

func typedColumns(form url.Values) columnInputs {
	inputs := columnInputs{}
	for field := range form {
		if id, ok := strings.CutPrefix(field, "name:"); ok {
			inputs[id] = columnInput{strings.TrimSpace(form.Get(field)), slices.Contains(form["terminal"], id)}
		}
	}
	return inputs
}

// apply returns a column with the values of its inputs, if it has any.
func (inputs columnInputs) apply(column tracker.Column) tracker.Column {
	input, ok := inputs[column.ID]
	if !ok {
		return column
	}
	if input.Name != column.Title() {
		column.Name = input.Name
	}
	column.Terminal = input.Terminal
	return column
}

// editColumns applies the inputs and the button of a form to the current columns.
func editColumns(columns []tracker.Column, inputs columnInputs, form url.Values) ([]tracker.Column, error) {
	before := slices.Clone(columns)
	for i := range columns {
		columns[i] = inputs.apply(columns[i])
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

// columnsUpdate saves the form's version of a board's columns. kept is that of edit.save.
func (c *call) columnsUpdate() (kept string, err error) {
	path := c.path("boards", c.PathValue("board"))
	before, err := beganWith[columnInputs](c)
	if err != nil {
		return "", err
	}
	var board api.Board
	var theirs []columnChange
	change := edit[columnInputs]{mine: columnInputs{}, labels: make(map[string]string)}
	label := func(inputs columnInputs) {
		for id, input := range inputs {
			change.labels[id+".name"] = "Column " + input.Name
			change.labels[id+".terminal"] = input.Name + " is terminal"
		}
	}
	change.read = func() (columnInputs, string, error) {
		board = api.Board{}
		etag, err := c.api.Get(c.Context(), path, nil, &board)
		stored := inputsOf(board.Columns)
		label(stored)
		label(*cmp.Or(before, &stored))
		theirs = columnChanges(*cmp.Or(before, &stored), change.mine, stored)
		return stored, etag, err
	}
	change.describe = func(conflict *editConflict, _ columnInputs) { describeColumns(conflict, theirs) }
	change.write = func(inputs columnInputs, etag string) (err error) {
		if board.Columns, err = editColumns(board.Columns, inputs, c.PostForm); err == nil {
			_, err = c.api.Do(c.Context(), client.Request{Method: http.MethodPut, Path: path, Body: board, IfMatch: etag}, nil)
		}
		return err
	}
	if before != nil { // a form that was shown again lacks the columns that were removed meanwhile
		maps.Copy(change.mine, *before)
	}
	maps.Copy(change.mine, typedColumns(c.PostForm))
	if kept, err = change.save(c); kept != "" {
		kept = keptColumnWords(theirs)
	}
	return kept, err
}

func (p *Pages) columnsSave(c *call) (next string, err error) {
	if id, removes := strings.CutPrefix(c.PostForm.Get("do"), "remove:"); removes {
		if err := c.checkUnused(c.PathValue("board"), id); err != nil {
			return "", err
		}
	}
	kept, err := c.columnsUpdate()
	focus := c.PostForm.Get("do")
	if c.PostForm.Get("add") != "" {
		focus = "add"
	}
	c.say("Saved the columns." + kept)
	return c.to("boards", c.PathValue("board"), "columns") + "?" + url.Values{"focus": {focus}}.Encode(), err
}
