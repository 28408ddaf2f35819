package chain

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The examples' values that no trigger names. A text with an expression likewise stands for its unknown result.
const (
	unnamed = "(unnamed)"
	author  = "${card.author}"
	oldDue  = "2001-01-01"
)

func snapshot(card *tracker.Card) *tracker.Snapshot {
	s := card.Snapshot()
	s.Author = author
	return s
}

// edit applies the action to a card that has fired the action's trigger. It returns the event; nil if nothing changes.
func (p pair) edit(card *tracker.Card) *trigger.Event {
	a := p.action
	card.RemoveLabels(a.Of.Consume)
	if started := a.Of.Then.Started; started != nil && started != a.CardAction {
		if _, err := actionfield.EditOf(started).Apply(card); err != nil {
			return nil
		}
	}
	if a.Of.Do == nil {
		card.RemoveLabels(a.AddLabels) // the run may have removed them
	}
	before := snapshot(card)
	edit := actionfield.EditOf(a.CardAction)
	if isComputed(a.RemoveLabels) { // the result may be whatever the target excludes
		edit.RemoveLabels = slices.Concat(a.RemoveLabels, p.target.If.LabelsNone)
	}
	change, err := edit.Apply(card)
	if err != nil {
		return nil
	}
	if a.Comment != "" {
		change = cmp.Or(change, &tracker.BoardEvent{Kind: tracker.KindCommented})
		change.CommentID = unnamed
		change.Comment = &tracker.CommentText{Text: a.Comment}
	}
	if change == nil {
		return nil
	}
	change.Before = before
	return a.event(change, card)
}

// create returns the event of the card that the action creates.
func (a Action) create(boards Boards) *trigger.Event {
	c := a.Create
	card := &tracker.Card{BoardID: cmp.Or(c.BoardID, a.Of.On.BoardID), ColumnID: c.Column, Title: c.Title, Labels: c.Labels, Assignees: c.Assignees, Due: c.Due}
	if board := boards[card.BoardID]; board != nil && len(board.Columns) > 0 {
		card.ColumnID = cmp.Or(card.ColumnID, board.Columns[0].ID)
	}
	return a.event(&tracker.BoardEvent{Kind: tracker.KindCreated, ToColumn: card.ColumnID, Body: &c.Body}, card)
}

// event completes a change that the action has made to a card.
func (a Action) event(change *tracker.BoardEvent, card *tracker.Card) *trigger.Event {
	change.Actor = tracker.Actor{Kind: tracker.ActorSystem, ID: a.Of.ID, Name: a.Of.Name()}
	change.Action = &tracker.ActionRef{}
	change.BoardID = card.BoardID
	change.CardID = unnamed
	change.After = snapshot(card)
	return &trigger.Event{Source: trigger.SourceBoard, BoardEvent: *change}
}

// leavesNothingFor reports whether the next action changes nothing after this one, because the card has what this
// action's trigger requires. Two triggers that mirror a label and a column end that way.
func (a Action) leavesNothingFor(next Action) bool {
	if a.Of.Do == nil || next.Of.Do == nil || a.Create != nil {
		return false
	}
	removes := len(next.RemoveLabels)+len(next.Unassign)+len(next.Of.Consume) > 0
	alwaysChanges := next.Comment != "" || next.Due != ""
	if removes || alwaysChanges || isComputed(a.RemoveLabels) {
		return false
	}
	card := &tracker.Card{ColumnID: unnamed, Labels: slices.Clone(a.Of.If.LabelsAll)}
	if columns := columnsBeforeAction(a.Of); len(columns) == 1 {
		card.ColumnID = columns[0]
	}
	card.RemoveLabels(a.Of.Consume)
	if _, err := actionfield.EditOf(a.CardAction).Apply(card); err != nil {
		return false
	}
	change, err := actionfield.EditOf(next.CardAction).Apply(card)
	return change == nil && err == nil
}
