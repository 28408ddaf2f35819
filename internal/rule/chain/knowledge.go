package chain

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

type paths = []exprtext.Path

var (
	labelPaths    = paths{"card.labels", "event.before.labels"}
	assigneePaths = paths{"card.assignees", "event.before.assignees"}
	columnPaths   = paths{"card.column", "event.before.column", "event.from"}
	duePaths      = paths{"card.due", "event.before.due"}
	// eventPaths follow from the action alone. Several are always empty in an action's event.
	eventPaths = paths{
		"actor", "event.kind", "event.source", "event.to", "event.added", "event.removed", "event.comment", "event.command",
		"event.notice", "event.effect", "event.problem", "event.data",
	}
)

// plainFunctions are those that a value can satisfy by being equal to one of the expression's strings.
var plainFunctions = []string{"has", "size", "exists", "all", "filter", "fold", "contains", "startsWith", "endsWith"}

// knowledge says how well the examples stand for real events. Any other path is unknown.
type knowledge struct {
	// exact paths have their real values.
	exact paths
	// varied paths take the values that the triggers name, and one other value.
	varied paths
	// opaque paths have placeholders, so they only show whether there is a value. This overrides the other lists.
	opaque paths
}

// knownBefore is the knowledge about the card that has fired the action's trigger. Its event is unknown.
func (a Action) knownBefore() knowledge {
	k := knowledge{varied: paths{"card.labels", "card.assignees"}, opaque: paths{"card.due"}}
	if a.Of.Do != nil {
		k.varied = append(k.varied, "card.column")
	}
	return k
}

func (p pair) knownOfEdit() knowledge {
	k := knowledge{
		exact:  eventPaths,
		varied: slices.Concat(labelPaths, assigneePaths, columnPaths),
		opaque: slices.Concat(duePaths, paths{"card.author"}),
	}
	if p.boardID() != "" {
		k.exact = slices.Concat(k.exact, paths{"card.board"})
	}
	a := p.action
	k.computed(a.AddLabels, "card.labels", "event.added")
	k.computed(a.RemoveLabels, "card.labels", "event.removed")
	k.computed(a.Assign, "card.assignees", "event.added")
	k.computed(a.Unassign, "card.assignees", "event.removed")
	k.computed([]string{a.Move}, "card.column", "event.to")
	k.computed([]string{a.Comment}, "event.comment.text", "event.command.text", "event.command.line")
	return k
}

func (p pair) knownOfCreation() knowledge {
	k := knowledge{exact: slices.Concat(eventPaths, labelPaths, assigneePaths, columnPaths, duePaths, paths{"card.board", "card.title", "card.body"})}
	c := p.action.Create
	k.computed(c.Labels, "card.labels")
	k.computed(c.Assignees, "card.assignees")
	k.computed([]string{c.Column}, "card.column", "event.to")
	k.computed([]string{c.Title}, "card.title")
	k.computed([]string{c.Body}, "card.body")
	return k
}

// computed makes paths opaque if one of the action's texts for them has an expression.
func (k *knowledge) computed(texts []string, affected ...exprtext.Path) {
	if slices.ContainsFunc(texts, match.HasExpression) {
		k.opaque = append(k.opaque, affected...)
	}
}

// decidable returns a `when` without the tests that the examples can't decide; nil if no test remains.
func (k knowledge) decidable(when string) exprtext.Tokens {
	rest := exprtext.Scan(when).Assume(k.lacks)
	if len(rest.Reads().Uses) == 0 {
		return nil
	}
	return rest
}

// lacks reports whether a test could have a result for a real card that it has for no example, or is costly.
func (k knowledge) lacks(test exprtext.Tokens) bool {
	reads := test.Reads()
	counts := slices.ContainsFunc(test, func(t exprtext.Token) bool { return t.Kind == exprtext.Number && t.Text != "0" })
	computes := slices.ContainsFunc(reads.Functions, func(name string) bool { return !slices.Contains(plainFunctions, name) })
	if isCostly(test, reads.Functions) {
		return true
	}
	return slices.ContainsFunc(reads.Uses, func(use exprtext.Use) bool {
		switch {
		case use.Path.Within(k.opaque...):
			ordered := strings.ContainsAny(use.Left+use.Right, "<>")
			comparesValue := ordered || len(stringsOf(test)) > 0
			return counts || computes || comparesValue
		case use.Path.Within(k.varied...):
			return counts || computes
		}
		return !use.Path.Within(k.exact...)
	})
}

// isCostly reports whether a test may take too long to evaluate for many examples.
func isCostly(test exprtext.Tokens, functions []string) bool {
	const patternBytesMax = 200
	multipliers := 0
	for _, name := range functions {
		if slices.Contains([]string{"all", "exists", "exists_one", "filter", "map", "split", "replace"}, name) {
			multipliers++
		}
	}
	return multipliers > 1 || (slices.Contains(functions, "matches") && len(test.String()) > patternBytesMax)
}

// stringsOf returns the strings of an expression that are not empty.
func stringsOf(tokens exprtext.Tokens) (values []string) {
	for _, t := range tokens {
		if t.Kind == exprtext.String && t.Value() != "" {
			values = append(values, t.Value())
		}
	}
	return values
}
