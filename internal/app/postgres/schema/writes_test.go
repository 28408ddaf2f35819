package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

var isolationLevels = []string{"read committed", "repeatable read", "serializable"}

func TestWrites_OfOneCardNeverMeet(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	other := r.db.Connect(t, testpg.App)
	for i, level := range isolationLevels {
		column := []string{r.team.Doing, r.team.Review, r.team.Done}[i]
		other.Do("begin isolation level " + level + "; set local triggerd.actor = 'bo'")
		other.Do("insert into task_label values ($1, $2)", r.card, r.team.Labels[i])
		other.Do("set constraints all immediate")
		r.app.Do("set default_transaction_isolation = '" + level + "'")
		r.move(r.card, column, "ann")
		require.Equal(t, []content{{Actor: "ann", Move: column}}, r.changes(), level)
		other.Do("commit")
		require.Equal(t, []content{{Actor: "bo", AddLabels: r.team.Labels[i : i+1]}}, r.changes(), level)
	}
}

func TestWrites_UnderSerializableReadNothing(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.app.Do("begin isolation level serializable")
	r.app.Do("insert into comment (task_id, body) values ($1, 'Hi')", r.card)
	r.app.Do("update task set list_id = $1 where id = $2", r.team.Doing, r.card)
	const predicateLocks = "select distinct relation::regclass::text from pg_locks where pid = pg_backend_pid() and mode = 'SIReadLock' order by 1"
	own := testpg.Values[string](r.app, predicateLocks)
	require.NotEmpty(t, own)
	require.NotContains(t, own, "triggerd.journal")
	r.app.Do("set constraints all immediate")
	require.Equal(t, own, testpg.Values[string](r.app, predicateLocks))
	r.app.Do("commit")
	require.Equal(t, []content{{Move: r.team.Doing}, {Comment: "Hi"}}, r.changes())

	_, err := r.reader.Exec(t.Context(), "set transaction isolation level serializable; select triggerd.collect()")
	require.Equal(t, schema.CodeWrongIsolation, sqlState(err), "the reader's reads could fail the application's writes")
}

func TestWrites_WaitForNeitherCollectNorTheHandler(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	r.move(r.team.Cards[1], r.team.Doing, "ann")
	r.app.Do("update board set title = 'Renamed'")
	handler, _ := r.beginReceiving(r.launch(r.card, withComment("c1")))
	r.reader.Do("begin; select triggerd.collect()")
	r.app.Do("set lock_timeout = '10s'; update task set title = 'Edited'; update board set title = 'Again'; update team set zone = 'UTC'")
	handler.Do("rollback")
	r.reader.Do("commit")
	r.drain()
	r.requireAgreement(r.team.ID)
}

// The writer's deferred foreign key waits for a migration, which then needs a table that only the cards' query reads.
func TestWrites_WithADeferredForeignKeyNeverDeadlockWithAMigration(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(`create table topic (id integer primary key); insert into topic values (1);
		create table mention (topic_id integer references topic deferrable initially deferred); grant insert on mention to kanban_app`)
	r.app.Do("begin; set local triggerd.actor = 'ann'; update task set title = 'Edited'; insert into mention values (1)")
	r.owner.Do("begin; alter table topic add name text")
	pid := r.app.PgConn().PID()
	committed := inBackground(t, r.app, "commit")
	r.awaitBlocked(pid)
	r.owner.Do("alter table team add plan text; commit")
	require.NoError(t, wait.Receive(t, "the commit", committed))
	require.Equal(t, []content{{Actor: "ann", Title: "Edited"}}, r.changes())
}

func TestWrites_WithDeferredForeignKeysNeverDeadlockWithEachOther(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do("alter table task_label alter constraint task_label_task_id_fkey deferrable initially deferred")
	mover := r.db.Connect(t, testpg.App)
	mover.Do("begin; select from task for update; update task set list_id = " + r.team.Doing)
	r.app.Do("begin")
	r.app.Do("insert into task_label values ($1, $2)", r.card, r.team.Labels[0])
	pid := r.app.PgConn().PID()
	committed := inBackground(t, r.app, "commit")
	r.awaitBlocked(pid)
	mover.Do("commit")
	require.NoError(t, wait.Receive(t, "the commit", committed))
	require.Equal(t, []content{{Move: r.team.Doing}, {AddLabels: r.team.Labels[:1]}}, r.changes())
}

func TestWrites_OfARowThatJSONRefusesSucceed(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do("alter table task add meta json; alter table comment add meta json")
	r.app.As("ann", func() {
		r.app.Do(`update task set title = 'Odd', meta = '"\u0000"'`)
		r.app.Do(`insert into comment (task_id, body, meta) values ($1, 'Hi', '"\ud83d"')`, r.card)
	})
	require.Equal(t, []content{{Actor: "ann", Title: "Odd"}, {Actor: "ann", Comment: "Hi"}}, r.changes())

	r.owner.Do("select triggerd.watch('comment', card => 'task_id', comment => 'meta')")
	r.app.Do(`insert into comment (task_id, body, meta) values ($1, 'Hi', '"\u0000"')`, r.card)
	r.app.Do("delete from task")
	require.Equal(t, []content{{Delete: true}}, r.changes())
}

