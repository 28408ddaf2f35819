package editplan

import (
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// MayFinish reports whether a trigger's `do` may finish a card or close its issue. The planner needs the tenant's
// boards and hooks.
func (p *Planner) MayFinish(s *trigger.Subscription) bool {
	if s.Do == nil {
		return false
	}
	for _, board := range p.Boards {
		if board == nil || (s.On.BoardID != "" && s.On.BoardID != board.ID) {
			continue
		}
		if mayBeTerminal(board, s.Do.Move) {
			return true
		}
		for i := range p.Hooks {
			hook := &p.Hooks[i]
			if hook.BoardID != board.ID {
				continue
			}
			move := Connection{Hook: hook, Board: board}.Rewrite(s.Do).Move
			if mayBeTerminal(board, move) || IsClosingColumn(hook, move) {
				return true
			}
		}
	}
	return false
}

// mayBeTerminal reports whether a move names a terminal column, or computes its column.
func mayBeTerminal(board *tracker.Board, move string) bool {
	column := board.Column(move)
	return match.HasExpression(move) || (column != nil && column.Terminal)
}
