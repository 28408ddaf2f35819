package schema_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

// twinSQL makes the application's defaults repeatable, and adds what an application can use to observe its session: a
// trigger of its own that reads lastval(), and sequences. The role App may read only some sequences.
const twinSQL = `
create sequence uuids;
create sequence countdown increment -1;
do $$
declare
  _column record;
begin
  for _column in select table_name, column_name, column_default from information_schema.columns
                 where table_schema = 'public' and column_default in ('gen_random_uuid()', 'now()') loop
    execute format('alter table %I alter %I set default %s', _column.table_name, _column.column_name,
      case _column.column_default when 'now()' then '''2027-01-01''' else 'md5(nextval(''uuids'')::text)::uuid' end);
  end loop;
end $$;
create table audit (task_id bigint, last_value bigint);
create function audit() returns trigger language plpgsql as 'begin insert into public.audit values (new.id, lastval()); return null; end';
create trigger z_audit after insert on task for each row execute function audit();
grant insert on audit to kanban_app;
grant all on sequence uuids, countdown, task_id_seq to kanban_app;`

const twinCards = 120

// twinWrites are the application's statements. CARD, LIST, LABEL and NUMBER stand for random numbers, of which some name no row.
var twinWrites = []string{
	"insert into task (list_id, title) values (LIST, 'New') returning id, lastval()",
	"insert into task (list_id, title) values (LIST, 'New'); insert into task_label values (lastval(), LABEL) returning *",
	"insert into task (list_id, title) select LIST, 'Many' from generate_series(1, NUMBER) returning id",
	"insert into task (list_id, title) values (LIST, 'First'), (LIST, null)",
	"insert into task (id, list_id, title) overriding system value values (CARD, LIST, 'Upsert') on conflict (id) do update set title = task.title || '+' returning *",
	"update task set list_id = LIST where id = CARD returning *",
	"update task set list_id = LIST where id = CARD",
	"update task set list_id = LIST where id <= NUMBER",
	"update task set position = position + 1 where id = CARD",
	"update task set title = title where id = CARD",
	"update task set archived = not archived where id = CARD returning archived",
	`update task set title = '', description = repeat(E'"\\?$1{', NUMBER * 100), due_at = 'infinity' where id = CARD`,
	"update task set title = repeat('x', 2 * NUMBER) where id = CARD",
	"update task set id = default where id = CARD returning id",
	"delete from task where id = CARD returning id, title",
	"insert into task_label values (CARD, LABEL)",
	"insert into task_label select id, LABEL from task where id <= NUMBER order by id on conflict do nothing",
	"delete from task_label where task_id = CARD",
	"with moved as (update task set list_id = LIST where id = CARD returning id) insert into task_label select id, LABEL from moved returning *",
	"merge into task using (values (CARD)) v (id) on task.id = v.id when matched then update set list_id = LIST",
	"insert into comment (task_id, body) values (CARD, 'Hello') returning id",
	"insert into comment (task_id, body) values (CARD, '')",
	"insert into label (board_id, name) select board_id, 'New' from list where id = LIST returning id",
	"update list set name = name || '!' where id = LIST returning *",
	"update team set zone = case zone when 'UTC' then 'Nowhere' else 'UTC' end", // the cards' query fails for an unknown zone
	"update board set archived = not archived",
	"truncate comment",
	"alter table task alter position set default NUMBER",
	`do $$ declare n bigint; begin
		update task set list_id = LIST where id = CARD; get diagnostics n = row_count; raise notice '% %', n, found;
	exception when foreign_key_violation then raise notice 'caught'; end $$`,
}

// twinSettings change the session or the transaction.
var twinSettings = []string{
	"select set_config('triggerd.actor', 'uNUMBER', true)",
	"select set_config('triggerd.actor', 'uNUMBER', false)",
	"select set_config('triggerd.actor', 'bot:job', true)",
	"select set_config('triggerd.actor', '', false)",
	"select set_config('triggerd.cause', 'NUMBER', true)",
	"set lock_timeout = 'NUMBERmin'",
	"set local statement_timeout = 'NUMBERmin'",
	"set timezone = 'Pacific/Auckland'; set datestyle = 'German'",
	"set search_path = public, pg_catalog",
	"set constraints all immediate",
	"select nextval('countdown')",
	"select setval('countdown', -NUMBER)",
	"discard sequences",
	"reset all",
}

