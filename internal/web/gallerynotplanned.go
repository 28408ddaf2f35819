package web

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/workflow"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/web/gallery"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// droppedColumn is the templates' example of a column for abandoned cards.
const droppedColumn = "dropped"

// notPlannedSetup is what a template changes, besides adding triggers, so that they close cards as not planned.
type notPlannedSetup struct {
	// NewColumn is added to the board, unless it is nil.
	NewColumn *tracker.Column
	// Hooks get the column as their columns.not_planned.
	Hooks []api.Hook
	// column is the chosen column. standIn takes its place in a dry run, if that needs the changes above.
	column, standIn string
}

// notPlannedColumn returns the id of the board's column for abandoned cards; "" if it has none.
func (d *templatePage) notPlannedColumn(columns []tracker.Column) string {
	for i := range d.hooks {
		if id := d.hooks[i].Columns.NotPlanned; id != "" {
			return id
		}
	}
	return editplan.NotPlannedColumn(columns)
}

// withoutNotPlanned returns the columns that the other templates offer, so that none takes an abandoned card for finished.
func (d *templatePage) withoutNotPlanned(columns []tracker.Column) []tracker.Column {
	id := d.notPlannedColumn(columns)
	return slices.DeleteFunc(slices.Clone(columns), func(c tracker.Column) bool { return c.ID == id })
}

// chooseNotPlanned asks for the column of abandoned cards, sets NotPlanned, and returns the answer. If the board has no
// such column, it proposes a new one.
func (d *templatePage) chooseNotPlanned(ask gallery.Ask, board *api.Board) string {
	question := editor.Control{Name: ask.Field(), Label: ask.Label, Value: d.notPlannedColumn(board.Columns)}
	question.Options = d.words.ColumnOptions(d.Board, board.Columns)
	added := editplan.DroppedColumn(board.Columns)
	if question.Value == "" && (d.words.ByMember || board.Declared) { // the visitor can't add a column
		question.Value = workflow.StagesOf(board.Columns).Done
	} else if question.Value == "" {
		question.Value = added.ID
		question.Options = append(question.Options, editor.Option{Value: added.ID, Text: added.Title() + " (add this column)"})
	}
	setup := &d.NotPlanned
	setup.column = d.ask(question)
	if setup.column == added.ID {
		setup.NewColumn = &added
		setup.standIn = workflow.StagesOf(board.Columns).Done
		board.Columns = append(board.Columns, added) // for the triggers' sentences
	}
	terminal := slices.ContainsFunc(board.Columns, func(c tracker.Column) bool { return c.ID == setup.column && c.Terminal })
	for i := range d.hooks {
		columns := d.hooks[i].Columns
		unused := setup.column != columns.Open && setup.column != columns.Closed
		lacksOne := columns.Closed != "" && columns.NotPlanned == ""
		if terminal && unused && lacksOne {
			setup.Hooks = append(setup.Hooks, d.hooks[i])
			setup.standIn = columns.Closed
		}
	}
	return setup.column
}

// checkable returns a trigger as a dry run can check it before apply.
func (s *notPlannedSetup) checkable(spec trigger.SubscriptionSpec) *trigger.SubscriptionSpec {
	if s.standIn == "" {
		return &spec
	}
	if spec.On.From == s.column {
		spec.On.From = s.standIn
	}
	if i := slices.Index(spec.If.Columns, s.column); i >= 0 {
		spec.If.Columns = slices.Clone(spec.If.Columns)
		spec.If.Columns[i] = s.standIn
	}
	if spec.Do != nil && spec.Do.Move == s.column {
		spec.Do = new(*spec.Do)
		spec.Do.Move = s.standIn
	}
	return &spec
}

// apply changes the board and its connections. The changes stay if a later step fails, and the next attempt finds them.
func (s *notPlannedSetup) apply(c *call, board string) (err error) {
	if s.NewColumn != nil {
		err = editResource(c, c.path("boards", board), func(b *api.Board) { b.Columns = append(b.Columns, *s.NewColumn) })
	}
	for i := 0; i < len(s.Hooks) && err == nil; i++ {
		err = editResource(c, c.path("hooks", s.Hooks[i].Name), func(h *api.Hook) { h.Columns.NotPlanned = cmp.Or(h.Columns.NotPlanned, s.column) })
	}
	return err
}

// editResource reads a resource and saves it after an edit, unless someone else has changed it in between.
func editResource[T any](c *call, path string, edit func(*T)) error {
	var resource T
	etag, err := c.api.Get(c.Context(), path, nil, &resource)
	if err != nil {
		return err
	}
	edit(&resource)
	_, err = c.api.Do(c.Context(), client.Request{Method: http.MethodPut, Path: path, Body: resource, IfMatch: etag}, nil)
	return err
}
