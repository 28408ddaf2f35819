package ops

import (
	"cmp"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// stateChange is what a move does to the state of an issue or a pull request, in words.
type stateChange struct{ verb, noun string }

// countState counts a planned move if it closes or reopens the card's issue.
func (t *changeCount) countState(card *tracker.Card, move *plan.CardStep) {
	noun := editplan.PullOf(card.Snapshot(), false).Noun()
	switch {
	case move.Closes:
		t.states[stateChange{"closes", noun}]++
	case move.MayClose:
		t.states[stateChange{"may close", noun}]++
	case move.Reopens:
		t.states[stateChange{"reopens", noun}]++
	}
}

// stateChanges returns a clause such as "closes 2 issues" for each counted change of state.
func (t *changeCount) stateChanges() (clauses []string) {
	byWords := func(a, b stateChange) int { return cmp.Or(cmp.Compare(a.verb, b.verb), cmp.Compare(a.noun, b.noun)) }
	for _, change := range slices.SortedFunc(maps.Keys(t.states), byWords) {
		clauses = append(clauses, change.verb+" "+wording.Plural(t.states[change], change.noun))
	}
	return clauses
}
