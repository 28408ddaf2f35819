package oracle

import (
	"errors"
	"fmt"
)

// JudgeMoves requires one launch for each commit that owes one. A commit with an excuse may lack its own. launches counts
// those since the previous call, by key.
func (h *History) JudgeMoves(launches map[string]int) error {
	var faults []error
	for key := range h.Commits {
		faults = append(faults, h.judgeMovesOf(key, launches[key]))
	}
	for key := range launches {
		if _, isKnown := h.Commits[key]; !isKnown {
			faults = append(faults, fmt.Errorf("the rule has fired for the card %s, which has no commit", key))
		}
	}
	h.repeatable = nil
	return errors.Join(faults...)
}

func (h *History) judgeMovesOf(key string, launches int) error {
	commits := h.Commits[key]
	var moves, excused int
	var excuse Exception
	for i, c := range commits {
		if !c.OwesLaunch {
			continue
		}
		commits[i].OwesLaunch = false
		moves++
		if c.Excuse != "" {
			excuse = c.Excuse
			excused++
		}
	}
	h.Counts["moves"] += moves
	if excused > 0 {
		h.Counts[string(excuse)+": moves that may be lost"] += excused
		h.Counts[string(excuse)+": lost moves"] += max(moves-launches, 0)
	}
	if h.repeatable[key] > 0 {
		h.Counts["restore: moves that may fire again"] += h.repeatable[key]
		h.Counts["restore: moves that fired again"] += max(launches-moves, 0)
	}
	switch {
	case launches < moves-excused:
		return fmt.Errorf("a move has not fired its rule: the card %s has %d launches for %d moves: %v", key, launches, moves, commits)
	case launches > moves+h.repeatable[key]:
		return fmt.Errorf("a move has fired its rule twice: the card %s has %d launches for %d moves: %v", key, launches, moves, commits)
	}
	return nil
}
