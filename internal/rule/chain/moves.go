package chain

import (
	"slices"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// executed returns the forms in which an action is applied. They differ from the action if it has status labels.
// The caller holds f.mu.
func (f *Finder) executed(planner *editplan.Planner, a Action) []Action {
	if forms, known := f.forms[a]; known {
		return forms
	}
	var forms []Action
	for _, rewritten := range planner.Rewrites(a.Of.On.BoardID, a.CardAction) {
		forms = append(forms, a.replacedBy(rewritten.CardAction))
		if len(rewritten.From) > 0 { // the cards of other columns stay
			staying := *rewritten.CardAction
			staying.Move = ""
			forms = append(forms, a.replacedBy(&staying))
		}
	}
	if f.forms == nil {
		f.forms = make(map[Action][]Action)
	}
	f.forms[a] = forms
	return forms
}

// replacedBy returns the action in another form. That of then.started is recognized by its address.
func (a Action) replacedBy(form *trigger.CardAction) Action {
	if form == a.CardAction || a.CardAction != a.Of.Then.Started {
		return Action{form, a.Of}
	}
	of := *a.Of
	of.Then.Started = form
	return Action{form, &of}
}

// leavesNothing is Action.leavesNothingFor for all forms of both actions.
func (f *Finder) leavesNothing(planner *editplan.Planner, a, next Action) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, first := range f.executed(planner, a) {
		for _, second := range f.executed(planner, next) {
			if !first.leavesNothingFor(second) {
				return false
			}
		}
	}
	return true
}

// sourcesMax limits both the open and the terminal columns that Sources returns.
const sourcesMax = 5

// Sources returns the first columns from which a trigger's action can move a card. board may be nil.
func Sources(s *trigger.Subscription, action editplan.Rewritten, board *tracker.Board) (columns []tracker.Column) {
	if board == nil || board.Column(action.Move) == nil {
		return nil
	}
	firesIn := columnTest(s, board)
	counts := make(map[bool]int) // by Terminal
	for _, column := range board.Columns {
		leaves := column.ID != action.Move && isAllowed(action.From, column.ID)
		if leaves && firesIn(column) && counts[column.Terminal] < sourcesMax {
			counts[column.Terminal]++
			columns = append(columns, column)
		}
	}
	return columns
}

// columnTest returns a function that reports whether a trigger can fire for a card in a column.
func columnTest(s *trigger.Subscription, board *tracker.Board) func(tracker.Column) bool {
	terms := phrasebook.Read(s.When, phrasebook.ScopeOf(&s.SubscriptionSpec)).Terms
	onlyNew := slices.Equal(s.On.Kinds, []tracker.Kind{tracker.KindCreated})
	skips := func(*tracker.Snapshot) bool { return false }
	if s.Sweeps() || s.Idle != "" {
		skips = match.Stored(s).WithBoards(Boards{board.ID: board}).Finished
	}
	return func(column tracker.Column) bool {
		excludes := func(t phrasebook.Term) bool { return t.ID == phrasebook.Finished && t.Not == column.Terminal }
		switch {
		case s.On.To != "":
			return column.ID == s.On.To
		case slices.ContainsFunc(terms, excludes), onlyNew && column.Terminal:
			return false
		}
		return isAllowed(s.If.Columns, column.ID) && !skips(&tracker.Snapshot{BoardID: board.ID, ColumnID: column.ID})
	}
}

// isAllowed reports whether a list of columns is empty or has an id.
func isAllowed(ids []string, id string) bool { return len(ids) == 0 || slices.Contains(ids, id) }
