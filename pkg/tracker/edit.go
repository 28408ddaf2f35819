package tracker

import (
	"cmp"
	"slices"
)

// Edit is a change of a card. The API, previews and triggers all change cards through it. The zero
// value changes nothing.
type Edit struct {
	// Column is the id of the column that the card moves to. The caller checks that the board has it.
	Column string
	// Position is the card's new position. Without it, a card that moves goes to the bottom.
	Position string
	// Title and Body, if set, replace the card's.
	Title, Body *string
	// Due, if set, replaces the due date. "" and "none" remove it.
	Due *string
	// Lock, if set, locks or unlocks the conversation. A card that is locked already keeps its LockReason.
	Lock       *bool
	LockReason string

	AddLabels, RemoveLabels []string
	Assign, Unassign        []string
	// BlockedBy, if set, replaces the blockers that people have set, and TrackerBlockedBy those from
	// the external tracker. Both have card ids. The caller checks that people's cards exist.
	BlockedBy, TrackerBlockedBy *[]string
	// Links, if set, replaces the card's links.
	Links *[]string
	// Comment is added to the card. The board sets its time.
	Comment *Comment
}

// Apply changes the card and returns the one event that reports the change, without an actor; nil
// if nothing changed. After an error, the card must not be written.
func (e Edit) Apply(card *Card) (*BoardEvent, error) {
	before := card.Clone()
	card.ColumnID = cmp.Or(e.Column, card.ColumnID)
	card.Position = cmp.Or(e.Position, card.Position)
	card.Title = *cmp.Or(e.Title, &card.Title)
	card.Body = *cmp.Or(e.Body, &card.Body)
	card.setLock(e.Lock, e.LockReason)

	card.RemoveLabels(e.RemoveLabels)
	if card.AppKey == "" { // an application's names are its ids
		e.AddLabels = UniqueFold(e.AddLabels)
	}
	card.Labels = addVerbatim(card.Labels, e.AddLabels, Fold)
	if len(card.Labels) > LabelsMax {
		return nil, Fieldf("add", "a card can have at most %d labels", LabelsMax)
	}
	unassigns := InFold(ParsePeople(e.Unassign))
	// Earlier versions stored names as they were typed, such as "@mona".
	card.Assignees = slices.DeleteFunc(card.Assignees, func(have string) bool { return unassigns(ParsePerson(have)) })
	if card.AppKey == "" {
		card.AddAssignees(ParsePeople(e.Assign))
	} else {
		card.Assignees = addVerbatim(card.Assignees, e.Assign, foldPerson)
	}
	if len(card.Assignees) > AssigneesMax {
		return nil, Fieldf("add", "a card can have at most %d assignees", AssigneesMax)
	}
	if err := cmp.Or(card.setBlockers(e.BlockedBy, false), card.setBlockers(e.TrackerBlockedBy, true), card.setLinks(e.Links), card.setDue(e.Due)); err != nil {
		return nil, err
	}
	if e.Comment != nil {
		if err := card.AddComment(e.Comment.Body); err != nil {
			return nil, err
		}
	}
	kind := KindOfChange(before, card)
	if kind == "" {
		return nil, nil
	}
	event := EventOfChange(kind, before, card)
	event.NewComment = e.Comment
	return event, nil
}

// KindOfChange returns the kind of the most significant difference between two states of a card;
// "" if there is none.
func KindOfChange(before, after *Card) Kind {
	if kinds := editKinds(before, after); len(kinds) > 0 {
		return kinds[0]
	}
	switch {
	case before.CommentCount != after.CommentCount:
		return KindCommented
	case !slices.Equal(before.BlockedBy, after.BlockedBy):
		return KindBlockersChanged
	case !slices.Equal(before.Links, after.Links):
		return KindLinksChanged
	case before.Planning != after.Planning, before.PullRequest != after.PullRequest, before.Locked != after.Locked:
		return KindPlanningChanged
	case before.Position != after.Position:
		return KindReordered
	}
	return ""
}

// editKinds returns the kinds of the differences that one edit can combine, the most significant first.
func editKinds(before, after *Card) (kinds []Kind) {
	add := func(kind Kind, happened bool) {
		if happened {
			kinds = append(kinds, kind)
		}
	}
	add(KindMoved, before.ColumnID != after.ColumnID)
	add(KindLabeled, len(without(after.Labels, before.Labels)) > 0)
	add(KindUnlabeled, len(without(before.Labels, after.Labels)) > 0)
	add(KindAssigned, len(without(after.Assignees, before.Assignees)) > 0)
	add(KindUnassigned, len(without(before.Assignees, after.Assignees)) > 0)
	add(KindEdited, before.Title != after.Title || before.Body != after.Body || before.Due != after.Due)
	return kinds
}

// EventOfChange returns an event of the kind for the difference between two states of a card. Its
// Added and Removed are assignees if the kind is about them, and otherwise labels.
func EventOfChange(kind Kind, before, after *Card) *BoardEvent {
	e := &BoardEvent{Kind: kind}
	if kinds := editKinds(before, after); len(kinds) > 1 {
		e.Contains = kinds
	}
	e.DueOnly = editsOnlyDue(before, after)
	e.TitleAndBody = before.Title != after.Title && before.Body != after.Body
	was, is := before.Labels, after.Labels
	if kind == KindAssigned || kind == KindUnassigned {
		was, is = before.Assignees, after.Assignees
	}
	e.Added = without(is, was)
	e.Removed = without(was, is)
	if before.ColumnID != after.ColumnID {
		e.FromColumn = before.ColumnID
		e.ToColumn = after.ColumnID
	}
	return e
}

// without returns the items of list that are not in other.
func without(list, other []string) (rest []string) {
	for _, s := range list {
		if !slices.Contains(other, s) {
			rest = append(rest, s)
		}
	}
	return rest
}
