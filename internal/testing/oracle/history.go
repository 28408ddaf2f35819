// Package oracle judges a random history of an application beside triggerd, whatever the application's database is.
// Each move fires its rule exactly once and with its actor, no timer acts on a card that was active or had left,
// and the copies agree.
package oracle

import (
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/testing/exceptions"
)

// Exception is a documented reason why triggerd may miss a commit.
type Exception string

// LostByRestore is the only exception: a restore of either side from a backup has lost the commit, or its card's earlier ones.
const LostByRestore Exception = "restore"

// Elsewhere is the column of a card that is deleted, or on another board than the rules'.
const Elsewhere = "(elsewhere)"

// Commit is a change of one card in the application.
type Commit struct {
	At time.Time
	// To is the column into which the commit has put the card, if any. From is the former column, if it is known.
	From, To string
	// Actor is the person who has committed, if JudgeActors needs that.
	Actor string
	// IsActivity is set if the commit restarts an idle timer.
	IsActivity bool
	// IsImport is set if the commit sends the whole card. ActiveAt is the activity that it reports, if any.
	IsImport bool
	ActiveAt time.Time
	// IsUnapplied is set if triggerd's log lacks the commit. A Trace says whether an import has discarded it.
	IsUnapplied bool
	// OwesLaunch is set for a move that must fire the rule of JudgeMoves, which clears it.
	OwesLaunch bool
	Excuse     Exception
}

func (c Commit) String() string {
	return fmt.Sprintf("(%s by %q from %q to %q, activity %t, import %t %s)", c.At.Format("15:04:05.000"), c.Actor, c.From, c.To, c.IsActivity, c.IsImport, c.Excuse)
}

// History has what an application has committed, and what the oracle has judged. It is not safe for concurrent use.
type History struct {
	// Commits has each card's commits in order, by key.
	Commits map[string][]Commit
	// Recoveries has the times at which an outage or a restore's pause has ended. A later timer knows all earlier commits.
	Recoveries []time.Time
	// LookLasts, if set, is the age from which a timer knows a commit in any case.
	LookLasts time.Duration
	// Counts has what the oracle has checked.
	Counts map[string]int
	// Exceptions, if set, counts the exceptions that the oracle has granted.
	Exceptions *exceptions.Tally

	timers map[string]Timer
	fired  map[cardTimer]*firedTimer
	// repeatable counts each card's moves whose launches a restore may send again.
	repeatable map[string]int
	// beforeRewind has the commits as they were before the application's restore.
	beforeRewind map[string][]Commit
	// restedAt is when nothing was left to fire.
	restedAt time.Time
}

// New returns an empty history beside some timers, by name.
func New(timers map[string]Timer) *History {
	return &History{Commits: make(map[string][]Commit), Counts: make(map[string]int), timers: timers, fired: make(map[cardTimer]*firedTimer)}
}

// Restored lets each timer of each card fire once more until Repaired, because a restore can lose that it has fired.
// It also lets the next JudgeMoves accept some further launches, by key.
func (h *History) Restored(repeatable map[string]int) {
	h.repeatable = repeatable
	for _, fired := range h.fired {
		fired.mayRepeat = true
	}
}

// Rewind replaces the commits with those of the application's backup. triggerd's copies still have the lost commits.
func (h *History) Rewind(backup map[string][]Commit) {
	h.beforeRewind = h.Commits
	h.Commits = backup
}

// Repaired ends the exception of Restored.
func (h *History) Repaired() {
	for _, fired := range h.fired {
		fired.mayRepeat = false
	}
}
