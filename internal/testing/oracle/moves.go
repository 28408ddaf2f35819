package oracle

import (
	"errors"
	"fmt"
	"slices"
)

// JudgeActors is JudgeMoves that also requires each launch to name the person who has moved the card. actors has those of
// the launches since the previous call, by key.
func (h *History) JudgeActors(actors map[string][]string) error {
	var faults []error
	for key := range h.Commits {
		faults = append(faults, h.judgeActorsOf(key, actors[key]))
	}
	launches := make(map[string]int)
	for key := range actors {
		launches[key] = len(actors[key])
	}
	return errors.Join(append(faults, h.JudgeMoves(launches))...)
}

func (h *History) judgeActorsOf(key string, actors []string) error {
	commits := h.Commits[key]
	unmatched := slices.Clone(actors)
	for _, c := range commits {
		if !c.OwesLaunch {
			continue
		}
		if i := slices.Index(unmatched, c.Actor); i >= 0 {
			unmatched = slices.Delete(unmatched, i, i+1)
		} else if c.Excuse == "" {
			return fmt.Errorf("no launch names the actor of the move %v: the launches of the card %s name %q", c, key, actors)
		}
	}
	for _, actor := range unmatched {
		hasMoved := slices.ContainsFunc(commits, func(c Commit) bool { return c.Actor == actor && c.To != "" })
		if !hasMoved || h.repeatable[key] == 0 {
			return fmt.Errorf("a launch names %q, to whom the card %s owes none: %v", actor, key, commits)
		}
	}
	return nil
}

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
	for i, c := range commits {
		if !c.OwesLaunch {
			continue
		}
		commits[i].OwesLaunch = false
		moves++
		if h.Exceptions.Excepts("moveMayBeLost", c.Excuse != "") {
			excused++
		}
	}
	h.Counts["moves"] += moves
	for i := range launches {
		h.Exceptions.Excepts("repeatedMove", i >= moves)
	}
	switch {
	case launches < moves-excused:
		return fmt.Errorf("a move has not fired its rule: the card %s has %d launches for %d moves: %v", key, launches, moves, commits)
	case launches > moves+h.repeatable[key]:
		return fmt.Errorf("a move has fired its rule twice: the card %s has %d launches for %d moves: %v", key, launches, moves, commits)
	}
	return nil
}
