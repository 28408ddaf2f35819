package tracker

import (
	"cmp"
	"slices"
	"time"
)

// ActionRef identifies the action of a trigger that made an event.
type ActionRef struct {
	// Effect is the id of the action's row. For a CardChange with a Cause, it is that of the launch.
	Effect string `json:"effect"`
	// Launch is the id of the launch whose `then` the action is, and Then its key there, such as
	// "succeeded". Both are empty for a `do`.
	Launch string `json:"launch,omitempty"`
	Then   string `json:"then,omitempty"`
	// Undoes and Since are the trigger's name and the period of an undo (BoardEvent.IsUndo). Effect then identifies the undo.
	Undoes string    `json:"undoes,omitempty" doc:"the trigger whose changes an undo reverted. launch is then undo"`
	Since  time.Time `json:"since,omitempty,omitzero" doc:"the beginning of the undo's period"`
}

// ActionMarksMax limits Card.ActionMarks.
const ActionMarksMax = 100

// ActionMark records that an action was applied to a card. It is written with the action's edit,
// and stays at least until the action's row has ended (A1, exactly once).
type ActionMark struct {
	Effect     string `json:"effect"`
	Generation int    `json:"generation,omitempty"`
	// MoveSkipped is set if the action was applied without its move.
	MoveSkipped bool `json:"move_skipped,omitempty"`
	// Unchanged is set if the action had nothing to change.
	Unchanged bool `json:"unchanged,omitempty"`
}

// ActionMark returns the mark of a generation of an action's row, or nil.
func (c *Card) ActionMark(effectID string, generation int) *ActionMark {
	for i, m := range c.ActionMarks {
		if m.Effect == effectID && m.Generation == generation {
			return &c.ActionMarks[i]
		}
	}
	return nil
}

// movesKept is how many moves by people a card remembers, and how many by others.
const movesKept = 8

// Move is a past move of a card.
type Move struct {
	Column string    `json:"column"`
	Rev    int64     `json:"rev"`
	At     time.Time `json:"at"` // database time
	Actor  Actor     `json:"actor"`
	// ByPerson is also set if a projection copied a move that no trigger had caused.
	ByPerson bool `json:"by_person,omitempty"`
	// BoardID is the board of Column. It is set when the card leaves that board, so an empty one means the card's.
	BoardID string `json:"board_id,omitempty"`
}

// ByPerson reports whether a person made the change, or a projection copied one that no trigger had
// caused.
func (e *BoardEvent) ByPerson() bool {
	return e.Actor.Kind == ActorHuman || e.ProjectedSeq != 0 && len(e.Cause.Chain) == 1
}

// Moved reports whether the event put the card into another column, whatever its kind is.
func (e *BoardEvent) Moved() bool {
	return e.Before != nil && e.After != nil && (e.Before.ColumnID != e.After.ColumnID || e.Before.BoardID != e.After.BoardID)
}

// FromBoardID returns the board that the event has taken its card from, which has FromColumn. It returns "" if the
// card has stayed on its board.
func (e *BoardEvent) FromBoardID() string {
	if e.Before == nil || e.After == nil || e.Before.BoardID == e.After.BoardID {
		return ""
	}
	return e.Before.BoardID
}

// TrackMove adds the event that moved the card to Moves. It replaces the earlier move into the same
// column of the same board by the same kind of actor.
func (c *Card) TrackMove(e *BoardEvent) {
	for i := range c.Moves {
		c.Moves[i].BoardID = cmp.Or(c.Moves[i].BoardID, e.FromBoardID())
	}
	move := Move{Column: c.ColumnID, Rev: c.Rev, At: e.At, Actor: e.Actor, ByPerson: e.ByPerson()}
	sameKind := func(m Move) bool { return m.ByPerson == move.ByPerson }
	samePlace := func(m Move) bool { return m.Column == move.Column && cmp.Or(m.BoardID, c.BoardID) == c.BoardID }
	c.Moves = slices.DeleteFunc(c.Moves, func(m Move) bool { return sameKind(m) && samePlace(m) })
	if len(slices.DeleteFunc(slices.Clone(c.Moves), func(m Move) bool { return !sameKind(m) })) >= movesKept {
		oldest := slices.IndexFunc(c.Moves, sameKind)
		c.Moves = slices.Delete(c.Moves, oldest, oldest+1)
	}
	c.Moves = append(c.Moves, move)
}

// Also returns the event as each other kind of change that it contains. An edit is one write with one event, but
// may replace a label, and an action may also move, assign and comment.
func (e *BoardEvent) Also() (others []BoardEvent) {
	b, a := e.Before, e.After
	if b == nil && len(e.Contains) > 0 { // a new issue that polling has found
		b = &Snapshot{}
	}
	single := e.Action == nil && len(e.Contains) == 0
	if single || b == nil || a == nil {
		return nil
	}
	// Actions of earlier versions have no Contains, so for an action it counts what the event shows.
	mayLackKinds := e.Action != nil && !e.FromApplication()
	add := func(kind Kind, shown bool, was, is []string) {
		happened := slices.Contains(e.Contains, kind) || (shown && mayLackKinds)
		if happened && kind != e.Kind {
			other := *e
			other.Kind = kind
			other.Added = without(is, was)
			other.Removed = without(was, is)
			others = append(others, other)
		}
	}
	add(KindMoved, e.Moved(), b.Labels, a.Labels)
	add(KindLabeled, len(without(a.Labels, b.Labels)) > 0, b.Labels, a.Labels)
	add(KindUnlabeled, len(without(b.Labels, a.Labels)) > 0, b.Labels, a.Labels)
	add(KindAssigned, len(without(a.Assignees, b.Assignees)) > 0, b.Assignees, a.Assignees)
	add(KindUnassigned, len(without(b.Assignees, a.Assignees)) > 0, b.Assignees, a.Assignees)
	add(KindEdited, b.Due != a.Due, nil, nil)
	add(KindCommented, e.CommentID != "", nil, nil)
	return others
}
