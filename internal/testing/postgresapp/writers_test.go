package postgresapp

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/oracle"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// This file has what the application's users do in a history.

const (
	writers = 8
	// bulkCards is the size of the large transaction, and backlogWrites the number of one card's unread transactions.
	bulkCards     = 500
	backlogWrites = 1000

	serializationFailure = "40001"
)

// levels has the isolation levels of the first writers. The others use the last one. Two SERIALIZABLE writers could
// conflict also without the schema.
var levels = []pgx.TxIsoLevel{pgx.Serializable, pgx.RepeatableRead, pgx.ReadCommitted}

// edit writes a card that is in a list, and returns the card's list after that.
type edit func(ctx context.Context, tx pgx.Tx, key, list string) (string, error)

// setting returns an edit with a statement that doesn't move the card. The card's key is $1.
func setting(sql string, args ...any) edit {
	return func(ctx context.Context, tx pgx.Tx, key, list string) (string, error) {
		_, err := tx.Exec(ctx, sql, append([]any{key}, args...)...)
		return list, err
	}
}

// movingToOneOf returns an edit that moves the card to another list.
func movingToOneOf(r *rand.Rand, lists ...string) edit {
	return func(ctx context.Context, tx pgx.Tx, key, list string) (string, error) {
		others := slices.DeleteFunc(slices.Clone(lists), func(other string) bool { return other == list })
		to := others[r.IntN(len(others))]
		_, err := tx.Exec(ctx, "update task set list_id = $2 where id = $1", key, to)
		return to, err
	}
}

var (
	renaming     = setting("update task set title = md5(title) where id = $1")
	describing   = setting("update task set description = md5(coalesce(description, '')) where id = $1")
	unassigning  = setting("update task set assignee_id = '', title = md5(title) where id = $1")
	overLabeling = setting(`with renamed as (update task set title = md5(title) where id = $1)
		insert into task_label select $1, id from label where name like 'odd %' on conflict do nothing`)
)

func (h *history) randomMove(r *rand.Rand) edit {
	return movingToOneOf(r, h.team.Todo, h.team.Doing, h.team.Review)
}

func (h *history) randomEdit(r *rand.Rand) edit {
	switch n := r.IntN(10); {
	case n < 5:
		return h.randomMove(r)
	case h.hasOddValues && n < 7:
		return []edit{unassigning, overLabeling}[r.IntN(2)]
	case n < 8:
		return setting(`with gone as (delete from task_label where task_id = $1 and label_id = $2 returning 1)
			insert into task_label select $1, $2 where not exists (select from gone) on conflict do nothing`, h.team.Labels[2+r.IntN(2)])
	}
	return setting("insert into comment (task_id, author_id, body) values ($1, $2, 'A comment')", h.team.People[0])
}

func (h *history) newActor() string { return "person-" + strconv.FormatInt(h.actors.Add(1), 10) }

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
		level := levels[min(writer, len(levels)-1)]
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
					h.transact(conn, level, key, h.randomEdit(r))
				}
			}
		})
	}
	all.Wait()
}

// errRowChanged says that a transaction with a snapshot has lost the race for the card's own row, as it would without the schema.
var errRowChanged = errors.New("another writer has changed the card")

// transact commits a person's edit of a card, and records it.
func (h *history) transact(conn *pgx.Conn, level pgx.TxIsoLevel, key string, apply edit) {
	ctx := h.t.Context()
	actor := h.newActor()
	attempt := func(tx pgx.Tx) error {
		var from string
		err := tx.QueryRow(ctx, "update task set updated_at = $2 where id = $1 returning list_id::text, set_config('triggerd.actor', $3, true)",
			key, time.Now(), actor).Scan(&from, new(string))
		if failure, ok := errors.AsType[*pgconn.PgError](err); ok && level != pgx.ReadCommitted && failure.Code == serializationFailure {
			return errRowChanged
		}
		if err != nil {
			return err
		}
		to, err := apply(ctx, tx, key, from)
		h.record(key, actor, from, to)
		return err
	}
	err := errRowChanged
	for errors.Is(err, errRowChanged) {
		err = pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: level}, attempt)
	}
	assert.NoError(h.t, err, "an ordinary write has failed")
}

