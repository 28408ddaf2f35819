package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func TestInstall_AgainKeepsDataAndGrantsAndWaitsForNoWrite(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	require.Equal(t, schema.Version, testpg.Value[int](r.reader, "select triggerd.version()"))
	r.move(r.card, r.team.Doing, "ann")
	// An earlier version had another number, and lacked a function.
	r.owner.Do("create or replace function triggerd.version() returns integer language sql as 'select 0'; drop function triggerd.backlog")
	r.app.As("bo", func() {
		r.app.Do("update task set list_id = $1", r.team.Done)
		r.owner.Do("set lock_timeout = '10s'")
		r.owner.Do(schema.SQL())
	})
	require.Equal(t, schema.Version, testpg.Value[int](r.reader, "select version from triggerd.collect()"))
	r.reader.Do("select triggerd.backlog()")
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}, {Actor: "bo", Move: r.team.Done}}, r.changes())
}

func TestInstall_RefusesADowngrade(t *testing.T) {
	t.Parallel()
	owner := testpg.Kanban(t).Connect(t, testpg.Owner)
	owner.Do("create or replace function triggerd.version() returns integer language sql as 'select 999'")
	_, err := owner.Exec(t.Context(), schema.SQL())
	require.ErrorContains(t, err, "the database has version 999 of the schema")
	require.Equal(t, 999, testpg.Value[int](owner, "select triggerd.version()"))
}

func TestInstall_WorksBeforeTheQueriesExist(t *testing.T) {
	t.Parallel()
	db := testpg.New(t)
	db.Load(t, "set role kanban_owner;\n"+schema.SQL()) // through psql
	r := connectRig(t, db)
	r.owner.Do("create table task (id integer primary key); select triggerd.watch('task', card => 'id'), triggerd.grant_reader('kanban_reader')")
	r.owner.Do("insert into task values (1); select triggerd.import('1')")
	require.Empty(t, r.drain())
	require.Equal(t, []finding{
		{"missing_query", "boards", "The query of the boards is missing. Call triggerd.define('boards', …)."},
		{"missing_query", "cards", "The query of the cards is missing. Call triggerd.define('cards', …)."},
	}, r.findings("problems"))
	require.Empty(t, r.findings("advice"))
	require.Contains(t, r.stuckErrors()[0], "Call triggerd.define")
}

func TestInstall_SurvivesADumpWithoutData(t *testing.T) {
	t.Parallel()
	db := testpg.New(t)
	// Rails dumps its structure.sql like this.
	db.Load(t, "set role kanban_owner;\n"+testpg.Kanban(t).Dump(t, "--schema-only", "--no-privileges", "--no-owner"))
	r := connectRig(t, db)
	r.owner.Do("select triggerd.grant_reader('kanban_reader')")
	r.app = r.owner
	r.team = r.importTeam(1)
	r.move(r.team.Cards[0], r.team.Doing, "ann")
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}}, r.changes())
	require.Equal(t, schema.Version, testpg.Value[int](r.reader, "select triggerd.version()"))
	_, err := r.reader.Exec(t.Context(), "select triggerd.forget('1')")
	require.Equal(t, insufficientPrivilege, sqlState(err))
}

func TestInstall_SurvivesARestoreWithPendingNotes(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	r.move(r.card, r.team.Doing, "ann")
	db := testpg.New(t)
	db.Load(t, r.db.Dump(t))
	r.move(r.team.Cards[1], r.team.Done, "bo") // the dump lacks this move
	r.drain()

	restored := connectRig(t, db)
	restored.collect()
	repeat := restored.read()
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}}, contents(t, repeat))
	restored.reader.Do("select triggerd.done($1)", []int64{repeat[0].ID})
	restored.cards = r.cards
	restored.versions = r.versions
	restored.app.Do("select triggerd.import($1)", r.team.ID)
	restored.drain()
	restored.requireAgreement(r.team.ID)
}

