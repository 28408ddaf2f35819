package postgresapp

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/service/archive"
	"github.com/triggerd/triggerd/internal/testing/oracle"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

const (
	writers      = 8
	historyCards = 8
	// These are the delays of the timers.
	staleAfter  = 8 * time.Second
	remindAfter = 6 * time.Second
	finishAfter = 4 * time.Second

	serializationFailure = "40001"
)

// history is a random run of concurrent writers beside rules, with kills of the reader, and outages and restores of
// either side. Its oracle knows only the application's commits and what has fired.
type history struct {
	*world
	*oracle.History
	team   testpg.Team
	random *rand.Rand
	// hasSerializable makes the first writer use that isolation level.
	hasSerializable bool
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
var everyRun = []string{"review", "stale", "remind", "finish", "quiet cards", "late comparison: commits", "restore: commits before the repair"}

func TestE11_RandomHistories(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	var happened sync.Map
	t.Cleanup(func() {
		for _, what := range everyRun {
			_, ok := happened.Load(what)
			assert.True(t, ok, "no history has: %s", what)
		}
	})
	first := random.Seed(t)
	for seed := first; seed < first+random.Longer[uint64](2); seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			virtual(t, func(t *testing.T, w *world) {
				h := &history{world: w, random: rand.New(rand.NewPCG(seed, 1)), pausesAtRestore: seed%2 == 0, differing: make(map[string]time.Time)}
				h.play()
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

func (h *history) play() {
	h.openStore(h.newPath())
	h.useStore(h.file)
	h.start("replica-0")
	h.team = h.provision(historyCards)
	team := h.team
	h.History = oracle.New(map[string]oracle.Timer{
		"stale":  {HoldsIn: oracle.In(team.Todo), Delay: staleAfter, Idle: true},
		"remind": {HoldsIn: oracle.In(team.Doing), Delay: remindAfter},
		"finish": {HoldsIn: oracle.In(team.Review), Delay: finishAfter},
	})
	h.LookLasts = lookLasts
	for _, key := range team.Cards {
		h.Commits[key] = []oracle.Commit{{To: team.Todo}}
	}
	on := func(name, list, rest string) string {
		return fmt.Sprintf(`{name: %s, on: {board: %q, to: %q}, max_per_minute: 0, %s}`, name, team.Board, list, rest)
	}
	const launches = "bot: agent, max_per_card: 0"
	h.apply(team,
		on("review", team.Review, launches),
		on("stale", team.Todo, fmt.Sprintf("idle: %s, %s", staleAfter, launches)),
		on("remind", team.Doing, fmt.Sprintf("for: %s, %s", remindAfter, launches)),
		on("claim", team.Doing, fmt.Sprintf("do: {assign: [%q], add_labels: [%q], due: 3d}", team.People[1], team.Labels[0])),
		on("finish", team.Review, fmt.Sprintf("for: %s, do: {move: %q, remove_labels: [%q]}", finishAfter, team.Done, team.Labels[1])),
	)

	faults := []func(){h.killReader, h.killReader, h.stopTriggerd, h.cutPostgres, h.work}
	h.random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	for _, fault := range faults {
		h.work()
		fault()
	}
	h.check()

	h.mergeMoves()
	h.restoreApplication()
	h.restoreTriggerd()
	h.work()
	h.check()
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

// work lets all writers commit at the same moments, so that their transactions overlap. Some cards rest meanwhile.
func (h *history) work() {
	const moments = 6
	busy := make([]string, 4)
	for i := range busy {
		busy[i] = h.team.Cards[h.random.IntN(historyCards)]
	}
	pauses := make([]time.Duration, moments)
	for i := range pauses {
		pauses[i] = time.Duration(h.random.IntN(5000)) * time.Millisecond
	}
	var all sync.WaitGroup
	for writer := range writers {
		level := pgx.ReadCommitted
		if h.hasSerializable && writer == 0 {
			level = pgx.Serializable
		}
		r := rand.New(rand.NewPCG(h.random.Uint64(), 2))
		all.Go(func() {
			ctx := h.t.Context()
			conn, err := pgx.Connect(ctx, h.db.URL(testpg.App))
			if err != nil {
				h.t.Errorf("connect a writer: %v", err)
				return
			}
			defer func() { _ = conn.Close(ctx) }()
			for _, pause := range pauses {
				time.Sleep(pause)
				if key := busy[r.IntN(len(busy))]; r.IntN(3) > 0 {
					assert.NoError(h.t, h.transact(ctx, conn, level, r, key), "an ordinary write has failed")
				}
			}
		})
	}
	all.Wait()
}

// errRowChanged says that a SERIALIZABLE transaction has lost the race for the card's own row, as it would without the schema.
var errRowChanged = errors.New("another writer has changed the card")

func (h *history) transact(ctx context.Context, conn *pgx.Conn, level pgx.TxIsoLevel, r *rand.Rand, key string) error {
	for {
		err := pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: level}, func(tx pgx.Tx) error {
			return h.write(ctx, tx, r, key, level == pgx.Serializable)
		})
		if !errors.Is(err, errRowChanged) {
			return err
		}
	}
}

// write is a person's transaction. It records itself while it has the card's row locked, so the record has the commits' order.
func (h *history) write(ctx context.Context, tx pgx.Tx, r *rand.Rand, key string, isSerializable bool) error {
	team := h.team
	actor := team.People[r.IntN(len(team.People))]
	var from string
	err := tx.QueryRow(ctx, "update task set updated_at = $2 where id = $1 returning list_id::text, set_config('triggerd.actor', $3, true)",
		key, time.Now(), actor).Scan(&from, new(string))
	if failure, ok := errors.AsType[*pgconn.PgError](err); ok && isSerializable && failure.Code == serializationFailure {
		return errRowChanged
	}
	if err != nil {
		return err
	}
	to := from
	switch n := r.IntN(10); {
	case n < 5:
		others := slices.DeleteFunc([]string{team.Todo, team.Doing, team.Review}, func(list string) bool { return list == from })
		to = others[r.IntN(len(others))]
		_, err = tx.Exec(ctx, "update task set list_id = $2 where id = $1", key, to)
	case n < 8:
		_, err = tx.Exec(ctx, `with gone as (delete from task_label where task_id = $1 and label_id = $2 returning 1)
			insert into task_label select $1, $2 where not exists (select from gone) on conflict do nothing`, key, team.Labels[2+r.IntN(2)])
	default:
		_, err = tx.Exec(ctx, "insert into comment (task_id, author_id, body) values ($1, $2, 'A comment')", key, actor)
	}
	h.commitsMu.Lock()
	defer h.commitsMu.Unlock()
	c := oracle.Commit{At: time.Now(), IsActivity: true, Excuse: h.excuseOf(key, isSerializable)}
	if from != to {
		c.From = from
		c.To = to
		c.OwesLaunch = to == team.Review
	}
	h.Commits[key] = append(h.Commits[key], c)
	return err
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

// mergeMoves lets one writer use SERIALIZABLE, whose changes the schema compares late.
func (h *history) mergeMoves() {
	h.hasSerializable = true
	h.work()
	h.work()
	h.hasSerializable = false
	h.check()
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
	dumped := make(map[string][]oracle.Commit)
	for key, commits := range h.Commits {
		dumped[key] = slices.Clone(commits)
	}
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
	h.checkCopies()
	assert.Empty(h.t, h.problems("/v1"))
}