func TestWrites_OfAKeyThatNoIndexTakesSucceed(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do("create table link (target text); select triggerd.watch('link', card => 'target')")
	r.owner.Do("insert into link select string_agg(gen_random_uuid()::text, '') from generate_series(1, 300)")
	require.Empty(t, r.changes())
}

func TestWrites_AndMigrationsShareATransaction(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	// A view would refuse the new type, and a deferred trigger on task would have pending events.
	r.owner.Do("begin; update task set title = 'Migrated'; alter table task alter title type text, add extra json, drop position; commit")
	require.Equal(t, []content{{Title: "Migrated"}}, r.changes())
	require.Empty(t, r.findings("problems"))
}

func TestWrites_ContinueWhileAMigrationHoldsATableOfTheQuery(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do("begin; lock table team")
	r.app.Do("set statement_timeout = '20s'; begin; set local triggerd.actor = 'ann'")
	r.app.Do("update task set title = 'Edited'; set constraints all immediate; commit")
	require.Empty(t, r.changes())
	require.Empty(t, r.stuckErrors())
	r.owner.Do("commit")
	require.Equal(t, []content{{Actor: "ann", Title: "Edited"}}, r.changes())
}

func TestWrites_ContinueWhileAQueryIsBroken(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	stranger := testpg.NewTeam(r.app, 1)
	r.drain()
	r.owner.Do("alter table task rename description to details")
	problems := r.findings("problems")
	require.Equal(t, []finding{{
		"broken_query", "cards",
		"The query of the cards fails: column t.description does not exist. Call triggerd.define('cards', …) again with a corrected query.",
	}}, problems)
	r.move(r.card, r.team.Doing, "ann")
	r.move(stranger.Cards[0], stranger.Doing, "bo")
	require.Empty(t, r.changes())
	require.Equal(t, []string{"column t.description does not exist", "column t.description does not exist"}, r.stuckErrors())
	stuck := r.version(r.card)
	require.True(t, stuck.waitsFor(stuck.Mark))
	require.Equal(t, new("column t.description does not exist"), stuck.Error)
	require.False(t, r.isPending(r.team.ID, stuck.Mark), "a saving doesn't wait for a stuck card")

	r.owner.Do("alter table task rename details to description")
	r.retryNow()
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}}, r.changes())
	require.Empty(t, r.stuckErrors())
	require.Empty(t, r.findings("problems"))
	r.requireNoRowsOf(stranger)
}

func TestWrites_ContinueWhileAWatchIsBroken(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do(`alter table comment rename task_id to card_id`)
	const message = "The watch of public.comment names columns that the table no longer has: task_id. Call triggerd.watch again."
	require.Equal(t, []finding{{"broken_watch", "public.comment", message}}, r.findings("problems"))
	for range 3 {
		r.app.Do("insert into comment (card_id, body) values ($1, 'Lost')", r.card)
	}
	require.Empty(t, r.changes())
	missed := r.version(r.card)
	require.Equal(t, new(message), missed.Error, "the missed write may have been activity")

	r.owner.Do("select triggerd.watch('comment', card => 'card_id', comment => 'body')")
	r.app.Do("insert into comment (card_id, body) values ($1, 'Hi')", r.card)
	require.Equal(t, []content{{Comment: "Hi"}}, r.changes())
	require.Nil(t, r.version(r.card).PendingFrom)
	require.Nil(t, r.version(r.card).Error)
	require.Empty(t, r.findings("problems"))
}

func TestWrites_ScanNoTableOfTheSchemaAfterALongOutage(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	r.db.Connect(t, testpg.Admin).Do("vacuum analyze") // the statistics say that notes is empty
	r.move(r.card, r.team.Doing, "ann")
	r.app.Do("insert into task (list_id, title) select $1, 'Card' from generate_series(1, 2000)", r.team.Todo)
	const rowsRead = "select sum(seq_tup_read + idx_tup_fetch)::bigint from pg_stat_xact_user_tables where schemaname = 'triggerd'"
	r.app.As("ann", func() {
		before := testpg.Value[int](r.app, rowsRead)
		r.app.Do("update task set list_id = $1, title = 'Moved' where id = $2", r.team.Done, r.card)
		r.app.Do("set constraints all immediate")
		require.InDelta(t, 5, testpg.Value[int](r.app, rowsRead)-before, 4)
	})
}

func TestWrites_UnderRowLevelSecurityDeleteNoCard(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.owner.Do("alter table board enable row level security") // without a policy, the application sees no board
	r.move(r.card, r.team.Doing, "ann")
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}}, r.changes())
	r.owner.Do("alter table board force row level security") // nor does the owner
	r.move(r.card, r.team.Review, "ann")
	require.Empty(t, r.changes())
	require.Contains(t, r.findings("problems")[0].Message, "BYPASSRLS")
	r.owner.Do("alter table board no force row level security")
	r.retryNow()
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Review}}, r.changes())
}
