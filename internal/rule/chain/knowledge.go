package chain

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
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
		"actor.kind", "actor.id", "actor.name", "actor.login",
		"event.kind", "event.source", "event.to", "event.added", "event.removed", "event.comment", "event.command",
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
	// opaque paths have placeholders, so they only show whether there is a value. This overrides the lists above.
	opaque paths
	// unknown overrides all other lists.
	unknown paths
}

// knownBefore is the knowledge about the card that has fired the action's trigger. Its event is unknown.
func (a Action) knownBefore() knowledge {
	k := knowledge{varied: paths{"card.labels", "card.assignees", "card.locked"}, opaque: paths{"card.due"}}
	if a.Of.Do != nil {
		k.varied = append(k.varied, "card.column")
	}
	return k
}

func (p pair) knownOfEdit() knowledge {
	k := knowledge{
		exact:  eventPaths,
		varied: slices.Concat(labelPaths, assigneePaths, columnPaths, exprtext.LockPaths),
		opaque: slices.Concat(duePaths, paths{"card.author"}),
	}
	if p.boardID() != "" {
		k.exact = slices.Concat(k.exact, paths{"card.board"})
	}
	a := p.action
	if a.Move != "" && !match.HasExpression(a.Move) {
		k.varied = append(k.varied, "card.finished")
	}
	k.computed(a.AddLabels, "card.labels", "event.added")
	k.computed(a.RemoveLabels, "event.removed")
	k.computed(a.Assign, "card.assignees", "event.added")
	k.computed(a.Unassign, "event.removed")
	k.computed([]string{a.Move}, "card.column", "event.to")
	k.computed([]string{a.Comment}, "event.comment.text", "event.command.text", "event.command.line")
	if isComputed(a.RemoveLabels) {
		k.unknown = append(k.unknown, "card.labels")
	}
	if isComputed(a.Unassign) {
		k.unknown = append(k.unknown, "card.assignees")
	}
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
	if c.Due != "" {
		k.opaque = append(k.opaque, "card.due")
	}
	return k
}

func isComputed(texts []string) bool { return slices.ContainsFunc(texts, match.HasExpression) }

// computed makes paths opaque if one of the action's texts for them has an expression.
func (k *knowledge) computed(texts []string, affected ...exprtext.Path) {
	if isComputed(texts) {
		k.opaque = append(k.opaque, affected...)
	}
}

// decidable returns a `when` without the tests that the examples can't decide; nil if no test remains.
func (k knowledge) decidable(when string) exprtext.Tokens {
	rest := exprtext.Scan(when).Assume(k.undecidable)
	if len(rest.Reads().Uses) == 0 {
		return nil
	}
	return rest
}

// undecidable reports whether a test could have a result for a real card that it has for no example, or is costly.
func (k knowledge) undecidable(test exprtext.Tokens) bool {
	reads := test.Reads()
	counts := slices.ContainsFunc(test, func(t exprtext.Token) bool { return t.Kind == exprtext.Number && t.Text != "0" })
	computes := slices.ContainsFunc(reads.Functions, func(name string) bool { return !slices.Contains(plainFunctions, name) })
	// A macro's body may ask several things of one entry, which none of the strings is by itself.
	combines := slices.ContainsFunc(test, func(t exprtext.Token) bool { return t.Text == "&&" })
	if reads.Any(k.unknown...) || isCostly(test, reads.Functions) {
		return true
	}
	return slices.ContainsFunc(reads.Uses, func(use exprtext.Use) bool {
		switch {
		case use.Path.Within(k.opaque...):
			ordered := strings.ContainsAny(use.Left+use.Right, "<>")
			comparesValue := ordered || len(stringsOf(test)) > 0
			return counts || computes || comparesValue
		case use.Path.Within(k.varied...):
			return counts || computes || combines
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

// syncsLabel reports whether the triggers seem to keep a label in step with a field that no action changes: the
// action removes a label that a state trigger excludes, and their expressions test that field differently. No example
// can decide such tests, so they are taken to exclude each other.
func (p pair) syncsLabel() bool {
	own := p.action.Of.When
	if !p.target.Type().OnEdge() || own == p.target.When {
		return false
	}
	bothRead := func(field exprtext.Path) bool {
		return exprtext.ReadsAny(own, field) && exprtext.ReadsAny(p.target.When, field)
	}
	unchanging := paths{"card.title", "card.author", "card.number", "card.key", "card.external", "card.open_pull_requests"}
	unchanging = slices.Concat(unchanging, exprtext.PlanningPaths, exprtext.PullPaths)
	return slices.ContainsFunc(unchanging, bothRead) && slices.ContainsFunc(p.action.RemoveLabels, tracker.InFold(p.target.If.LabelsNone))
}
