package postgresapp

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/oracle"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	historyCards = 8
	// These are the delays of the timers.
	staleAfter  = 8 * time.Second
	remindAfter = 6 * time.Second
	finishAfter = 4 * time.Second
)

// history is a random run of concurrent writers beside rules, with kills of the reader, outages and restores of either
// side, and a failover. Its oracle knows only the application's commits and what has fired.
type history struct {
	*world
	*oracle.History
	team testpg.Team
	// side is the team's second board, whose many cards have no timers.
	side   testpg.Team
	random *rand.Rand
	// actors counts the transactions. Each has an actor of its own, so a launch names its move.
	actors atomic.Int64
	// hasOddValues lets the writers store values that triggerd can't take.
	hasOddValues bool
	// hasBulk selects the large transaction instead of the long backlog. Each takes as long as the rest of a history.
	hasBulk bool
	// restartsAtFailover is unset if the replica keeps running during PostgreSQL's failover.
	restartsAtFailover bool
	// pausesAtRestore is unset if triggerd's restore has --resume, so that timers run before the import.
	pausesAtRestore bool
	// file is that of the embedded store.
	file   *boardmem.Store
	starts int

	// commitsMu guards the oracle's history and differing while the writers work.
	commitsMu sync.Mutex
	// differing has the cards of which a restore has lost changes, and when the reader has repaired each: zero until its next commit.
	differing   map[string]time.Time
	judgedUntil time.Time
}

// everyRun has what the histories must cover together.
var everyRun = []string{
	"review", "side-review", "stale", "remind", "finish", "quiet cards", "restore: commits before the repair",
	"backlog: writes", "odd values: moves", "failover: lost moves", "failover: later moves",
}

func TestE11_RandomHistories(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	var happened sync.Map
	tally := exceptions.Enforce(t)
	t.Cleanup(func() {
		for _, what := range everyRun {
			_, ok := happened.Load(what)
			assert.True(t, ok, "no history has: %s", what)
		}
	})
	first := random.Seed(t)
	for seed := first; seed < first+random.Longer[uint64](2); seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			virtualOnOwnServer(t, func(t *testing.T, w *world) {
				h := &history{world: w, random: rand.New(rand.NewPCG(seed, 1)), pausesAtRestore: seed%2 == 0, differing: make(map[string]time.Time)}
				h.hasBulk = seed%2 == 0
				h.restartsAtFailover = seed/2%2 == 0
				h.play(tally)
				for _, what := range slices.Sorted(maps.Keys(h.Counts)) {
					t.Logf("%4d  %s", h.Counts[what], what)
					if h.Counts[what] > 0 {
						happened.Store(what, true)
					}
				}
			})
		})
	}
}

func (h *history) play(tally *exceptions.Tally) {
	h.openStore(h.newPath())
	h.useStore(h.file)
	h.start("replica-0")
	h.app.Do("alter table task drop constraint task_assignee_id_fkey, alter assignee_id type text") // so that it can be ''
	h.team = h.provision(historyCards)
	team := h.team
	h.addSideBoard()
	h.History = oracle.New(map[string]oracle.Timer{
		"stale":  {HoldsIn: oracle.In(team.Todo), Delay: staleAfter, Idle: true},
		"remind": {HoldsIn: oracle.In(team.Doing), Delay: remindAfter},
		"finish": {HoldsIn: oracle.In(team.Review), Delay: finishAfter},
	})
	h.LookLasts = lookLasts
	h.Exceptions = tally
	for _, key := range team.Cards {
		h.Commits[key] = []oracle.Commit{{To: team.Todo}}
	}
	on := func(name, list, rest string) string {
		return fmt.Sprintf(`{name: %s, on: {board: %q, to: %q}, max_per_minute: 0, %s}`, name, team.Board, list, rest)
	}
	const launches = "bot: agent, max_per_card: 0"
	h.apply(team,
		on("review", team.Review, launches),
		fmt.Sprintf(`{name: side-review, on: {board: %q, to: %q}, max_per_minute: 0, %s}`, h.side.Board, h.side.Review, launches),
		on("stale", team.Todo, fmt.Sprintf("idle: %s, %s", staleAfter, launches)),
		on("remind", team.Doing, fmt.Sprintf("for: %s, %s", remindAfter, launches)),
		on("claim", team.Doing, fmt.Sprintf("do: {assign: [%q], add_labels: [%q], due: 3d}", team.People[1], team.Labels[0])),
		on("finish", team.Review, fmt.Sprintf("for: %s, do: {move: %q, remove_labels: [%q]}", finishAfter, team.Done, team.Labels[1])),
	)

	faults := []func(){h.killReader, h.killReader, h.stopTriggerd, h.cutPostgres, h.writeOddValues}
	if !h.hasBulk {
		faults = append(faults, h.buildBacklog)
	}
	h.random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	for _, fault := range faults {
		h.work()
		fault()
	}
	h.check()

	h.restoreApplication()
	h.restoreTriggerd()
	h.work()
	if h.hasBulk {
		h.moveInBulk()
		h.work()
	}
	h.check()

	h.loseCommitsInFailover()
}

func (h *history) newPath() string { return filepath.Join(h.t.TempDir(), "triggerd.db") }

func (h *history) openStore(path string) {
	store, err := boardmem.Open(path)
	require.NoError(h.t, err)
	h.t.Cleanup(func() { _ = store.Close() })
	h.file = store
	h.store = store
}

