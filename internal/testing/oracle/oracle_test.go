package oracle

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/exceptions"
)

const key = "T-1"

func at(second int) time.Time { return time.Date(2027, 1, 1, 0, 0, second, 0, time.UTC) }

func move(second int, to string) Commit { return Commit{At: at(second), To: to, IsActivity: true} }

func comment(second int) Commit { return move(second, "") }

func excused(c Commit, excuse Exception) Commit {
	c.Excuse = excuse
	return c
}

// historyOf has a card that enters todo at second 0. Both timers take ten seconds.
func historyOf(commits ...Commit) *History {
	h := New(map[string]Timer{
		"idle": {Delay: 10 * time.Second, Idle: true, HoldsIn: In("todo")},
		"for":  {Delay: 10 * time.Second, HoldsIn: In("todo")},
	})
	h.LookLasts = 15 * time.Second
	h.Commits[key] = append([]Commit{move(0, "todo")}, commits...)
	return h
}

func TestAFiringIsJudgedAlikeWithAndWithoutATrace(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		timer              string
		commits            []Commit
		recovered, firesAt int
		fault              string
	}{
		"on time":                    {timer: "for", commits: []Commit{comment(5)}, firesAt: 10},
		"early":                      {timer: "for", firesAt: 9, fault: "was due"},
		"active":                     {timer: "idle", commits: []Commit{comment(5)}, firesAt: 10, fault: "was due"},
		"quiet again":                {timer: "idle", commits: []Commit{comment(5)}, firesAt: 15},
		"left":                       {timer: "for", commits: []Commit{move(5, "done")}, firesAt: 10, fault: "had left"},
		"deleted":                    {timer: "for", commits: []Commit{move(5, Elsewhere)}, firesAt: 10, fault: "had left"},
		"left after the look":        {timer: "for", commits: []Commit{move(11, "done")}, firesAt: 12},
		"left long before":           {timer: "for", commits: []Commit{move(11, "done")}, firesAt: 30, fault: "had left"},
		"left during an outage":      {timer: "for", commits: []Commit{move(11, "done")}, recovered: 12, firesAt: 13, fault: "had left"},
		"active during an outage":    {timer: "idle", commits: []Commit{comment(11)}, recovered: 12, firesAt: 13, fault: "was due"},
		"back after its whole delay": {timer: "for", commits: []Commit{move(11, "done"), move(12, "todo")}, recovered: 13, firesAt: 14, fault: "although"},
		"back too soon":              {timer: "for", commits: []Commit{move(5, "done"), move(6, "todo")}, firesAt: 14, fault: "although"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			isBack := len(c.commits) == 2
			for _, trace := range []*Trace{nil, {DueAt: at(10), Started: 1, Known: 1 + len(c.commits), FindsCard: isBack}} {
				h := historyOf(c.commits...)
				h.Recoveries = []time.Time{at(c.recovered)}
				err := h.JudgeFiring(Firing{Timer: c.timer, Key: key, At: at(c.firesAt), Trace: trace})
				if c.fault == "" {
					require.NoError(t, err)
				} else {
					require.ErrorContains(t, err, c.fault)
				}
			}
		})
	}
}

func TestATimerCountsFromTheImportThatDiscardsItsCardsLeaving(t *testing.T) {
	t.Parallel()
	h := historyOf(Commit{At: at(2), To: "done", IsUnapplied: true}, Commit{At: at(4), To: "todo", IsImport: true})
	trace := &Trace{DueAt: at(10), Started: 1, Known: 3, FindsCard: true}
	require.ErrorContains(t, h.JudgeFiring(Firing{Timer: "for", Key: key, At: at(13), Trace: trace}), "was due")
	require.NoError(t, h.JudgeFiring(Firing{Timer: "for", Key: key, At: at(14), Trace: trace}))
}

func TestARestoreLetsATimerRepeatOnce(t *testing.T) {
	t.Parallel()
	h := historyOf()
	h.Exceptions = exceptions.New()
	f := Firing{Timer: "for", Key: key, At: at(10)}
	require.ErrorContains(t, h.JudgeRest(at(10), "for"), "has not fired")
	require.NoError(t, h.JudgeFiring(f))
	require.NoError(t, h.JudgeRest(at(10), "for"))
	require.ErrorContains(t, h.JudgeFiring(f), "fired already")
	h.Restored(nil)
	require.NoError(t, h.JudgeFiring(f))
	require.ErrorContains(t, h.JudgeFiring(f), "fired already")
	h.Restored(nil)
	h.Repaired()
	require.ErrorContains(t, h.JudgeFiring(f), "fired already")
	require.Contains(t, h.Exceptions.Shares(), "exception repeatedTimer: applied in 1 of 5 checks")
}

