package convert

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// condition is a part of `when`. Its constructors remove constants, and prefer the forms that the editor shows as
// phrases. The zero value always holds.
type condition struct {
	op    operator
	text  string
	parts []condition
}

type operator int

const (
	opAnd operator = iota
	opOr
	opNot
	opTerm       // text needs no parentheses
	opComparison // text needs parentheses after !
	opSomeFile
	opEveryFile
)

var (
	always = condition{op: opAnd}
	never  = condition{op: opOr}

	isFinished = term("card.finished")
	isLocked   = term("card.locked")
	isAssigned = term("has(card.assignees)")
)

func (c condition) isAlways() bool { return c.op == opAnd && len(c.parts) == 0 }
func (c condition) isNever() bool  { return c.op == opOr && len(c.parts) == 0 }
func (c condition) isJoint() bool  { return c.op == opAnd || c.op == opOr }

func term(text string) condition       { return condition{op: opTerm, text: text} }
func comparison(text string) condition { return condition{op: opComparison, text: text} }

func constant(holds bool) condition {
	if holds {
		return always
	}
	return never
}

func hasLabel(name string) condition {
	return comparison(exprsource.Quote(name) + " in card.labels")
}

func hasAssignee(login string) condition {
	return comparison(exprsource.Quote(login) + " in card.assignees")
}

// isOneOf compares a field with values, ignoring case.
func isOneOf(field string, values ...string) condition {
	return anyOf(each(values, func(value string) condition {
		return comparison("fold(" + field + ") == " + exprsource.Quote(tracker.Fold(value)))
	})...)
}

// repositoryIn begins the test for several repositories.
const repositoryIn = "fold(card.external.repo) in "

func inRepositories(names []string) condition {
	if len(names) == 1 {
		return isOneOf("card.external.repo", names[0])
	}
	entries := make([]string, len(names))
	for i, name := range names {
		entries[i] = exprsource.Quote(tracker.Fold(name))
	}
	return comparison(repositoryIn + "[" + strings.Join(entries, ", ") + "]")
}

func matchesRegexp(field, pattern string) condition {
	return term(field + ".matches(" + exprsource.Quote(pattern) + ")")
}

func each[T any](values []T, test func(T) condition) (tests []condition) {
	for _, value := range values {
		tests = append(tests, test(value))
	}
	return tests
}

func allOf(parts ...condition) condition { return join(opAnd, parts) }

func anyOf(parts ...condition) condition {
	var ofFiles, others []condition
	for _, part := range parts {
		if part.op == opSomeFile {
			ofFiles = append(ofFiles, part.parts[0])
		} else {
			others = append(others, part)
		}
	}
	return join(opOr, append([]condition{someFile(join(opOr, ofFiles))}, others...))
}

func join(op operator, parts []condition) condition {
	joint := condition{op: op}
	for _, part := range parts {
		switch {
		case part.op == op:
			joint.parts = append(joint.parts, part.parts...)
		case part.isAlways(), part.isNever():
			return part
		default:
			joint.parts = append(joint.parts, part)
		}
	}
	if len(joint.parts) == 1 {
		return joint.parts[0]
	}
	return joint
}

func not(c condition) condition {
	switch {
	case c.isAlways(), c.isNever():
		return constant(c.isNever())
	case c.op == opNot:
		return c.parts[0]
	}
	return condition{op: opNot, parts: []condition{c}}
}

// someFile and everyFile apply a condition on the path f to the changed files. They assume that there is a file,
// because neither the labeler nor a rule acts without one.
func someFile(c condition) condition  { return quantify(opSomeFile, opEveryFile, c) }
func everyFile(c condition) condition { return quantify(opEveryFile, opSomeFile, c) }

func quantify(op, opposite operator, c condition) condition {
	isPositive := func(part condition) bool { return part.op != opNot }
	switch {
	case c.isAlways(), c.isNever():
		return c
	case c.op == opNot:
		return not(quantify(opposite, op, c.parts[0]))
	case c.op == opAnd && !slices.ContainsFunc(c.parts, isPositive):
		return not(quantify(opposite, op, anyOf(each(c.parts, not)...)))
	}
	return condition{op: op, parts: []condition{c}}
}

// halves returns two shorter conditions of which one holds exactly if c does; nil if c has no alternatives.
func (c condition) halves() []condition {
	if c.op == opSomeFile {
		return each(c.parts[0].halves(), someFile)
	}
	if c.op != opOr || c.isNever() {
		return nil
	}
	middle := len(c.parts) / 2
	return []condition{anyOf(c.parts[:middle]...), anyOf(c.parts[middle:]...)}
}

func (c condition) String() string {
	switch c.op {
	case opAnd:
		return c.operands(" && ", condition.String)
	case opOr:
		return c.operands(" || ", condition.String)
	case opNot:
		return "!" + c.operands("", condition.String)
	case opSomeFile:
		return string(exprtext.PullFiles) + ".exists(f, " + c.parts[0].String() + ")"
	case opEveryFile:
		return string(exprtext.PullFiles) + ".all(f, " + c.parts[0].String() + ")"
	}
	return c.text
}

func (c condition) operands(separator string, format func(condition) string) string {
	texts := make([]string, len(c.parts))
	for i, part := range c.parts {
		texts[i] = format(part)
		if part.isJoint() || (c.op == opNot && part.op == opComparison) {
			texts[i] = "(" + texts[i] + ")"
		}
	}
	return strings.Join(texts, separator)
}