func TestGrants_GiveNoAccessToTables(t *testing.T) {
	t.Parallel()
	r := connectRig(t, testpg.Kanban(t))
	for role, statements := range map[*testpg.Conn][]string{
		r.reader: {"table task", "table triggerd.copies", "table triggerd.outbox", "select triggerd.app_card('1')", "select triggerd.receive('1', '{}')"},
		r.app:    {"table triggerd.notes", "select triggerd.collect()", "select triggerd.define('cards', '')", "select triggerd.grant_reader('kanban_app')"},
	} {
		for _, sql := range statements {
			_, err := role.Exec(t.Context(), sql)
			require.Equal(t, insufficientPrivilege, sqlState(err), sql)
		}
	}
	require.Empty(t, testpg.Values[string](r.owner, `select proname::text from pg_proc
		where pronamespace = 'triggerd'::regnamespace and prosecdef and not coalesce('search_path=pg_catalog, pg_temp' = any (proconfig), false)`),
		"a function that runs as the owner must fix its search path")
}

func TestSetup_ErrorsNameTheCauseAndTheNextStep(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do("create view tasks as table task")
	const columns = "select id, 1 as tenant, 2 as board, list_id as column_id"
	cards := func(query string) string { return "define('cards', $$" + query + "$$)" }
	for call, want := range map[string]string{
		"define('tasks', 'select 1')":                                    "define takes 'boards' or 'cards', and not 'tasks'",
		cards("selec id from task"):                                      `the query of the cards is invalid: syntax error at or near`,
		cards(columns + " from tsak"):                                    `relation "tsak" does not exist. Correct the query, and call triggerd.define again`,
		cards(columns + ", id from task"):                                `column "id" specified more than once`,
		cards("select id, 1 as tenant from task"):                        "lacks these columns: board, column_id. Add them",
		cards(columns + ", description from task"):                       "unknown columns: description. Remove them, or rename them with AS to one of: title, body",
		cards(columns + ", 1 as labels from task"):                       "the column labels has the type bigint. Make it an array of ids",
		cards(columns + ", title as due from task"):                      "the column due has the type character varying. Make it a date",
		cards(columns + ", due_at as due from task"):                     "Make it a date in the board's time zone",
		cards(columns + ", 1 as locked from task"):                       "Make it a boolean",
		cards(columns + " from task, pg_authid"):                         `permission denied for table pg_authid. The role kanban_owner must be able to read`,
		"define('boards', 'select 1 id, 1 tenant, array[1] as columns')": "Make it an array of JSON objects",
		"watch('task')": "needs exactly one of card, board, tenant and all_tenants",
		"watch('task', card => 'key', ignore => '{rank}')":  "the table task lacks these columns: key, rank",
		"watch('task', card => 'id', ignore => '{id}')":     "can't ignore id",
		"watch('task', card => 'id', matching => '[]')":     "matching must be a JSON object",
		"watch('board', board => 'id', comment => 'title')": "has comment, so it needs card",
		"watch('tasks', card => 'id')":                      "tasks is no table. Watch the tables that it reads",
		"grant_reader('nobody')":                            "the role 'nobody' does not exist. Create it first",
	} {
		_, err := r.owner.Exec(t.Context(), "select triggerd."+call)
		require.ErrorContains(t, err, want)
		require.Equal(t, schema.CodeSetup, sqlState(err), call)
	}
	r.move(r.card, r.team.Doing, "ann")
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}}, r.changes(), "the former query and watch remain")

	r.owner.Do("select triggerd." + cards("select task.id, team_id as tenant, board.id as board, list_id as column_id from task, board, label"))
	r.drain()
	require.Contains(t, r.stuckErrors()[0], "A query must return one row for each id")
}

func TestAdvice_NamesUnwatchedTablesAndMissingIndexes(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	subjects := func() string {
		var all []string
		for _, advice := range r.findings("advice") {
			all = append(all, advice.Code+" "+advice.Subject)
		}
		return strings.Join(all, ", ")
	}
	const person = "unwatched_table public.person"
	require.Equal(t, person, subjects())
	r.db.Connect(t, testpg.Admin).Do("analyze")
	require.Equal(t, person, subjects(), "tiny tables")

	r.owner.Do("select triggerd.unwatch('task_label'); drop index task_list_id_idx, label_board_id_idx")
	r.owner.Do("alter table task_label drop constraint task_label_pkey, add primary key (label_id, task_id)")
	require.Equal(t, person+", unwatched_table public.task_label, missing_index public.label, missing_index public.task, missing_index public.task_label", subjects())
	require.Contains(t, r.findings("advice")[3].Message, "The query of the cards looks up public.task by list_id without an index")
}
