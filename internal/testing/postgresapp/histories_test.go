package postgresapp

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	writers      = 8
	historyCards = 8
	// staleAfter and remindAfter are the delays of the two timers that launch the agent.
	staleAfter  = 8 * time.Second
	remindAfter = 6 * time.Second
	// lookLasts is how long before its launch a timer may have looked at PostgreSQL for the last time.
	lookLasts = 15 * time.Second
)

// history is a random run of concurrent writers beside rules, with kills of the reader, and outages and restores of
// either side. Its oracle knows only the application's commits and the agent's launches.
type history struct {
	*world
	team   testpg.Team
	random *rand.Rand
	// file is that of the embedded store.
	file   *boardmem.Store
	path   string
	starts int
	// recoveries has the times at which an outage has ended.
	recoveries []time.Time

	commitsMu sync.Mutex
	// commits has people's changes by card, in order.
	commits map[string][]commit
	// reviews counts each card's moves to Review since the latest check.
	reviews map[string]int
	// judged counts the launches that the oracle has checked, by trigger.
	judged map[string]int
}

// commit is a person's change, with the list in which the card has been since, unless a rule has finished it.
type commit struct {
	at   time.Time
	list string
}

func TestE11_RandomHistories(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	first := random.Seed(t)
	for seed := first; seed < first+random.Longer[uint64](2); seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			virtual(t, func(t *testing.T, w *world) {
				h := &history{
					world: w, random: rand.New(rand.NewPCG(seed, 1)), path: filepath.Join(t.TempDir(), "triggerd.db"),
					commits: make(map[string][]commit), reviews: make(map[string]int), judged: make(map[string]int),
				}
				h.play()
				t.Log("launches:", h.judged)
				for _, name := range []string{"review", "stale", "remind"} {
					assert.Positive(t, h.judged[name], "the history has no launch of %s", name)
				}
			})
		})
	}
}

func (h *history) play() {
	h.openStore()
	h.useStore(h.file)
	h.restart()
	h.team = h.provision(historyCards)
	team := h.team
	for _, key := range team.Cards {
		h.commits[key] = []commit{{list: team.Todo}}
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
		on("finish", team.Review, fmt.Sprintf("for: 4s, do: {move: %q, remove_labels: [%q]}", team.Done, team.Labels[1])),
	)

	faults := []func(){h.killReader, h.killReader, h.stopTriggerd, h.cutPostgres, h.work}
	h.random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	for _, fault := range faults {
		h.work()
		fault()
	}
	h.check(true)

	h.restoreApplication()
	h.restoreTriggerd()
	h.work()
	h.check(true)
}

func (h *history) openStore() {
	store, err := boardmem.Open(h.path)
	require.NoError(h.t, err)
	h.t.Cleanup(func() { _ = store.Close() })
	h.file = store
	h.store = store
}

func (h *history) restart() {
	h.starts++
	h.start("replica-" + strconv.Itoa(h.starts))
	h.recoveries = append(h.recoveries, time.Now())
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
	for range writers {
		r := rand.New(rand.NewPCG(h.random.Uint64(), 2))
		all.Go(func() {
			ctx := h.t.Context()
			conn, err := pgx.Connect(ctx, h.db.URL(testpg.App))
			if !assert.NoError(h.t, err) {
				return
			}
			defer func() { _ = conn.Close(ctx) }()
			for _, pause := range pauses {
				time.Sleep(pause)
				if key := busy[r.IntN(len(busy))]; r.IntN(3) > 0 {
					assert.NoError(h.t, pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error { return h.write(ctx, tx, r, key) }), "an ordinary write has failed")
				}
			}
		})
	}
	all.Wait()
}

// write is a person's transaction. It records itself while it has the card's row locked, so the record has the commits' order.
func (h *history) write(ctx context.Context, tx pgx.Tx, r *rand.Rand, key string) error {
	team := h.team
	actor := team.People[r.IntN(len(team.People))]
	var from string
	err := tx.QueryRow(ctx, "update task set updated_at = $2 where id = $1 returning list_id::text, set_config('triggerd.actor', $3, true)",
		key, time.Now(), actor).Scan(&from, new(string))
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
	h.commits[key] = append(h.commits[key], commit{at: time.Now(), list: to})
	if to == team.Review && from != to {
		h.reviews[key]++
	}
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
	h.recoveries = append(h.recoveries, time.Now())
}

// restoreApplication restores PostgreSQL. The application's users continue before the import.
func (h *history) restoreApplication() {
	dump := h.db.Dump(h.t)
	dumped := make(map[string][]commit)
	for key, commits := range h.commits {
		dumped[key] = slices.Clone(commits)
	}
	h.work()
	h.app.As(h.team.People[0], func() { h.app.Do("insert into task (list_id, title) values ($1, 'Lost')", h.team.Done) })
	h.awaitReader(h.team)
	h.Stop()
	h.checkTimers(h.takeLaunches())

	h.restorePostgres(dump)
	h.commits = dumped
	clear(h.reviews)
	h.restart()
	h.repair()
}

