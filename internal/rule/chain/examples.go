package chain

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// variation changes one thing about an example card.
type variation func(*tracker.Card)

func (p pair) boardID() string { return cmp.Or(p.action.Of.On.BoardID, p.target.On.BoardID) }

// examples yields cards on which the action may fire the target: the likeliest card, and then those that differ from
// it in one, two or more variations. whens are the expressions of both triggers.
func (p pair) examples(whens ...exprtext.Tokens) iter.Seq[*tracker.Card] {
	return func(yield func(*tracker.Card) bool) {
		likeliest := p.likeliest()
		variations := p.variations(likeliest, whens)
		queue := [][]int{nil} // ascending indexes of variations
		for tried := 0; tried < len(queue); tried++ {
			card := likeliest.Clone()
			next := 0
			for _, i := range queue[tried] {
				variations[i](card)
				next = i + 1
			}
			if !yield(card) {
				return
			}
			for ; next < len(variations) && len(queue) < examplesPerPair; next++ {
				queue = append(queue, append(slices.Clip(queue[tried]), next))
			}
		}
	}
}

// likeliest returns a card that has what both triggers require and what the action removes, but not what it adds.
func (p pair) likeliest() *tracker.Card {
	a := p.action
	wanted := slices.DeleteFunc(slices.Clone(p.target.If.LabelsAll), tracker.InFold(a.AddLabels))
	labels := tracker.UniqueFold(slices.Concat(a.Of.If.LabelsAll, wanted, a.RemoveLabels))
	return &tracker.Card{
		BoardID:   p.boardID(),
		ColumnID:  cmp.Or(cmp.Or(columnsBeforeAction(a.Of)...), unnamed),
		Labels:    slices.DeleteFunc(labels, tracker.InFold(a.Of.If.LabelsNone)),
		Assignees: a.Unassign,
		External:  p.external(),
		Locked:    a.Lock != nil && !*a.Lock,
	}
}

// external makes the examples pull requests if one of the triggers sees nothing else.
func (p pair) external() *tracker.External {
	if p.action.Of.On.Cards == trigger.CardsPullRequests || p.target.On.Cards == trigger.CardsPullRequests {
		return &tracker.External{PullRequest: true}
	}
	return nil
}

func (p pair) variations(likeliest *tracker.Card, whens []exprtext.Tokens) (all []variation) {
	a := p.action
	own := &a.Of.If
	target := &p.target.If
	labels := representatives(slices.Concat(own.LabelsAny, target.LabelsAny),
		own.LabelsAny, own.LabelsNone, target.LabelsAny, target.LabelsNone, a.AddLabels, a.Of.Consume, likeliest.Labels)
	for _, label := range distinct(labels, valuesFor(labelPaths, whens)) {
		all = append(all, func(c *tracker.Card) { c.Labels = toggled(c.Labels, label) })
	}
	people := representatives(slices.Concat(own.Assignees, target.Assignees), own.Assignees, target.Assignees, a.Assign, a.Unassign)
	if valuesFor(paths{"card.author"}, whens) != nil {
		people = append(people, author)
	}
	for _, person := range distinct(people, valuesFor(assigneePaths, whens)) {
		all = append(all, func(c *tracker.Card) { c.Assignees = toggled(c.Assignees, person) })
	}
	columns := columnsBeforeAction(a.Of)
	if len(columns) == 0 {
		columns = distinct([]string{p.target.On.From, p.target.On.To}, target.Columns, valuesFor(columnPaths, whens))
	}
	for _, column := range columns {
		if column != "" && column != likeliest.ColumnID {
			all = append(all, func(c *tracker.Card) { c.ColumnID = column })
		}
	}
	if a.Due != "" || valuesFor(duePaths, whens) != nil {
		all = append(all, func(c *tracker.Card) { c.Due = oldDue })
	}
	if a.Lock != nil || valuesFor(exprtext.LockPaths, whens) != nil {
		all = append(all, func(c *tracker.Card) { c.Locked = true })
	}
	return all
}

// valuesFor returns the values that are worth trying for fields: the strings of the tests that read the fields, and
// one other value. It returns nil if no test reads them.
func valuesFor(fields paths, whens []exprtext.Tokens) (values []string) {
	for _, when := range whens {
		for _, test := range when.Tests() {
			if test.Reads().Any(fields...) {
				values = append(values, unnamed)
				values = append(values, stringsOf(test)...)
			}
		}
	}
	return values
}

// representatives returns one value of each group whose members are in the same lists, and so have the same effect.
func representatives(values []string, lists ...[]string) (chosen []string) {
	seen := make(map[int]bool)
	for _, value := range values {
		group := 0
		for i, list := range lists {
			if slices.ContainsFunc(list, func(entry string) bool { return strings.EqualFold(entry, value) }) {
				group |= 1 << i
			}
		}
		if !seen[group] {
			seen[group] = true
			chosen = append(chosen, value)
		}
	}
	return chosen
}

func distinct(lists ...[]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// toggled removes an entry that the list has, and otherwise adds it.
func toggled(list []string, entry string) []string {
	if tracker.ContainsFold(list, entry) {
		return slices.DeleteFunc(list, tracker.InFold([]string{entry}))
	}
	return append(list, entry)
}
