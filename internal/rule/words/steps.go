package words

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Verb is a kind of change that a person makes.
type Verb int

// The verbs of steps.
const (
	Move Verb = iota
	AddLabels
	RemoveLabels
	Assign
	Comment // its value is a command, if it has one
)

// Step is one change of a card.
type Step struct {
	Verb   Verb
	Values []string
}

// Plan has steps in the order in which a person takes them.
type Plan []Step

// anyOne is for a clause that one step with any of its values meets.
func anyOne(verb Verb) func(*Rule, []string, match.Condition) []Plan {
	return func(_ *Rule, values []string, _ match.Condition) []Plan {
		return each(values, func(value string) Plan { return Plan{{verb, []string{value}}} })
	}
}

// commentIfAwaited is for on.kinds. The steps of the other clauses cause the other kinds of events.
func commentIfAwaited(r *Rule, kinds []string, _ match.Condition) []Plan {
	if r.Type == ruletype.Command || !slices.Contains(kinds, string(tracker.KindCommented)) {
		return nil
	}
	return []Plan{{{Verb: Comment}}}
}

// moveUnlessTargeted is for if.columns, whose step on.from and on.to include.
func moveUnlessTargeted(r *Rule, columns []string, unmet match.Condition) []Plan {
	if r.Clauses.Has(rule.From) || r.Clauses.Has(rule.To) {
		return nil
	}
	return anyOne(Move)(r, columns, unmet)
}

// passThrough is for on.from: the card enters that column, and leaves it.
func passThrough(r *Rule, from []string, _ match.Condition) (plans []Plan) {
	if r.Clauses.Has(rule.To) {
		return []Plan{{{Move, from}}}
	}
	for _, column := range r.names.Board.Columns {
		if r.AppliesIn(column.ID) {
			plans = append(plans, Plan{{Move, from}, {Move, []string{column.ID}}})
		}
	}
	return plans
}

// edit returns the change that the step makes.
func (s Step) edit() tracker.Edit {
	switch s.Verb {
	case Move:
		return tracker.Edit{Column: s.Values[0]}
	case AddLabels:
		return tracker.Edit{AddLabels: s.Values}
	case RemoveLabels:
		return tracker.Edit{RemoveLabels: s.Values}
	case Assign:
		return tracker.Edit{Assign: s.Values}
	}
	if len(s.Values) == 0 {
		return tracker.Edit{Comment: &tracker.Comment{Body: "…"}}
	}
	return tracker.Edit{Comment: &tracker.Comment{Body: "/" + tracker.CommandName(s.Values[0])}}
}

// advice tells a person to follow a plan on an issue's tracker. statusLabels is the scope of the labels that stand
// for columns there, if any do.
func (r *Rule) advice(plan Plan, statusLabels string) Phrase {
	steps := each(plan, func(s Step) Phrase {
		if s.Verb == Move && statusLabels != "" {
			s = Step{AddLabels, []string{statusLabels + "/" + r.column(s.Values[0]).String()}}
		}
		return r.step(s)
	})
	if wait := cmp.Or(r.spec.For, r.spec.Idle); wait != "" {
		steps = append(steps, say("wait {}", span(wait)))
	}
	if r.Type.Scheduled() {
		steps = append(steps, plain("wait for the next scheduled time"))
	}
	return separated(steps, ", then ")
}

func (r *Rule) step(s Step) Phrase {
	switch s.Verb {
	case Move:
		return say("move the issue to {}", r.column(s.Values[0]))
	case AddLabels:
		return say("add {} to the issue", r.theLabels(s.Values))
	case RemoveLabels:
		return say("remove {} from the issue", r.theLabels(s.Values))
	case Assign:
		return say("assign the issue to {}", r.person(s.Values[0]))
	}
	if len(s.Values) == 0 {
		return plain("comment on the issue")
	}
	return say("comment {}", r.command(s.Values[0]))
}