func (h *history) restart() {
	h.starts++
	h.start("replica-" + strconv.Itoa(h.starts))
	h.Recoveries = append(h.Recoveries, time.Now())
}

// killReader ends a replica that has applied changes without deleting them, and leaves its lease behind.
func (h *history) killReader() {
	h.postgres.losesDone.Store(math.MaxInt64)
	h.work()
	h.Stop()
	h.leaseTo("killed", 5*time.Second)
	h.restart()
}

func (h *history) stopTriggerd() {
	h.Stop()
	time.Sleep(staleAfter)
	h.work()
	h.restart()
}

func (h *history) cutPostgres() {
	restore := h.cutReader()
	time.Sleep(staleAfter)
	h.work()
	restore()
	h.Recoveries = append(h.Recoveries, time.Now())
}

// stopAndJudge stops the replica as soon as the moves have fired their rule. Timers are still running then.
func (h *history) stopAndJudge() {
	h.awaitReader(h.team)
	time.Sleep(collectedAfter)
	h.Stop()
	h.judge()
}

// restoreApplication restores PostgreSQL. The application's users continue before the import.
func (h *history) restoreApplication() {
	dump := h.db.Dump(h.t)
	dumpedAt := time.Now()
	dumped := h.committed()
	time.Sleep(time.Second)
	h.work()
	h.app.As(h.team.People[0], func() { h.app.Do("insert into task (list_id, title) values ($1, 'Lost')", h.team.Done) })
	h.stopAndJudge()

	h.restorePostgres(dump)
	h.noteRestore(dumpedAt, nil)
	h.Rewind(dumped)
	h.restart()
	h.repair(false)
}

// loseCommitsInFailover promotes a copy of PostgreSQL, which has unread notes, and lacks commits that triggerd has read.
// Nobody imports anything, and no later commit has an excuse.
func (h *history) loseCommitsInFailover() {
	h.work()
	standby := h.db.Server.Copy(h.t)
	survivors := h.committed()
	h.Counts["failover: lost moves"] = h.movesDuring(h.work)
	h.write(h.newActor(), "insert into task (list_id, title) values ($1, 'Lost')", h.team.Done)
	h.awaitReader(h.team)
	time.Sleep(collectedAfter)
	if h.restartsAtFailover {
		h.Stop()
	} else {
		h.awaitNoReleasedTimer()
	}
	synctest.Wait()
	h.judge()

	h.failOver(standby)
	h.Restored(nil) // a timer may have fired for a lost commit, or its result may be lost
	h.Rewind(survivors)
	h.Recoveries = append(h.Recoveries, time.Now())
	h.Counts["failover: later moves"] = h.movesDuring(h.work)
	if h.restartsAtFailover {
		h.restart()
	}
	h.work()
	h.check()
}

// awaitNoReleasedTimer waits until no timer is between its look at the database and its firing. Such a timer would fire
// after the failover for a commit that the oracle has forgotten.
func (h *history) awaitNoReleasedTimer() {
	isReleased := func(row trigger.Effect) bool {
		return row.State == trigger.StatePending || row.State == trigger.StateClaimed
	}
	wait.Until(h.t, "a moment without a released timer", func() bool {
		synctest.Wait()
		return !slices.ContainsFunc(slices.Concat(h.launchesOf(h.team, "stale"), h.launchesOf(h.team, "remind"), h.launchesOf(h.team, "finish")), isReleased)
	})
}

// restoreTriggerd does what `triggerd backup` and `triggerd restore` do.
func (h *history) restoreTriggerd() {
	h.work()
	h.Stop()
	// Later commits may be in PostgreSQL still, or their launches may be unsent.
	settledAt := time.Now().Add(-collectedAfter)
	unsettled := make(map[string]int)
	for key, commits := range h.Commits {
		for _, c := range commits {
			if c.OwesLaunch && c.At.After(settledAt) {
				unsettled[key]++
			}
		}
	}
	var backup bytes.Buffer
	require.NoError(h.t, archive.Write(h.t.Context(), &backup, h.file))
	h.restart()
	h.work()
	h.stopAndJudge()

	path := h.newPath()
	restore := &archive.Restore{Archive: bytes.NewReader(backup.Bytes()), Progress: func(string, []byte) error { return nil }, Resume: !h.pausesAtRestore}
	require.NoError(h.t, boardmem.Load(h.t.Context(), path, restore.Documents, restore.Finish))
	h.noteRestore(settledAt, unsettled)
	h.openStore(path)
	h.restart()
	h.repair(h.pausesAtRestore)
}

// repair lets timers come due beside cards that differ, and then does what `triggerd postgres import` does.
func (h *history) repair(isPaused bool) {
	time.Sleep(time.Minute)
	if !isPaused {
		h.judge()
	}
	h.work()
	path := "POST /v1/tenants/" + h.team.ID + "/postgres/"
	h.call(path+"import", "")
	h.awaitReader(h.team)
	h.call(path+"prune", "")
	if isPaused {
		assert.Empty(h.t, h.takeFirings(), "something has fired during the restore's pause")
		h.Recoveries = append(h.Recoveries, time.Now())
		h.call("DELETE /v1/pause", "")
	}
	h.check()
	clear(h.differing)
	h.Repaired()
}

// check lets everything come to rest, and requires all that must hold then.
func (h *history) check() {
	time.Sleep(2 * time.Minute)
	h.awaitReader(h.team)
	h.judge()
	h.checkQuietCards()
	h.checkCopies(h.team)
	assert.Empty(h.t, h.problems("/v1"))
}
