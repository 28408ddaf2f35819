package editor

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Marks returns what the list of triggers says of one that can finish a card, or lock its conversation.
func (v *Vocabulary) Marks(s *trigger.SubscriptionSpec) (marks []string) {
	planner := v.planner()
	closes := mayFinish(planner, s.On.BoardID, s.ToColumn)
	locks := false
	for _, action := range s.Actions() {
		locks = locks || (action.Lock != nil && *action.Lock)
		for _, effective := range planner.Rewrites(s.On.BoardID, action) {
			closes = closes || mayFinish(planner, s.On.BoardID, effective.Move)
		}
	}
	if closes {
		marks = append(marks, "Can close")
	}
	if locks {
		marks = append(marks, "Can lock")
	}
	return marks
}

// mayFinish reports whether a move can end in a terminal column of a board, or for "" of any board.
func mayFinish(planner *editplan.Planner, boardID, move string) bool {
	computed := strings.Contains(move, "${")
	finishes := func(c tracker.Column) bool { return c.Terminal && (computed || c.ID == move) }
	for id, board := range planner.Boards {
		if (boardID == "" || boardID == id) && slices.ContainsFunc(board.Columns, finishes) {
			return true
		}
	}
	return false
}
