package schema_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func (r *rig) adviceCodes() []string {
	r.t.Helper()
	return testpg.Values[string](r.reader, "select code from triggerd.advice()")
}

func TestWatches_ThatAreLostAreNamedAndHoldTimers(t *testing.T) {
	t.Parallel()
	const watch = "select triggerd.watch('comment', card => 'task_id', comment => 'body')"
	for name, way := range map[string]struct{ lose, message, repair string }{
		"recreated":  {"create table c (like comment); drop table comment; alter table c rename to comment", "has lost its watch", watch},
		"set aside":  {"alter table comment rename to old; create table comment (like old)", "has lost its watch", watch + "; drop table old"},
		"dropped":    {"drop table comment", "no longer exists", "select triggerd.unwatch('comment')"},
		"no trigger": {"drop trigger triggerd_card on comment", "has lost its watch", "select triggerd.unwatch('public.comment')"},
		"disabled":   {"alter table comment disable trigger user", "is disabled", watch},
		"replica":    {"alter table comment enable replica trigger triggerd_card", "is disabled", "alter table comment enable trigger user"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, 1)
			r.owner.Do(way.lose)
			r.drain()
			r.owner.Do(schema.SQL())
			problems := r.findings("problems")
			require.Len(t, problems, 1)
			require.Equal(t, finding{"broken_watch", "public.comment", problems[0].Message}, problems[0])
			require.Contains(t, problems[0].Message, way.message)
			require.Equal(t, &problems[0].Message, r.version(r.card).Error)
			r.owner.Do(way.repair)
			r.drain()
			require.Empty(t, r.findings("problems"))
			require.Nil(t, r.version(r.card).Error)
		})
	}
}

func TestWatches_FollowARenamedTable(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(`alter table comment rename to "Remark"`)
	require.Empty(t, r.findings("problems"))
	r.owner.Do(`select triggerd.unwatch('"Remark"')`)
	r.app.Do(`insert into "Remark" (task_id, body) values ($1, 'Hi')`, r.card)
	require.Empty(t, r.changes())
	require.Empty(t, r.findings("problems"))
	_, err := r.owner.Exec(t.Context(), "select triggerd.unwatch('comment')")
	require.Equal(t, schema.CodeSetup, sqlState(err))
}

func TestWatches_ThatWereDisabledForAMomentStartAComparison(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do("alter table task disable trigger user; update task set title = 'Missed'; alter table task enable trigger user")
	require.Equal(t, []content{{Actor: bot, Title: "Missed"}}, r.changes())
}

func TestWatches_NoticeThePartitionsThatVanish(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(`create table issue (id integer primary key, list_id bigint) partition by list (id);
		create table issue_7 partition of issue for values in (7); create table issue_8 partition of issue for values in (8);
		select triggerd.define('cards', 'select issue.id, team_id as tenant, board_id as board, list_id as column_id
		  from issue join list on list.id = list_id join board on board.id = board_id'), triggerd.watch('issue', card => 'id')`)
	r.owner.Do("insert into issue values (7, $1), (8, $1)", r.team.Todo)
	r.drain()
	r.owner.Do(fmt.Sprintf("begin isolation level serializable; update issue set list_id = %s where id = 7; commit", r.team.Doing))
	r.owner.Do(fmt.Sprintf("begin isolation level serializable; update issue set list_id = %s where id = 7; commit", r.team.Todo))
	require.Equal(t, []content{{Move: r.team.Doing}, {Move: r.team.Todo}}, r.changes())
	for _, sql := range []string{"truncate issue_7", "alter table issue detach partition issue_8"} {
		r.owner.Do(sql)
		require.Equal(t, []content{{Actor: bot, Delete: true}}, r.changes(), sql)
	}
}