// The card is in done at the backup, and enters todo at second 100, after the restore.
func TestOnlyAFiringForALostMoveExcusesATimerAfterTheApplicationsRestore(t *testing.T) {
	t.Parallel()
	missedEntry := excused(move(100, "todo"), LostByRestore)
	for name, c := range map[string]struct {
		lost, later []Commit
		hasFired    bool
		isExcused   bool
	}{
		"the copy stays in the state": {lost: []Commit{move(20, "todo")}, hasFired: true, later: []Commit{missedEntry}, isExcused: true},
		"the timer has not fired":     {lost: []Commit{move(20, "todo")}, later: []Commit{missedEntry}},
		"the copy has left":           {lost: []Commit{move(20, "todo"), move(40, "done")}, hasFired: true, later: []Commit{missedEntry}},
		"the entry follows an import": {lost: []Commit{move(20, "todo")}, hasFired: true, later: []Commit{move(100, "todo")}},
		"an earlier commit was seen":  {lost: []Commit{move(20, "todo")}, hasFired: true, later: []Commit{comment(90), missedEntry}},
	} {
		h := historyOf(move(1, "done"))
		backup := slices.Clone(h.Commits[key])
		h.Commits[key] = append(h.Commits[key], c.lost...)
		if c.hasFired {
			require.NoError(t, h.JudgeFiring(Firing{Timer: "for", Key: key, At: at(30)}), name)
		}
		h.Rewind(map[string][]Commit{key: append(backup, c.later...)})
		require.Equal(t, c.isExcused, h.JudgeRest(at(200), "for") == nil, name)
	}
}

func TestARestoreExcusesNoEarlyIdleTimer(t *testing.T) {
	t.Parallel()
	require.Error(t, historyOf(excused(comment(5), LostByRestore)).JudgeFiring(Firing{Timer: "idle", Key: key, At: at(10)}))
}

func TestEachLaunchNamesTheActorOfItsMove(t *testing.T) {
	t.Parallel()
	by := func(actor string) Commit { return Commit{At: at(1), Actor: actor, To: "review", OwesLaunch: true} }
	judge := func(repeatable int, actors ...string) error {
		h := historyOf(by("ann"), by("bo"), excused(by("cy"), LostByRestore), Commit{At: at(2), Actor: "di"})
		h.Restored(map[string]int{key: repeatable})
		return h.JudgeActors(map[string][]string{key: actors})
	}
	require.NoError(t, judge(0, "bo", "ann"))
	require.NoError(t, judge(0, "ann", "bo", "cy"))
	require.ErrorContains(t, judge(0, "ann", "ann"), "no launch names")
	require.ErrorContains(t, judge(0, "ann", "bo", "bo"), "owes none")
	require.NoError(t, judge(1, "ann", "bo", "bo"))
	require.ErrorContains(t, judge(1, "ann", "bo", "di"), "owes none")
	require.ErrorContains(t, judge(1, "ann", "bo", "cy", "bo", "bo"), "twice")
}

func TestEachMoveOwesOneLaunch(t *testing.T) {
	t.Parallel()
	owing := Commit{At: at(1), To: "review", OwesLaunch: true}
	judge := func(launches, repeatable int) error {
		h := historyOf(owing, owing, excused(owing, LostByRestore))
		h.Restored(map[string]int{key: repeatable})
		return h.JudgeMoves(map[string]int{key: launches})
	}
	require.ErrorContains(t, judge(1, 0), "has not fired")
	require.NoError(t, judge(2, 0))
	require.NoError(t, judge(3, 0))
	require.ErrorContains(t, judge(4, 0), "twice")
	require.NoError(t, judge(4, 1))
	require.ErrorContains(t, judge(5, 1), "twice")
	require.ErrorContains(t, historyOf().JudgeMoves(map[string]int{"other": 1}), "has no commit")
}
