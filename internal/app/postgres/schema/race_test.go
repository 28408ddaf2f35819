package schema_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

const writers = 8

// race runs writers beside the reader, which catches up after each wave of some rounds. It returns the applied changes,
// and the errors of the writers' transactions.
func (r *rig) race(url string, waves, rounds int, write func(ctx context.Context, conn *pgx.Conn, writer, round int, random *rand.Rand) error) (applied []row, failures []error) {
	r.t.Helper()
	conns := make([]*pgx.Conn, writers)
	randoms := make([]*rand.Rand, writers)
	for writer := range writers {
		conns[writer] = testpg.Connect(r.t, url).Conn
		randoms[writer] = rand.New(rand.NewPCG(uint64(writer), 1))
	}
	errs := make([][]error, writers)
	var group sync.WaitGroup
	defer group.Wait()
	for wave := range waves {
		var running atomic.Int32
		for writer := range writers {
			running.Add(1)
			group.Go(func() {
				defer running.Add(-1)
				for round := range rounds {
					if err := write(r.t.Context(), conns[writer], writer, wave*rounds+round, randoms[writer]); err != nil {
						errs[writer] = append(errs[writer], err)
					}
				}
			})
		}
		for running.Load() > 0 {
			next, _ := r.round()
			applied = append(applied, next...)
		}
		group.Wait()
		applied = append(applied, r.drain()...)
	}
	return applied, slices.DeleteFunc(slices.Concat(errs...), isMultiXactBug)
}

// isMultiXactBug recognizes a rare error of PostgreSQL itself: "new multixact has more than one updating member".
// The serializable writers of raceOfMoves also get it from PostgreSQL 18.6 in a database without the schema.
func isMultiXactBug(err error) bool {
	failure, ok := errors.AsType[*pgconn.PgError](err)
	return ok && failure.Routine == "MultiXactIdCreateFromMembers" && failure.Where == ""
}

// raceOfMoves has the writers label six cards in opposite orders, and move them. Each committed move must arrive once, with its actor.
func raceOfMoves(r *rig, url string, level pgx.TxIsoLevel, prologue string) (failures []error) {
	r.t.Helper()
	own := testpg.Values[string](r.app, "insert into label (board_id, name) select $1, 'own' from generate_series(1, $2) returning id::text", r.team.Board, writers)
	r.drain()
	made := make([][]string, writers)
	applied, failures := r.race(url, tier.Count(1, 4), 25, func(ctx context.Context, conn *pgx.Conn, writer, round int, random *rand.Rand) error {
		actor := fmt.Sprintf("u%d-%d", writer, round)
		key := r.team.Cards[random.IntN(len(r.team.Cards))]
		column := []string{r.team.Todo, r.team.Doing, r.team.Review}[random.IntN(3)]
		var moved pgconn.CommandTag
		err := pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: level}, func(tx pgx.Tx) (err error) {
			script := fmt.Appendf(nil, "set local triggerd.actor = '%s'; %s", actor, prologue)
			for _, i := range random.Perm(len(r.team.Cards))[:3] {
				script = fmt.Appendf(script, `with gone as (delete from task_label where task_id = %[1]s and label_id = %[2]s returning 1)
					insert into task_label select %[1]s, %[2]s where not exists (table gone);`, r.team.Cards[i], own[writer])
			}
			moved, err = tx.Exec(ctx, string(script)+fmt.Sprintf("update task set list_id = %s where id = %s and list_id <> %[1]s", column, key))
			return err
		})
		if err == nil && moved.RowsAffected() > 0 {
			made[writer] = append(made[writer], strings.Join([]string{key, column, actor}, " "))
		}
		return err
	})
	r.requireAgreement(r.team.ID)
	var arrived []string
	for _, next := range applied {
		c := next.decode(r.t)
		require.NotEqual(r.t, bot, c.Actor, "a correction: %s", next.Change)
		if c.Move != "" {
			arrived = append(arrived, strings.Join([]string{next.Key, c.Move, c.Actor}, " "))
		}
	}
	require.NotEmpty(r.t, arrived)
	require.ElementsMatch(r.t, slices.Concat(made...), arrived)
	return failures
}

