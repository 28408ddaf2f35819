package ops

import (
	"slices"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// boardOnlyLines returns a line for each change by a trigger's actions that a tracker would not show.
func boardOnlyLines(planner *editplan.Planner, s *trigger.Subscription) (lines []string) {
	for _, action := range s.Actions() {
		for _, n := range planner.Connections(s.On.BoardID) {
			lines = append(lines, actionLines(n, s, n.Rewrite(action))...)
		}
	}
	return tracker.UniqueFold(lines)
}

// actionLines is boardOnlyLines for one action and one connection.
func actionLines(n editplan.Connection, s *trigger.Subscription, action editplan.Rewritten) []string {
	ofIssue := editplan.Change{To: action.Move, ByAction: true}
	issue := tracker.External{Provider: n.Hook.Provider}
	for _, field := range actionfield.Of(action.CardAction) {
		part := editplan.PartOf(field)
		skipped := part == editplan.Due && issue.OwnsDue()
		if len(field.Values()) > 0 && !skipped {
			ofIssue.Parts = append(ofIssue.Parts, part)
		}
	}
	ofPull := ofIssue
	ofPull.Pull = &editplan.Pull{Meant: s.On.Cards.NamesPulls()}
	sources := chain.Sources(s, action, n.Board)
	switch {
	case !n.Hook.PullRequests, s.CardsSeen() == trigger.CardsIssues:
		return notesFrom(n, &ofIssue, sources).lines()
	case s.On.Cards == trigger.CardsPullRequests:
		return notesFrom(n, &ofPull, sources).lines()
	}
	issues := notesFrom(n, &ofIssue, sources)
	lines := issues.lines()
	for _, note := range without(notesFrom(n, &ofPull, sources).open, issues.open) {
		lines = append(lines, "for a pull request, "+note)
	}
	return lines
}

// stateNotes has the notes of one change for an open and for a closed issue. They are equal if only one state occurs.
type stateNotes struct {
	noun         string
	open, closed []string
}

// notesFrom plans a change for example cards in some columns.
func notesFrom(n editplan.Connection, c *editplan.Change, sources []tracker.Column) stateNotes {
	var open, closed []*tracker.Card
	for _, column := range sources {
		for _, card := range n.Examples(column.ID, c.Pull) {
			if editplan.IsOpen(card) {
				open = append(open, card)
			} else {
				closed = append(closed, card)
			}
		}
	}
	if len(open) == 0 {
		open = closed
	} else if len(closed) == 0 {
		closed = open
	}
	return stateNotes{c.Pull.Noun(), n.Notes(c, n.PlanMoves(c, open...)), n.Notes(c, n.PlanMoves(c, closed...))}
}

// lines returns the notes, each with its state unless it applies to both.
func (s stateNotes) lines() (lines []string) {
	for _, note := range s.open {
		if !slices.Contains(s.closed, note) {
			note = "for an open " + s.noun + ", " + note
		}
		lines = append(lines, note)
	}
	for _, note := range without(s.closed, s.open) {
		lines = append(lines, "for a closed "+s.noun+", "+note)
	}
	return lines
}

// without returns the lines that are not among the omitted ones.
func without(lines, omitted []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), tracker.InFold(omitted))
}
