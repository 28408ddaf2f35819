//go:build unix

package publish_test

import (
	"regexp"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file has the events of a history that concern the base and the clean check.

// suite is the project's test. The file "needs" makes it depend on a file that git ignores.
const suite = `test ! -e base-broken && { test ! -e needs || test -e build/lib; }`

func isOfBase(file string) bool { return strings.HasPrefix(file, "base") }

func (h *history) baseMoves() {
	file := h.newFile("base")
	h.Log("the base gets", file)
	h.repo.Push(h, "main", "echo "+file+" > "+file)
}

func (h *history) baseBreaks() {
	h.Log("the base breaks")
	h.repo.Push(h, "main", "echo broken > base-broken")
}

// othersAct changes the card's branch, the base or both.
func (h *history) othersAct() {
	choice := h.rand.IntN(4)
	if choice > 0 {
		h.personActs()
	}
	if choice < 2 {
		h.baseMoves()
	}
}

// mergingLine returns a line of a script that pauses, and then takes in the base. It rebases no merge commit,
// because git would drop the work in that.
func (h *history) mergingLine() string {
	way := takesInBase[h.rand.IntN(len(takesInBase))]
	if strings.Contains(way, " --rebase") {
		way = `if [ -z "$(git rev-list --merges HEAD)" ]; then ` + way + "; else " + takesInBase[0] + "; fi"
	}
	if h.flip() { // the runner then folds the commits
		way += "; " + commit + " --allow-empty" + describes(`{"commit_message": "Named"}`)
	}
	h.Logf("the agent will run %q", way)
	return commit + " --allow-empty; " + pause + "\n" + way
}

// firstRound opens the pull request. Until then, the runner moves the work to a new base instead of merging that.
func (h *history) firstRound() {
	const script = "echo work-0 > work-0\n"
	breaks := h.clean && h.flip()
	if breaks {
		h.baseBreaks()
	}
	if h.flip() {
		h.start("ship", script+h.mergingLine())
		h.whilePaused(h.baseMoves)
	} else {
		h.start("ship", script)
	}
	if breaks {
		h.repairBase(h.baseMoves)
	} else {
		h.require(succeeded, h.ended(0))
	}
	h.pull = h.repo.Pulls()[0]
}

func (h *history) mergingRound() {
	file, asked := h.begin("merging round", h.mergingLine())
	h.whilePaused(func() {
		h.baseMoves()
		if h.flip() {
			h.personActs()
		}
	})
	h.finish(file, asked, h.require(succeeded, h.ended(0)))
}

// redRound takes in a base that fails the check.
func (h *history) redRound() {
	h.baseBreaks()
	file, asked := h.begin("round on a red base", h.mergingLine())
	h.whilePaused(func() {})
	h.finish(file, asked, h.repairBase(h.othersAct))
}

// repairBase waits for the launch's deferral, repairs the base after another event, and returns the launch's success.
// It restarts the runner, which then reads the base at once.
func (h *history) repairBase(meanwhile func()) (run trigger.Run) {
	await := func(what string, done func() bool) {
		h.await(what, func() bool {
			run = h.latest().Run
			require.NotContains(h, []trigger.RunState{failed, trigger.RunNeedsInput}, run.State, run.FullText())
			return done()
		})
	}
	await("the deferral", func() bool { return run.Deferral != nil })
	runs := h.read("runs")
	h.current.stop()
	meanwhile()
	h.repo.Push(h, "main", "rm base-broken")
	h.restart()
	await("the success", func() bool { return run.State == succeeded })
	require.Equal(h, runs, h.read("runs"), "waiting work is not done again")
	return run
}

// ignoredRound leaves work that passes only in its worktree. The next round repairs that.
func (h *history) ignoredRound() {
	file, asked := h.begin("round that needs an ignored file", "mkdir -p build; touch build/lib; echo needs > needs")
	run := h.ended(0)
	h.verifyPassed()
	h.finish(file, asked, h.require(failed, run))
	h.plainRound()
}

var passedCleanly = regexp.MustCompile(`In a fresh checkout, .* passed on ([0-9a-f]+)`)

// verifyPassed runs the suite in a fresh clone of each commit that has passed a clean check, pushed or not.
func (h *history) verifyPassed() {
	passed := strings.Fields(h.read("passed"))
	claim := passedCleanly.FindStringSubmatch(h.repo.Pulls()[0].Body)
	require.NotNil(h, claim)
	require.Contains(h, passed, claim[1], "the description names a commit that has passed")
	for _, commit := range passed[h.verified:] {
		const script = `git clone -q --shared --no-checkout --template= "$1" .; git checkout -q "$2"; if ` + suite + `; then echo passes; fi`
		require.Equal(h, "passes", forgetest.Shell(h, h.TempDir(), script, h.clone, commit), "a commit that has passed a clean check passes in a fresh clone")
	}
	h.verified = len(passed)
}