// transactAlone is transact at a random isolation level, while no other writer works.
func (h *history) transactAlone(key string, apply edit) {
	h.transact(h.app.Conn, h.randomLevel(), key, apply)
}

func (h *history) randomLevel() pgx.TxIsoLevel { return levels[h.random.IntN(len(levels))] }

// movesDuring returns how many moves that owe a launch some work commits.
func (h *history) movesDuring(work func()) int {
	owed := func() (moves int) {
		for _, commits := range h.Commits {
			for _, c := range commits {
				if c.OwesLaunch {
					moves++
				}
			}
		}
		return moves
	}
	before := owed()
	work()
	return owed() - before
}

// writeOddValues gives cards an empty assignee and too many labels while they move. The labels are removed afterwards.
func (h *history) writeOddValues() {
	h.write("bot:setup", "insert into label (board_id, name) select $1, 'odd ' || n from generate_series(0, $2::int) n", h.team.Board, tracker.LabelsMax)
	h.Counts["odd values: moves"] = h.movesDuring(func() {
		for i, odd := range []edit{unassigning, overLabeling} {
			key := h.team.Cards[i]
			h.transactAlone(key, odd)
			h.transactAlone(key, movingToOneOf(h.random, h.team.Todo, h.team.Doing))
			h.transactAlone(key, movingToOneOf(h.random, h.team.Review))
		}
	})
	h.hasOddValues = true
	h.work()
	h.hasOddValues = false
	for _, key := range testpg.Values[string](h.app, "select distinct task_id::text from task_label join label on id = label_id where name like 'odd %' order by 1") {
		h.transactAlone(key, setting("delete from task_label using label where task_id = $1 and id = label_id and name like 'odd %'"))
	}
}

// buildBacklog saves one card's description again and again while triggerd is down. Now and then, somebody moves the card.
func (h *history) buildBacklog() {
	const movesEvery = 25
	h.Stop()
	key := h.team.Cards[h.random.IntN(historyCards)]
	for range backlogWrites {
		if h.random.IntN(movesEvery) == 0 {
			h.transactAlone(key, h.randomMove(h.random))
		} else {
			h.transactAlone(key, describing)
		}
	}
	h.Counts["backlog: writes"] += backlogWrites
	h.restart()
}

// addSideBoard creates the board of moveInBulk, without cards.
func (h *history) addSideBoard() {
	h.side.Board = testpg.Value[string](h.app, "insert into board (team_id, title) values ($1, 'Side') returning id::text", h.team.ID)
	lists := testpg.Values[string](h.app, "insert into list (board_id, name) select $1, unnest('{Todo,Review}'::text[]) returning id::text", h.side.Board)
	h.side.Todo = lists[0]
	h.side.Review = lists[1]
	h.awaitReader(h.team)
}

// moveInBulk moves bulkCards cards to Review in one transaction. Before triggerd has read that, other people rename some
// of those cards, and move others out and in again.
func (h *history) moveInBulk() {
	const followed = 20
	h.app.As("bot:setup", func() {
		h.side.Cards = testpg.Values[string](h.app, "insert into task (list_id, title) select $1, 'Card' from generate_series(1, $2) returning id::text",
			h.side.Todo, bulkCards)
	})
	for _, key := range h.side.Cards {
		h.Commits[key] = []oracle.Commit{{At: time.Now(), To: h.side.Todo}}
	}
	h.awaitReader(h.team)

	actor := h.newActor()
	h.app.Do("begin isolation level " + string(h.randomLevel()))
	h.app.Do("select set_config('triggerd.actor', $1, true)", actor)
	moved := testpg.Values[string](h.app, "update task set list_id = $2 where list_id = $1 returning id::text", h.side.Todo, h.side.Review)
	require.Len(h.t, moved, bulkCards)
	for _, key := range moved {
		h.record(key, actor, h.side.Todo, h.side.Review)
	}
	h.app.Do("commit")

	toggling := movingToOneOf(h.random, h.side.Todo, h.side.Review)
	for range followed {
		key := moved[h.random.IntN(bulkCards)]
		for range 1 + h.random.IntN(3) {
			h.transactAlone(key, []edit{renaming, toggling}[h.random.IntN(2)])
		}
	}
}
