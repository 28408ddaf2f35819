package oracle

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// Timer is a trigger with `for` or `idle`, in the application's terms.
type Timer struct {
	Delay time.Duration
	Idle  bool
	// HoldsIn reports whether the timer runs in a column of the rules' board.
	HoldsIn func(column string) bool
}

// In returns a Timer.HoldsIn for one column.
func In(column string) func(string) bool {
	return func(other string) bool { return other == column }
}

// excludes reports whether a commit's column, which may be empty, is outside the timer's state.
func (t Timer) excludes(column string) bool {
	return column == Elsewhere || (column != "" && !t.HoldsIn(column))
}

// endedBy reports whether a commit takes its card out of the timer's state, or shows that a rule has done so.
func (t Timer) endedBy(c Commit) bool { return t.excludes(c.From) || t.excludes(c.To) }

// postponedBy reports whether a commit is activity that the timer heeds.
func (t Timer) postponedBy(c Commit) bool { return t.Idle && c.IsActivity }

// period is a time for which a card has been in a timer's state. For an idle timer, it also had no activity.
type period struct {
	// first and last are the indexes of the commits at its start and at its end, if it has ended.
	first, last int
	from        time.Time
	// until is zero while the period lasts.
	until time.Time
}

func (p period) lastsUntil(at time.Time) bool { return p.until.IsZero() || !p.until.Before(at) }

func (t Timer) periods(commits []Commit) (all []period) {
	var isIn, isOpen bool
	for i, c := range commits {
		if c.To != "" {
			isIn = !t.excludes(c.To)
		}
		if isOpen && (t.endedBy(c) || t.postponedBy(c)) {
			all[len(all)-1].last = i
			all[len(all)-1].until = c.At
			isOpen = false
		}
		if isIn && !isOpen {
			all = append(all, period{first: i, from: c.At})
			isOpen = true
		}
	}
	return all
}

// JudgeRest is for a time at which nothing is left to fire. It requires that some timers have fired since each card came
// to rest in their state. No rule may move cards into or out of that state.
func (h *History) JudgeRest(now time.Time, timers ...string) error {
	h.restedAt = now
	var faults []error
	for _, name := range timers {
		for key := range h.Commits {
			faults = append(faults, h.judgeQuietCard(name, key))
		}
	}
	return errors.Join(faults...)
}

func (h *History) judgeQuietCard(name, key string) error {
	timer := h.timers[name]
	commits := h.Commits[key]
	periods := timer.periods(commits)
	if len(periods) == 0 || !periods[len(periods)-1].until.IsZero() {
		return nil
	}
	h.Counts["quiet cards"]++
	last := periods[len(periods)-1]
	firedAt := h.firedTimer(name, key).last
	mayBeMissed := commits[last.first].Excuse != ""
	if h.Exceptions.Excepts("timerNotRestarted", mayBeMissed && firedAt.Before(last.from.Add(timer.Delay))) {
		if h.firedForLostPeriod(name, key, last) {
			return nil
		}
		last = continuedPeriod(periods, commits)
	}
	if firedAt.Before(last.from.Add(timer.Delay)) {
		return fmt.Errorf("%s has not fired for the quiet card %s: %v", name, key, commits)
	}
	return nil
}

// continuedPeriod returns the earliest period in which triggerd may still see a card, if it has missed the commits that
// led to the last period.
func continuedPeriod(periods []period, commits []Commit) period {
	seen := lastSeen(commits[:periods[len(periods)-1].first])
	return periods[slices.IndexFunc(periods, func(p period) bool { return p.until.IsZero() || p.last > seen })]
}

// firedForLostPeriod reports whether triggerd's copy was in a timer's state at the application's restore, the timer had
// fired for that period, and triggerd may have missed all commits from then until the card's last period.
func (h *History) firedForLostPeriod(name, key string, last period) bool {
	timer := h.timers[name]
	former := h.beforeRewind[key]
	periods := timer.periods(former)
	if len(periods) == 0 {
		return false
	}
	lost := periods[len(periods)-1]
	hasFired := !h.firedTimer(name, key).last.Before(lost.from.Add(timer.Delay))
	commits := h.Commits[key][:last.first]
	seen := lastSeen(commits)
	isSeenSince := seen >= 0 && commits[seen].At.After(former[len(former)-1].At)
	return lost.until.IsZero() && hasFired && !isSeenSince
}

// lastSeen returns the index of the latest commit that triggerd must have seen, or -1.
func lastSeen(commits []Commit) int {
	for i, c := range slices.Backward(commits) {
		if c.Excuse == "" {
			return i
		}
	}
	return -1
}
