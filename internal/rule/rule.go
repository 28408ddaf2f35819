// Package rule is the model of a trigger's meaning: its type, and a clause for each field that decides when it
// fires. These packages complete the model:
//
//   - model/ruletype names the types, and says what each type allows.
//   - text/exprtext says what an expression reads.
//   - words puts a rule into words: its sentence, its caption, its conditions and the next step.
//   - manage/lint has the warnings about valid rules that may not work as intended.
//   - chain says which triggers an action can fire.
//
// Only package match decides whether an event fires a trigger.
//
// The room also has editplan, which decides what an edit does to a card and its issue, and wording, which has the
// texts about launches. The room is in layer 5 of docs/dev/architecture.md. Its packages may import
// pkg/trigger/match, pkg/trigger/board and the layers below them.
package rule

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Field is the path of a clause in a trigger. A verdict's conditions have the same names.
type Field string

// The fields of clauses.
const (
	Kinds      Field = "on.kinds"
	Command    Field = "on.command"
	Schedule   Field = "on.schedule"
	Zone       Field = "on.zone"
	From       Field = "on.from"
	To         Field = "on.to"
	Columns    Field = "if.columns"
	Board      Field = "on.board"
	Cards      Field = "on.cards"
	LabelsAll  Field = "if.labels_all"
	LabelsAny  Field = "if.labels_any"
	LabelsNone Field = "if.labels_none"
	Assignees  Field = "if.assignees"
	When       Field = "when"
	Actors     Field = "on.actors"
	Sources    Field = "on.sources"
	For        Field = "for"
	Idle       Field = "idle"
)

// Clause is a field that is set.
type Clause struct {
	Field Field
	// Values has the entries of a list, or the one value of another field.
	Values []string
}

// Clauses are in the order in which texts list them.
type Clauses []Clause

// Rule says when a trigger fires.
type Rule struct {
	Type    ruletype.Type
	Clauses Clauses
}

// Of returns the rule of a trigger, which need not be valid.
func Of(s *trigger.SubscriptionSpec) Rule {
	all := Clauses{
		{Schedule, texts(s.On.Schedule)},
		{Zone, texts(s.On.Zone)},
		{Kinds, texts(s.On.Kinds...)},
		{Command, texts(s.On.Command)},
		{From, texts(s.On.From)},
		{To, texts(s.On.To)},
		{Columns, s.If.Columns},
		{LabelsAll, s.If.LabelsAll},
		{LabelsAny, s.If.LabelsAny},
		{LabelsNone, s.If.LabelsNone},
		{Assignees, s.If.Assignees},
		{Actors, s.On.Actors},
		{Sources, texts(s.On.Sources...)},
		{Board, texts(s.On.BoardID)},
		{Cards, texts(s.On.Cards)},
		{When, texts(s.When)},
		{For, texts(s.For)},
		{Idle, texts(s.Idle)},
	}
	return Rule{Type: s.Type(), Clauses: slices.DeleteFunc(all, func(c Clause) bool { return len(c.Values) == 0 })}
}

// texts returns the values that are not empty.
func texts[T ~string](values ...T) (out []string) {
	for _, value := range values {
		if value != "" {
			out = append(out, string(value))
		}
	}
	return out
}

// Values returns the values of a field, or nil.
func (cs Clauses) Values(field Field) []string {
	if i := slices.IndexFunc(cs, func(c Clause) bool { return c.Field == field }); i >= 0 {
		return cs[i].Values
	}
	return nil
}

// Has reports whether a field is set.
func (cs Clauses) Has(field Field) bool { return cs.Values(field) != nil }

// Without returns a copy that lacks the fields.
func (cs Clauses) Without(fields ...Field) Clauses {
	return slices.DeleteFunc(slices.Clone(cs), func(c Clause) bool { return slices.Contains(fields, c.Field) })
}

// AppliesIn reports whether on.to and if.columns both allow a column.
func (r Rule) AppliesIn(column string) bool {
	allows := func(field Field) bool {
		return !r.Clauses.Has(field) || slices.Contains(r.Clauses.Values(field), column)
	}
	return allows(To) && allows(Columns)
}