const askLastval = "select lastval()"

// twinProbes show the session's state. Loading PL/pgSQL adds its settings, so those are left out.
var twinProbes = []string{
	askLastval,
	"select currval('task_id_seq')",
	`select current_user, current_setting('triggerd.actor', true), current_setting('triggerd.cause', true),
		(select string_agg(name || '=' || setting, ' ' order by name) from pg_settings where context = 'user' and name not like 'plpgsql.%'),
		(select count(*) from pg_locks where pid = pg_backend_pid() and locktype = 'advisory'), (select count(*) from pg_cursors),
		(select count(*) from pg_prepared_statements), (select count(*) from pg_listening_channels()), pg_my_temp_schema()`,
}

// twinOutcome is all that a client sees of a statement.
type twinOutcome struct {
	Tags, Rows, Notices []string
	Code, Error         string
	TxStatus            byte
}

// twin is one of two databases that get the same statements.
type twin struct {
	t       *testing.T
	db      *testpg.Database
	owner   *testpg.Conn
	session *pgconn.PgConn
	notices []string
}

func newTwin(t *testing.T, hasSchema bool) *twin {
	t.Helper()
	db := testpg.Kanban(t)
	w := &twin{t: t, db: db, owner: db.Connect(t, testpg.Owner)}
	if !hasSchema {
		w.owner.Do("drop schema triggerd cascade")
	}
	w.owner.Do(twinSQL)
	team := testpg.NewTeam(w.owner, twinCards)
	testpg.NewTeam(w.owner, 0) // it isn't imported
	if hasSchema {
		w.owner.Do("select triggerd.import($1)", team.ID)
	}
	t.Cleanup(w.disconnect)
	return w
}

func (w *twin) disconnect() {
	if w.session != nil {
		require.NoError(w.t, w.session.Close(context.Background()))
	}
}

func (w *twin) reconnect(role string) {
	w.t.Helper()
	w.disconnect()
	config, err := pgconn.ParseConfig(w.db.URL(role))
	require.NoError(w.t, err)
	config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { w.notices = append(w.notices, n.Message) }
	w.session, err = pgconn.ConnectConfig(w.t.Context(), config)
	require.NoError(w.t, err)
}

func (w *twin) run(sql string) (o twinOutcome) {
	w.t.Helper()
	w.notices = nil
	results, err := w.session.Exec(w.t.Context(), sql).ReadAll()
	for _, result := range results {
		o.Tags = append(o.Tags, result.CommandTag.String())
		for _, values := range result.Rows {
			o.Rows = append(o.Rows, fmt.Sprintf("%q", values))
		}
	}
	if sent, ok := errors.AsType[*pgconn.PgError](err); ok {
		o.Code = sent.Code
		o.Error = sent.Message + " " + sent.Detail
	} else {
		require.NoError(w.t, err)
	}
	o.Notices = w.notices
	o.TxStatus = w.session.TxStatus()
	return o
}

// tables returns all rows of the application, by table.
func (w *twin) tables() map[string][]string {
	byName := make(map[string][]string)
	for _, name := range testpg.Values[string](w.owner, "select tablename::text from pg_tables where schemaname = 'public'") {
		byName[name] = testpg.Values[string](w.owner, "select r::text from "+name+" r order by 1")
	}
	return byName
}

// readOnce does a round of triggerd's reader, and returns the number of its changes.
func (w *twin) readOnce() int {
	w.owner.Do("select triggerd.collect()")
	ids := testpg.Values[int64](w.owner, "select id from triggerd.read(1000, 8000000)")
	w.owner.Do("select triggerd.done($1)", ids)
	return len(ids)
}

// twins sends each statement to a database without the schema and to one with it, and requires the same outcome.
type twins struct {
	t              *testing.T
	plain, watched *twin
	// log has the session's statements, and txStatus its state after the last one.
	log      []string
	txStatus byte
}

