package workflow

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Stages has the id of a board's column for each stage of a card. The three in the middle are empty if
// the board lacks them.
type Stages struct{ Todo, Ready, Doing, Review, Done string }

// stages are those before Done, in order, with their usual titles and the words that identify them.
var stages = []struct {
	title string
	words []string
}{
	{"Backlog", []string{"backlog", "inbox", "icebox", "triage"}},
	{"Ready", []string{"ready", "next", "selected"}},
	{"In progress", []string{"progress", "doing", "working", "wip", "development"}},
	{"Review", []string{"review", "qa", "testing"}},
	{"", []string{"blocked", "hold", "paused"}}, // only so that no other stage takes such a column
}

// Columns returns the titles of a new board's columns.
func Columns() []string {
	return []string{stages[0].title, stages[1].title, stages[2].title, stages[3].title, "Done"}
}

// stageOf returns the stage that a column's title identifies, or -1. "Ready for review" is the later one.
func stageOf(c tracker.Column) int {
	words := strings.Split(tracker.NameFor(c.Title()), "-")
	for stage, s := range slices.Backward(stages) {
		if !c.Terminal && slices.ContainsFunc(s.words, func(w string) bool { return slices.Contains(words, w) }) {
			return stage
		}
	}
	return -1
}

// columnOf returns the index of the column that is named for a stage, or -1.
func columnOf(columns []tracker.Column, stage int) int {
	if i := slices.IndexFunc(columns, func(c tracker.Column) bool { return strings.EqualFold(c.Title(), stages[stage].title) }); i >= 0 {
		return i
	}
	return slices.IndexFunc(columns, func(c tracker.Column) bool { return stageOf(c) == stage })
}

// doneOf returns the index of the first terminal column, or else of the last one.
func doneOf(columns []tracker.Column) int {
	if i := slices.IndexFunc(columns, func(c tracker.Column) bool { return c.Terminal }); i >= 0 {
		return i
	}
	return len(columns) - 1
}

// StagesOf finds the stages among a board's columns. A stage that no name identifies gets a column by
// position, between those of its neighbors.
func StagesOf(columns []tracker.Column) (s Stages) {
	if len(columns) == 0 {
		return s
	}
	done := doneOf(columns)
	next := 0
	for stage, id := range []*string{&s.Todo, &s.Ready, &s.Doing, &s.Review} {
		i := columnOf(columns, stage)
		if i < 0 && next < done && stageOf(columns[next]) < 0 {
			i = next
		}
		if i >= 0 {
			*id = columns[i].ID
			next = max(next, i+1)
		}
	}
	s.Done = columns[done].ID
	if s.Todo == "" {
		s.Todo = columns[0].ID
	}
	return s
}

// withStages returns the columns, and in their places those of Ready, In progress and Review that no title identifies.
func withStages(columns []tracker.Column) []tracker.Column {
	columns = slices.Clone(columns)
	at := doneOf(columns)
	for stage := 3; stage >= 1; stage-- {
		if i := columnOf(columns, stage); i >= 0 {
			at = min(at, i)
			continue
		}
		columns = slices.Insert(columns, at, tracker.NewColumn(stages[stage].title, columns))
	}
	return columns
}
