package oracle

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Firing is an action or a launch of a timer.
type Firing struct {
	Timer, Key string
	At         time.Time
	// Trace is needed if rules or operators start the timer too. Without it, one of the card's commits must have started
	// the timer, and no other firing.
	Trace *Trace
}

// Trace is what triggerd's log says about a firing.
type Trace struct {
	// DueAt is the timer's first deadline.
	DueAt time.Time
	// Started counts the card's commits that triggerd had applied or discarded at the timer's start, and Known at the firing.
	Started, Known int
	// FindsCard is set if triggerd's card was in the timer's state at the firing.
	FindsCard bool
}

// cardTimer names one card's timer.
type cardTimer struct{ timer, key string }

// firedTimer has what the oracle remembers of a cardTimer.
type firedTimer struct {
	last time.Time
	// deadlines has those for which it has fired.
	deadlines []time.Time
	mayRepeat bool
}

func (h *History) firedTimer(timer, key string) *firedTimer {
	name := cardTimer{timer, key}
	if h.fired[name] == nil {
		h.fired[name] = new(firedTimer)
	}
	return h.fired[name]
}

// course is how a timer has come to fire, with the exceptions that this needs.
type course struct {
	// due is the timer's last deadline.
	due time.Time
	// isCrossed is set if the card has left or was active between the timer's look and its firing.
	isCrossed bool
	// hasLeftUnseen is set if the card has left by a commit that triggerd never applied, and has returned.
	hasLeftUnseen bool
	// isRepeat and isEarly are set if only a restore explains the firing.
	isRepeat, isEarly bool
}

// JudgeFiring requires that a timer has not fired for a card that had left its state, or was active, before the timer was
// due, or before the timer must have looked at the application's database.
func (h *History) JudgeFiring(f Firing) error {
	h.Counts[f.Timer]++
	h.firedTimer(f.Timer, f.Key).last = f.At
	var found course
	var err error
	if f.Trace != nil {
		found, err = h.follow(f, f.Trace.Started, f.Trace.DueAt)
	} else {
		found, err = h.findStart(f)
	}
	h.Exceptions.Excepts("crossedTimer", found.isCrossed)
	h.Exceptions.Excepts("unseenLeaving", found.hasLeftUnseen)
	h.Exceptions.Excepts("repeatedTimer", found.isRepeat)
	h.Exceptions.Excepts("earlyTimer", found.isEarly)
	if err != nil {
		return fmt.Errorf("%s has fired at %s for the card %s, although %w: %v", f.Timer, f.At.Format("15:04:05.000"), f.Key, err, h.Commits[f.Key])
	}
	return nil
}

// lookFrom returns the earliest time at which a timer can have looked at the application's database for the last time.
func (h *History) lookFrom(firedAt time.Time) (from time.Time) {
	if h.LookLasts > 0 {
		from = firedAt.Add(-h.LookLasts)
	}
	for _, at := range h.Recoveries {
		if at.After(from) && !at.After(firedAt) {
			from = at
		}
	}
	return from
}

// follow plays the commits from an index against a timer that was due at a time.
func (h *History) follow(f Firing, next int, due time.Time) (found course, _ error) {
	timer := h.timers[f.Timer]
	commits := h.Commits[f.Key]
	lookFrom := h.lookFrom(f.At)
	left := false // by a commit that an import has discarded
	for i := next; i < len(commits); i++ {
		c := commits[i]
		isDiscarded := f.Trace != nil && i < f.Trace.Known && c.IsUnapplied
		if left && c.IsImport && !isDiscarded {
			left = timer.endedBy(c)
			due = cmp.Or(c.ActiveAt, c.At).Add(timer.Delay)
		}
		if left {
			continue
		}
		wasDue := !c.At.Before(due)
		if wasDue && !c.At.Before(lookFrom) {
			found.isCrossed = slices.ContainsFunc(commits[i:], func(c Commit) bool {
				return c.At.Before(f.At) && (timer.endedBy(c) || timer.postponedBy(c))
			})
			break
		}
		// A due timer ends when its card leaves, unless triggerd never got that commit, and finds the card back.
		isMissed := c.IsUnapplied || c.Excuse != ""
		isBack := wasDue && isMissed && h.isBackAfter(f, i)
		left = timer.endedBy(c) && !isBack
		found.hasLeftUnseen = found.hasLeftUnseen || timer.endedBy(c)
		if left && !isDiscarded {
			return course{}, fmt.Errorf("the card had left with %v", c)
		}
		if later := c.At.Add(timer.Delay); timer.postponedBy(c) && later.After(due) {
			due = later
		}
	}
	if left {
		return course{}, errors.New("the card had not returned")
	}
	if f.At.Before(due) {
		return course{}, fmt.Errorf("it was due at %s", due.Format("15:04:05.000"))
	}
	found.due = due
	return found, nil
}

// isBackAfter reports whether a firing has found its card in the timer's state again after the commit with an index.
func (h *History) isBackAfter(f Firing, index int) bool {
	if f.Trace != nil {
		return index < f.Trace.Known && f.Trace.FindsCard
	}
	// findStart has seen that the card is there. An idle timer's return is activity, and no timer outlasts a rest.
	return !h.timers[f.Timer].Idle && h.Commits[f.Key][index].At.After(h.restedAt)
}

// findStart requires a period of its own for a firing without a trace. No exception lets a timer act on a card that was
// not in its state at any moment when the timer can have looked.
func (h *History) findStart(f Firing) (course, error) {
	timer := h.timers[f.Timer]
	lookFrom := h.lookFrom(f.At)
	periods := slices.DeleteFunc(timer.periods(h.Commits[f.Key]), func(p period) bool { return p.from.After(f.At) })
	if !slices.ContainsFunc(periods, func(p period) bool { return p.lastsUntil(lookFrom) }) {
		return course{}, errors.New("the card had left")
	}
	fired := h.firedTimer(f.Timer, f.Key)
	var isRepeat bool
	var early error
	for _, p := range periods {
		found, err := h.follow(f, p.first+1, p.from.Add(timer.Delay))
		switch {
		case err != nil:
			early = err
		case slices.ContainsFunc(fired.deadlines, found.due.Equal):
			isRepeat = true
		default:
			fired.deadlines = append(fired.deadlines, found.due)
			return found, nil
		}
	}
	switch {
	case isRepeat && fired.mayRepeat:
		fired.mayRepeat = false
		return course{isRepeat: true}, nil
	case h.missedBefore(f) != "":
		return course{isEarly: true}, nil
	case isRepeat:
		return course{}, errors.New("it had fired already")
	}
	return course{}, early
}

// missedBefore returns the excuse of a commit that would have restarted a timer. A restore excuses no idle timer, because
// each commit sets the card's active_at, and an import carries that.
func (h *History) missedBefore(f Firing) Exception {
	timer := h.timers[f.Timer]
	if timer.Idle {
		return ""
	}
	for _, c := range h.Commits[f.Key] {
		isWithin := !c.At.After(f.At) && f.At.Sub(c.At) <= timer.Delay+h.LookLasts
		if isWithin && c.To != "" && c.Excuse != "" {
			return c.Excuse
		}
	}
	return ""
}