func newTwins(t *testing.T) *twins {
	t.Helper()
	return &twins{t: t, plain: newTwin(t, false), watched: newTwin(t, true)}
}

func (p *twins) reconnect(role string) {
	p.plain.reconnect(role)
	p.watched.reconnect(role)
	p.log = []string{"-- as " + role}
	p.txStatus = 'I'
}

func (p *twins) run(sql string) twinOutcome {
	p.t.Helper()
	p.log = append(p.log, sql)
	want := p.plain.run(sql)
	require.Equal(p.t, want, p.watched.run(sql), "the schema has changed the outcome of the session's last statement:\n%s", strings.Join(p.log, ";\n"))
	p.txStatus = want.TxStatus
	return want
}

// probe runs a statement whose error ends no transaction.
func (p *twins) probe(sql string) twinOutcome {
	p.t.Helper()
	if p.txStatus != 'T' {
		return p.run(sql)
	}
	p.run("savepoint probe")
	outcome := p.run(sql)
	p.run("rollback to probe; release probe")
	return outcome
}

// next returns a random statement that suits the transaction's state.
func (p *twins) next(r *rand.Rand) string {
	oneOf := func(all ...string) string { return all[r.IntN(len(all))] }
	n := r.IntN(10)
	switch {
	case p.txStatus == 'E':
		return oneOf("rollback", "commit", "rollback to step")
	case n < 2 && p.txStatus == 'I':
		return "begin isolation level " + oneOf("read committed", "repeatable read", "serializable")
	case n < 2:
		return oneOf("commit", "commit", "commit and chain", "rollback", "savepoint step", "savepoint step", "rollback to step")
	case n < 4:
		return oneOf(twinSettings...)
	}
	return oneOf(twinWrites...)
}

func withRandomNumbers(r *rand.Rand, sql string) string {
	upTo := func(most int) string { return strconv.Itoa(1 + r.IntN(most)) }
	return strings.NewReplacer("CARD", upTo(twinCards+10), "LIST", upTo(11), "LABEL", upTo(9), "NUMBER", upTo(twinCards)).Replace(sql)
}

const codeNoLastval = "55000"

func TestTheSchemaLeavesLastvalAlone(t *testing.T) {
	t.Parallel()
	p := newTwins(t)
	p.reconnect(testpg.App)
	require.Equal(t, []string{"UPDATE 1"}, p.run("update task set list_id = 2 where id = 1").Tags)
	require.Equal(t, codeNoLastval, p.run(askLastval).Code, "a fresh session has used no sequence")
	p.run("begin; update task set list_id = 3 where id = 1; rollback")
	require.Equal(t, codeNoLastval, p.run(askLastval).Code)

	kept := p.run("insert into task (list_id, title) values (1, 'Kept') returning id").Rows
	require.Len(t, kept, 1)
	require.Equal(t, kept, p.run(askLastval).Rows)
	p.run("begin")
	undone := p.run("insert into task (list_id, title) values (1, 'Undone') returning id").Rows
	p.run("rollback")
	require.Equal(t, undone, p.run(askLastval).Rows)
}

func TestTheSameWritesHaveTheSameOutcomesWithAndWithoutTheSchema(t *testing.T) {
	t.Parallel()
	const (
		sessions   = 12
		statements = 30
	)
	first := random.Seed(t)
	for seed := first; seed < first+random.Longer[uint64](2); seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(seed, 1))
			p := newTwins(t)
			var changes, failures int
			for range sessions {
				changes += p.watched.readOnce()
				p.reconnect([]string{testpg.App, testpg.Owner}[r.IntN(2)])
				for range statements {
					if p.run(withRandomNumbers(r, p.next(r))).Code != "" {
						failures++
					}
					p.probe(twinProbes[r.IntN(len(twinProbes))])
				}
				p.run("commit")
				require.Equal(t, p.plain.tables(), p.watched.tables())
			}
			require.Positive(t, changes, "the schema has noted nothing")
			require.Positive(t, failures, "no errors were compared")
			require.Less(t, failures, sessions*statements/2, "few writes were compared")
		})
	}
}