func TestRace_EachMoveArrivesOnceWithItsActor(t *testing.T) {
	t.Parallel()
	for name, variant := range map[string]struct {
		level    pgx.TxIsoLevel
		prologue string
	}{
		"read committed":        {level: pgx.ReadCommitted},
		"constraints immediate": {level: pgx.ReadCommitted, prologue: "set constraints all immediate;"},
		"repeatable read":       {level: pgx.RepeatableRead},
		"serializable":          {level: pgx.Serializable},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, 6)
			r.owner.Do("alter table task_label alter constraint task_label_task_id_fkey deferrable initially deferred")
			for _, failure := range raceOfMoves(r, r.db.URL(testpg.App), variant.level, variant.prologue) {
				require.NotEqual(t, pgx.ReadCommitted, variant.level, "%v", failure)
				require.Equal(t, serializationFailure, sqlState(failure), "%#v", failure)
			}
		})
	}
}

func TestRace_TheCopiesAgreeAfterWritesThatDoNotCommute(t *testing.T) {
	t.Parallel()
	r := newRig(t, 4)
	teams := []testpg.Team{r.team, r.importTeam(4), testpg.NewTeam(r.app, 4)}
	var committed atomic.Int32
	_, failures := r.race(r.db.URL(testpg.App), 1, tier.Count(12, 100), func(ctx context.Context, conn *pgx.Conn, writer, _ int, random *rand.Rand) error {
		script := fmt.Appendf(nil, "begin isolation level %s; set local triggerd.actor = 'u%d';", isolationLevels[random.IntN(3)], writer)
		for range 1 + random.IntN(2) {
			script = fmt.Appendf(script, "%s;", randomWrite(teams, random))
		}
		_, err := conn.Exec(ctx, string(script)+"commit")
		if err != nil {
			_, _ = conn.Exec(ctx, "rollback") // the next round shows if the connection is lost
			return err
		}
		committed.Add(1)
		return nil
	})
	for _, failure := range failures {
		require.Contains(t, []string{serializationFailure, deadlockDetected}, sqlState(failure), "%v", failure)
	}
	require.Greater(t, int(committed.Load()), len(failures))
	require.Empty(t, r.stuckErrors())
	r.requireAgreement(teams[0].ID, teams[1].ID)
}

func randomWrite(teams []testpg.Team, random *rand.Rand) string {
	team := teams[random.IntN(len(teams))]
	key := teams[random.IntN(len(teams))].Cards[random.IntN(4)]
	writes := []string{
		fmt.Sprintf("update task set list_id = %s where id = %s", team.Todo, key),
		fmt.Sprintf("update task set list_id = %s where id = %s", team.Review, key),
		fmt.Sprintf("update task set archived = %t where id = %s", random.IntN(3) == 0, key),
		fmt.Sprintf("update task set assignee_id = '%s', due_at = now() where id = %s", team.People[random.IntN(3)], key),
		fmt.Sprintf("insert into task_label values (%s, %s) on conflict do nothing", key, team.Labels[random.IntN(4)]),
		"delete from task_label where task_id = " + key,
		fmt.Sprintf("insert into comment (task_id, body) values (%s, 'Hi')", key),
		fmt.Sprintf("insert into task (list_id, title) values (%s, 'New')", team.Todo),
		fmt.Sprintf("update board set archived = %t where id = '%s'", random.IntN(4) == 0, team.Board),
		fmt.Sprintf("update team set zone = '%s' where id = %s", []string{"Pacific/Kiritimati", "Pacific/Niue"}[random.IntN(2)], team.ID),
	}
	return writes[random.IntN(len(writes))]
}