func TestWatches_RefuseAVirtualColumn(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do("alter table comment add key text; select triggerd.watch('comment', card => 'key')")
	if testpg.Value[int](r.owner, "select current_setting('server_version_num')::integer") >= 180000 {
		r.owner.Do("alter table comment drop key, add key text generated always as (task_id::text) virtual")
	} else { // the catalog then says what version 18 would
		r.db.Connect(t, testpg.Admin).Do("update pg_attribute set attgenerated = 'v' where attrelid = 'comment'::regclass and attname = 'key'")
	}
	require.Contains(t, r.findings("problems")[0].Message, "names virtual columns, which a trigger can't read: key")
	_, err := r.owner.Exec(t.Context(), "select triggerd.watch('comment', card => 'key')")
	require.ErrorContains(t, err, "Generate them as STORED")
}

func TestWatches_CanMeanAllTenants(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	other := r.importTeam(1)
	r.owner.Do("select triggerd.watch('person', all_tenants => true)")
	r.drain()
	require.Empty(t, r.findings("advice"))
	r.app.Do("update person set name = 'Renamed'")
	r.drain()
	for _, team := range []testpg.Team{r.team, other} {
		require.Contains(t, string(r.boards[place{team.ID, team.Board}]), "Renamed")
	}
}

func TestAdvice_NamesWatchesThatMissChanges(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do("select triggerd.watch('person', all_tenants => true); insert into comment (task_id, body) select id, 'Hi' from task")
	require.Empty(t, r.adviceCodes())
	r.owner.Do("select triggerd.watch('comment', card => 'id'), triggerd.watch('list', board => 'board_id')")
	require.Equal(t, []string{"watch_without_cards", "unmatched_watch"}, r.adviceCodes())
}

func TestVersions_CompareTheCardWithTheQuery(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	r.db.Connect(t, testpg.Admin).Do("set session_replication_role = replica; delete from task where id = " + r.card)
	require.Nil(t, r.version(r.team.Cards[1]).PendingFrom)
	require.True(t, r.version(r.card).waitsFor(0))
	require.Equal(t, []content{{Actor: bot, Delete: true}}, r.changes())

	r.owner.Do("begin; lock table team")
	require.NotNil(t, r.version(r.team.Cards[1]).Error, "a migration is running")
}

func TestCollect_ComparesABoardOnceAtATime(t *testing.T) {
	t.Parallel()
	r := newRig(t, 600)
	for i := range 8 {
		r.app.Do("update board set title = $1", fmt.Sprint("Title ", i))
		r.round()
		require.Contains(t, string(r.boards[place{r.team.ID, r.team.Board}]), fmt.Sprint("Title ", i), "the board doesn't wait for its cards")
		require.LessOrEqual(t, testpg.Value[int](r.reader, "select changes from triggerd.backlog()"), 601)
	}
	require.Nil(t, r.version(r.team.Cards[599]).Error)
	r.db.Connect(t, testpg.Admin).Do("set session_replication_role = replica; update task set title = 'Missed'")
	r.drain()
	r.requireAgreement(r.team.ID) // the waiting comparison has also reached the cards that the running one had passed
}

func TestCollect_SetsACardAsideThatOutlastsTheStatement(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	other := r.importTeam(1)
	r.owner.Do(`create function slowly(title text) returns text language sql as $$select title from pg_sleep(case title when 'Slow' then 600 else 0 end)$$;
		select triggerd.define('cards', 'select t.id, b.team_id as tenant, b.id as board, t.list_id as column_id, slowly(t.title) as title
		  from task t join list l on l.id = t.list_id join board b on b.id = l.board_id')`)
	r.drain()
	r.serializable("ann", "update task set title = 'Slow' where id = %s", r.card)
	r.move(other.Cards[0], other.Doing, "bo")
	r.reader.Do("set statement_timeout = '3s'")
	require.Equal(t, []content{{Actor: "bo", Move: other.Doing}}, r.changes())
	require.Contains(t, r.stuckErrors()[0], "took too long for this card")
}