// restoreTriggerd goes back to a copy of the data file. Unlike `triggerd restore`, that pauses nothing.
func (h *history) restoreTriggerd() {
	h.work()
	h.Stop()
	require.NoError(h.t, h.file.Close())
	backup, err := os.ReadFile(h.path)
	require.NoError(h.t, err)
	h.openStore()
	h.restart()
	h.work()
	h.awaitReader(h.team)
	h.Stop()

	require.NoError(h.t, h.file.Close())
	require.NoError(h.t, os.WriteFile(h.path, backup, 0o600))
	h.openStore()
	h.restart()
	h.repair()
}

// repair lets timers come due beside cards that differ, and then does what `triggerd postgres import` does.
func (h *history) repair() {
	time.Sleep(time.Minute)
	h.work()
	path := "POST /v1/tenants/" + h.team.ID + "/postgres/"
	h.call(path+"import", "")
	h.awaitReader(h.team)
	h.call(path+"prune", "")
	h.check(false)
}

// check lets everything come to rest. If countsMoves is false, a restore may have lost moves, or repeated launches.
func (h *history) check(countsMoves bool) {
	time.Sleep(2 * time.Minute)
	h.awaitReader(h.team)
	launches := h.takeLaunches()
	h.checkTimers(launches)
	fired := make(map[string]int)
	for _, l := range launches {
		if l.trigger == "review" {
			fired[l.key]++
		}
	}
	if countsMoves {
		assert.Equal(h.t, h.reviews, fired, "each move must fire its rule exactly once")
	} else {
		h.t.Logf("around a restore, the moves %v have fired %v", h.reviews, fired)
	}
	clear(h.reviews)
	h.checkCopies()
	assert.Empty(h.t, h.problems("/v1"))
}

func (h *history) takeLaunches() []launch {
	h.mu.Lock()
	defer h.mu.Unlock()
	launches := h.launched
	h.launched = nil
	for _, l := range launches {
		h.judged[l.trigger]++
	}
	return launches
}

// checkTimers requires a reason for each timer's launch at a moment when the timer can have looked at PostgreSQL: not long
// before the launch, and not before the end of an outage.
func (h *history) checkTimers(launches []launch) {
	for _, l := range launches {
		from := l.at.Add(-lookLasts)
		for _, at := range h.recoveries {
			if at.After(from) && !at.After(l.at) {
				from = at
			}
		}
		commits := h.commits[l.key]
		var wasIdle, hasStayed, wasThere bool
		var enteredAt time.Time
		for i, c := range commits {
			until := l.at // of this state
			if i+1 < len(commits) && commits[i+1].at.Before(until) {
				until = commits[i+1].at
			}
			if i == 0 || commits[i-1].list != c.list {
				enteredAt = c.at
			}
			isRecent := !until.Before(from) && !c.at.After(l.at)
			wasIdle = wasIdle || (isRecent && c.list == h.team.Todo && until.Sub(c.at) >= staleAfter)
			wasThere = wasThere || (isRecent && c.list == h.team.Doing)
			hasStayed = hasStayed || (c.list == h.team.Doing && until.Sub(enteredAt) >= remindAfter)
		}
		switch l.trigger {
		case "stale":
			assert.True(h.t, wasIdle, "the card %s was active, or had left, at %s: %v", l.key, l.at, commits)
		case "remind": // it also fires for a card that has stayed long enough, has left, and is back
			assert.True(h.t, hasStayed && wasThere, "the card %s had left at %s: %v", l.key, l.at, commits)
		}
	}
}

// sharedCard has what both sides must agree on.
type sharedCard struct {
	Column, Due       string
	Labels, Assignees []string
}

func (h *history) checkCopies() {
	var own map[string]sharedCard
	require.NoError(h.t, json.Unmarshal([]byte(testpg.Value[string](h.app, `select json_object_agg(id, json_build_object(
		'column', list_id::text, 'due', (due_at at time zone 'Asia/Tokyo')::date,
		'labels', (select array_agg(label_id::text order by label_id::text) from task_label where task_id = task.id),
		'assignees', case when assignee_id is not null then array[assignee_id] end))::text from task`)), &own))
	page, err := h.store.CardList(h.t.Context(), tracker.CardListParams{TenantID: h.team.ID, Limit: 100})
	require.NoError(h.t, err)
	copies := make(map[string]sharedCard)
	for _, c := range page.Cards {
		copies[c.AppKey] = sharedCard{Column: c.ColumnID, Due: c.Due, Labels: slices.Sorted(slices.Values(c.Labels)), Assignees: slices.Sorted(slices.Values(c.Assignees))}
	}
	assert.Equal(h.t, own, copies)
}
