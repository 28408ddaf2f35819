package schema_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// newReleasedRig has the schema of release 0.12.0. setup runs before it is installed.
func newReleasedRig(t *testing.T, cards int, setup string) *rig {
	t.Helper()
	released, err := os.ReadFile("testdata/0.12.0.sql")
	require.NoError(t, err)
	r := connectRig(t, testpg.New(t))
	r.owner.Do(setup + ";" + string(released) + testpg.KanbanSQL)
	r.team = r.importTeam(cards)
	r.card = r.team.Cards[0]
	r.reconnect()
	return r
}

// reconnect drops the prepared statements, some of whose results have another type after the upgrade.
func (r *rig) reconnect() {
	r.t.Helper()
	r.app = r.db.Connect(r.t, testpg.App)
	r.reader = r.db.Connect(r.t, testpg.Reader)
}

// catalog lists the schema's functions and columns with their privileges.
func (r *rig) catalog() []string {
	r.t.Helper()
	return testpg.Values[string](r.owner, `
		select concat_ws(' ', oid::regprocedure, pg_get_function_result(oid), proowner::regrole, array(select unnest(proacl)::text order by 1))
		from pg_proc where pronamespace = 'triggerd'::regnamespace
		union all
		select concat_ws(' ', c.oid::regclass, relkind, relowner::regrole, attname, atttypid::regtype, attidentity)
		from pg_class c join pg_attribute on attrelid = c.oid and attnum > 0 and not attisdropped where relnamespace = 'triggerd'::regnamespace
		order by 1`)
}

func TestUpgrade_KeepsWaitingNotesAndWaitsForNoWrite(t *testing.T) {
	t.Parallel()
	r := newReleasedRig(t, 6, "")
	team := r.team
	cards := team.Cards
	r.app.Do("update task set archived = true where id = $1", cards[5])
	r.drain()
	r.move(cards[0], team.Doing, "")
	r.collect() // that change waits in the outbox
	r.reconnect()
	r.move(cards[1], team.Doing, "")
	r.move(cards[2], team.Doing, "ann")
	r.app.Do("insert into comment (task_id, author_id, body) values ($1, $2, 'Hi')", cards[3], team.People[0])
	running := r.db.Connect(t, testpg.App)
	running.Do("begin; set local triggerd.actor = 'bo'")
	running.Do("update task set list_id = $1 where id = $2", team.Todo, cards[2])

	r.db.Connect(t, testpg.Admin).Do("set lock_timeout = '10s';" + schema.SQL()) // not as the owner
	running.Do("select from label")                                              // a new lock makes the transaction see the new functions
	running.Do("update task set list_id = $1 where id = $2", team.Done, cards[4])
	running.Do("commit")
	r.move(cards[2], team.Review, "cy")
	r.move(cards[1], team.Review, "")
	r.app.Do("update task set archived = false where id = $1", cards[5])
	changes := r.byKey()
	require.Equal(t, []string{"return"}, kinds(changes[cards[5]]))
	delete(changes, cards[5])
	require.Equal(t, map[string][]content{
		cards[0]: {{Actor: bot, Move: team.Doing}},
		cards[1]: {{Actor: bot, Move: team.Doing}, {Move: team.Review}},
		cards[2]: {{Actor: "ann", Move: team.Doing}, {Actor: "bo", Move: team.Todo}, {Actor: "cy", Move: team.Review}},
		cards[3]: {{Actor: team.People[0], Comment: "Hi"}},
		cards[4]: {{Actor: "bo", Move: team.Done}},
	}, changes)
	require.Empty(t, r.findings("problems"))
	require.Empty(t, testpg.Values[string](r.reader, "select tenant from triggerd.unverified_tenants(10)"))

	wait.Until(t, "the end of version 1", func() bool {
		r.collect()
		return testpg.Value[bool](r.owner, "select to_regproc('triggerd.note_card') is null")
	})
	r.owner.Do("select triggerd.grant_application($1)", testpg.App) // the upgrade grants no links
	require.Equal(t, connectRig(t, testpg.Kanban(t)).catalog(), r.catalog())
	r.owner.Do("drop table comment")
	require.Len(t, r.findings("problems"), 1, "the upgrade remembers the watches")
}

func TestUpgrade_LosesNoMoveOfBusyWriters(t *testing.T) {
	t.Parallel()
	r := newReleasedRig(t, writers, "")
	const mostBefore = 90 // version 1 merges a card's moves from the hundredth unread one
	made := make([][]content, writers)
	errs := make([]error, writers)
	var isUpgraded atomic.Bool
	var started, ended sync.WaitGroup
	started.Add(writers)
	for writer, key := range r.team.Cards {
		conn := r.db.Connect(t, testpg.App)
		ended.Go(func() {
			for round, after := 0, 0; after < 5 && round < mostBefore && errs[writer] == nil; round++ {
				move := content{Actor: fmt.Sprint("u", round), Move: []string{r.team.Doing, r.team.Todo}[round%2]}
				made[writer] = append(made[writer], move)
				_, errs[writer] = conn.Exec(t.Context(), fmt.Sprintf(
					"begin; set local triggerd.actor = '%s'; update task set list_id = %s where id = %s; select pg_sleep(0.01); commit", move.Actor, move.Move, key))
				if round == 0 {
					started.Done()
				} else if isUpgraded.Load() {
					after++
				}
			}
		})
	}
	started.Wait()
	_, err := r.owner.Exec(t.Context(), schema.SQL())
	isUpgraded.Store(true)
	ended.Wait()
	require.NoError(t, errors.Join(err, errors.Join(errs...)))
	changes := r.byKey()
	for writer, key := range r.team.Cards {
		require.Equal(t, made[writer], changes[key])
	}
}

func TestGrants_ComeFromNoDefaultPrivilege(t *testing.T) {
	t.Parallel()
	analyst := fmt.Sprint("analyst_", rand.Uint32())
	testpg.New(t).Connect(t, testpg.Admin).Do("create role " + analyst + " login")
	defaults := fmt.Sprintf(`alter default privileges grant select on tables to %[1]s, kanban_app, public;
		alter default privileges grant usage on schemas to %[1]s; alter default privileges grant execute on functions to %[1]s, kanban_app;`, analyst)
	fresh := connectRig(t, testpg.New(t))
	fresh.owner.Do(defaults + schema.SQL() + testpg.KanbanSQL)
	upgraded := newReleasedRig(t, 1, defaults)
	upgraded.owner.Do("select triggerd.grant_reader('kanban_reader')")
	upgraded.owner.Do(schema.SQL())
	for _, r := range []*rig{fresh, upgraded} {
		r.owner.Do(schema.SQL())
		r.importTeam(1)
		wait.Until(t, "the view of the notes", func() bool {
			r.collect()
			return testpg.Value[bool](r.owner, "select relkind = 'v' from pg_class where oid = 'triggerd.notes'::regclass")
		})
		for _, conn := range []*testpg.Conn{r.db.Connect(t, analyst), r.app} {
			for _, sql := range []string{"table triggerd.copies", "table triggerd.notes", "select triggerd.app_card('1')", "select triggerd.collect()"} {
				_, err := conn.Exec(t.Context(), sql)
				require.Equal(t, insufficientPrivilege, sqlState(err), sql)
			}
		}
		_, err := r.db.Connect(t, analyst).Exec(t.Context(), "select triggerd.forget('1')")
		require.Equal(t, insufficientPrivilege, sqlState(err))
	}
}

func TestInstall_SurvivesADumpOfOnlyData(t *testing.T) {
	t.Parallel()
	r := newRig(t, 40)
	r.app.Do("insert into comment (task_id, author_id, body) select id, $1, 'Old' from task", r.team.People[0])
	r.drain()
	r.move(r.card, r.team.Doing, "ann")
	restored := connectRig(t, testpg.Kanban(t))
	restored.drain()
	restored.db.Load(t, r.db.Dump(t, "--data-only"))
	restored.cards = r.cards
	restored.versions = r.versions
	restored.app.Do("set check_function_bodies = off; set row_security = off") // as after a migration that is a dump
	restored.move(r.card, r.team.Done, "bo")
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}, {Actor: "bo", Move: r.team.Done}}, restored.changes())
}

func TestSQL_HasNothingThatAMigrationToolInterprets(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"?", `\`, "${", "#{", "#$", "#@", "`"} {
		require.NotContains(t, schema.SQL(), text)
	}
}
